"""Two processes serve crowds on one PostgreSQL database, and a daily closes while people use it."""

from __future__ import annotations

import asyncio
import itertools
import random
from contextlib import asynccontextmanager
from datetime import timedelta
from itertools import islice, permutations

import pytest
from sqlalchemy import text
from sqlalchemy.util.concurrency import await_

from codemojex.audit import audit_store
from codemojex.game.refusals import DayOver, GameRefused, GuessRefused
from codemojex.play.actions.miniapp import games, groups
from codemojex.play.actions.miniapp.guesses import AppGuess
from codemojex.play.context import Actor, Context
from codemojex.play.lifecycle import settlement
from codemojex.play.people.players import Person
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from codemojex.store.engine import open_store
from tests.support.intake import ADA, BO, FRUIT, IntakeHarness, show_cards
from tests.support.statements import rows
from tests.support.waiting import until

pytestmark = pytest.mark.matrix

GROUPS = [FRUIT - n for n in range(6)]


@pytest.fixture
async def bots(postgres_url):
    numbers = itertools.count(1_000)
    bots = [IntakeHarness(open_store(postgres_url), numbers=numbers) for _ in range(2)]
    yield bots
    for bot in bots:
        await bot.store.aclose()


def in_app(id, chat=None):
    return Actor.for_app(Person(id, f"P{id}"), chat and ChatRef(chat, "supergroup", "Fruit"), reachable=True)


async def test_two_bots_and_the_app_do_not_deadlock_on_the_same_posts(bots):
    """A newcomer's press takes longer to reach its group's rows, so each batch reaches them in another order."""
    one, two = bots
    rng, new_ids = random.Random(1), itertools.count(10_000)
    await one.take(*(one.message(ADA, "/daily", chat) for chat in GROUPS))
    await show_cards(one)
    await two.private(BO, "/start")
    buttons = ["/daily play join", "/daily play join", "/daily post", "/daily join", "/daily leave"]

    for _ in range(6):
        batches = [
            [bot.callback(next(new_ids), rng.choice(buttons), chat) for chat in GROUPS] for bot in bots
        ]
        launches = [
            two.runner.run(in_app(id := next(new_ids), chat), groups.play, str(id)) for chat in GROUPS[::-1]
        ]
        await asyncio.gather(one.take(*batches[0]), two.take(*batches[1]), *launches)
        assert set(await one.outcomes([*batches[0], *batches[1]])) == {"handled"}

    assert [bot.store.counts.repeated for bot in bots] == [0, 0]


async def test_requests_of_one_person_or_group_in_the_app_see_each_other(bots, monkeypatch):
    monkeypatch.setattr("codemojex.play.actions.runner.GATE_MAX_AGE_S", 3_600)
    run, members = bots[0].runner.run, [in_app(id, FRUIT) for id in range(10, 14)]

    races = await asyncio.gather(
        *(run(each, games.start, RequestedOptions(), in_group=True) for each in members)
    )
    [game_id] = {each.game.id for each in races}
    begun = bots[0].store.counts.begun
    boards = await asyncio.gather(*(run(members[0], games.hint, game_id, number) for number in (1, 1, 2)))

    assert [len(each.hints) for each in boards] == [1, 1, 2]
    assert bots[0].store.counts.begun == begun + 1  # the batch was not split or repeated


async def test_friends_who_start_a_game_together_in_the_app_get_the_same_one(bots):
    bot = bots[0]
    await bot.private(ADA, "/invite")
    [room] = await rows(bot.store, schema.rooms, kind="link")
    await bot.private(BO, f"/join {room.code}")
    await bot.take(*(bot.message(id, "/giveup yes") for id in (ADA, BO)))

    boards = await asyncio.gather(
        *(bot.runner.run(in_app(id), games.start, RequestedOptions()) for id in (ADA, BO))
    )

    assert len({each.game.id for each in boards}) == 1


async def open_daily(bot, people):
    """Return the daily, in which everyone has made one guess, and more wrong guesses."""
    await bot.take(*(bot.message(id, "/daily") for id in people))
    [daily] = await bot.games()
    first, *misses = ("".join(each) for each in islice(permutations(daily.secret), 1, 6))
    await bot.take(*(bot.message(id, first) for id in people))
    await bot.score()
    return daily, misses


@asynccontextmanager
async def uncommitted_hint(bot, game_id):
    """Give Ada a hint, and commit it when the block ends."""
    given, may_commit = asyncio.Event(), asyncio.Event()

    def work(session):
        games.hint(Context(session, in_app(ADA)), game_id, 1)
        given.set()
        await_(may_commit.wait())

    task = asyncio.create_task(bot.runner.transact(work, await bot.runner.load_gate()))
    try:
        await asyncio.wait([task, asyncio.create_task(given.wait())], return_when=asyncio.FIRST_COMPLETED)
        yield
    finally:
        may_commit.set()
        await task


def close(bot, daily):
    at = bot.now + timedelta(days=1)
    return bot.store.transact(lambda tx: settlement.settle(tx, daily.id, at, bot.mint, tz="UTC"))


async def test_a_hint_does_not_lock_the_daily_against_guesses(bots):
    one, two = bots
    daily, _ = await open_daily(one, [ADA, BO])
    lock_as_a_guess_does = schema.games.select().with_for_update(key_share=True, nowait=True)

    async with uncommitted_hint(one, daily.id):
        assert (
            len(await two.store.transact(lambda tx: tx.execute(lock_as_a_guess_does).all(), attempts=1)) == 1
        )


async def test_closing_waits_for_a_hint_and_charges_it(bots):
    one, two = bots
    daily, _ = await open_daily(one, [ADA, BO])
    waiting = text(
        "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = current_database()"
    )

    async with uncommitted_hint(one, daily.id):
        closing = asyncio.create_task(close(two, daily))
        await until(lambda: two.store.read(lambda tx: closing.done() or tx.scalar(waiting)))
    await closing

    assert {row.player_id: row.hints for row in await rows(one.store, schema.finishes)} == {ADA: 1, BO: 0}
    with pytest.raises(DayOver):
        await one.runner.run(in_app(BO), games.hint, daily.id, 1)


@pytest.mark.parametrize("closes_after", [0, 8])
async def test_a_daily_that_closes_during_hints_and_guesses_ends_correctly(bots, closes_after):
    one, two = bots
    daily, misses = await open_daily(one, people := range(10, 22))
    accepted, may_close = [], asyncio.Semaphore(0)

    async def play(id):
        bot = bots[id % 2]
        for number in (1, 2):
            hint = bot.runner.run(in_app(id), games.hint, daily.id, number)
            guess = bot.runner.submit(AppGuess(in_app(id), daily.id, f"key-{number}", tuple(misses[number])))
            for kind, result in zip(
                "hg", await asyncio.gather(hint, guess, return_exceptions=True), strict=True
            ):
                if not isinstance(result, Exception):
                    accepted.append((kind, id))
                assert isinstance(result, GameRefused | GuessRefused) or not isinstance(result, Exception)
            may_close.release()

    async def close_meanwhile():
        for _ in range(closes_after):
            await may_close.acquire()
        await close(two, daily)

    await asyncio.gather(close_meanwhile(), *map(play, people))

    assert {row.player_id: (row.hints, row.guesses) for row in await rows(one.store, schema.finishes)} == {
        id: (accepted.count(("h", id)), 1 + accepted.count(("g", id))) for id in people
    }
    closed_at = one.now = one.now + timedelta(days=1)
    await show_cards(one)
    assert (await audit_store(one.store, closed_at)).violations == []
