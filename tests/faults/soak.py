"""A soak test: players use every kind of room under random faults, and then every guess is accounted for."""

from __future__ import annotations

import asyncio
import itertools
import random
import time
from dataclasses import dataclass, field
from typing import Any

from sqlalchemy import select

from codemojex.game.parsing import split_graphemes
from codemojex.store import schema
from tests.faults.crowd import Player, Sent
from tests.faults.delivery_checks import (
    Findings,
    count_resent,
    findings,
    wait_until_delivered,
    wait_until_idle,
)
from tests.faults.stage import Stage
from tests.faults.storm import InjectedFault, Storm
from tests.support.waiting import until

DAILY_GUESSES = 5


@dataclass(frozen=True, slots=True)
class GuessTimeline:
    """A guess, with the Unix times of its sending and delivery. ``told_at`` is None if it was refused or lost."""

    guess: Sent
    sent_at: float
    told_at: float | None


@dataclass(frozen=True, slots=True)
class Impact:
    """The effect of one fault on the guesses in flight. ``recovery_s`` runs until the last one was delivered."""

    guesses: int
    lost: int
    doubled: int
    redelivered: int
    recovery_s: float


@dataclass
class SoakResult:
    """The result of a soak."""

    found: Findings
    injected: list[InjectedFault]
    timelines: list[GuessTimeline]
    audit: dict[str, Any]
    repeats_possible: int
    kills: int
    cuts: int


