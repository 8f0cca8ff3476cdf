"""Runs a test's workers one at a time, and skips delays on one clock for all their queues."""

from __future__ import annotations

import math
from collections import Counter, deque
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import fields, replace
from typing import Any, TypeAlias, TypeVar

from ..connection.resp import parse_scores
from ..durations import Duration, to_ms
from ..errors import Died, EmqError
from ..keys import Keyspace
from ..monitoring.stats import LeaseStats, WorkerStats
from ..outbox.store import Store
from ..queue.queue import Queue
from ..queue.tick import read_needs
from ..worker.worker import GroupedWorker

Stats = TypeVar("Stats", WorkerStats, LeaseStats)

Turn: TypeAlias = tuple[Queue, Callable[[], GroupedWorker]]
"""A queue, and a function that returns a new worker for it. Several turns may share a queue."""


class _History:
    """Tells which turns can be left out, because starting a worker costs far more than looking at its queue."""

    def __init__(self) -> None:
        self._outboxes: dict[Turn, Store | None] = {}
        self._relayed: set[Store | None] = set()

    def record(self, turn: Turn, worker: GroupedWorker) -> None:
        """Note that a worker has ended. It has relayed its own outbox, but its jobs may have written to another."""
        self._outboxes[turn] = outbox = worker.workload.outbox()
        if worker.has_progressed:
            self._relayed.clear()
        self._relayed |= {outbox, None}

    async def needs_worker(self, turn: Turn) -> bool:
        """Return whether a turn has had no worker yet, or may have work in its outbox or its queue."""
        if turn not in self._outboxes or self._outboxes[turn] not in self._relayed:
            return True
        needs = await read_needs(turn[0], waits=False, copies=False)
        return any((needs.claim, needs.reap, needs.signals, needs.deaths, needs.due_ms == 0))


async def take_turns(
    first_turns: Iterable[Turn],
    skip_delays: bool | Duration,
    raise_errors: bool,
    max_idle_skips: int,
    find_new_turns: Callable[[], Awaitable[list[Turn]]] | None = None,
) -> WorkerStats:
    """Run the workers in turn until none finds a job, then skip to the next delayed job, and repeat."""
    remaining_ms = math.inf if skip_delays is True else to_ms(skip_delays or 0, "skip_delays")
    turns, total, idle_skips, last_claimed = deque(first_turns), WorkerStats(), 0, -1
    history = _History()
    while True:
        turns_left, idle_skips, is_first = len(turns), idle_skips + 1, True
        while turns_left:
            queue, make_worker = turn = turns[0]
            turns.rotate(-1)
            if not (is_first or await history.needs_worker(turn)):
                turns_left -= 1
                continue
            worker, is_first = make_worker(), False
            await worker.run(until_empty=True)
            history.record(turn, worker)
            stats = worker.stats
            total = _sum_stats(total, stats)
            if raise_errors and stats.dead:
                for letter in await queue.dead_letters.browse(1, newest=True):
                    raise Died(letter.id, letter.reason)
            if stats.completed or stats.retried or stats.dead:
                idle_skips = 0
            # A job may have enqueued in any queue, so each of the other workers must look again.
            turns_left = (len(turns) if worker.has_progressed else turns_left) - 1
            if find_new_turns and (new_turns := await find_new_turns()):
                turns += new_turns
                turns_left = len(turns)
        if not remaining_ms:
            return total
        if (skip := await _skip_to_next_job(turns, remaining_ms)) is None:
            # A worker may have promoted a job after its last claim. Other waiting jobs, such as those of a paused
            # lane, can never be claimed, so look only once more.
            if total.claimed == last_claimed or not any([(await one.counts()).waiting for one, _ in turns]):
                return total
            last_claimed = total.claimed
            continue
        if idle_skips > max_idle_skips and skip_delays is True:
            raise EmqError(
                f"skipped {max_idle_skips} delays and no job finished; "
                "limit the time, as in skip_delays=timedelta(hours=1)"
            )
        skipped_ms, index = skip
        remaining_ms -= skipped_ms
        turns.rotate(-index)  # real time passes too, so a slightly later job in another queue is soon due


async def _skip_to_next_job(turns: Iterable[Turn], max_ms: float) -> tuple[int, int] | None:
    """Move the scheduled jobs of every queue earlier by the same amount, so that the first job is due now.

    Return that amount in milliseconds, which is limited to ``max_ms``, and the index of a turn of that job's queue.
    Return ``None`` if no job is scheduled.
    """
    schedules, waits, clocks = [], [], {}
    for index, (queue, _) in enumerate(turns):
        conn, keys = queue.conn, Keyspace(queue.name)
        if due_ms_by_id := parse_scores(await conn.command("ZRANGE", keys.schedule, 0, -1, "WITHSCORES")):
            if conn not in clocks:  # a later reading would make a later queue's jobs look earlier
                clocks[conn] = await conn.clock(keys.base)
            schedules.append((conn, keys.schedule, due_ms_by_id))
            waits.append((min(due_ms_by_id.values()) - clocks[conn], index))
    if not waits:
        return None
    wait_ms, index = min(waits)
    step_ms = int(min(max_ms, max(0, wait_ms)))
    # Every schedule was read before this write, so one that two turns share is moved only once.
    for conn, key, due_ms_by_id in schedules:
        scores = [word for id, at_ms in due_ms_by_id.items() for word in (at_ms - step_ms, id)]
        await conn.command("ZADD", key, "XX", *scores)
    return step_ms, index


def _sum_stats(earlier: Stats, later: Stats) -> Stats:
    """Return the later stats with the earlier counters added."""
    sums: dict[str, Any] = {}
    for field in fields(later):
        before, after = getattr(earlier, field.name), getattr(later, field.name)
        if isinstance(after, LeaseStats):
            sums[field.name] = _sum_stats(before, after)
        elif isinstance(after, dict):
            sums[field.name] = dict(Counter(before) + Counter(after))
        elif type(after) is int:
            sums[field.name] = before + after
    return replace(later, **sums)
