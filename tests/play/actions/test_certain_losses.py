"""No sequence of help, giving up or leaving improves on a loss that is already certain."""

from __future__ import annotations

import itertools
import random
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta

import pytest
from sqlalchemy import select

from codemojex.coach.replies import compute_reply
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.rating import INITIAL_RATING, Attempt, Puzzle, compute_rating_change
from codemojex.game.refusals import GameRefused, GuessRefused
from codemojex.play.actions import coach, daily, endings, friend_rooms, games, guesses, hints, records
from codemojex.play.actions.games import IfRunning
from codemojex.play.aids import coaching
from codemojex.play.context import Actor
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.people.players import Person
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.store import schema
from codemojex.upkeep.queries import sweep
from tests.play.makers import mint
from tests.support.statements import rows

pytestmark = pytest.mark.slow


class Table:
    """A new player's game, played through the real actions. A host owns the room, if there is one."""

    _ids = itertools.count(1_000)

    def __init__(self, runner, rng):
        self.runner, self.rng = runner, rng
        self.player, self.host = (Actor.in_private(Person(next(self._ids), name)) for name in ("Ada", "Bo"))

    async def open(self, kind, level=Level.EASY):
        if kind == "room":
            lobby = await self.runner.run(self.host, friend_rooms.invite)
            await self.runner.run(self.player, friend_rooms.join, lobby.room.code)
        if kind == "daily":
            opened = await self.runner.run(self.player, daily.start)
        else:
            options = RequestedOptions(level, minutes=self.rng.choice([None, 5]))
            opened = (await self.runner.run(self.player, games.start, options)).game
        [self.game] = await rows(self.runner.store, schema.games, id=opened.id)
        codes = ("".join(code) for code in itertools.permutations(self.game.keyboard, opened.places))
        self.misses = (code for code in codes if code != self.game.secret)

    async def act(self, actor, action, *args, **kwargs):
        """Run an action, which the game may refuse, and then do the work of the workers and the sweeper."""
        with suppress(GameRefused, GuessRefused):
            await self.runner.run(actor, action, *args, **kwargs)
        await self.wait(timedelta(seconds=1))

    async def wait(self, step):
        now = self.runner.rules.clock() + step
        self.runner.rules = replace(self.runner.rules, clock=lambda: now)

        def work(tx):
            waiting = select(schema.guesses.c.id).where(schema.guesses.c.scored_at.is_(None))
            if ids := list(tx.scalars(waiting)):
                scores.score(tx, ids, now, mint, "UTC")
            for job in coaching.pending_jobs(tx, 10):
                coaching.answer(
                    tx, job.id, compute_reply(coaching.find_question(tx, job.id), job.id), mint, now
                )
            if due := sweep.games_to_settle(tx, now, tz="UTC"):
                settlement.settle_all(tx, due, now, mint, tz="UTC", excuses_delay=False)  # this is no outage

        await self.runner.store.transact(work)

    async def guess(self, actor, code):
        await self.act(actor, guesses.submit, guesses.TypedText(code, next(self._ids)), self.game.id)

    def moves(self, kind):
        """Return everything that might get the player out of a loss, by name."""
        player, host, act = self.player, self.host, self.act
        moves = {
            "hint": lambda: act(player, hints.ask),
            "coach": lambda: act(player, coach.ask, agreed=True),
            "miss": lambda: self.guess(player, next(self.misses)),
            "crack": lambda: self.guess(player, self.game.secret),
            "give up": lambda: act(player, endings.give_up, confirmed=True),
            "replace": lambda: act(player, games.start, RequestedOptions(), IfRunning.GIVE_UP),
            "discard": lambda: act(player, games.start, RequestedOptions(), IfRunning.REPLACE_UNPLAYED),
            "leave": lambda: act(player, friend_rooms.leave),
            "wait": lambda: self.wait(timedelta(minutes=20)),
        }
        if kind == "room":
            moves |= {
                "removed": lambda: act(host, friend_rooms.change_code, remove=player.id),
                "host misses": lambda: self.guess(host, next(self.misses)),
                "host cracks": lambda: self.guess(host, self.game.secret),
                "host gives up": lambda: act(host, endings.give_up),
            }
        return moves

    async def finish(self):
        """Let every clock run out. An untimed solo game stays open until its player ends it."""
        await self.wait(timedelta(days=2))
        await self.act(self.player, endings.give_up, confirmed=True, game_id=self.game.id)
        [result] = await rows(
            self.runner.store, schema.finishes, game_id=self.game.id, player_id=self.player.id
        )
        return result


@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    ("kind", "level"), [("solo", Level.EASY), ("room", Level.EASY), ("room", Level.FIRST), ("daily", None)]
)
async def test_no_action_avoids_the_rating_drop_of_a_certain_loss_or_hides_it_from_stats(runner, kind, level):
    rng = random.Random(kind)
    names = list(Table(runner, rng).moves(kind))
    # Each move leads one sequence, so that none is hidden by an earlier move that ends the game.
    for first in names:
        # Miss so often that even a crack with the next guess loses rating.
        table = Table(runner, rng)
        await table.open(kind, level)
        game, missed = table.game, table.game.guess_limit - rng.randint(1, 3)
        for _ in range(missed):
            await table.guess(table.player, next(table.misses))
        puzzle = Puzzle(len(game.secret), len(game.keyboard), game.guess_limit, Mode(game.mode))
        at_best = compute_rating_change(INITIAL_RATING, 0, puzzle, Attempt(missed + 1, cracked=True))
        assert at_best < 0

        sequence = [first, *rng.choices(names, k=rng.randrange(5))]
        for name in sequence:
            await table.moves(kind)[name]()
        result = await table.finish()

        stats = await runner.run(table.player, records.statistics)
        assert (stats.games, stats.cracked) == (1, result.cracked), sequence
        if kind == "daily" or game.level == Level.FIRST:
            assert (result.moved, stats.rating) == (None, None), sequence
        else:
            assert result.moved <= at_best, sequence
            assert stats.rating == INITIAL_RATING + result.moved, sequence


async def test_a_coached_win_counts_but_gains_no_rating(runner):
    table = Table(runner, random.Random(1))
    await table.open("solo")

    for name in ("miss", "coach", "crack"):
        await table.moves("solo")[name]()

    stats = await runner.run(table.player, records.statistics)
    assert (stats.rating, stats.games, stats.cracked) == (INITIAL_RATING, 1, 1)
