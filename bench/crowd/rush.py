"""A rush: new people arrive at a fixed rate, whatever the bot does."""

from __future__ import annotations

import asyncio
import gc
import random
import time
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto
from itertools import takewhile

import aiohttp

from bench.crowd.app import AppVisitors
from bench.crowd.bounded import BoundedRun, Silent, quantiles_ms
from bench.crowd.chat import MIX, ChatVisitors
from bench.crowd.page import is_patient
from bench.crowd.subjects import LATENCY_MS, Subject
from bench.crowd.visitors import THINK_S, Visit, Visitors
from bench.records import Raw
from codemojex.swarm.crowd import GuessKey
from codemojex.swarm.miniapp.arrivals import arrival_times
from codemojex.swarm.miniapp.open_files import allow_connections
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.run import MAX_SLEEP_S
from codemojex.swarm.system import System

PATIENCE_S = 30.0
PROMPT_S = 5.0
"""A rush is held if everyone gets a board within this time."""

NORMAL_S, NORMAL_COUNT = 2.0, 3
"""Service is normal again once this many newcomers in a row get a board in this time, without being refused."""

RECOVERY_S = 20.0
"""How long newcomers are tried after a rush in the app."""

_CHECK_INTERVAL_S = 0.25


class Until(Enum):
    """When a rush's run ends."""

    DECIDED = auto()
    """Everyone has a board, or someone has waited longer than `PROMPT_S` for theirs."""
    RECOVERED = auto()
    """Everyone has a board and newcomers are served normally, or `RECOVERY_S` have passed since the rush."""
    EMPTY = auto()
    """Everyone has finished or left."""


@dataclass(frozen=True, slots=True)
class Rush:
    """People arrive at ``rate`` a second, for ``seconds``. In chat, they come by each of ``ways`` in turn."""

    in_app: bool
    rate: float
    seconds: float
    until: Until = Until.EMPTY
    think_s: float = THINK_S
    ways: tuple[str, ...] = MIX

    async def measure(self, subject: Subject) -> Raw:
        """Run this rush on a new system, and return what happened to its people."""
        options = SwarmOptions(
            self.rate,
            self.seconds,
            shares=Shares(group=0),
            limits=True,
            latency_ms=LATENCY_MS,
            patience_s=PATIENCE_S,
            miniapp=self.in_app,
        )
        if self.in_app:
            allow_connections(round(self.rate * self.seconds))
        # The page has its own timeouts, and each event stream occupies a connection.
        async with (
            subject.running(options) as (options, system),
            aiohttp.ClientSession(
                connector=aiohttp.TCPConnector(limit=0),
                cookie_jar=aiohttp.DummyCookieJar(),
                timeout=aiohttp.ClientTimeout(),
            ) as http,
        ):
            if self.until is Until.EMPTY:
                print(f"  The bot's pid is {system.bot.process.pid}.", flush=True)
            crowd = (
                AppVisitors(system, options, self.think_s, http, is_patient(subject.source))
                if self.in_app
                else ChatVisitors(system, options, self.think_s, self.ways)
            )
            gc.disable()  # with thousands of people, a collection would pause them all, and count as the bot's latency
            try:
                return await _RushRun(self, options, crowd, system).measure()
            finally:
                gc.enable()


