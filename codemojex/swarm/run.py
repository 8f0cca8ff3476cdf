"""The phases of a load test: prepare, send guesses, wait for the answers, and report."""

from __future__ import annotations

import asyncio
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Generic, Protocol, TypeVar

from codemojex.swarm.broadcast import Broadcast
from codemojex.swarm.crowd import Crowd, GameKind
from codemojex.swarm.monitor import GuessTimes, Monitor
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.report import DatabaseCounts, Latency, MemorySample, Report, Snapshot, Traffic
from codemojex.swarm.setup import InProcessSetup
from codemojex.swarm.system import System
from codemojex.swarm.traffic import TrafficMeter

MAX_SLEEP_S = 0.01
"""The longest time that the loop that sends guesses sleeps between iterations."""

_SAMPLE_INTERVAL_S = 1.0
_SAMPLE_PAUSE_FACTOR = 50  # pause 50 times as long as a sample took, so that sampling adds little load
_MEMORY_INTERVAL_S = 5.0
_MIN_SLEEP_S = 0.001  # uvloop rounds a shorter sleep down to zero

C = TypeVar("C", bound=Crowd)


class Display(Protocol):
    """Shows a run's progress; `LiveTable` does so on a terminal."""

    def say(self, text: str) -> None:
        """Show a status message while the run is being set up, before the first call to `show`."""

    def show(self, snapshot: Snapshot) -> None:
        """Show the latest progress snapshot: guess counts, queue depth and latency.

        The run calls this about once a second, or less often if taking a snapshot is slow.
        """


