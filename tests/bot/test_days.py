"""The daily puzzle in chat. A message's own date decides which day it belongs to."""

from __future__ import annotations

import itertools
from datetime import timedelta

import pytest

import emq
from codemojex.game.calendar import day_before, day_end
from codemojex.play.lifecycle import settlement
from codemojex.store import schema
from tests.bot.desk import ADA, BO, FRUIT, NEAR, SECRET, T0, Desk
from tests.play.makers import rows


async def secret_of(desk) -> str:
    [game] = [game for game in await desk.games() if game.mode == "pegs"]
    return game.secret


def wrong(secret: str, n: int) -> str:
    """Return the nth permutation of the secret, which is a wrong guess for n >= 1."""
    return "".join(next(itertools.islice(itertools.permutations(secret), n, None)))


@pytest.mark.parametrize("words", ["/daily", "/start daily"])
async def test_guesses_go_to_the_puzzle_of_the_day_once_it_is_begun(desk, words):
    await desk.private(ADA, "/new", NEAR)

    await desk.private(ADA, words)
    await desk.private(ADA, wrong(await secret_of(desk), 1))

    own, daily = await desk.games()
    guesses = await rows(desk.store, schema.guesses)
    assert [guess.game_id for guess in guesses] == [own.id, daily.id]
    assert (daily.mode, daily.level) == ("pegs", "normal")


async def test_everybody_has_the_same_puzzle(desk):
    await desk.private(ADA, "/daily")
    await desk.private(BO, "/daily")

    assert len(await desk.games()) == 1


async def test_leave_goes_back_to_the_own_game(desk):
    await desk.private(ADA, "/new", "/daily", "/leave", NEAR)

    own, _ = await desk.games()
    assert [guess.game_id for guess in await rows(desk.store, schema.guesses)] == [own.id]


async def test_a_new_game_takes_the_guesses_even_while_the_daily_is_begun(desk):
    await desk.private(ADA, "/daily", "/new", NEAR)
    _, own = await desk.games()
    assert [guess.game_id for guess in await rows(desk.store, schema.guesses)] == [own.id]


async def test_after_the_last_guess_plain_guesses_are_for_the_own_game_again(desk):
    await desk.private(ADA, "/new", "/daily")
    secret = await secret_of(desk)

    # Sunday's puzzle allows twelve guesses, so the thirteenth in the batch goes to her own game.
    await desk.private(ADA, *(wrong(secret, n) for n in range(1, 13)), SECRET)

    own, daily = await desk.games()
    guesses = await rows(desk.store, schema.guesses)
    assert [guess.game_id for guess in guesses] == [daily.id] * 12 + [own.id]


async def test_a_finished_day_is_shared_without_a_symbol_and_not_begun_again(desk):
    await desk.private(ADA, "/daily", "/share")
    early = await desk.last(ADA)
    secret = await secret_of(desk)
    await desk.private(ADA, wrong(secret, 1), secret)
    await desk.score()

    await desk.private(ADA, "/share", "/daily")

    shared, again = (await desk.hears(ADA))[-2:]
    assert "Nothing to share" in early
    assert "2/12" in shared
    assert not set(secret) & set(shared)
    assert "Cracked in 2 guesses" in again
    assert (await rows(desk.store, schema.days))[0].streak == 1


async def test_the_day_is_that_of_the_message_however_late_it_arrives(desk):
    desk.now = T0.replace(hour=23, minute=55)
    await desk.private(ADA, "/daily")
    secret = await secret_of(desk)
    in_time, too_late = desk.message(ADA, wrong(secret, 1)), desk.message(ADA, wrong(secret, 2))

    # Both arrive after midnight: one was sent before it and is within the grace period, the other was sent after it.
    desk.now += timedelta(minutes=10)
    too_late["message"]["date"] = int(desk.now.timestamp())
    await desk.take(in_time, too_late)

    # The late one would go to a solo game, and she has none.
    assert len(await desk.guesses()) == 1
    assert await desk.outcomes([in_time, too_late]) == ["handled", "refused"]


async def test_share_offers_the_last_finished_daily_on_later_days(desk):
    await desk.private(ADA, "/daily")
    await desk.private(ADA, await secret_of(desk))
    await desk.score()

    desk.now += timedelta(days=1)
    await desk.private(ADA, "/share")
    yesterday = await desk.last(ADA)
    desk.now += timedelta(days=1)
    await desk.private(ADA, "/share")

    assert "#333" in yesterday
    assert "#333" in await desk.last(ADA)


@pytest.mark.parametrize(
    ("day", "hours"), [("2026-03-29", 23), ("2026-10-25", 25)], ids=["23 hours", "25 hours"]
)
async def test_days_on_which_clocks_change_are_days(store, day, hours):
    # Midnight in Berlin, in UTC.
    begins = day_end(day_before(day), "Europe/Berlin")
    desk = Desk(store, now=begins, tz="Europe/Berlin")

    # The first and last second of the day, then the first second of the next.
    for seconds in (0, hours * 3_600 - 1, hours * 3_600):
        desk.now = begins + timedelta(seconds=seconds)
        await desk.private(ADA, "/daily")

    assert [room.day for room in await rows(store, schema.rooms) if room.kind == "daily"][:1] == [day]
    assert len(await desk.games()) == 2


async def test_the_daily_cannot_be_given_up(desk):
    await desk.private(ADA, "/daily", "/giveup")
    assert [game.state for game in await desk.games()] == ["open"]
    assert "can't give up" in await desk.last(ADA)


async def test_a_group_is_told_where_the_daily_is_played(desk):
    await desk.group(ADA, "/daily")
    assert "https://t.me/codemojex_bot?start=daily" in await desk.last(FRUIT)
    assert await desk.games() == []


async def test_buttons_of_the_daily_make_guesses(desk):
    await desk.private(ADA, "/daily")
    [game] = await desk.games()

    for key in range(6):
        await desk.tap(ADA, f"g:{game.id}:{key}:0")
    said = await desk.tap(ADA, f"g:{game.id}:submit:0")

    assert "submitted:" in said
    assert len(await desk.guesses()) == 1


async def test_a_finished_daily_is_verified_once_it_is_over(desk):
    await desk.private(ADA, "/daily")
    [game] = await desk.games()
    await desk.private(ADA, wrong(game.secret, 1))
    await desk.score()
    desk.now += timedelta(days=1)
    await desk.store.transact(lambda tx: settlement.settle(tx, game.id, desk.now, emq.mint))

    await desk.private(ADA, "/verify")

    assert game.commitment in await desk.last(ADA)
