"""Finds the names of lanes in the payloads of their jobs, and whether a lane is in use at all."""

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


async def names_of_lanes(conn: Transport, queue: str, groups: Iterable[str]) -> dict[str, str]:
    """Return the names of these lanes by group id. A lane is left out unless a job that is examined has its name.

    The first and the last waiting job of each lane are examined, and then a sample of the jobs in the other states.
    """
    names = {group: "" for group in groups if is_valid(group, NAMED_LANES)}
    index = LaneIndex(conn, Keyspace(queue))

    def unnamed() -> list[str]:
        return [group for group, name in names.items() if not name]

    def learn(jobs: Iterable[Label]) -> None:
        names.update({job.group: job.lane_name for job in jobs if job.lane_name and job.group in names})

    for rank in (0, -1):
        learn(await _labels(conn, queue, await index.on_each("ZRANGE", unnamed(), rank, rank)))
    if unnamed():
        learn(await _sample_jobs_outside_lanes(conn, queue))
    return {group: name for group, name in names.items() if name}


async def is_in_use(conn: Transport, queue: str, group: str) -> bool:
    """Return whether a lane has a setting, a waiting or active job, or a job in a sample of the other states."""
    k = Keyspace(queue)
    settings = [("HEXISTS", key, group) for key in (k.gactive, k.glimit, k.grate, k.gweight)]
    replies = await conn.pipeline([("SMISMEMBER", k.paused, group), ("EXISTS", k.lane(group)), *settings])
    (is_paused,), *others = map(checked, replies)
    if is_paused or any(others):
        return True
    return any(job.group == group for job in await _sample_jobs_outside_lanes(conn, queue))


async def _sample_jobs_outside_lanes(conn: Transport, queue: str) -> list[Label]:
    k = Keyspace(queue)
    reads = [("ZRANGE", key, 0, SAMPLE_JOBS - 1) for key in (k.active, k.schedule, k.parents)]
    replies = await conn.pipeline([*reads, ("ZRANGE", k.dead, -SAMPLE_JOBS, -1)])
    return await _labels(conn, queue, map(checked, replies))


async def _labels(conn: Transport, queue: str, pages: Iterable[list[bytes]]) -> list[Label]:
    ids = (id.decode(errors="replace") for page in pages for id in page)
    return await read_labels(conn, Keyspace(queue), [*filter(is_valid, ids)])
