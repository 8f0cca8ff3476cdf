"""Run real processes through the last midnight of a month, and measure their latency, transactions and memory."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import math
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest.mock import patch

from sqlalchemy import Connection, select

from bench.midnight import member, verification
from bench.midnight.member import Transaction
from bench.population import Population, populate
from codemojex.audit import audit
from codemojex.play.lifecycle import daily_ending
from codemojex.store import revision
from codemojex.store.engine import Store, open_store
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import games
from codemojex.swarm import system as system_module
from codemojex.swarm.monitor import peak_mib
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.players import Players
from codemojex.swarm.report import Latency
from codemojex.swarm.setup import InProcessSetup
from codemojex.swarm.system import System

_POLL_INTERVAL_S = 0.25
# A reply that was being sent at the kill is repeated only when its claim has expired, about half a minute later.
_PATIENCE_S = 90.0
_RECOVERY_S = 3.0  # how long a restarted bot may take to answer the guesses that waited for it
_MESSAGES_S = 10.0  # how long the run continues after the last result, while the first messages go out


@dataclass(frozen=True, slots=True)
class Plan:
    """The parameters of a run.

    Attributes:
        rate: the live players' guesses per second.
        lead_s: the time from starting the processes until midnight. What remains after the setup is the baseline.
        kill: send SIGKILL to every process when half the results are recorded, and start new ones.
        workers: separate worker processes; with 0, one process has every role.
        games_per_player: finished solo games. The ending does not read them, and they take long to generate.
        latency_ms: the round trip of each Bot API request.
    """

    players: int
    rate: float = 50.0
    lead_s: float = 45.0
    kill: bool = False
    workers: int = 0
    games_per_player: int = 0
    latency_ms: float = 0.0


@dataclass(frozen=True, slots=True)
class Outcome:
    """The measurements of a run.

    Attributes:
        before, during: the seconds that each live guess waited. Guesses that a restart delayed are left out.
        longest: the longest transaction after midnight.
        ending_s: the time from the end of the grace period until every result was recorded.
        faults: unanswered guesses, lost or repeated results, and audit violations.
    """

    daily_players: int
    before: list[float]
    during: list[float]
    longest: Transaction
    peak_mib: dict[str, float]
    ending_s: float
    faults: list[str]

    def latencies(self) -> tuple[Latency | None, Latency | None]:
        """Summarize the waits before and during the ending."""
        return Latency.of(self.before), Latency.of(self.during)


async def run(url: str, plan: Plan, say: Callable[[str], None]) -> Outcome:
    """Fill the empty database at ``url``, and let midnight pass. ``say`` receives the name of each stage."""
    midnight = datetime.now(UTC).replace(day=1, hour=0, minute=0, second=0, microsecond=0)
    population = Population(
        plan.players, games_per_player=plan.games_per_player, now=midnight - timedelta(seconds=plan.lead_s)
    )
    await asyncio.to_thread(revision.upgrade, url)
    async with contextlib.aclosing(open_store(url)) as store:
        say("filling the database")
        await populate(store, population)
        daily = await store.read(lambda tx: verification.read_daily(tx, population.today), long=True)
        night = _Night(store, daily, plan, midnight, say)
        with tempfile.TemporaryDirectory(prefix="cmx-midnight-") as folder:
            with _shifted_system(Path(folder), night.offset_s):
                await night.play(url)
            transactions = member.read_transactions(Path(folder))
            longest = max(each for each in transactions if each.started_at >= night.midnight_at)
        say("verifying the results")
        faults = await store.read(lambda tx: verification.find_faults(tx, daily), long=True)
        say("auditing")
        report = await store.read(lambda tx: audit(tx, member.shifted_time(night.offset_s)), long=True)
    return night.outcome(longest, faults + [f"audit: {each.name}" for each in report.violations])


@contextlib.contextmanager
def _shifted_system(folder: Path, offset_s: float) -> Iterator[None]:
    """Make the load test start `bench.midnight.member`, and give its local Telegram the same clock."""
    environment, telegram_options = system_module._environment, system_module.telegram_options
    variables = {member.FOLDER_VARIABLE: str(folder), member.OFFSET_VARIABLE: str(offset_s)}
    with patch.multiple(
        system_module,
        PROGRAM=member.__name__,
        _environment=lambda settings: environment(settings) | variables,
        telegram_options=lambda options: replace(
            telegram_options(options), clock=lambda: time.time() + offset_s
        ),
    ):
        yield


class _Night:
    """The timeline of one run. Attributes that end in ``_at`` are Unix seconds on the machine's clock."""

    def __init__(
        self,
        store: Store,
        daily: verification.Daily,
        plan: Plan,
        midnight: datetime,
        say: Callable[[str], None],
    ) -> None:
        self.midnight_at = time.time() + plan.lead_s
        self.offset_s = midnight.timestamp() - self.midnight_at
        self._store, self._daily, self._plan, self._say = store, daily, plan, say
        self._recorded_at = self._killed_at = self._recovered_at = 0.0
        self._peak_mib: dict[str, float] = {}
        self._waits: list[tuple[float, float | None]] = []

    async def play(self, url: str) -> None:
        plan = self._plan
        options = SwarmOptions(
            rate=plan.rate,
            shares=Shares(1, 0, 0),
            workers=plan.workers,
            database=url,
            patience_s=_PATIENCE_S,
            latency_ms=plan.latency_ms,
        )
        self._say("starting the bot")
        async with system_module.start(options) as system, asyncio.TaskGroup() as tasks:
            crowd = Players(InProcessSetup(system.telegram), options)
            following = tasks.create_task(crowd.follow())
            await crowd.gather()
            await crowd.open(options.count)
            await system.until(lambda: not crowd.closed, "the live players' games did not start")
            guessing = tasks.create_task(_guess(crowd, plan.rate))
            await self._watch_ending(system)
            guessing.cancel()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(options.patience_s):
                    await _until(system, lambda: not crowd.waiting)
            following.cancel()
            self._note_memory(system)
            self._waits = [(guess.sent_at, guess.answered_at) for guess in crowd.guesses.values()]

    def outcome(self, longest: Transaction, faults: list[str]) -> Outcome:
        waits = [
            (sent_at, answered_at - sent_at)
            for sent_at, answered_at in self._waits
            if answered_at is not None
            and not (answered_at > self._killed_at and sent_at < self._recovered_at)
        ]
        if unanswered_count := sum(answered_at is None for _, answered_at in self._waits):
            faults = [*faults, f"{unanswered_count} live guesses were not answered"]
        return Outcome(
            daily_players=self._daily.players,
            before=[wait for sent_at, wait in waits if sent_at < self.midnight_at],
            during=[wait for sent_at, wait in waits if sent_at >= self.midnight_at],
            longest=longest,
            peak_mib=self._peak_mib,
            ending_s=self._recorded_at - self.midnight_at - member.GRACE_PERIOD.total_seconds(),
            faults=faults,
        )

    async def _watch_ending(self, system: System) -> None:
        self._say("playing until midnight")
        await _until(system, lambda: time.time() >= self.midnight_at)
        self._say("ending the daily")
        should_kill = self._plan.kill
        while (recorded_share := await self._store.read(self._recorded_share)) < 1:
            system.check()
            if should_kill and recorded_share >= 0.5:
                await self._restart(system)
                should_kill = False
            await asyncio.sleep(_POLL_INTERVAL_S)
        if should_kill:
            raise RuntimeError("the ending was over before it could be interrupted; use more players")
        self._recorded_at = time.time()
        await _until(system, lambda: time.time() >= self._recorded_at + _MESSAGES_S)

    def _recorded_share(self, tx: Connection) -> float:
        if tx.scalar(select(games.c.state == IS_OPEN).where(games.c.id == self._daily.game_id)):
            return 0.0
        recorded_count = daily_ending.incomplete_results(tx).get(self._daily.game_id)
        return 1.0 if recorded_count is None else recorded_count / (self._daily.players + 1)

    async def _restart(self, system: System) -> None:
        self._say("killing the processes")
        self._note_memory(system)
        self._killed_at = time.time()
        for each in system.members:
            each.process.kill()
            await each.end()
        system.members[:] = [each.spawn_replacement() for each in system.members]
        await system.until(lambda: all(each.runs() for each in system.members), "the bot did not restart")
        self._recovered_at = time.time() + _RECOVERY_S

    def _note_memory(self, system: System) -> None:
        for each in system.members:
            self._peak_mib[each.role] = max(
                self._peak_mib.get(each.role, 0.0), peak_mib(each.process.pid) or 0.0
            )


async def _guess(crowd: Players, rate: float) -> None:
    """Send ``rate`` guesses a second until cancelled. A guess that is due while no player is free is skipped."""
    due_at = time.monotonic()
    for count in itertools.count():
        if count % math.ceil(rate) == 0:
            await crowd.recover_stalled()  # this also starts a new game for each player whose game is over
        await crowd.guess()
        due_at += 1 / rate
        await asyncio.sleep(due_at - time.monotonic())


async def _until(system: System, is_done: Callable[[], bool]) -> None:
    while not is_done():
        system.check()
        await asyncio.sleep(_POLL_INTERVAL_S)