class _RushRun(BoundedRun[Visitors]):
    def __init__(self, rush: Rush, options: SwarmOptions, crowd: Visitors, system: System) -> None:
        super().__init__(options, crowd, system, Silent())
        self._rush, self._telegram = rush, system.telegram
        self._visits: list[Visit] = []
        self._latecomers: list[Visit] = []
        self._due_s = list(
            takewhile(
                lambda due_s: due_s < rush.seconds, arrival_times(rush.rate, random.Random(options.seed))
            )
        )
        self._began_at = 0.0

    async def measure(self) -> Raw:
        result = await super().measure()
        visits, crowd = self._visits, self._crowd
        waits_s = [visit.board_s for visit in visits if visit.board_s is not None]
        late = next((visit for visit in visits if _is_late(visit, self._ended_at)), None)
        return {
            "rate": self._rush.rate,
            "seconds": self._rush.seconds,
            "arrived": len(visits),
            "boards": len(waits_s),
            "prompt_boards": sum(wait_s <= PROMPT_S for wait_s in waits_s),
            "first_late_s": None if late is None else round(late.arrived_at - self._began_at, 1),
            "board_ms": quantiles_ms(waits_s),
            "refused": sum(visit.refused for visit in visits),
            "finished": sum(visit.finished for visit in visits),
            "most_playing": crowd.most_playing,
            "normal_after_s": normal_after_s(self._latecomers),
            "failures": dict(crowd.failures),
            **(self._app_result(crowd) if isinstance(crowd, AppVisitors) else {}),
        } | result

    def _app_result(self, crowd: AppVisitors) -> Raw:
        gave_up = sum(visit.board_s is not None and not visit.finished for visit in self._visits)
        return {
            "gave_up": gave_up
            if self._rush.until is Until.EMPTY
            else None,  # other runs end during the games
            "refused_guesses": crowd.refused_guesses,
            "hints": crowd.hints,
            "joins": crowd.joins,
            "requests": dict(crowd.requests),
        }

    async def _prepare(self) -> None:
        await asyncio.sleep(0)  # lets `follow` start

    async def _offer(self, now: float) -> float:
        self._began_at = self._began_at or time.time() - now
        while len(self._visits) < len(self._due_s) and self._due_s[len(self._visits)] <= now:
            self._visits.append(visit := Visit(self._began_at + self._due_s[len(self._visits)]))
            self._crowd.arrive(visit)
        if self._awaits_recovery() and now >= self._rush.seconds + len(self._latecomers):
            self._latecomers.append(visit := Visit(time.time(), only_looks=True))
            self._crowd.arrive(visit)
        return MAX_SLEEP_S

    def _start_tasks(self) -> None:
        self._required_tasks.append(self._start(self._await_end(), "await the end"))

    def _is_sending(self, now: float) -> bool:
        return self._has_required_tasks()

    async def _await_end(self) -> None:
        while not self._is_over():  # noqa: ASYNC110 (time alone can end the run)
            await asyncio.sleep(_CHECK_INTERVAL_S)

    def _is_over(self) -> bool:
        if not self._began_at:
            return False
        until, now = self._rush.until, time.time()
        if until is Until.DECIDED and any(_is_late(visit, now) for visit in self._visits):
            return True
        if until is Until.RECOVERED and time.monotonic() > self._started_at + self._rush.seconds + RECOVERY_S:
            return True
        return (
            len(self._visits) == len(self._due_s)
            and not self._awaits_recovery()
            and all(
                visit.is_over or (visit.board_s is not None and until is not Until.EMPTY)
                for visit in self._visits
            )
        )

    def _awaits_recovery(self) -> bool:
        return (
            self._rush.in_app
            and self._rush.until is not Until.DECIDED
            and len(self._latecomers) < RECOVERY_S
            and normal_after_s(self._latecomers) is None
        )

    async def _wind_down(self) -> None:
        self._crowd.leave()

    def _withdraw(self) -> set[GuessKey]:
        return self._crowd.unconfirmed if isinstance(self._crowd, AppVisitors) else super()._withdraw()


def _is_late(visit: Visit, now: float) -> bool:
    return (now - visit.arrived_at if visit.board_s is None else visit.board_s) > PROMPT_S


def normal_after_s(latecomers: Sequence[Visit]) -> int | None:
    """Return the second after the rush from which newcomers were served normally, or None if they never were."""
    served = [
        not each.refused and each.board_s is not None and each.board_s <= NORMAL_S for each in latecomers
    ]
    return next(
        (at for at in range(len(served)) if served[at : at + NORMAL_COUNT] == [True] * NORMAL_COUNT), None
    )
