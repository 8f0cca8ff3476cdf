"""Finds and repairs waiting parent jobs that another client has changed without updating emq's records."""

from __future__ import annotations

from ..connection.transport import Transport
from ..keys import Keyspace
from ..scripts import script
from .dead_letter_log import log_failed_parents


async def sweep_page(
    conn: Transport, keys: Keyspace, after: bytes, *, apply: bool = True
) -> tuple[bytes, int]:
    """Check one page of waiting parents. Return the next cursor (empty after the last page) and the problem count.

    Source: lua/flow_sweep.lua
    """
    args = (after, "" if apply else "dry", conn._database)
    after, problems, *failed_parents = await conn.run(script("flow_sweep"), (keys.parents, keys.base), args)
    log_failed_parents(keys.queue, failed_parents)
    return after, int(problems)


async def sweep(conn: Transport, keys: Keyspace, *, apply: bool) -> int:
    """Check every parent. Return the number of problems, and correct them if ``apply`` is true."""
    cursor, total = b"", 0
    while True:
        cursor, problems = await sweep_page(conn, keys, cursor, apply=apply)
        total += problems
        if not cursor:
            return total
