"""Measure both bots in alternating rounds: idle, with a few players, and at their peak. Each run starts a new bot."""

from __future__ import annotations

import asyncio
import contextlib
import sys
from collections.abc import AsyncIterator
from dataclasses import asdict, dataclass
from functools import partial

from bench.baseline.bots import AIOGRAM, Contender, contenders, running
from bench.baseline.usage import Usage
from bench.checks import RunFailed
from bench.crowd.bounded import Silent
from bench.crowd.subjects import LATENCY_MS
from bench.peers.installing import version
from bench.records import Raw
from bench.rounds import Rounds
from codemojex.concurrency.runtime import reduced_gc
from codemojex.local.telegram import LocalTelegram, Options
from codemojex.swarm.chat_run import ChatRun
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.report import Report
from codemojex.swarm.setup import InProcessSetup

_KEPT_REQUESTS = 10_000  # more than a quiet run makes


@dataclass(frozen=True, slots=True)
class Plan:
    """The size of each run.

    Attributes:
        settle_s: the wait before the idle period, so that it excludes startup and the bot's first health check.
        idle_s: the length of the idle period. It equals the interval of the later health checks, so it includes one.
        peak_players: enough players that each stays within its rate limit at the peak.
        peak_rate: the offered rate, which must be above what either bot can answer.
    """

    rounds: int = 5
    settle_s: int = 10
    idle_s: int = 30
    quiet_s: int = 10
    quiet_rate: int = 5
    quiet_players: int = 30
    peak_s: int = 12
    peak_rate: int = 2_000
    peak_players: int = 1_500


SMOKE = Plan(rounds=1, settle_s=0, idle_s=1, quiet_s=4, peak_s=4, peak_rate=30, peak_players=200)


async def compare(plan: Plan) -> Raw:
    """Run every measurement, and return the runs by contender.

    Raises:
        RunFailed, NotInstalled: a bot could not be run, lost a guess, or failed its audit.
    """
    if sys.platform != "linux":
        raise RunFailed("this section reads /proc, so it needs Linux")
    ours, _ = bots = await asyncio.to_thread(contenders)
    quiet, peak = (Rounds({bot.name: partial(run, bot, plan) for bot in bots}) for run in (_quiet, _peak))
    return {
        "plan": asdict(plan),
        "aiogram": version(AIOGRAM),
        "latency_ms": LATENCY_MS,
        "quiet": (await quiet.run(plan.rounds))["runs"],
        "polling": (await peak.run(plan.rounds))["runs"],
        "webhook": {ours.name: await _peak(ours, plan, webhook=True)},
    }


async def _quiet(bot: Contender, plan: Plan) -> Raw:
    async with _system(bot, kept_requests=_KEPT_REQUESTS) as (telegram, pid):
        await asyncio.sleep(plan.settle_s)
        before = Usage.of(pid)
        await asyncio.sleep(plan.idle_s)
        after = Usage.of(pid)
        run = _MeteredRun(telegram, pid, plan.quiet_rate, plan.quiet_s, plan.quiet_players)
        result = await run.measure() | run.calls_per_guess()
    return result | {
        "idle_cpu_share": (after.cpu_s - before.cpu_s) / (after.at - before.at),
        "idle_wakeups_per_s": (after.wakeups - before.wakeups) / (after.at - before.at),
    }


async def _peak(bot: Contender, plan: Plan, *, webhook: bool = False) -> Raw:
    async with _system(bot, webhook=webhook) as (telegram, pid):
        return await _MeteredRun(telegram, pid, plan.peak_rate, plan.peak_s, plan.peak_players).measure()


@contextlib.asynccontextmanager
async def _system(
    bot: Contender, *, webhook: bool = False, kept_requests: int = 0
) -> AsyncIterator[tuple[LocalTelegram, int]]:
    print(f"  {bot.name}, {'webhook' if webhook else 'polling'}", flush=True)
    options = Options(
        latency_s=LATENCY_MS / 1_000,
        webhook_latency_s=LATENCY_MS / 1_000,
        history=False,
        keep_requests=kept_requests,
        keep_messages=20,
    )
    async with LocalTelegram(options=options) as telegram, running(bot, telegram, webhook=webhook) as pid:
        # Telegram and the players run in this process, so its GC pauses would count as the bot's latency.
        with reduced_gc():
            yield telegram, pid


class _MeteredRun(ChatRun):
    """Players type guesses in private chats. The bot's resource usage is read before and after they do."""

    def __init__(self, telegram: LocalTelegram, pid: int, rate: int, seconds: int, players: int) -> None:
        options = SwarmOptions(rate, seconds, players, shares=Shares(group=0, daily=0))
        super().__init__(options, InProcessSetup(telegram), None, Silent())
        self._telegram = telegram
        self._pid = pid

    async def _send(self) -> float:
        self._usage_before = Usage.of(self._pid)
        seconds = await super()._send()
        self._usage_after = Usage.of(self._pid)
        return seconds

    async def measure(self) -> Raw:
        """Play, and return the rate, the latency and the bot's resource usage."""
        report: Report = await self.play()
        latency = report.latencies["answer"]
        if report.lost:
            raise RunFailed(f"{report.lost} of {report.sent} guesses got no result")
        if latency is None or not report.answered_in_window:
            raise RunFailed("no result arrived while the players were guessing; the machine may be too busy")
        print(f"    {report.rate_in_window:.0f}/s, p50 {latency.p50} ms, p99 {latency.p99} ms", flush=True)
        cpu_s = self._usage_after.cpu_s - self._usage_before.cpu_s
        return {
            "rate": report.rate_in_window,
            "p50_ms": latency.p50,
            "p99_ms": latency.p99,
            "cpu_ms_per_guess": 1_000 * cpu_s / report.answered_in_window,
            "mib": self._usage_after.mib,
        }

    def calls_per_guess(self) -> Raw:
        """Count the Bot API calls to the players' chats: all of them, and those between a guess and its result."""
        calls = [(call.chat_id, call.at.timestamp()) for call in self._telegram.requests if call.chat_id]
        guesses = [(key[0], guess.sent_at, guess.answered_at) for key, guess in self._crowd.guesses.items()]
        first_sent_at = min(sent_at for _, sent_at, _ in guesses)
        awaited_calls = sum(
            called_chat == chat and sent_at < at <= answered_at
            for chat, sent_at, answered_at in guesses
            for called_chat, at in calls
        )
        return {
            "calls_per_guess": sum(at > first_sent_at for _, at in calls) / len(guesses),
            "calls_until_result": awaited_calls / len(guesses),
        }
