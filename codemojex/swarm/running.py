"""Run a load test, from creating its players to its report."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Callable, Coroutine
from typing import Any, Protocol

import aiohttp

from codemojex.swarm.broadcast import Broadcast
from codemojex.swarm.groups import GroupWatch
from codemojex.swarm.monitor import GuessTimes, Monitor
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.players import GameKind, Players
from codemojex.swarm.report import DatabaseCounts, Latency, MemorySample, Report, Snapshot, Traffic
from codemojex.swarm.setup import GivenSetup, OwnSetup, Setup
from codemojex.swarm.system import System, start
from codemojex.swarm.tapping import Tappers
from codemojex.swarm.traffic import TrafficMeter

_TICK_S = 0.01
_LOOK_S = 1.0
_LOOK_SHARE = 50  # it takes a fiftieth of the time at most
_MEMORY_S = 5.0
_OPENING_S = 60.0
_AT_ONCE = 100  # games asked for in a breath while everybody sits down


class Display(Protocol):
    """Is shown what goes on; `LiveTable` shows it on a terminal."""

    def say(self, words: str) -> None:
        """What is going on before figures come."""

    def show(self, now: Snapshot) -> None:
        """One more second."""


Meanwhile = Callable[[System, Players], Coroutine[Any, Any, None]]


async def swarm(options: SwarmOptions, watch: Display, meanwhile: Meanwhile | None = None) -> Report:
    """Play as told, and report.

    Args:
        watch: is shown each second.
        meanwhile: is done while people guess, in a system of the swarm's own; they go on until it has ended.

    Raises:
        BadSettings, StoreError, emq.EmqError: it cannot be played; the text says why.
    """
    async with _set_up(options) as (setup, system):
        crowd = Players(setup, options)
        following = asyncio.create_task(crowd.follow(), name="swarm: follow")
        try:
            return await _Swarm(options, setup, crowd, system, watch, following).play(meanwhile)
        finally:
            following.cancel()
            await asyncio.gather(following, return_exceptions=True)


@contextlib.asynccontextmanager
async def _set_up(options: SwarmOptions) -> AsyncIterator[tuple[Setup, System | None]]:
    if options.telegram is None:
        async with start(options) as system:
            yield OwnSetup(system.telegram, admin=options.admin, supergroups=options.supergroups), system
    else:
        async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=30)) as session:
            yield GivenSetup(options.telegram, session), None


class _Swarm:
    """One run."""

    def __init__(
        self,
        options: SwarmOptions,
        setup: Setup,
        crowd: Players,
        system: System | None,
        watch: Display,
        following: asyncio.Task[None],
    ) -> None:
        self._options = options
        self._crowd = crowd
        self._system = system
        self._watch = watch
        self._beside = [following]
        self._awaited: list[asyncio.Task[None]] = []
        self._began = 0.0
        self._held_back = self._without_game = self._in_window = 0
        self._memory: list[MemorySample] = []
        self._traffic: Traffic | None = None
        self._broadcast_delivered: int | None = None
        self._groups = self._tappers = self._broadcast = None
        if isinstance(setup, OwnSetup) and system is not None:
            self._groups = GroupWatch(setup, crowd) if options.shares.group else None
            self._tappers = Tappers(setup, crowd) if options.taps else None
            self._broadcast = Broadcast(setup, system) if options.broadcast else None

    @property
    def _monitor(self) -> Monitor | None:
        return None if self._system is None else self._system.monitor

    async def play(self, meanwhile: Meanwhile | None) -> Report:
        """Set up the players, send guesses, wait for the answers and report."""
        await self._prepare()
        used = {} if self._system is None else await self._system.processor_s()
        beside = self._start_tasks(meanwhile)
        try:
            seconds = await self._send()
            if self._broadcast is not None:
                self._broadcast_delivered = self._broadcast.delivered
                await self._broadcast.stop()
            await self._until(lambda: self._crowd.waiting == 0, self._options.patience_s)
            if self._monitor is not None:
                await self._rest(self._monitor)
        finally:
            for each in beside:
                each.cancel()
            await asyncio.gather(*beside, return_exceptions=True)
        return await self._report(seconds, used)

    async def _prepare(self) -> None:
        self._watch.say("Creating players …")
        await self._crowd.gather()
        if self._broadcast is not None:
            await self._broadcast.gather(self._options.broadcast)
        await self._until(lambda: self._crowd.closed == 0, _OPENING_S, opening=True)
        self._without_game = self._crowd.closed
        if self._broadcast is not None:
            await self._broadcast.start()
        if self._monitor is not None:
            await self._monitor.begin()

    def _start_tasks(self, meanwhile: Meanwhile | None) -> list[asyncio.Task[None]]:
        """Start whatever runs alongside the players."""
        options, system = self._options, self._system
        beside = [asyncio.create_task(self._look(), name="swarm: look")]
        if self._groups is not None and options.chatter:
            chatter = self._groups.chatter(options.chatter, options.seed)
            beside.append(asyncio.create_task(chatter, name="swarm: chatter"))
        if system is not None and options.renew_s:
            beside.append(asyncio.create_task(system.renew(options.renew_s), name="swarm: renew"))
            if options.older is not None:  # else it never ends
                self._awaited.append(beside[-1])
        if system is not None and meanwhile is not None:
            beside.append(asyncio.create_task(meanwhile(system, self._crowd), name="swarm: meanwhile"))
            self._awaited.append(beside[-1])
        self._beside += beside
        return beside

    async def _send(self) -> float:
        """Send until the time is up and the awaited tasks have ended, and return how long that took.

        A guess that is due while no player is free is skipped.
        """
        act = self._crowd.guess if self._tappers is None else self._tappers.tap
        rate = self._options.rate if self._tappers is None else len(self._crowd.everybody())
        meter = None if self._system is None else TrafficMeter(self._system.telegram, 0.0)
        sent, self._began = 0, time.monotonic()
        while (now := time.monotonic() - self._began) < self._options.seconds or self._awaits():
            for _ in range(int(now * rate) - sent):
                if not await act():
                    missed = int((time.monotonic() - self._began) * rate) - sent
                    self._held_back += missed
                    sent += missed
                    break
                sent += 1
            if meter is not None and now >= self._options.settle_s:
                meter.settle(now)
            if not self._memory or now >= self._memory[-1].second + _MEMORY_S:
                self._sample_memory(now)
            self._check()
            await asyncio.sleep(_TICK_S)
        self._sample_memory(now)
        self._in_window = self._crowd.answered
        self._traffic = None if meter is None else meter.stop(now)
        return now

    def _sample_memory(self, second: float) -> None:
        if self._system is not None and (mib := self._system.memory_mib()):
            self._memory.append(MemorySample(round(second, 1), mib))

    def _awaits(self) -> bool:
        """Whether people go on for something: some processes still have the version before, for example."""
        return not all(task.done() for task in self._awaited)

    async def _until(self, done: Callable[[], bool], seconds: float, *, opening: bool = False) -> None:
        """Wait until it is so, or for so long without any progress."""
        last, since = -1, time.monotonic()
        while not done():
            self._check()
            progress = self._crowd.answered - self._crowd.closed
            if progress != last:
                last, since = progress, time.monotonic()
            if time.monotonic() - since > seconds:
                return
            if opening:
                await self._crowd.open(_AT_ONCE)
            await asyncio.sleep(0.05)

    async def _rest(self, monitor: Monitor) -> None:
        """Wait until every result is recorded as delivered, for at most the time an answer may take."""

        async def done() -> bool:
            if self._options.python is None:
                return await monitor.at_rest()
            counts = await monitor.counts()  # the full check needs this version's schema
            return counts.told >= counts.admitted

        until = time.monotonic() + self._options.patience_s
        while not await done() and time.monotonic() < until:  # noqa: ASYNC110 (another process writes it)
            await asyncio.sleep(0.1)

    def _check(self) -> None:
        if self._system is not None:
            self._system.check()
        for task in self._beside:
            if task.done():
                task.result()

    async def _look(self) -> None:
        """Look around each second, or less often where that takes long."""
        seen, took = 0, 0.0
        while True:
            await asyncio.sleep(max(_LOOK_S, _LOOK_SHARE * took))
            await self._crowd.look_after()
            began = time.monotonic()
            found = None if self._monitor is None else await self._monitor.counts()
            took = time.monotonic() - began
            latest, seen = self._crowd.latencies[seen:], self._crowd.answered
            self._watch.show(
                Snapshot(
                    second=time.monotonic() - self._began,
                    sent=len(self._crowd.guesses),
                    answered=self._crowd.answered,
                    waiting=self._crowd.waiting,
                    admitted=None if found is None else found.admitted,
                    scored=None if found is None else found.scored,
                    told=None if found is None else found.told,
                    depth=None if found is None else found.depth,
                    oldest_s=None if found is None else found.oldest_s,
                    latency=Latency.of(latest),
                )
            )

    async def _report(self, seconds: float, used: dict[str, float]) -> Report:
        crowd, database, audit, stages = self._crowd, None, None, {}
        spent = {} if self._system is None else await self._system.processor_s()
        if self._system is not None and self._options.python is not None:
            await self._system.stop()
            await asyncio.to_thread(self._system.migrate)  # the audit needs this version's schema
        if self._monitor is not None:
            entries = await self._monitor.entries(crowd.guesses)
            stages, database = _stages(entries), await self._told(self._monitor, entries)
            audit = await self._monitor.audit()
        if self._tappers is not None:
            stages["tap answered"] = Latency.of(self._tappers.latencies)
        sent = len(crowd.guesses)
        return Report(
            rate=self._options.rate,
            seconds=round(seconds, 3),
            players=self._options.count,
            sent=sent,
            answered=crowd.answered,
            held_back=self._held_back,
            without_game=self._without_game,
            latencies={"answer": Latency.of(crowd.latencies), **_by_kind(crowd), **stages},
            by_kind={str(kind): count for kind, count in crowd.by_kind().items()},
            database=database,
            audit=audit,
            processor_us={
                name: round(1e6 * (spent[name] - before) / max(1, sent), 1)
                for name, before in used.items()
                if name in spent
            },
            renewed=0 if self._system is None else self._system.renewed,
            upgraded_from=None if self._system is None else self._system.upgraded_from,
            answered_in_window=self._in_window,
            taps=0 if self._tappers is None else self._tappers.taps,
            broadcast_delivered=self._broadcast_delivered,
            telegram=self._traffic,
            groups=None if self._groups is None else self._groups.activity(),
            memory=self._memory,
        )

    async def _told(self, monitor: Monitor, entries: list[GuessTimes]) -> DatabaseCounts:
        return DatabaseCounts(
            admitted=len(entries),
            refused=await monitor.refused(self._crowd.guesses),
            scored=sum(entry.scored_at is not None for entry in entries),
            told=sum(entry.told_at is not None for entry in entries),
        )


def _by_kind(crowd: Players) -> dict[str, Latency | None]:
    """How long an answer took where; in a group one message answers everybody, and the next waits for it."""
    return {f"answer, {kind}": Latency.of(crowd.waits(kind)) for kind in GameKind}


def _stages(entries: list[GuessTimes]) -> dict[str, Latency | None]:
    """How long each stage took, by the database's own times."""
    steps: dict[str, list[tuple[float | None, float | None]]] = {
        "sent to admitted": [(e.sent_at, e.admitted_at) for e in entries],
        "admitted to scored": [(e.admitted_at, e.scored_at) for e in entries],
        "scored to told": [(e.scored_at, e.told_at) for e in entries],
    }
    return {
        name: Latency.of([end - begin for begin, end in pairs if begin is not None and end is not None])
        for name, pairs in steps.items()
    }
