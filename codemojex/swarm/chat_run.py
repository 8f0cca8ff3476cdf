"""A load test in which the players guess in Telegram chats."""

from __future__ import annotations

import asyncio
import dataclasses
import time

from codemojex.swarm.groups import GroupWatcher
from codemojex.swarm.monitor import GuessTimes, Monitor
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.players import Players
from codemojex.swarm.report import Latency, Report
from codemojex.swarm.run import MAX_SLEEP_S, Display, Run
from codemojex.swarm.setup import InProcessSetup, Setup
from codemojex.swarm.system import System
from codemojex.swarm.tapping import TapScheduler

_OPEN_TIMEOUT_S = 60.0
_BATCH_SIZE = 100  # games requested at a time during the setup
_RECOVERY_INTERVAL_S = 1.0


class ChatRun(Run[Players]):
    """A run in which players type or tap guesses. A guess that is due while no player is free is skipped."""

    def __init__(self, options: SwarmOptions, setup: Setup, system: System | None, display: Display) -> None:
        super().__init__(options, crowd := Players(setup, options), system, display)
        self._groups = self._tap_scheduler = None
        if isinstance(setup, InProcessSetup):
            self._groups = GroupWatcher(setup, crowd) if options.shares.group else None
            self._tap_scheduler = TapScheduler(setup, crowd) if options.taps else None
        self._rate = options.rate
        self._offered_count = 0

    async def _prepare(self) -> None:
        crowd = self._crowd
        await crowd.gather()
        await self._until(
            lambda: crowd.closed == 0, _OPEN_TIMEOUT_S, lambda: crowd.closed, lambda: crowd.open(_BATCH_SIZE)
        )
        self._without_game_count = crowd.closed
        if self._tap_scheduler is not None:
            self._rate = len(crowd.all_players())

    def _start_tasks(self) -> None:
        super()._start_tasks()
        options, system = self._options, self._system
        self._start(self._recover_stalled(), "recover stalled chats")
        if self._groups is not None and options.chatter:
            self._start(self._groups.chatter(options.chatter, options.seed), "chatter")
        if system is not None and options.renew_s:
            renew_task = self._start(system.renew(options.renew_s), "renew")
            if options.older is not None:  # without --from, the task never ends
                self._required_tasks.append(renew_task)

    async def _recover_stalled(self) -> None:
        while True:
            await asyncio.sleep(_RECOVERY_INTERVAL_S)
            await self._crowd.recover_stalled()

    async def _offer(self, now: float) -> float:
        send_next = self._crowd.guess if self._tap_scheduler is None else self._tap_scheduler.tap
        for _ in range(int(now * self._rate) - self._offered_count):
            if not await send_next():
                missed_count = int((time.monotonic() - self._started_at) * self._rate) - self._offered_count
                self._held_back_count += missed_count
                self._offered_count += missed_count
                break
            self._offered_count += 1
        return MAX_SLEEP_S

    async def _entries(self, monitor: Monitor) -> list[GuessTimes]:
        return await monitor.entries(self._crowd.guesses)

    async def _refused(self, monitor: Monitor) -> int:
        return await monitor.refused(self._crowd.guesses)

    async def _report(self, seconds: float, cpu_s_before: dict[str, float]) -> Report:
        report = await super()._report(seconds, cpu_s_before)
        if self._tap_scheduler is not None:
            latencies = {**report.latencies, "tap answered": Latency.of(self._tap_scheduler.latencies)}
            report = dataclasses.replace(report, latencies=latencies, taps=self._tap_scheduler.taps)
        return dataclasses.replace(report, groups=None if self._groups is None else self._groups.activity())
