"""Finds and repairs waiting parent jobs that another client has changed without updating emq's records.

If a child has vanished without a signal, as when EchoMQ removes it, the sweep applies its ``on_death`` policy. If
EchoMQ has run a parent, the sweep stops counting that parent as waiting. The sweep cannot see children in other queues,
children that their producer never sent, or the children of a flow that EchoMQ added.

These effects of sharing flows with EchoMQ are not repaired:

- If EchoMQ adds a flow again after a child in another queue has completed, the parent never runs.
- If EchoMQ dead-letters a required child of a cancelled or deleted parent, it lists that parent as a dead letter
  without a payload.
- If EchoMQ both adds a parent and makes it pending, the parent's record of its children is never deleted.
- A signal that EchoMQ repeats is ignored only while that record exists; see lua/shared/discard.lua.
"""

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
    args = (after, "" if apply else "dry", conn.link.database)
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
