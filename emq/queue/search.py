"""Finds a queue's jobs by task or lane, and groups its dead letters by task, error and lane.

Jobs are not indexed by task, because maintaining an index would slow down every job. A search reads the jobs in steps
instead. It therefore takes time in proportion to their number, but never blocks the server for longer than one step.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple, TypeAlias

from ..connection.resp import checked, is_error, parse_scores
from ..errors import Gone, ServerRefused
from ..ids import gate, is_valid
from ..keys import Keyspace
from ..scripts import script
from .batches import Progress
from .dead_index import DeadIndex
from .labels import STEP_JOBS, Label, read_labels
from .lane_names import TASK_LANES, lane_id
from .priorities import APP_RANKS, DJANGO_RANKS
from .queue import Queue
from .selection import Selection, error_kind
from .views import State

STEP_SETS = 100

MAX_GROUPS = 10_000
"""`Search.dead_summary` counts at most this many tasks, and this many kinds of error. It leaves out any others."""

MAX_LANES = 100

ListedState: TypeAlias = Literal["pending", "active", "scheduled", "retrying", "dead", "parents"]


def extract_job_id(text: str) -> str:
    """Return the job id in pasted text, which may have quotes, or be a longer id such as ``mail-JOB0KHTOWnGLuA-x7``.

    Any other text is returned without the spaces around it.
    """
    job_ids = [part for part in re.split(r"[^0-9A-Za-z]+", text) if is_valid(part, "JOB")]
    return job_ids[0] if len(job_ids) == 1 else text.strip()


async def locate(queues: Sequence[Queue], id: str) -> dict[str, State | None]:
    """Return a job's state in each queue that has it, by the queue's name. It is None if the queue cannot be read."""

    async def read(queue: Queue) -> State | None:
        with contextlib.suppress(ServerRefused):
            return await queue.admin.state(id)
        return None

    states = zip(queues, await asyncio.gather(*map(read, queues)), strict=True)
    return {queue.name: state for queue, state in states if state is not State.ABSENT}


async def read_due_ms(queue: Queue, id: str) -> int | None:
    """Return when a job is due, in Unix milliseconds, or None if it is not scheduled."""
    score = await queue.conn.command("ZSCORE", Keyspace(queue.name).schedule, id)
    return None if score is None else parse_scores([id.encode(), score])[id.encode()]


@dataclass(slots=True)
class DeadGroup:
    """The dead letters of a task, or those among them with one kind of error.

    Attributes:
        reason, died_ms: the error of the group's most recent dead letter, and when that job was dead-lettered.
        errors: in the group of a whole task, one subgroup for each kind of error, largest first.
    """

    task: str
    kind: str = ""
    count: int = 0
    reason: str = ""
    died_ms: int = 0
    errors: list[DeadGroup] = field(default_factory=list)

    def add(self, job: Label) -> None:
        """Count a dead letter."""
        self.count += 1
        if job.died_ms >= self.died_ms:
            self.reason, self.died_ms = job.reason, job.died_ms


class LaneJobs(NamedTuple):
    """The dead or retrying jobs of one lane: their number, and the label of the most recent one."""

    group: str
    name: str
    jobs: int
    latest: Label


class DeadSummary(NamedTuple):
    """Dead letters counted by task and by lane, largest group first.

    ``lanes`` has the first `MAX_LANES` of ``lane_count`` lanes. It omits the lanes of priorities and task limits.
    """

    tasks: list[DeadGroup]
    lanes: list[LaneJobs]
    lane_count: int


class Retries(NamedTuple):
    """The ids of the jobs that wait for another attempt, oldest first, and their lanes, as in `DeadSummary`."""

    ids: list[str]
    lanes: list[LaneJobs]
    lane_count: int


class _LaneTally:
    """Counts jobs by lane. Every lane is counted exactly, so it keeps no error text for any."""

    def __init__(self) -> None:
        self.counts: Counter[str] = Counter()
        self.names: dict[str, str] = {}
        self.latest: dict[str, tuple[int, str]] = {}

    def add(self, job: Label) -> None:
        if is_valid(group := job.group) and not group.startswith((APP_RANKS, DJANGO_RANKS, TASK_LANES)):
            self.counts[group] += 1
            self.names[group] = job.lane_name or self.names.get(group, "")
            self.latest[group] = max((job.died_ms, job.id), self.latest.get(group, (0, "")))


class Search:
    """Searches the jobs of one queue. If a method's ``selection`` is ``None``, every job matches."""

    def __init__(self, queue: Queue) -> None:
        self._queue = queue
        self._keys = Keyspace(queue.name)

    async def labels(self, ids: Sequence[str]) -> list[Label]:
        """Return the label of each job, in input order.

        Source: lua/labels.lua
        """
        return await read_labels(self._queue.conn, self._keys, ids)

    async def each_label(self, ids: Sequence[str]) -> AsyncIterator[Label]:
        """Like :meth:`labels`, but yield the labels, and read only `STEP_JOBS` jobs at a time."""
        for start in range(0, len(ids), STEP_JOBS):
            for job in await self.labels(ids[start : start + STEP_JOBS]):
                yield job

    async def scan(self, *sets: str) -> set[str]:
        """Return the ids in the given sorted sets.

        This uses ZSCAN, because paging by rank would skip members whenever earlier ones are removed.
        """
        ids, cursors = set[str](), [(name, b"0") for name in sets]
        while step := cursors[-STEP_SETS:]:
            del cursors[-STEP_SETS:]
            replies = await self._queue.conn.pipeline([("ZSCAN", *at, "COUNT", STEP_JOBS) for at in step])
            for (name, _), (cursor, words) in zip(step, map(checked, replies), strict=True):
                ids.update(filter(is_valid, (id.decode(errors="replace") for id in words[::2])))
                if cursor != b"0":
                    cursors.append((name, cursor))
        return ids

    async def waiting_ids(self, lane: str = "") -> set[str]:
        """Return the ids of the jobs that wait in one lane, or else of all pending jobs, including those in lanes."""
        if lane:
            return await self.scan(self._keys.lane(lane_id(lane)))
        return await self.scan(self._keys.pending, *map(self._keys.lane, await self._queue.lanes.depths()))

    async def browse_ids(
        self, state: ListedState, selection: Selection | None, limit: int, before: str = ""
    ) -> dict[str, int | None]:
        """Like :meth:`emq.Admin.browse_ids`, but return only matching jobs. Retrying jobs are among the scheduled."""
        admin = self._queue.admin
        source = "scheduled" if state == "retrying" else state
        if selection is None and source == state:
            return await admin.browse_ids(source, limit, before=before)
        selection = selection or Selection()
        found: dict[str, int | None] = {}
        before = before and gate(before)
        # Pending jobs are spread over lanes, so `Admin.browse_ids` reads every lane again for each page. It is cheaper
        # to read the ids of all pending jobs once.
        if state == "pending":
            ids = [id for id in await self.waiting_ids(selection.lane) if not before or id < before]
            async for job in self.each_label(sorted(ids, reverse=True)):
                if job in selection:
                    found[job.id] = None
                if len(found) == limit:
                    break
            return found
        page = await admin.browse_ids(source, STEP_JOBS, before=before)
        while page:
            ids = list(page)
            matches = [job for job in await self.labels(ids) if job in selection]
            found |= {job.id: page[job.id] for job in matches if source == state or job.state == state}
            if len(found) >= limit or len(ids) < STEP_JOBS:
                break
            page = {}
            # The next page must start after a job that is still in this state. Jobs may have left it meanwhile, so
            # try this page's ids from last to first.
            for id in reversed(ids):
                with contextlib.suppress(Gone):
                    page = await admin.browse_ids(source, STEP_JOBS, before=id)
                    break
        return dict([*found.items()][:limit])

    def dead_ids(self, selection: Selection | None = None, after: str = "") -> AsyncIterator[list[str]]:
        """Yield pages of the ids of matching dead letters; see `DeadIndex.pages`."""
        return DeadIndex(self._queue.conn, self._keys).pages(selection, after)

    async def dead_summary(self, selection: Selection | None = None) -> DeadSummary:
        """Count the matching dead letters of each task and of each lane."""
        tally = _LaneTally()
        tasks: dict[str, DeadGroup] = {}
        errors: dict[tuple[str, str], DeadGroup] = {}
        async for page in self.dead_ids():
            for job in await self.labels(page):
                if selection is not None and job not in selection:
                    continue
                tally.add(job)
                if job.task not in tasks:
                    if len(tasks) == MAX_GROUPS:
                        continue
                    tasks[job.task] = DeadGroup(job.task, selection.kind if selection else "")
                tasks[job.task].add(job)
                key = job.task, error_kind(job.reason)
                if key not in errors and len(errors) < MAX_GROUPS:
                    errors[key] = DeadGroup(*key)
                if key in errors:
                    errors[key].add(job)
        for error in sorted(errors.values(), key=_largest_first):
            tasks[error.task].errors.append(error)
        lanes = await self._largest_lanes(tally)
        return DeadSummary(sorted(tasks.values(), key=_largest_first), lanes, len(tally.counts))

    async def retries(self, selection: Selection | None = None) -> Retries:
        """Find the matching jobs that are scheduled for another attempt, and count them by lane."""
        ids, tally = [], _LaneTally()
        async for job in self.each_label(sorted(await self.scan(self._keys.schedule))):
            if job.state == "retrying" and (selection is None or job in selection):
                ids.append(job.id)
                tally.add(job)
        return Retries(ids, await self._largest_lanes(tally), len(tally.counts))

    async def _largest_lanes(self, tally: _LaneTally) -> list[LaneJobs]:
        largest = tally.counts.most_common(MAX_LANES)
        examples = await self.labels([tally.latest[group][1] for group, _ in largest])
        # An example may have died again since it was counted, so keep the time that was counted.
        return [
            LaneJobs(group, tally.names[group], count, job._replace(died_ms=tally.latest[group][0]))
            for (group, count), job in zip(largest, examples, strict=True)
        ]

    async def purge(self, selection: Selection, progress: Progress) -> int:
        """Delete the matching dead letters, and return their number. A job that was requeued meanwhile is kept."""
        k, database, deleted_count = self._keys, self._queue.conn.link.database, 0
        async for page in self.dead_ids(selection):
            calls = [((k.dead, k.job(id), k.base), (id, database)) for id in page]
            replies = await self._queue.conn.flush(script("dead_remove"), calls)
            deleted_count += sum(checked(reply) for reply in replies if not is_error(reply, "EMQSTATE"))
            progress(deleted_count)
        return deleted_count


def _largest_first(group: DeadGroup) -> tuple[int, str, str]:
    return -group.count, group.task, group.kind