class Run(ABC, Generic[C]):
    """One load test run. Subclasses define how the players are prepared and how they guess."""

    def __init__(self, options: SwarmOptions, crowd: C, system: System | None, display: Display) -> None:
        self._options = options
        self._crowd = crowd
        self._system = system
        self._display = display
        self._tasks: list[asyncio.Task[None]] = []
        self._required_tasks: list[asyncio.Task[None]] = []
        self._started_at = 0.0
        self._held_back_count = self._without_game_count = self._answered_in_window = 0
        self._memory_samples: list[MemorySample] = []
        self._traffic: Traffic | None = None
        self._broadcast_delivered: int | None = None
        self._broadcast = None
        if system is not None and options.broadcast:
            self._broadcast = Broadcast(InProcessSetup(system.telegram), system)

    @abstractmethod
    async def _prepare(self) -> None:
        """Create the players and open their games."""

    @abstractmethod
    async def _offer(self, now: float) -> float:
        """Send the guesses that are due ``now`` seconds into the run, and return the seconds until the next is due."""

    @abstractmethod
    async def _entries(self, monitor: Monitor) -> list[GuessTimes]:
        """Return the database's timestamps for the guesses that were sent."""

    @abstractmethod
    async def _refused(self, monitor: Monitor) -> int:
        """Count the guesses that were answered with a refusal."""

    @property
    def _monitor(self) -> Monitor | None:
        return None if self._system is None else self._system.monitor

    async def play(self, meanwhile: Callable[[System, C], Coroutine[Any, Any, None]] | None = None) -> Report:
        """Set up the players, send guesses, wait for the answers and report."""
        try:
            self._start(self._crowd.follow(), "follow")
            self._display.say("Creating players …")
            if self._broadcast is not None:
                await self._broadcast.gather(self._options.broadcast)
            await self._prepare()
            if self._broadcast is not None:
                await self._broadcast.start()
            if self._monitor is not None:
                await self._monitor.begin()
            cpu_s_before = {} if self._system is None else await self._system.cpu_s_by_role()
            self._start_tasks()
            if self._system is not None and meanwhile is not None:
                self._required_tasks.append(self._start(meanwhile(self._system, self._crowd), "meanwhile"))
            seconds = await self._send()
            if self._broadcast is not None:
                self._broadcast_delivered = self._broadcast.delivered
                await self._broadcast.stop()
            await self._until(
                lambda: self._crowd.waiting == 0, self._options.patience_s, lambda: self._crowd.answered
            )
            if self._monitor is not None:
                await self._wait_for_delivery(self._monitor)
        finally:
            for task in self._tasks:
                task.cancel()
            await asyncio.gather(*self._tasks, return_exceptions=True)
        return await self._report(seconds, cpu_s_before)

    def _start(self, work: Coroutine[Any, Any, None], name: str) -> asyncio.Task[None]:
        """Run ``work`` as a background task until the last answer has arrived. If it raises, the run fails."""
        self._tasks.append(task := asyncio.create_task(work, name=f"swarm: {name}"))
        return task

    def _start_tasks(self) -> None:
        """Start the background tasks that run while the players guess."""
        self._start(self._sample(), "sample")

    async def _send(self) -> float:
        """Send guesses until the time is up and the required tasks have ended, and return how long that took."""
        meter = None if self._system is None else TrafficMeter(self._system.telegram, 0.0)
        self._started_at = time.monotonic()
        while self._is_sending(now := time.monotonic() - self._started_at):
            pause_s = await self._offer(now)
            if meter is not None and now >= self._options.settle_s:
                meter.settle(now)
            if not self._memory_samples or now >= self._memory_samples[-1].second + _MEMORY_INTERVAL_S:
                self._sample_memory(now)
            self._raise_if_failed()
            await asyncio.sleep(min(max(pause_s, _MIN_SLEEP_S), MAX_SLEEP_S))
        self._sample_memory(now)
        self._answered_in_window = self._crowd.answered
        self._traffic = None if meter is None else meter.stop(now)
        return now

    def _is_sending(self, now: float) -> bool:
        return now < self._options.seconds or self._has_required_tasks()

    def _sample_memory(self, second: float) -> None:
        if self._system is not None and (mib := self._system.memory_mib()):
            self._memory_samples.append(MemorySample(round(second, 1), mib))

    def _has_required_tasks(self) -> bool:
        """Return whether an unfinished task, such as a rolling upgrade, requires the players to keep guessing."""
        return not all(task.done() for task in self._required_tasks)

    async def _until(
        self,
        is_done: Callable[[], bool],
        seconds: float,
        progress: Callable[[], int],
        on_poll: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        """Wait until ``is_done()`` is true, or until the value of ``progress()`` has not changed for ``seconds``.

        If ``on_poll`` is given, it is called between checks.
        """
        last_progress, progressed_at = progress(), time.monotonic()
        while not is_done():
            self._raise_if_failed()
            if (current_progress := progress()) != last_progress:
                last_progress, progressed_at = current_progress, time.monotonic()
            if time.monotonic() - progressed_at > seconds:
                return
            if on_poll is not None:
                await on_poll()
            await asyncio.sleep(0.05)

    async def _wait_for_delivery(self, monitor: Monitor) -> None:
        """Wait until every result is recorded as delivered, for at most ``patience_s`` seconds."""

        async def done() -> bool:
            if self._options.python is None:
                return await monitor.is_idle()
            counts = await monitor.counts()  # `is_idle` would fail on another version's schema
            return counts.delivered >= counts.admitted

        deadline = time.monotonic() + self._options.patience_s
        while not await done() and time.monotonic() < deadline:  # noqa: ASYNC110 (set by other processes)
            await asyncio.sleep(0.1)

    def _raise_if_failed(self) -> None:
        if self._system is not None:
            self._system.check()
        for task in self._tasks:
            if task.done():
                task.result()

    async def _sample(self) -> None:
        """Take a sample each second, or less often if sampling is slow."""
        sampled_count, sampling_s = 0, 0.0
        while True:
            await asyncio.sleep(max(_SAMPLE_INTERVAL_S, _SAMPLE_PAUSE_FACTOR * sampling_s))
            started_at = time.monotonic()
            counts = None if self._monitor is None else await self._monitor.counts()
            sampling_s = time.monotonic() - started_at
            new_latencies, sampled_count = self._crowd.latencies[sampled_count:], self._crowd.answered
            self._display.show(
                Snapshot(
                    second=time.monotonic() - self._started_at,
                    sent=len(self._crowd.guesses),
                    answered=self._crowd.answered,
                    waiting=self._crowd.waiting,
                    admitted=None if counts is None else counts.admitted,
                    scored=None if counts is None else counts.scored,
                    told=None if counts is None else counts.delivered,
                    depth=None if counts is None else counts.depth,
                    oldest_s=None if counts is None else counts.oldest_s,
                    latency=Latency.of(new_latencies),
                )
            )

    async def _report(self, seconds: float, cpu_s_before: dict[str, float]) -> Report:
        crowd, database, audit, stages = self._crowd, None, None, {}
        cpu_s_after = {} if self._system is None else await self._system.cpu_s_by_role()
        if self._system is not None and self._options.python is not None:
            await self._system.stop()
            await asyncio.to_thread(self._system.migrate)  # the audit needs this version's schema
        if self._monitor is not None:
            entries = await self._entries(self._monitor)
            stages, database = _stage_latencies(entries), await self._database_counts(self._monitor, entries)
            audit = await self._monitor.audit()
        sent_count = len(crowd.guesses)
        return Report(
            rate=self._options.rate,
            seconds=round(seconds, 3),
            players=self._options.count,
            sent=sent_count,
            answered=crowd.answered,
            held_back=self._held_back_count,
            without_game=self._without_game_count,
            latencies={"answer": Latency.of(crowd.latencies), **_latencies_by_kind(crowd), **stages},
            by_kind={str(kind): count for kind, count in crowd.by_kind().items()},
            database=database,
            audit=audit,
            processor_us={
                name: round(1e6 * (cpu_s_after[name] - cpu_s) / max(1, sent_count), 1)
                for name, cpu_s in cpu_s_before.items()
                if name in cpu_s_after
            },
            renewed=0 if self._system is None else self._system.renewed,
            upgraded_from=None if self._system is None else self._system.upgraded_from,
            answered_in_window=self._answered_in_window,
            broadcast_delivered=self._broadcast_delivered,
            telegram=self._traffic,
            memory=self._memory_samples,
        )

    async def _database_counts(self, monitor: Monitor, entries: list[GuessTimes]) -> DatabaseCounts:
        return DatabaseCounts(
            admitted=len(entries),
            refused=await self._refused(monitor),
            scored=sum(entry.scored_at is not None for entry in entries),
            told=sum(entry.told_at is not None for entry in entries),
        )


def _latencies_by_kind(crowd: Crowd) -> dict[str, Latency | None]:
    """Return the latency in each kind of game."""
    return {f"answer, {kind}": Latency.of(crowd.waits(kind)) for kind in GameKind}


def _stage_latencies(entries: list[GuessTimes]) -> dict[str, Latency | None]:
    """Return the duration of each stage, from the database's timestamps."""
    steps: dict[str, list[tuple[float | None, float | None]]] = {
        "sent to admitted": [(entry.sent_at, entry.admitted_at) for entry in entries],
        "admitted to scored": [(entry.admitted_at, entry.scored_at) for entry in entries],
        "scored to told": [(entry.scored_at, entry.told_at) for entry in entries],
    }
    return {
        name: Latency.of([end - begin for begin, end in pairs if begin is not None and end is not None])
        for name, pairs in steps.items()
    }
