"""The crash matrix: inject each fault at each step of a guess, and check what happens to the guesses."""

from __future__ import annotations

import random
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from tests.faults.crowd import Player, Sent, together
from tests.faults.delivery_checks import (
    Findings,
    count_quarantined,
    count_resent,
    findings,
    inbox_sizes,
    wait_until_delivered,
    wait_until_idle,
)
from tests.faults.harms import HARMS, Harm, wake
from tests.faults.stage import PLAYERS, Stage, since
from tests.faults.steps import BY_STEP, SEAMS, Seam

REACHED_WITHIN_S = 90.0
GUESSES_PER_PLAYER = 2  # guesses per player in a case

_CRACKS = ("settling", "settled")


@dataclass(frozen=True, slots=True)
class Case:
    """A step, and the fault to inject there."""

    seam: Seam
    harm: Harm

    @property
    def name(self) -> str:
        return f"{self.seam.step}/{self.harm.name}"


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of a case. ``recovery_s`` runs from the fault to the delivery of the last result."""

    case: Case
    found: Findings
    recovery_s: float


def cases() -> list[Case]:
    """Return every combination of step and fault."""
    return [Case(seam, harm) for seam in SEAMS for harm in HARMS]


def named(step: str, harm: str) -> Case:
    """Return the case with this step and fault name."""
    return Case(BY_STEP[step], next(each for each in HARMS if each.name == harm))


class Matrix:
    """Runs cases one after another on one deployment, reusing a few players.

    Args:
        stage: a running deployment.
        seed: determines the players' guesses and where in a burst a connection is cut.
    """

    def __init__(self, stage: Stage, seed: int) -> None:
        self._stage = stage
        self._rng = random.Random(seed)
        self._player_sets: list[list[Player]] = []
        self._turns: Iterator[list[Player]] = iter(())

    async def seat(self, sets: int = 2, people: int = 3) -> None:
        """Create sets of players that alternate, so that no case waits for a chat's rate limit."""
        for _ in range(sets):
            players = [await Player.create(self._stage, self._rng) for _ in range(people)]
            await together(*(player.play() for player in players))
            self._player_sets.append(players)

    async def play(self, case: Case) -> Outcome:
        """Run one case.

        Raises:
            AssertionError: a guarantee was violated. The message names the case.
        """
        try:
            return await self._play(case)
        except AssertionError as error:
            raise AssertionError(f"{case.name}: {error}") from error

    async def _play(self, case: Case) -> Outcome:
        stage, players = self._stage, self._next_players()
        actor = stage.actors[case.seam.who]
        await wait_until_idle(stage)
        baseline = await inbox_sizes(stage, [player.id for player in players])
        resent, poison = await count_resent(stage), await count_quarantined(stage)
        await self._prepare(case)
        actor.order(case.seam.step, "stop", self._rng.choice((1, 1, 2)) if case.seam.step == "taken" else 1)
        sent = await self._send(players, cracking=case.seam.step in _CRACKS)
        await self._reach(case)
        began = time.monotonic()
        await case.harm.do(stage, actor)
        wake(actor)
        await wait_until_delivered(stage, sent)
        recovery = since(began)
        actor.cancel_order()
        actor.proxies.heal()
        await stage.control("DELETE", "faults")
        found = await findings(stage, sent, baseline)
        await self._check(found, await count_resent(stage) - resent)
        assert await count_quarantined(stage) == poison, "an update was quarantined"
        await self._reopen(players)
        return Outcome(case, found, recovery)

    async def _prepare(self, case: Case) -> None:
        """Inject the preliminary fault for a step that is reached only after a failure."""
        stage = self._stage
        if case.seam.step == "unanswered":
            await stage.lose_answer()
        if case.seam.step == "flush_doubtful":
            # Cut either before a burst's first script call, or after it but before its reply.
            stage.bot.proxies.queue.cut_after_commands(self._rng.randrange(2), match=PLAYERS)
            stage.cuts += 1

    async def _send(self, players: Sequence[Player], *, cracking: bool) -> list[Sent]:
        sent = list(
            await together(*(player.guess() for player in players for _ in range(GUESSES_PER_PLAYER)))
        )
        if cracking:
            sent.append(await players[0].guess_exactly(await players[0].secret()))
        return sent

    async def _reach(self, case: Case) -> None:
        child = self._stage.actors[case.seam.who].now
        await child.wait_until_stopped(REACHED_WITHIN_S)

    async def _check(self, found: Findings, resent: int) -> None:
        assert not found.broken, found.broken
        assert len(found.repeated) <= resent, f"repeated without a lost answer: {found.repeated}"
        report = await self._stage.examine()
        assert report.holds, report.violations

    async def _reopen(self, players: Sequence[Player]) -> None:
        """Start a new game for each player whose game was cracked."""
        for player in players:
            if not await player.has_a_game():
                await player.play()

    def _next_players(self) -> list[Player]:
        players = next(self._turns, None)
        if players is None:
            self._turns = iter(self._player_sets)
            players = next(self._turns)
        return players
