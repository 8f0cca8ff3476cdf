"""Finds the queue that an operator meant. A misspelt queue looks healthy, and a job in another queue looks finished."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterable
from difflib import get_close_matches

from ..errors import EmqError
from ..keys import Keyspace
from ..queue.connector import Connector
from ..queue.search import locate
from .history import find_completed

SEARCH_TIMEOUT_S = 2.0
"""How long to scan a large database for the queue that was meant."""


async def describe_unknown(conn: Connector, queues: Iterable[str]) -> list[str]:
    """Return a warning for each of these queues that has no job, counter, schedule or worker on the server."""
    if not (unknown := [name for name in dict.fromkeys(queues) if not await is_known(conn, name)]):
        return []
    names: list[str] = []
    is_complete = False
    with contextlib.suppress(EmqError, TimeoutError):  # an account need not be allowed to scan
        async with asyncio.timeout(SEARCH_TIMEOUT_S):
            async for name in conn.queues():
                if name not in unknown:
                    names.append(name)
            is_complete = True
    warnings = []
    for name in unknown:
        if similar := get_close_matches(name, names, 1):
            advice = f"Did you mean {similar[0]}?"
        elif names or not is_complete:
            advice = "Check its spelling, and the server and database number in the URL."
        else:
            advice = "That database has no other queue, so check the server and database number in the URL."
        warnings.append(f"queue {name} is unknown on this server: it has no jobs or workers. {advice}")
    return warnings


async def queues_with_job(conn: Connector, id: str) -> list[str]:
    """Return the queues that have a job or its record, or none if the server cannot be searched quickly."""
    with contextlib.suppress(EmqError, TimeoutError):
        async with asyncio.timeout(SEARCH_TIMEOUT_S):
            queues = [conn.queue(name) async for name in conn.queues()]
            if names := sorted(name for name, state in (await locate(queues, id)).items() if state):
                return names
            if found := await find_completed(queues, id):
                return [found[0]]
    return []


async def is_known(conn: Connector, queue: str) -> bool:
    """Return whether a queue has a job, a counter, a schedule or a worker."""
    # A pause, a limit or a rate does not count, because it may come from an earlier command with the same misspelling.
    k = Keyspace(queue)
    jobs = (k.pending, k.active, k.schedule, k.dead, k.parents, k.ring, k.groups, k.deaths, k.hooks)
    others = (k.metric("completed"), k.metric("failed"), k.repeat, k.cron, k.journal + "seen")
    # Each key has its own command, because one that names several is refused while their slot migrates.
    # An error counts as known, and is left for the command itself to report.
    return any(await conn.pipeline([("EXISTS", key) for key in (*jobs, *others)]))
