"""The daily puzzle in chat. A message's own date decides which day it belongs to."""

from __future__ import annotations

import itertools
from datetime import timedelta

import pytest

import emq
from codemojex.game.calendar import day_before, day_end
from codemojex.play.lifecycle import settlement
from codemojex.store import schema
from tests.support.intake import ADA, BO, FRUIT, NEAR, SECRET, T0, IntakeHarness
from tests.support.statements import rows
from tests.support.wording import message_text


async def secret_of(harness) -> str:
    [game] = [game for game in await harness.games() if game.mode == "pegs"]
    return game.secret


def wrong_guess(secret: str, n: int) -> str:
    """Return the nth permutation of the secret, which is a wrong guess for n >= 1."""
    return "".join(next(itertools.islice(itertools.permutations(secret), n, None)))


@pytest.mark.parametrize("words", ["/daily", "/start daily"])
async def test_guesses_go_to_the_daily_once_it_is_started(harness, words):
    await harness.private(ADA, "/new", NEAR)

    await harness.private(ADA, words)
    await harness.private(ADA, wrong_guess(await secret_of(harness), 1))

    own, daily = await harness.games()
    guesses = await rows(harness.store, schema.guesses)
    assert [guess.game_id for guess in guesses] == [own.id, daily.id]
    assert (daily.mode, daily.level) == ("pegs", "normal")


async def test_all_players_share_one_daily_game(harness):
    await harness.private(ADA, "/daily")
    await harness.private(BO, "/daily")

    assert len(await harness.games()) == 1


async def test_leave_switches_from_the_daily_to_the_solo_game(harness):
    await harness.private(ADA, "/new", "/daily", "/leave", NEAR)

    own, _ = await harness.games()
    assert [guess.game_id for guess in await rows(harness.store, schema.guesses)] == [own.id]


async def test_new_switches_from_the_daily_to_a_solo_game(harness):
    await harness.private(ADA, "/daily", "/new", NEAR)
    _, own = await harness.games()
    assert [guess.game_id for guess in await rows(harness.store, schema.guesses)] == [own.id]


async def test_guesses_go_to_the_solo_game_after_the_last_daily_guess(harness):
    await harness.private(ADA, "/new", "/daily")
    secret = await secret_of(harness)

    # Sunday's puzzle allows twelve guesses, so the thirteenth in the batch goes to her own game.
    await harness.private(ADA, *(wrong_guess(secret, n) for n in range(1, 13)), SECRET)

    own, daily = await harness.games()
    guesses = await rows(harness.store, schema.guesses)
    assert [guess.game_id for guess in guesses] == [daily.id] * 12 + [own.id]


@pytest.mark.slow
async def test_finished_daily_is_shared_without_spoilers_and_cannot_be_replayed(harness):
    await harness.private(ADA, "/daily", "/share")
    early = await harness.last_reply(ADA)
    secret = await secret_of(harness)
    await harness.private(ADA, wrong_guess(secret, 1), secret)
    await harness.score()

    await harness.private(ADA, "/share", "/daily")

    shared, again = (await harness.replies(ADA))[-2:]
    assert message_text("share-not-yet") in early
    assert "2/12" in shared
    assert not set(secret) & set(shared)
    assert message_text("daily-cracked", n=2) in again
    assert (await rows(harness.store, schema.days))[0].streak == 1


async def test_daily_guess_belongs_to_the_day_it_was_sent(harness):
    harness.now = T0.replace(hour=23, minute=55)
    await harness.private(ADA, "/daily")
    secret = await secret_of(harness)
    in_time, too_late = (
        harness.message(ADA, wrong_guess(secret, 1)),
        harness.message(ADA, wrong_guess(secret, 2)),
    )

    # Both arrive after midnight: one was sent before it, the other when the grace period was over.
    harness.now += timedelta(minutes=15)
    too_late["message"]["date"] = int(harness.now.timestamp())
    await harness.take(in_time, too_late)

    # The late one would go to a solo game, and she has none.
    assert len(await harness.guesses()) == 1
    assert await harness.outcomes([in_time, too_late]) == ["handled", "refused"]


@pytest.mark.slow
async def test_share_offers_the_last_finished_daily_on_later_days(harness):
    await harness.private(ADA, "/daily")
    await harness.private(ADA, await secret_of(harness))
    await harness.score()

    harness.now += timedelta(days=1)
    await harness.private(ADA, "/share")
    yesterday = await harness.last_reply(ADA)
    harness.now += timedelta(days=1)
    await harness.private(ADA, "/share")

    assert "#333" in yesterday
    assert "#333" in await harness.last_reply(ADA)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("day", "hours"), [("2026-03-29", 23), ("2026-10-25", 25)], ids=["23 hours", "25 hours"]
)
async def test_daily_follows_local_midnight_across_daylight_saving_changes(store, day, hours):
    # Midnight in Berlin, in UTC.
    begins = day_end(day_before(day), "Europe/Berlin")
    harness = IntakeHarness(store, now=begins, tz="Europe/Berlin")

    # The first and last second of the day, then the first second of the next.
    for seconds in (0, hours * 3_600 - 1, hours * 3_600):
        harness.now = begins + timedelta(seconds=seconds)
        await harness.private(ADA, "/daily")

    assert [room.day for room in await rows(store, schema.rooms) if room.kind == "daily"][:1] == [day]
    assert len(await harness.games()) == 2


async def test_the_daily_cannot_be_given_up(harness):
    await harness.private(ADA, "/daily", "/giveup")
    assert [game.state for game in await harness.games()] == ["open"]
    assert message_text("refused-daily-not-given-up") in await harness.last_reply(ADA)


async def test_a_reminder_asked_for_in_a_group_links_to_the_private_chat(harness):
    await harness.group(ADA, "/daily remind 20:00")
    assert "https://t.me/codemojex_bot?start=daily" in await harness.last_reply(FRUIT)
    assert await harness.games() == []


async def test_daily_accepts_guesses_from_buttons(harness):
    await harness.private(ADA, "/daily")
    [game] = await harness.games()

    for key in range(6):
        await harness.tap(ADA, f"g:{game.id}:{key}:0")
    toast = await harness.tap(ADA, f"g:{game.id}:submit:0")

    assert "submitted:" in toast
    assert len(await harness.guesses()) == 1


@pytest.mark.slow
async def test_verify_reveals_the_proof_for_the_daily_after_its_day_ends(harness):
    await harness.private(ADA, "/daily")
    [game] = await harness.games()
    await harness.private(ADA, wrong_guess(game.secret, 1))
    await harness.score()
    harness.now += timedelta(days=1)
    await harness.store.transact(lambda tx: settlement.settle(tx, game.id, harness.now, emq.mint, tz="UTC"))

    await harness.private(ADA, "/verify")

    assert game.commitment in await harness.last_reply(ADA)
