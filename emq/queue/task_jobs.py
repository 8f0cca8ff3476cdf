"""Finds the unfinished jobs of a task or a lane, and removes them or runs their retries now, while workers run."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from difflib import get_close_matches
from typing import NamedTuple

from ..keys import Keyspace
from ..scripts import script
from .batches import Progress
from .flow_signals import deliver_signals
from .queue import Queue
from .search import Search
from .selection import Selection

STEP_CHANGES = 100
"""The most jobs that one script changes."""

RETURN_WAIT_S = 0.5
"""`remove` cannot remove a job that a worker has claimed, so it waits this long and tries such jobs once more. That
helps if the worker does not know the job's task, because it then returns the job to the queue almost at once.
"""

_DONE, _RUNNING = 1, 2


class TaskJobs(NamedTuple):
    """The ids of a task's or a lane's unfinished jobs, oldest first.

    Attributes:
        retrying: jobs that are scheduled for another attempt, because they failed or because the worker that claimed
            them did not know their task.
        delayed: the other scheduled jobs.
        similar: if the task has no jobs, the most similar names among the tasks that do have jobs.
    """

    waiting: list[str]
    retrying: list[str]
    delayed: list[str]
    running: list[str]
    similar: list[str]

    def removable(self, *, delayed: bool) -> list[str]:
        """Return the ids to remove.

        Waiting jobs come first. Removing a retrying job can unblock its ordered lane, and a worker could then start
        the lane's waiting jobs before they are removed.
        """
        return self.waiting + self.retrying + (self.delayed if delayed else [])

    def summary(self) -> str:
        """Return the counts, like ``3 waiting, 0 retrying, 1 delayed, 0 running``."""
        states = ("waiting", "retrying", "delayed", "running")
        return ", ".join(f"{len(getattr(self, state)):,} {state}" for state in states)


async def find(queue: Queue, task: str = "", lane: str = "") -> TaskJobs:
    """Return the unfinished jobs of a task, a lane or both. Parents that wait for their children are left out.

    The ids of all the queue's jobs are collected before any job is read. Collecting them is quick, so a job that
    moves between states is unlikely to be missed. The scheduled jobs are scanned both first and last, because a job can
    move in either direction during the scans: it can become due, or it can fail and be scheduled for a retry.
    """
    k, search, selection = Keyspace(queue.name), Search(queue), Selection(task, lane=lane)
    ids = await search.scan(k.schedule) | await search.waiting_ids(lane)
    ids |= await search.scan(k.active) | await search.scan(k.schedule)
    by_state, other_tasks = defaultdict[str, list[str]](list), set[str]()
    async for job in search.each_label(sorted(ids)):
        if job in selection:
            by_state[job.state].append(job.id)
        elif job.state:
            other_tasks.add(job.task)
    similar = [] if by_state or lane else get_close_matches(task, other_tasks, cutoff=0)
    return TaskJobs(
        by_state["pending"], by_state["retrying"], by_state["scheduled"], by_state["active"], similar
    )


async def remove(queue: Queue, ids: Sequence[str], progress: Progress = lambda _: None) -> tuple[int, int]:
    """Remove those of the given jobs that are waiting or scheduled.

    Return the number of jobs that were removed, and the number that were kept because they are running.

    Source: lua/remove_waiting.lua
    """
    args = (queue.remember_ms, queue.conn.link.database)
    verdicts = await _run_in_steps(queue, "remove_waiting", ids, progress, *args)
    removed_count = verdicts.count(_DONE)
    if running := [id for id, verdict in zip(ids, verdicts, strict=True) if verdict == _RUNNING]:
        await asyncio.sleep(RETURN_WAIT_S)
        verdicts = await _run_in_steps(queue, "remove_waiting", running, lambda _: None, *args)
        removed_count += verdicts.count(_DONE)
    # A removed job may have a parent in another queue, which must be notified. This queue's workers normally do that,
    # but the queue may have no workers left.
    await deliver_signals(queue.conn, queue.name)
    return removed_count, verdicts.count(_RUNNING)


async def retry_now(queue: Queue, ids: Sequence[str], progress: Progress = lambda _: None) -> int:
    """Make the retries of these jobs due now, and return how many were still waiting for a retry.

    Their attempt counts are not reset.

    Source: lua/retry_now.lua
    """
    return (await _run_in_steps(queue, "retry_now", ids, progress)).count(_DONE)


async def _run_in_steps(
    queue: Queue, name: str, ids: Sequence[str], progress: Progress, *args: int
) -> list[int]:
    k, verdicts, done_count = Keyspace(queue.name), list[int](), 0
    while step := ids[len(verdicts) : len(verdicts) + STEP_CHANGES]:
        reply = await queue.conn.run(script(name), (k.schedule, k.base), (*args, *step))
        verdicts += reply
        progress(done_count := done_count + reply.count(_DONE))
    return verdicts
