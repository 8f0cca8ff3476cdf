"""Players who already have their boards, and who tap or type without a pause."""

from __future__ import annotations

import asyncio
import time
from collections import deque
from dataclasses import dataclass

from bench.baseline import bots
from bench.baseline.usage import Usage
from bench.crowd.bounded import GENERATOR, BoundedRun, Silent, quantiles_ms
from bench.crowd.subjects import DAILY_LEVEL, LATENCY_MS, Subject
from bench.records import Raw
from codemojex.concurrency.runtime import reduced_gc
from codemojex.local.telegram import LocalTelegram
from codemojex.swarm.chat_run import ChatRun
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.players import ChatPlayer, Players
from codemojex.swarm.run import MAX_SLEEP_S
from codemojex.swarm.setup import InProcessSetup
from codemojex.swarm.system import System, telegram_options
from codemojex.swarm.tapping import TapScheduler

PRIVATE, DAILY = Shares(group=0, daily=0), Shares(private=0, group=0)

_OPENING_BATCH, _OPENING_S, _OPENING_S_PER_BATCH = 100, 3.0, 1.2
_FIRST_TAPPERS, _GROWTH, _GROWTH_INTERVAL_S = 10, 1.05, 0.1


@dataclass(frozen=True, slots=True)
class Steady:
    """A run with production limits, and with Telegram at a distance.

    Attributes:
        rate: typed guesses a second. With 0, every player taps once a second instead.
        grace_s: how long after the last guess a result still counts as answered.
        warm_up_s: if above 0, tappers join until the bot falls behind, and only ``seconds`` after this are measured.
    """

    players: int
    seconds: float
    shares: Shares
    rate: float = 0.0
    grace_s: float = 0.0
    warm_up_s: float = 0.0

    async def measure(self, subject: Subject) -> Raw:
        """Play on a new system, and return the rates, the latency and the failed checks."""
        options = SwarmOptions(
            self.rate or 1,
            self.warm_up_s + self.seconds,
            self.players,
            shares=self.shares,
            limits=True,
            latency_ms=LATENCY_MS,
            taps=not self.rate,
        )
        run = _GrowingRun if self.warm_up_s else _SteadyRun
        if subject.version != bots.AIOGRAM:
            async with subject.running(options) as (options, system):
                return await run(self, options, system.telegram, system).measure()
        _, aiogram = await asyncio.to_thread(bots.contenders, DAILY_LEVEL)
        async with (
            LocalTelegram(options=telegram_options(options)) as telegram,
            bots.running(aiogram, telegram, webhook=False) as pid,
        ):
            with reduced_gc():
                return await run(self, options, telegram, None, pid).measure()


class _SteadyRun(BoundedRun[Players], ChatRun):
    """All players guess from the start. Without a ``system``, ``pid`` is the bot's process."""

    def __init__(
        self,
        plan: Steady,
        options: SwarmOptions,
        telegram: LocalTelegram,
        system: System | None,
        pid: int = 0,
    ) -> None:
        super().__init__(options, InProcessSetup(telegram), system, Silent())
        self._plan, self._telegram, self._pid = plan, telegram, pid
        self._crowd.daily_level = lambda: DAILY_LEVEL

    async def measure(self) -> Raw:
        result = await super().measure()
        taps = self._tap_scheduler
        return result | {
            "players": self._options.count,
            "guesses_per_s": round(self._answered_in_window / self._options.seconds, 1),
            "tap_ms": None if taps is None else quantiles_ms(taps.latencies),
        }

    async def _cpu_s(self) -> dict[str, float]:
        return {"bot": Usage.of(self._pid).cpu_s} if self._system is None else await super()._cpu_s()

    async def _wind_down(self) -> None:
        await self._until(lambda: not self._crowd.waiting, self._plan.grace_s, lambda: 0)
        self._tasks[0].cancel()  # `follow`: later results do not count
        del self._tasks[0]


class _GrowingRun(_SteadyRun):
    """Tappers join for as long as a tap is answered within about a second, so the bot is always slightly overloaded.

    A fixed crowd would not do: one large enough for a fast bot would not complete a guess on a slow one.
    """

    _tap_scheduler: TapScheduler

    async def measure(self) -> Raw:
        result = await super().measure()
        (began_at, taps_before, cpu_s_before), (ended_at, taps_after, cpu_s_after) = self._marks
        taps_per_guess = DAILY_LEVEL.places + 1
        guesses = (taps_after - taps_before) / taps_per_guess
        return result | {
            "players": self._joined,
            "ran_out_of_players": self._ran_out,
            "taps_per_guess": taps_per_guess,
            # Results come in waves, because many players join together. Answered taps give the same rate smoothly.
            "guesses_per_s": round(guesses / (ended_at - began_at), 1),
            "cpu_ms_per_guess": round(1_000 * (cpu_s_after - cpu_s_before) / max(guesses, 1), 1),
        }

    async def _prepare(self) -> None:
        """Open boards for as long as that is quick. A bot that opens them slowly is overloaded by a few players."""
        crowd, deadline = self._crowd, time.monotonic() + _OPENING_S

        def is_batch_open() -> bool:
            return crowd.closed <= remaining

        await crowd.gather()
        while crowd.closed and time.monotonic() < deadline:
            remaining = max(0, crowd.closed - _OPENING_BATCH)
            await crowd.open(_OPENING_BATCH)
            await self._until(is_batch_open, self._options.patience_s, lambda: 0)
            deadline += _OPENING_S_PER_BATCH
        self._benched = [player for player in crowd.all_players() if player.is_free]
        self._turns: deque[tuple[float, ChatPlayer]] = deque()
        self._marks: list[tuple[float, int, float]] = []
        self._joined, self._wanted, self._grown_s, self._ran_out = 0, float(_FIRST_TAPPERS), 0.0, False

    async def _offer(self, now: float) -> float:
        taps = self._tap_scheduler
        if now >= self._plan.warm_up_s and not self._marks:
            await self._mark()
        if now >= self._grown_s + _GROWTH_INTERVAL_S:
            self._grown_s = now
            if taps.taps - len(taps.latencies) < self._joined:  # fewer than a second's taps are unanswered
                self._wanted *= _GROWTH
                self._ran_out = not self._benched
            else:
                self._ran_out = False
        while self._benched and self._joined < self._wanted:
            self._joined += 1
            self._turns.appendleft((now, self._benched.pop()))
        while self._turns and self._turns[0][0] <= now:
            _, player = self._turns.popleft()
            self._turns.append((now + 1, player))
            await taps.tap_as(player)
        return MAX_SLEEP_S

    async def _wind_down(self) -> None:
        await self._mark()
        await super()._wind_down()

    async def _mark(self) -> None:
        cpu_s = sum(seconds for role, seconds in (await self._cpu_s()).items() if role != GENERATOR)
        self._marks.append((time.monotonic(), len(self._tap_scheduler.latencies), cpu_s))
