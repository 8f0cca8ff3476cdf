"""Looks at a few of a queue's waiting jobs, to learn whose they are, how large they are, and which go unserved.

This evidence is optional, so a read that the server refuses counts as empty.
"""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ..connection.resp import ServerError
from ..ids import is_valid
from ..keys import Keyspace
from ..queue.queue import Queue
from ..queue.search import Search
from ..results import Counts
from ..support.digits import read_number
from .journal import fields_of
from .thresholds import LATE_MS

SAMPLE_JOBS = 50
SAMPLE_LANES = 20
"""How many due jobs are examined for their task, and from how many lanes they are taken."""

PROBE_JOBS = 8
MAX_PROBE_BYTES = 1 << 20
"""A probe is as large as this many of the queue's jobs, up to this size."""

_SIZED_JOBS = 3


class UnservedLane(NamedTuple):
    """A lane whose first job has not changed for too long. ``group`` is empty for the jobs without a lane."""

    group: str
    depth: int
    task: str
    name: str = ""


async def read_waiting(queue: Queue, now_ms: int) -> tuple[dict[str, float], UnservedLane | None]:
    """Return each task's estimated share of the due jobs, and the lane that has gone unserved for longest."""
    (reply,) = await queue.conn.pipeline([("HGETALL", Keyspace(queue.name).journal + "heads")])
    heads = fields_of(reply)
    if not heads:
        return {}, None
    shares = await _task_shares(queue, [group for group in heads if group])
    return shares, await _unserved_lane(queue, heads, now_ms)


async def probe_size(queue: Queue, counts: Counts) -> int:
    """Return how many bytes a write needs, to find out whether the server has room for this queue's new jobs.

    Each job that finishes on a full server makes room for one more, so an empty write would nearly always fit, and one
    of a job's size would fit about half of the time. A probe is never larger than half of the queue's backlog.
    """
    k, job_count = Keyspace(queue.name), min(PROBE_JOBS, (counts.waiting + counts.scheduled) // 2)
    if not job_count:
        return 0
    (groups,) = await _read(queue, [("SRANDMEMBER", k.groups, _SIZED_JOBS)]) if counts.in_lanes else [()]
    sets = [k.pending, k.schedule, *(k.lane(group) for group in _ids(groups))]
    pages = await _read(queue, [("ZRANGE", key, -_SIZED_JOBS, -1) for key in sets])
    sizes = await _read(queue, [("HSTRLEN", k.row + id, "payload") for page in pages for id in _ids(page)])
    mean_size: int = sum(filter(None, sizes)) // max(1, len(sizes))
    return min(MAX_PROBE_BYTES, job_count * mean_size)


async def _task_shares(queue: Queue, groups: Sequence[str]) -> dict[str, float]:
    k, chosen = Keyspace(queue.name), random.sample(groups, min(len(groups), SAMPLE_LANES))
    sets = [k.pending, *map(k.lane, filter(is_valid, chosen))]
    pending, *depths = (depth or 0 for depth in await _read(queue, [("ZCARD", key) for key in sets]))
    weights = [pending, *(depth * len(groups) / len(chosen) for depth in depths)]
    if not any(weights):
        return {}
    draws = Counter(random.choices(sets, weights, k=SAMPLE_JOBS))
    # A negative count allows repeats, so that a short lane keeps its weight.
    pages = await _read(queue, [("ZRANDMEMBER", key, -count) for key, count in draws.items()])
    jobs = await Search(queue).labels([id for page in pages for id in _ids(page)])
    return {task: count / SAMPLE_JOBS for task, count in Counter(job.task for job in jobs).items()}


async def _unserved_lane(queue: Queue, heads: Mapping[str, bytes], now_ms: int) -> UnservedLane | None:
    """The record is up to a minute old, so confirm that the same job is still first."""
    k = Keyspace(queue.name)
    since_ms, group, id = min(
        (read_number(since) or now_ms, group, id)
        for group, head in heads.items()
        for id, _, since in [head.partition(b" ")]
    )
    if now_ms - since_ms <= LATE_MS or (group and not is_valid(group)):
        return None
    key = k.lane(group) if group else k.pending
    first, depth = await _read(queue, [("ZRANGE", key, 0, 0), ("ZCARD", key)])
    jobs = await Search(queue).labels(_ids(first)) if first == [id] and depth else []
    return UnservedLane(group, depth, jobs[0].task, jobs[0].lane_name) if jobs else None


async def _read(queue: Queue, reads: Sequence[tuple[str | int, ...]]) -> list[Any]:
    replies = await queue.conn.pipeline(reads) if reads else []
    return [None if isinstance(reply, ServerError) else reply for reply in replies]


def _ids(members: Sequence[bytes] | None) -> list[str]:
    return [*filter(is_valid, (member.decode(errors="replace") for member in members or ()))]
