"""Run a load test in which the players guess through the Mini App's API."""

from __future__ import annotations

import asyncio
import dataclasses
import gc
import random
import time
from collections.abc import Callable

import aiohttp

from codemojex.config.errors import CommandError
from codemojex.local.miniapp_client import MiniAppClient
from codemojex.local.telegram.init_data import sign
from codemojex.swarm.miniapp.arrivals import arrival_times
from codemojex.swarm.miniapp.players import AppPlayers
from codemojex.swarm.monitor import GuessTimes, Monitor, peak_mib
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.report import Latency, MiniAppActivity, Report
from codemojex.swarm.run import Display, Run
from codemojex.swarm.system import System
from codemojex.swarm.traffic import count_rate_limited_calls


class AppRun(Run[AppPlayers]):
    """A Mini App load test that sends guesses on a fixed schedule.

    A guess's latency is measured from its scheduled time, so it includes any wait for a free player.
    """

    _system: System

    def __init__(
        self, options: SwarmOptions, system: System, http: aiohttp.ClientSession, display: Display
    ) -> None:
        super().__init__(
            options, AppPlayers(_make_app_opener(system, http, options), options), system, display
        )
        self._arrivals = arrival_times(options.rate, random.Random(options.seed))
        self._next_due_s = next(self._arrivals)
        self._send_started_at = self._ramp_up_s = 0.0
        self._connected_count = self._fewest_connected = 0
        self._endings: dict[str, int] = {}
        self._cpu_s: dict[str, float] = {}

    async def _prepare(self) -> None:
        crowd, started_at = self._crowd, time.monotonic()
        ramp_up = asyncio.create_task(crowd.ramp_up(), name="swarm: ramp up")
        try:
            await self._until(
                ramp_up.done,
                self._options.patience_s,
                progress=lambda: crowd.ready,
                on_poll=self._show_ramp_up,
            )
            if not ramp_up.done() or not crowd.connected:
                causes = ", ".join(crowd.failures) or "no result arrived in time"
                raise CommandError(f"the Mini App's players could not start playing: {causes}")
            ramp_up.result()
        finally:
            ramp_up.cancel()
            await asyncio.gather(ramp_up, return_exceptions=True)
        self._ramp_up_s = round(time.monotonic() - started_at, 1)
        self._connected_count = self._fewest_connected = crowd.connected
        self._without_game_count = self._options.count - crowd.connected

    async def _show_ramp_up(self) -> None:
        self._display.say(f"Connecting players: {self._crowd.ready:,} of {self._options.count:,} …")

    async def _send(self) -> float:
        cpu_s_before = await self._system.cpu_s_by_role()
        self._send_started_at = time.time()
        gc.disable()  # with thousands of streams, a GC pass pauses the players for 100 ms and frees nothing
        try:
            seconds = await super()._send()
        finally:
            gc.enable()
        await self._offer(seconds)  # send the guesses that became due during the last sleep
        self._endings = dict(self._crowd.endings)
        cpu_s_after = await self._system.cpu_s_by_role()
        self._cpu_s = {
            role: cpu_s_after[role] - cpu_s for role, cpu_s in cpu_s_before.items() if role in cpu_s_after
        }
        return seconds

    async def _offer(self, now: float) -> float:
        while self._next_due_s <= now:
            self._crowd.guess(self._send_started_at + self._next_due_s)
            self._next_due_s = next(self._arrivals)
        self._fewest_connected = min(self._fewest_connected, self._crowd.connected)
        return self._next_due_s - now

    async def _entries(self, monitor: Monitor) -> list[GuessTimes]:
        return await monitor.app_guess_times(self._crowd.guesses)

    async def _refused(self, monitor: Monitor) -> int:
        # A guess whose request timed out on the server may have been admitted nevertheless.
        return sum(guess.answered_at is None for guess in self._crowd.refused)

    async def _report(self, seconds: float, cpu_s_before: dict[str, float]) -> Report:
        crowd, system = self._crowd, self._system
        bot_peak_mib = peak_mib(system.bot.process.pid)
        report = await super()._report(seconds, cpu_s_before)
        activity = MiniAppActivity(
            ramp_up_s=self._ramp_up_s,
            connected=self._connected_count,
            fewest_connected=self._fewest_connected,
            delayed=crowd.delayed,
            resends=crowd.resends,
            doubled=await system.monitor.doubled(),
            endings=self._endings,
            reviews=crowd.reviews,
            reviews_shown=len(crowd.timings.get("load the review", ())),
            failures=dict(crowd.failures),
            chat_messages=count_rate_limited_calls(system.telegram.responses),
            bot_peak_mib=bot_peak_mib,
            cpu_share={role: round(cpu_s / seconds, 2) for role, cpu_s in self._cpu_s.items()},
        )
        steps = {step: Latency.of(durations) for step, durations in sorted(crowd.timings.items())}
        return dataclasses.replace(
            report, held_back=crowd.unsent, latencies={**report.latencies, **steps}, miniapp=activity
        )


def _make_app_opener(
    system: System, http: aiohttp.ClientSession, options: SwarmOptions
) -> Callable[[], tuple[int, MiniAppClient]]:
    """Return a function that creates a person and launches the app as Telegram would."""
    telegram, url = system.telegram, system.miniapp_url()

    def open_app() -> tuple[int, MiniAppClient]:
        person = telegram.person("Player", language_code="en")
        user = {"id": person.id, "first_name": "Player", "language_code": "en"}
        init_data = sign(telegram.token, user, auth_date=time.time())
        return person.id, MiniAppClient(http, url, init_data, retry_s=options.patience_s)

    return open_app
