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


def wrong_guess(secret: str, n: int) -> str:
    """Return the nth permutation of the secret, which is a wrong guess for n >= 1."""
    return "".join(next(itertools.islice(itertools.permutations(secret), n, None)))


@pytest.mark.parametrize("words", ["/daily", "/start daily"])
async def test_guesses_go_to_the_daily_once_it_is_started(desk, words):
    await desk.private(ADA, "/new", NEAR)

    await desk.private(ADA, words)
    await desk.private(ADA, wrong_guess(await secret_of(desk), 1))

    own, daily = await desk.games()
    guesses = await rows(desk.store, schema.guesses)
    assert [guess.game_id for guess in guesses] == [own.id, daily.id]
    assert (daily.mode, daily.level) == ("pegs", "normal")


async def test_all_players_share_one_daily_game(desk):
    await desk.private(ADA, "/daily")
    await desk.private(BO, "/daily")

    assert len(await desk.games()) == 1


async def test_leave_switches_from_the_daily_to_the_solo_game(desk):
    await desk.private(ADA, "/new", "/daily", "/leave", NEAR)

    own, _ = await desk.games()
    assert [guess.game_id for guess in await rows(desk.store, schema.guesses)] == [own.id]


async def test_new_switches_from_the_daily_to_a_solo_game(desk):
    await desk.private(ADA, "/daily", "/new", NEAR)
    _, own = await desk.games()
    assert [guess.game_id for guess in await rows(desk.store, schema.guesses)] == [own.id]


async def test_guesses_go_to_the_solo_game_after_the_last_daily_guess(desk):
    await desk.private(ADA, "/new", "/daily")
    secret = await secret_of(desk)

    # Sunday's puzzle allows twelve guesses, so the thirteenth in the batch goes to her own game.
    await desk.private(ADA, *(wrong_guess(secret, n) for n in range(1, 13)), SECRET)

    own, daily = await desk.games()
    guesses = await rows(desk.store, schema.guesses)
    assert [guess.game_id for guess in guesses] == [daily.id] * 12 + [own.id]


async def test_finished_daily_is_shared_without_spoilers_and_cannot_be_replayed(desk):
    await desk.private(ADA, "/daily", "/share")
    early = await desk.last_reply(ADA)
    secret = await secret_of(desk)
    await desk.private(ADA, wrong_guess(secret, 1), secret)
    await desk.score()

    await desk.private(ADA, "/share", "/daily")

    shared, again = (await desk.replies(ADA))[-2:]
    assert "Nothing to share" in early
    assert "2/12" in shared
    assert not set(secret) & set(shared)
    assert "Cracked in 2 guesses" in again
    assert (await rows(desk.store, schema.days))[0].streak == 1


async def test_daily_guess_belongs_to_the_day_it_was_sent(desk):
    desk.now = T0.replace(hour=23, minute=55)
    await desk.private(ADA, "/daily")
    secret = await secret_of(desk)
    in_time, too_late = desk.message(ADA, wrong_guess(secret, 1)), desk.message(ADA, wrong_guess(secret, 2))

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
    yesterday = await desk.last_reply(ADA)
    desk.now += timedelta(days=1)
    await desk.private(ADA, "/share")

    assert "#333" in yesterday
    assert "#333" in await desk.last_reply(ADA)


@pytest.mark.parametrize(
    ("day", "hours"), [("2026-03-29", 23), ("2026-10-25", 25)], ids=["23 hours", "25 hours"]
)
async def test_daily_follows_local_midnight_across_daylight_saving_changes(store, day, hours):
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
    assert "can't give up" in await desk.last_reply(ADA)


async def test_daily_in_a_group_links_to_the_private_chat(desk):
    await desk.group(ADA, "/daily")
    assert "https://t.me/codemojex_bot?start=daily" in await desk.last_reply(FRUIT)
    assert await desk.games() == []


async def test_daily_accepts_guesses_from_buttons(desk):
    await desk.private(ADA, "/daily")
    [game] = await desk.games()

    for key in range(6):
        await desk.tap(ADA, f"g:{game.id}:{key}:0")
    toast = await desk.tap(ADA, f"g:{game.id}:submit:0")

    assert "submitted:" in toast
    assert len(await desk.guesses()) == 1


async def test_verify_proves_the_daily_after_its_day_ends(desk):
    await desk.private(ADA, "/daily")
    [game] = await desk.games()
    await desk.private(ADA, wrong_guess(game.secret, 1))
    await desk.score()
    desk.now += timedelta(days=1)
    await desk.store.transact(lambda tx: settlement.settle(tx, game.id, desk.now, emq.mint, tz="UTC"))

    await desk.private(ADA, "/verify")

    assert game.commitment in await desk.last_reply(ADA)
