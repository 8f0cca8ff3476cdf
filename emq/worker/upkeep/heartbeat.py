"""Writes a worker's state and runs to its queue's journal, and renews its declarations in the same call.

It runs on the lease keeper's thread, so that a handler which blocks the event loop does not make the worker look dead.

A C call that holds the interpreter lock does stop it. A worker that shuts down during an outage looks dead too, because
its last heartbeat never arrives. A killed worker's runs since its last heartbeat are never reported.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import logging
import math
import os
import secrets
import socket
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from ...errors import Closed, NotSent, ServerRefused, Uncertain, reason_of
from ...monitoring.journal import write_heartbeat
from ...queue.declarations import Entry
from ...queue.queue import Queue
from ...results import Refused
from ...support.clock import now
from ..helper import Connect, Helper
from ..running.dispatcher import Dispatcher
from ..running.tally import Failures, LastRun, TaskTally, count_successes
from .declarer import Declarer

NEWS_INTERVAL_S = 3.0
QUIET_INTERVAL_S = 15.0
"""The time between heartbeats while the worker has something new to report, and while it has not."""

FINAL_TIMEOUT_S = 0.5

BATCH_SIZE = 50
"""The most tasks and repeats in one call, which bounds the time for which it holds the server."""

MAX_RUNNING = 100
MAX_PROBLEM_CHARS = 300

_NOTHING_REPORTED = (TaskTally().counts, Failures())
_PROCESS_ID = secrets.token_hex(4)  # a forked child differs by its pid

log: logging.Logger = logging.getLogger("emq.worker")


class _Runs(NamedTuple):
    """An entry with times, which become ages only when it is sent."""

    kind: str
    name: str
    last: LastRun
    failed_at: float | None = None
    counts: str = ""

    def entry(self) -> Entry:
        ended_at, duration_s, outcome, id = self.last
        run = f"{_age_ms(ended_at)} {duration_s * 1_000:.1f} {outcome} {id}"
        failure = "-" if self.failed_at is None else _age_ms(self.failed_at)
        return self.kind, self.name, run, self.counts and f"{failure} {self.counts}"


class Heartbeat(Helper):
    """The heartbeats of one worker. A failure loses no count, and affects no job.

    Args:
        health: returns ``stuck``, ``stopping``, ``serial``, and ``outbox``, ``eviction`` and ``failing`` if they apply.
            It must be thread-safe.
        on_loss: is called, on the keeper's thread, when the server may have lost the queue's data.
    """

    def __init__(
        self,
        queue: Queue,
        dispatcher: Dispatcher,
        declarer: Declarer,
        poll_ms: int,
        health: Callable[[], dict[str, Any]],
        on_loss: Callable[[], None],
    ) -> None:
        self._queue = queue
        self._dispatcher = dispatcher
        self._declarer = declarer
        self._health = health
        self._on_loss = on_loss
        self._id, self._started_at = secrets.token_hex(8), time.monotonic()
        self._process = {
            "id": _PROCESS_ID,
            "host": socket.gethostname(),
            "pid": os.getpid(),
            "version": sys.modules["emq"].__version__,  # the package imports the worker, not the reverse
        }
        self._settings = {"slots": dispatcher.slots.size, "poll_ms": poll_ms}
        self._reported_state: dict[str, Any] | None = None
        self._reported: dict[str, tuple[list[int], Failures]] = {}
        self._reported_postponed: dict[str, int] = {}
        self._batch: list[Entry | _Runs] = []
        self._batch_number = 0
        self._has_warned = False

    async def watch(self, connect: Connect) -> None:
        """Send heartbeats until cancelled."""
        due_at = -math.inf
        while True:
            started_at = time.monotonic()
            try:
                if started_at >= due_at:
                    checks = self._declarer.checks
                    are_in_force = await self._send(await connect(), checks)
                    due_at = started_at + QUIET_INTERVAL_S
                    if checks:
                        self._declarer.on_checked(are_in_force)
                elif self._has_news():
                    await self._send(await connect())
            except Exception as error:
                if isinstance(error, Uncertain):  # the lost reply may have been the only one to report a loss
                    self._on_loss()
                if not _is_outage(error):  # the worker logs those
                    self._warn_once(error)
                    await asyncio.sleep(QUIET_INTERVAL_S - NEWS_INTERVAL_S)
            await asyncio.sleep(NEWS_INTERVAL_S)

    async def finish(self) -> None:
        """Report the remaining runs, and that the worker has shut down."""
        with contextlib.suppress(Exception):
            async with asyncio.timeout(FINAL_TIMEOUT_S):
                if self._has_news():
                    await self._send(self._queue)
                await write_heartbeat(self._queue, self._id, None, self._batch_number)

    async def _send(self, queue: Queue, checks: Sequence[Entry] = ()) -> bool:
        """Send the state and every unreported run. Return whether ``checks`` hold."""
        all_hold, state, news = True, self._state(), self._news()
        self._fill_batch(news)
        while True:
            entries = [each.entry() if isinstance(each, _Runs) else each for each in self._batch]
            record = self._record(state)
            reply = await write_heartbeat(queue, self._id, record, self._batch_number, [*entries, *checks])
            all_hold &= reply.all_hold
            # The first heartbeat counts too, because the data may be lost just before it.
            if not reply.was_known:
                self._on_loss()
            self._reported_state, self._batch, checks = state, [], ()
            if not self._fill_batch(news):
                return all_hold

    def _has_news(self) -> bool:
        tally = self._dispatcher.tally
        has_runs = any(
            task.counts != self._reported.get(name, _NOTHING_REPORTED)[0]
            for name, task in tally.tasks.copy().items()
        )
        has_runs = has_runs or dict(tally.postponed) != self._reported_postponed
        has_entries = bool(has_runs or self._batch or tally.last_runs or tally.unrunnable)
        return has_entries or self._state() != self._reported_state

    def _state(self) -> dict[str, Any]:
        dispatcher = self._dispatcher
        calls = sorted(dispatcher.running, key=lambda call: call.started_at)
        name_of = dispatcher.tally.name_of
        jobs = (
            (job.id, name_of(job.payload), call.started_at, job.group, call.timeout_s, progress_at)
            for call in calls
            for progress_at in [call.progress_at]
            for job in call.jobs
        )
        busy = dispatcher.slots.size - dispatcher.slots.free
        return {"busy": busy, "running": [*itertools.islice(jobs, MAX_RUNNING)], **self._health()}

    def _record(self, state: dict[str, Any]) -> dict[str, Any]:
        """Return the state as the journal stores it. The previous release reads both ``running`` and ``details``."""
        running, details = [], {}
        for id, task, started_at, lane, timeout_s, progress_at in state["running"]:
            running.append((id, task, _age_ms(started_at)))
            if lane or timeout_s < math.inf or progress_at:
                timeout_ms = round(timeout_s * 1_000) if timeout_s < math.inf else None
                details[id] = (lane, timeout_ms, progress_at and round((now() - progress_at) * 1_000))
        texts = {name: value[:MAX_PROBLEM_CHARS] for name, value in state.items() if isinstance(value, str)}
        times = {"running": running, "details": details, "age_ms": _age_ms(self._started_at)}
        if "failing" in state:
            times["failing"] = [
                (step, round((now() - began_at) * 1_000), reason[:MAX_PROBLEM_CHARS])
                for step, began_at, reason in state["failing"]
            ]
        return self._process | self._settings | state | texts | times

    def _fill_batch(self, news: Iterator[Sequence[Entry | _Runs]]) -> bool:
        """Return whether there is a batch to send. One that is unconfirmed stays as it is, so that it counts once."""
        if not self._batch:
            self._batch = [entry for entries in itertools.islice(news, BATCH_SIZE) for entry in entries]
            self._batch_number += 1
        return bool(self._batch)

    def _news(self) -> Iterator[Sequence[Entry | _Runs]]:
        """Yield the entries that no batch has taken yet, those of one task together."""
        tally = self._dispatcher.tally
        for name in [*tally.last_runs]:
            yield [_Runs("repeat", name, tally.last_runs.pop(name))]
        for name in [*tally.unrunnable]:
            yield [("unknown", name, tally.unrunnable.pop(name), "")]
        for name, count in dict(tally.postponed).items():
            if added := count - self._reported_postponed.get(name, 0):
                self._reported_postponed[name] = count
                yield [("postponed", name, str(added), "")]
        for name, task in tally.tasks.copy().items():
            if task.counts != self._reported.get(name, _NOTHING_REPORTED)[0]:
                yield self._take_runs(name, task)

    def _take_runs(self, name: str, task: TaskTally) -> Sequence[Entry | _Runs]:
        old_counts, old = self._reported.get(name, _NOTHING_REPORTED)
        counts, new = self._reported[name] = task.counts.copy(), task.failures
        added = (f"{i} {count - old_counts[i]}" for i, count in enumerate(counts) if count > old_counts[i])
        successes, (successes_before_streak, before_streak) = count_successes(counts), task.streak_start
        completed = max(0, successes - count_successes(old_counts))
        start = max(old, before_streak) if successes == successes_before_streak else new
        outcomes = f"{completed} {new.jobs - old.jobs} {new.dead - old.dead}"
        streak = f"{max(0, new.jobs - start.jobs)} {max(0, new.runs - start.runs)}"
        return _Runs("task", name, task.last_run, task.failed_at, " ".join(added)), (
            "jobs",
            name,
            outcomes,
            streak,
        )

    def _warn_once(self, error: Exception) -> None:
        if not self._has_warned:
            self._has_warned = True
            log.warning(
                "cannot write the heartbeat of queue %s, so this worker is not listed: %s",
                self._dispatcher.slots.queue,
                reason_of(error),
                extra={"event_key": "emq.worker.heartbeat_refused"},
            )


def _is_outage(error: Exception) -> bool:
    is_transient = isinstance(error, ServerRefused) and Refused(error.code).transient
    return is_transient or isinstance(error, NotSent | Uncertain | Closed | OSError)


def _age_ms(moment: float) -> int:
    """Workers send ages instead of times, because their clocks may differ from the server's."""
    return max(0, round((time.monotonic() - moment) * 1_000))