@dataclass
class Soak:
    """Players on a deployment, with random faults.

    Args:
        stage: a running deployment with at least two workers.
        seed: for the faults and the players. They use separate generators, so either can be repeated alone.
    """

    stage: Stage
    seed: int
    sent: list[tuple[float, Sent]] = field(default_factory=list)
    players: list[Player] = field(default_factory=list)
    _group: int = 0
    _daily_player: Player | None = None
    _daily_secret: str = ""

    async def run(self, seconds: float, private: int = 6, others: int = 3) -> SoakResult:
        """Play under faults, then wait until the system is idle.

        Raises:
            AssertionError: a result was never delivered, or a process exited unexpectedly.
        """
        stage, rng = self.stage, random.Random(self.seed)
        await self._gather(private, others)
        storm = Storm(stage, random.Random(self.seed + 1))
        end = time.monotonic() + seconds
        playing = [
            asyncio.create_task(self._play(player, n < private, random.Random(rng.random()), end))
            for n, player in enumerate(self.players)
        ]
        try:
            await storm.run_until(end)
        finally:
            results = await asyncio.gather(*playing, return_exceptions=True)
        errors = [repr(each) for each in results if isinstance(each, BaseException)]
        assert errors == [], errors
        sent = [guess for _, guess in self.sent]
        await wait_until_delivered(stage, sent, 180)
        await wait_until_idle(stage)
        assert storm.failures == [], storm.failures
        code, audit = await stage.audit()
        assert code == 0, audit["violations"]
        return SoakResult(
            await findings(stage, sent),
            storm.injected,
            await self._timelines(),
            audit,
            await count_resent(stage),
            stage.kills,
            stage.cuts,
        )

    async def _gather(self, private: int, others: int) -> None:
        """Create the players: some play alone, some in a group, two in a friends' room and one the daily puzzle."""
        stage = self.stage
        for n in range(private + others):
            self.players.append(await Player.create(stage, random.Random(self.seed * 1_000 + n)))
        for player in self.players:
            await player.play()
        in_group = self.players[private:]
        group = await stage.control(
            "POST",
            "groups",
            {"title": "Fruit", "members": [player.id for player in in_group], "privacy": False},
        )
        self._group = group["id"]
        await in_group[0].say("/new hard classic 600", self._group)
        if private >= 4:
            await self.players[0].say("/invite")
            await self._join(self.players[1])
            await self.players[0].say("/new hard")
            self._daily_player = self.players[2]
            await self._daily_player.say("/daily")
            self._daily_secret = await self._wait_for_daily()

    async def _wait_for_daily(self) -> str:
        """Return the daily puzzle's secret once the puzzle is stored."""
        day = schema.rooms.c.day
        query = select(schema.games.c.secret).join(schema.rooms).where(day.is_not(None)).order_by(day.desc())
        secret, *_ = await until(
            lambda: self.stage.store.read(lambda tx: _column(tx, query)), "the daily exists"
        )
        return str(secret)

    async def _join(self, player: Player) -> None:
        for _ in range(100):
            codes = await self.stage.store.read(
                lambda tx: _column(tx, select(schema.rooms.c.code).where(schema.rooms.c.code.is_not(None)))
            )
            if codes:
                await player.say(f"/join {codes[0]}")
                return
            await asyncio.sleep(0.1)
        raise AssertionError("no room of friends was opened")

    async def _play(self, player: Player, alone: bool, rng: random.Random, end: float) -> None:
        if player is self._daily_player:
            await self._play_daily(player, rng, end)
            return
        while time.monotonic() < end:
            what = rng.random()
            if not alone:
                await self._record(await player.guess(self._group))
            elif not await player.has_a_game():
                await self._start_game(player, end)
            elif what < 0.02:
                await player.say(rng.choice(("/board", "/hint", "/stats", "/help")))
            elif what < 0.05:
                await self._crack(player)
            else:
                await self._record(await player.guess())
            await asyncio.sleep(rng.uniform(0.1, 0.8))

    async def _play_daily(self, player: Player, rng: random.Random, end: float) -> None:
        """Spread a few wrong guesses over the soak. They reorder the secret, because each day has other emojis."""
        _, *wrong_orders = itertools.permutations(split_graphemes(self._daily_secret))
        for made, order in enumerate(rng.sample(wrong_orders, DAILY_GUESSES)):
            await self._record(await player.guess_exactly("".join(order)))
            await asyncio.sleep((end - time.monotonic()) / (DAILY_GUESSES - made))

    async def _crack(self, player: Player) -> None:
        """Crack the player's private game, and ask for another, which is refused if the first has not ended yet.

        The secret is sent only once. For a member of a friends' room it goes to the room's game, where two identical
        guesses get identical replies, which would look like a repeated delivery.
        """
        for secret in set(await player.secrets()) - player.used:
            await self._record(await player.guess_exactly(secret))
        await player.say("/new hard")

    async def _start_game(self, player: Player, end: float) -> None:
        """Start a game and wait for it.

        Each guess without a game gets a message of its own. The players guess faster than Telegram lets a chat be
        answered, so those messages would pile up for minutes.
        """
        await player.say("/new hard")
        while time.monotonic() < end and not await player.has_a_game():
            await asyncio.sleep(0.2)

    async def _record(self, guess: Sent) -> None:
        self.sent.append((time.time(), guess))

    async def _timelines(self) -> list[GuessTimeline]:
        guesses = schema.guesses.c
        query = select(guesses.chat_id, guesses.message_id, guesses.told_at)
        rows = await self.stage.store.read(lambda tx: _rows(tx, query))
        delivered_at = {(row.chat_id, row.message_id): row.told_at for row in rows}
        ends = [delivered_at.get((guess.chat_id, guess.message_id)) for _, guess in self.sent]
        return [
            GuessTimeline(guess, at, end.timestamp() if end else None)
            for (at, guess), end in zip(self.sent, ends, strict=True)
        ]


def impacts(soaked: SoakResult) -> dict[str, list[Impact]]:
    """Return the impact of each injected fault, grouped by the fault's name."""
    found: dict[str, list[Impact]] = {}
    what = soaked.found
    for injected in soaked.injected:
        in_flight = {
            each.guess: each.told_at or injected.at
            for each in soaked.timelines
            if each.sent_at <= injected.at
            and (each.guess in what.lost or (each.told_at is not None and each.told_at > injected.at))
        }
        found.setdefault(injected.fault, []).append(
            Impact(
                len(in_flight),
                len(in_flight.keys() & what.lost.keys()),
                len(in_flight.keys() & what.doubled.keys()),
                len(in_flight.keys() & what.redelivered),
                max(in_flight.values(), default=injected.at) - injected.at,
            )
        )
    return found


def _rows(tx: Any, query: Any) -> list[Any]:
    return list(tx.execute(query))


def _column(tx: Any, query: Any) -> list[Any]:
    return list(tx.execute(query).scalars())
