"""Writes a worker's state and runs to its queue's journal, and renews its declarations in the same call.

It runs on the lease keeper's thread, so that a handler which blocks the event loop does not make the worker look dead.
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
from collections.abc import Awaitable, Callable, Iterator, Sequence
from typing import Any, TypeAlias

from ...errors import Closed, NotSent, ServerRefused, Uncertain, reason_of
from ...monitoring.journal import Entry, write_heartbeat
from ...queue.jobs import Queue
from ...results import Refused
from ..running.dispatcher import Dispatcher
from ..running.tally import LastRun, TaskTally
from .declarer import Declarer
from .permissions import warn_of_refused_commands

NEWS_INTERVAL_S = 3.0
QUIET_INTERVAL_S = 15.0
"""The time between heartbeats while the worker has something new to report, and while it has not."""

FINAL_TIMEOUT_S = 0.5

BATCH_SIZE = 50
"""The most tasks and repeats in one call, which bounds the time for which it holds the server."""

MAX_RUNNING = 100
MAX_PROBLEM_CHARS = 300

_Report: TypeAlias = tuple[str, str, LastRun, float | None, str]
"""The arguments of `_entry`."""

_NO_COUNTS = TaskTally().counts
_PROCESS_ID = secrets.token_hex(4)  # a forked child differs by its pid

log: logging.Logger = logging.getLogger("emq.worker")


class Heartbeat:
    """The heartbeats of one worker. A failure loses no count, and affects no job.

    Args:
        health: returns ``stuck``, and ``outbox`` if the worker has one. It must be thread-safe.
    """

    def __init__(
        self,
        dispatcher: Dispatcher,
        declarer: Declarer,
        poll_ms: int,
        health: Callable[[], dict[str, str | None]],
    ) -> None:
        self._dispatcher = dispatcher
        self._declarer = declarer
        self._health = health
        self._id, self._started_at = secrets.token_hex(8), time.monotonic()
        self._process = {
            "id": _PROCESS_ID,
            "host": socket.gethostname(),
            "pid": os.getpid(),
            "version": sys.modules["emq"].__version__,  # the package imports the worker, not the reverse
        }
        self._settings = {"slots": dispatcher.slots.size, "poll_ms": poll_ms}
        self._reported_state: dict[str, Any] | None = None
        self._reported_counts: dict[str, list[int]] = {}
        self._batch: list[_Report] = []
        self._batch_number = 0
        self._has_warned = False

    async def run(self, connect: Callable[[], Awaitable[Queue]]) -> None:
        """Run on the keeper's thread until cancelled. ``connect`` returns the queue on the keeper's connection."""
        due_at, knows_permissions = -math.inf, False
        while True:
            now = time.monotonic()
            try:
                if not knows_permissions:
                    knows_permissions = await warn_of_refused_commands(await connect())
                if now >= due_at:
                    checks = self._declarer.checks
                    are_in_force = await self._send(await connect(), checks)
                    due_at = now + QUIET_INTERVAL_S
                    if checks:
                        self._declarer.on_checked(are_in_force)
                elif self._has_news():
                    await self._send(await connect())
            except Exception as error:
                if not _is_outage(error):  # the worker logs those
                    self._warn_once(error)
                    await asyncio.sleep(QUIET_INTERVAL_S - NEWS_INTERVAL_S)
            await asyncio.sleep(NEWS_INTERVAL_S)

    async def finish(self, queue: Queue) -> None:
        """Report the remaining runs, and that the worker has shut down. Call this after :meth:`run` has ended."""
        with contextlib.suppress(Exception):
            async with asyncio.timeout(FINAL_TIMEOUT_S):
                if self._has_news():
                    await self._send(queue)
                await write_heartbeat(queue, self._id, None, self._batch_number)

    async def _send(self, queue: Queue, checks: Sequence[Entry] = ()) -> bool:
        """Send the state and every unreported run. Return whether ``checks`` hold."""
        all_hold, state, news = True, self._state(), self._news()
        self._fill_batch(news)
        while True:
            running = [(id, task, _age_ms(started_at)) for id, task, started_at in state["running"]]
            record = (
                self._process
                | self._settings
                | state
                | {"running": running, "age_ms": _age_ms(self._started_at)}
            )
            entries = [*itertools.starmap(_entry, self._batch), *checks]
            all_hold &= await write_heartbeat(queue, self._id, record, self._batch_number, entries)
            self._reported_state, self._batch, checks = state, [], ()
            if not self._fill_batch(news):
                return all_hold

    def _has_news(self) -> bool:
        tasks = self._dispatcher.tally.tasks.copy()
        has_runs = any(
            task.counts != self._reported_counts.get(name, _NO_COUNTS) for name, task in tasks.items()
        )
        return (
            bool(has_runs or self._batch or self._dispatcher.tally.last_runs)
            or self._state() != self._reported_state
        )

    def _state(self) -> dict[str, Any]:
        dispatcher = self._dispatcher
        calls = sorted(dispatcher.running, key=lambda call: call.started_at)
        name_of = dispatcher.tally.name_of
        jobs = ((job.id, name_of(job.payload), call.started_at) for call in calls for job in call.jobs)
        busy = dispatcher.slots.size - dispatcher.slots.free
        health = {part: problem and problem[:MAX_PROBLEM_CHARS] for part, problem in self._health().items()}
        return {"busy": busy, "running": [*itertools.islice(jobs, MAX_RUNNING)], **health}

    def _fill_batch(self, news: Iterator[_Report]) -> bool:
        """Return whether there is a batch to send. One that is unconfirmed stays as it is, so that it counts once."""
        if not self._batch:
            self._batch = [*itertools.islice(news, BATCH_SIZE)]
            self._batch_number += 1
        return bool(self._batch)

    def _news(self) -> Iterator[_Report]:
        """Yield the runs that no batch has taken yet."""
        tally = self._dispatcher.tally
        for name in [*tally.last_runs]:
            yield "repeat", name, tally.last_runs.pop(name), None, ""
        for name, task in tally.tasks.copy().items():
            counts = task.counts.copy()
            if counts != (before := self._reported_counts.get(name, _NO_COUNTS)):
                self._reported_counts[name] = counts
                added = (
                    f"{index} {count - before[index]}"
                    for index, count in enumerate(counts)
                    if count > before[index]
                )
                yield "task", name, task.last_run, task.failed_at, " ".join(added)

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


def _entry(kind: str, name: str, run: LastRun, failed_at: float | None, counts: str) -> Entry:
    ended_at, duration_s, outcome, id = run
    failure = "-" if failed_at is None else _age_ms(failed_at)
    return (
        kind,
        name,
        f"{_age_ms(ended_at)} {duration_s * 1_000:.1f} {outcome} {id}",
        counts and f"{failure} {counts}",
    )


def _age_ms(moment: float) -> int:
    """Workers send ages instead of times, because their clocks may differ from the server's."""
    return max(0, round((time.monotonic() - moment) * 1_000))
