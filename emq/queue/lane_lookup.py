"""Finds the names of lanes in their settings and their jobs' payloads, and whether a lane is in use at all."""

from __future__ import annotations

from collections.abc import Iterable

from ..connection.resp import checked
from ..connection.transport import Transport
from ..ids import is_valid
from ..keys import Keyspace
from .labels import Label, read_labels
from .lane_index import LaneIndex
from .lane_names import NAMED_LANES

SAMPLE_JOBS = 100
"""How many jobs are examined in each state in which a job is not listed under its lane."""

SEARCH_JOBS = 500
"""The same number for `is_in_use`, which looks for only one lane."""


async def names_of_lanes(conn: Transport, queue: str, groups: Iterable[str]) -> dict[str, str]:
    """Return the names of these lanes by group id. A lane is left out unless a setting or a job has its name.

    The first and the last waiting job of each lane are examined, and then a sample of the jobs in the other states.
    """
    names = {group: "" for group in groups if is_valid(group, NAMED_LANES)}
    index = LaneIndex(conn, k := Keyspace(queue))
    if names:
        stored = await conn.command("HMGET", k.gnames, *names)
        names = {
            group: (name or b"").decode(errors="replace") for group, name in zip(names, stored, strict=True)
        }

    def unnamed() -> list[str]:
        return [group for group, name in names.items() if not name]

    def learn(jobs: Iterable[Label]) -> None:
        names.update({job.group: job.lane_name for job in jobs if job.lane_name and job.group in names})

    for rank in (0, -1):
        learn(await _labels(conn, queue, await index.on_each("ZRANGE", unnamed(), rank, rank)))
    if unnamed():
        learn(await _labels(conn, queue, await _ids_outside_lanes(conn, queue, SAMPLE_JOBS)))
    return {group: name for group, name in names.items() if name}


async def is_in_use(conn: Transport, queue: str, group: str) -> bool | None:
    """Return whether a lane has a setting or a job.

    The answer is None if it has no setting and no waiting or active job, and the other jobs are too many to examine.
    """
    k = Keyspace(queue)
    settings = [("HEXISTS", key, group) for key in (k.gactive, k.glimit, k.grate, k.gweight)]
    replies = await conn.pipeline([("SMISMEMBER", k.paused, group), ("EXISTS", k.lane(group)), *settings])
    (is_paused,), *others = map(checked, replies)
    if is_paused or any(others):
        return True
    pages = await _ids_outside_lanes(conn, queue, SEARCH_JOBS)
    if any(job.group == group for job in await _labels(conn, queue, pages)):
        return True
    return None if any(len(page) == SEARCH_JOBS for page in pages) else False


async def _ids_outside_lanes(conn: Transport, queue: str, count: int) -> list[list[bytes]]:
    k = Keyspace(queue)
    reads = [("ZRANGE", key, 0, count - 1) for key in (k.active, k.schedule, k.parents)]
    return [*map(checked, await conn.pipeline([*reads, ("ZRANGE", k.dead, -count, -1)]))]


async def _labels(conn: Transport, queue: str, pages: Iterable[list[bytes]]) -> list[Label]:
    ids = (id.decode(errors="replace") for page in pages for id in page)
    return await read_labels(conn, Keyspace(queue), [*filter(is_valid, ids)])
