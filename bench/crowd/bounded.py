"""A load test that ends promptly however far the bot has fallen behind, and is still checked for lost guesses."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence

from bench.records import Raw
from codemojex.local.telegram import LocalTelegram
from codemojex.swarm.crowd import GuessKey
from codemojex.swarm.monitor import GuessTimes, Monitor
from codemojex.swarm.report import Snapshot, percentile
from codemojex.swarm.run import C, Run

GENERATOR = "swarm and Telegram"
"""The role whose CPU time is the load generator's."""

_IDLE_CHECK_S = 0.5


class Silent:
    """A `Display` that shows nothing."""

    def say(self, text: str) -> None: ...

    def show(self, snapshot: Snapshot) -> None: ...


class BoundedRun(Run[C]):
    """A run that ends by withdrawing the updates that still wait at Telegram, instead of waiting for the bot.

    The bot owes a result for every other guess, and for a withdrawn one that it has admitted nevertheless.
    """

    _telegram: LocalTelegram

    async def measure(self) -> Raw:
        """Play, and return the guesses' counts and latency, the use of the CPU, and the checks that failed."""
        report = await self.play()
        # A guess without a result counts with the time that it had waited, so that a stalled bot does not look fast.
        unanswered_s = [
            min(self._ended_at - guess.sent_at, self._options.patience_s)
            for guess in self._crowd.guesses.values()
            if guess.answered_at is None
        ]
        lost = await self._count_lost()
        violations = [] if report.audit is None else [each.name for each in report.audit.violations]
        return {
            "sent": report.sent,
            "answered": report.answered,
            "result_ms": quantiles_ms([*self._crowd.latencies, *unanswered_s]),
            "lost": lost,
            "violations": violations,
            "cpu_share": self._cpu_share,
            "bot_mib": report.memory[-1].mib.get("bot") if report.memory else None,
        }

    def _start_tasks(self) -> None:
        """Take no samples: nobody watches them, and they would load the database."""

    async def _send(self) -> float:
        cpu_s_before = await self._cpu_s()
        seconds = await super()._send()
        cpu_s_after = await self._cpu_s()
        self._cpu_share = {
            role: round((cpu_s_after[role] - cpu_s) / seconds, 2) for role, cpu_s in cpu_s_before.items()
        }
        await self._wind_down()
        self._ended_at, self._crowd.waiting = time.time(), 0
        self._unconfirmed = self._withdraw()
        return seconds

    async def _cpu_s(self) -> dict[str, float]:
        return {} if self._system is None else await self._system.cpu_s_by_role()

    async def _wind_down(self) -> None:
        """Do whatever must happen between the last guess and the withdrawal."""

    def _withdraw(self) -> set[GuessKey]:
        """Drop the updates that wait at Telegram, and return the guesses whose receipt the bot has not confirmed."""
        # Nobody sends anything while they wait for a result, so a sender's last update is their unanswered guess.
        senders = {
            (update.get("callback_query") or update.get("message") or {}).get("from", {}).get("id")
            for update in self._telegram.pending()
        }
        self._telegram.world.updates.clear()
        return {
            key
            for key, guess in self._crowd.guesses.items()
            if guess.answered_at is None and key[0] in senders
        }

    async def _wait_for_delivery(self, monitor: Monitor) -> None:
        """Wait until the bot has finished its current requests and updates, and has delivered every result."""
        deadline, admitted = time.monotonic() + self._options.patience_s, -1
        while time.monotonic() < deadline:
            counts = await monitor.counts()
            if self._telegram.polling and admitted == counts.admitted == counts.delivered:
                return
            admitted = counts.admitted
            await asyncio.sleep(_IDLE_CHECK_S)

    async def _entries(self, monitor: Monitor) -> list[GuessTimes]:
        return await monitor.entries(self._crowd.guesses)

    async def _refused(self, monitor: Monitor) -> int:
        return await monitor.refused(self._crowd.guesses)

    async def _count_lost(self) -> int:
        guesses = self._crowd.guesses
        owed = {key: guess for key, guess in guesses.items() if key not in self._unconfirmed}
        if self._monitor is None:
            return 0  # only the database could tell a lost guess from a late one
        missing = len(owed) - len(await self._monitor.entries(owed)) - await self._monitor.refused(owed)
        return missing + sum(entry.told_at is None for entry in await self._monitor.entries(guesses))


def quantiles_ms(seconds: Sequence[float]) -> Raw | None:
    """Return the median, the 95th percentile and the maximum of these durations, or None if there are none."""
    if not (ordered := sorted(seconds)):
        return None
    quantiles = {"p50": 0.5, "p95": 0.95, "max": 1.0}
    return {name: round(1_000 * percentile(ordered, quantile)) for name, quantile in quantiles.items()}
