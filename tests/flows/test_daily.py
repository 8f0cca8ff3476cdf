"""The daily puzzle: one code for all players, day boundaries, streaks and sharing."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from codemojex.game.keyboards import Level, keyboard
from codemojex.game.modes import Mode
from tests.flows.dailies import start_daily, wrong_guess, wrong_guesses
from tests.support.wording import message_text, option_name, saw_message

NOON = datetime(2026, 12, 1, 12, tzinfo=UTC)
pytestmark = pytest.mark.game(at=NOON)


async def test_the_daily_has_one_secret_for_all_and_ten_guesses_in_pegs_mode(game):
    """The daily is in pegs mode with ten guesses. Its level is easy, or normal at weekends."""
    ada, bo = await start_daily(game, "Ada"), await start_daily(game, "Bo")

    (played,) = game.games
    assert (played.kind, played.day) == ("daily", "2026-12-01")
    assert (played.level, played.mode) == (Level.EASY, Mode.PEGS)
    assert played.keyboard == "".join(keyboard(played.theme, Level.EASY).chars)
    assert played.closes_at is None
    await ada.guesses(played.secret[1] + played.secret[0] + played.secret[2:])
    assert "🟢3 🔶2" in ada.last
    await bo.guesses(*wrong_guesses(played, 10))
    assert bo.saw(message_text("daily-missed"))
    assert len(await game.guesses_of(played)) == 11


async def test_the_daily_is_one_level_harder_at_weekends(game):
    # The clock starts on a Tuesday.
    levels, big = [], []

    for _ in range(7):
        ada = await start_daily(game, "Ada")
        levels.append(ada.chat.played.level)
        big.append(f"· {option_name('normal')}\n" in ada.last)
        await game.pass_time(days=1)

    assert levels == [*[Level.EASY] * 4, *[Level.NORMAL] * 2, Level.EASY]
    assert big == [level == Level.NORMAL for level in levels]


async def test_a_win_leaves_the_daily_open_for_other_players(game):
    ada, bo = await start_daily(game, "Ada"), await start_daily(game, "Bo")
    secret = ada.chat.secret

    await ada.guesses(secret)
    still_open = ada.chat.played.open
    await bo.guesses(wrong_guess(bo.chat.played), secret)

    assert still_open
    assert ada.saw(message_text("daily-cracked", n=1))
    assert bo.saw(message_text("daily-cracked", n=2))
    assert ada.chat.played.open


async def test_the_daily_secret_is_hidden_from_players_who_have_not_finished(game):
    ada, bo = await start_daily(game, "Ada"), await start_daily(game, "Bo")
    played = ada.chat.played

    await bo.guesses(*wrong_guesses(played, 10))

    assert not bo.saw(played.nonce)
    assert not ada.saw(played.secret)


async def test_the_daily_closes_ten_minutes_after_midnight_and_shows_unfinished_players_the_code(game):
    ada, bo, cy = [await start_daily(game, name) for name in ("Ada", "Bo", "Cy")]
    secret = ada.chat.secret
    await bo.guesses(secret)
    await ada.guesses(secret)
    await cy.guesses(wrong_guess(cy.chat.played))

    await game.pass_time(hours=12, minutes=9)
    still_open = ada.chat.played.open
    await game.pass_time(minutes=2)

    assert still_open
    assert not ada.chat.played.open
    assert game.name_of(ada.chat.played.winner_id) == "Bo"
    assert cy.saw(message_text("ended-code", symbols=secret))
    assert sum(secret in text for text in cy.chat.texts) == 1
    assert not saw_message(ada, "ended-daily")
    assert not saw_message(bo, "ended-daily")


async def test_a_guess_sent_before_midnight_counts_during_the_grace_period(game):
    """A guess belongs to the day of its message's timestamp, not to the day on which it arrives."""
    ada = await start_daily(game, "Ada")
    played = ada.chat.played
    await game.pass_time(hours=12, minutes=5)

    await ada.guesses(played.secret, at=NOON + timedelta(hours=11, minutes=59))

    assert [each.symbols for each in await game.guesses_of(played)] == [played.secret]
    assert ada.saw(message_text("daily-cracked", n=1))


async def test_a_guess_that_arrives_after_the_grace_period_is_refused(game):
    ada = await start_daily(game, "Ada")
    played = ada.chat.played
    await game.pass_time(hours=13)

    await ada.guesses(played.secret, at=NOON + timedelta(hours=11, minutes=59))

    assert message_text("refused-day-over", day="December 1") in ada.last
    assert await game.guesses_of(played) == []


async def test_a_guess_sent_after_the_grace_period_is_refused_for_yesterdays_puzzle(game):
    ada = await start_daily(game, "Ada")
    played = ada.chat.played
    await game.pass_time(hours=12, minutes=10)

    await ada.guesses(played.secret)

    assert await game.guesses_of(played) == []
    assert message_text("refused-day-over", day="December 1") in ada.last


async def test_a_player_who_finished_yesterday_gets_the_no_game_reply(game):
    ada = await start_daily(game, "Ada")
    await ada.guesses(ada.chat.secret)
    await game.pass_time(hours=12, minutes=1)

    await ada.guesses(ada.chat.secret)

    assert message_text("refused-no-game") in ada.last


async def test_guesses_still_go_to_the_daily_after_new_is_refused(game):
    ada = await game.person("Ada")
    await ada.says("/new hard animals", "/daily")

    await ada.says("/new")
    refused = ada.last
    await ada.guesses(wrong_guess(ada.chat.played))

    assert message_text("refused-game-running-alone") in refused
    own, daily = game.games
    assert (len(await game.guesses_of(own)), len(await game.guesses_of(daily))) == (0, 1)


async def test_new_command_pauses_the_daily_and_guesses_go_to_the_new_game(game):
    ada = await start_daily(game, "Ada")

    await ada.says("/new")
    await ada.guesses(ada.chat.secret)

    assert ada.saw(message_text("daily-left"))
    assert ada.chat.winner == "Ada"


async def test_guesses_stay_with_the_daily_when_friends_start_a_room_game(game):
    # Bo shares a room with Ada, and is playing the daily.
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/invite")
    await bo.starts(ada.chat.shared_link)
    await bo.says("/daily")

    await ada.says("/new")
    notified = bo.saw(message_text("in-daily"))
    await bo.guesses(wrong_guess(bo.chat.played))
    await bo.says("/leave")
    await bo.guesses(bo.chat.secret)

    assert notified
    assert not ada.saw(message_text("in-daily"))
    daily, room = game.games
    assert len(await game.guesses_of(daily)) == 1
    assert room.winner_id == bo.id


@pytest.mark.core
async def test_consecutive_days_build_a_streak_and_two_missed_days_end_it(game):
    ada = await game.person("Ada")
    days = []
    for _ in range(3):
        await ada.says("/daily")
        await ada.guesses(ada.chat.secret)
        await ada.says("/share")
        days.append(ada.last)
        await game.pass_time(days=1)

    # Two days pass without a guess.
    await game.pass_time(days=2)
    await ada.says("/daily")
    await ada.guesses(ada.chat.secret)
    await ada.says("/share")
    shared = ada.last
    await ada.says("/stats")

    assert [message_text("share-streak", n=n) in text for n, text in enumerate(days, 1)] == [True] * 3
    assert message_text("share-streak", n=1) in shared
    assert "3" in ada.last


async def test_a_lost_daily_still_counts_toward_the_streak(game):
    ada = await start_daily(game, "Ada")

    await ada.guesses(*wrong_guesses(ada.chat.played, 10))
    await ada.says("/share")

    assert "X/10" in ada.last
    assert message_text("share-streak", n=1) in ada.last


async def test_share_needs_a_finished_daily_and_reveals_no_symbol(game):
    ada = await start_daily(game, "Ada")
    played = ada.chat.played

    await ada.guesses(played.secret[1] + played.secret[0] + played.secret[2:])
    await ada.says("/share")
    before = ada.last
    await ada.guesses(played.secret)
    await ada.says("/share")

    assert message_text("share-not-yet") in before
    assert "#335" in ada.last
    assert "2/10" in ada.last
    assert not set(ada.last) & set(played.keyboard)


async def test_daily_in_a_group_posts_a_button_that_starts_it(game):
    group = await game.group("Fruit", "Ada")

    await group.ada.says("/daily")
    await group.ada.presses("/daily")
    await group.ada.alone.starts(group.ada.link)

    assert group.ada.alone.chat.played.kind == "daily"
    assert group.ada.alone.saw("📅 Daily puzzle, December 1")


async def test_the_daily_cannot_be_given_up(game):
    ada = await start_daily(game, "Ada")

    await ada.says("/giveup")

    assert ada.chat.played.open


async def test_guesses_return_to_the_solo_game_after_the_daily_is_finished(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.says("/daily")
    await ada.guesses(ada.chat.secret)

    await ada.says("/daily")
    again = ada.last
    await ada.guesses(ada.chat.secret)

    assert message_text("daily-cracked", n=1) in again
    assert ada.chat.winner == "Ada"


@pytest.mark.parametrize(
    ("begins_at", "hours"),
    [
        pytest.param("2026-03-28T23:00+00:00", 23, id="clocks go forward"),
        pytest.param("2026-10-24T22:00+00:00", 25, id="clocks go back"),
    ],
)
@pytest.mark.game(daily_tz="Europe/Berlin", at=datetime(2026, 3, 1, tzinfo=UTC))
async def test_a_day_of_23_or_25_hours_has_exactly_one_puzzle(game, begins_at, hours):
    midnight = datetime.fromisoformat(begins_at)
    await game.pass_time(seconds=(midnight - game.clock()).total_seconds() + 1)
    ada = await start_daily(game, "Ada")

    await game.pass_time(hours=hours, seconds=-60)
    await ada.says("/daily")
    games_before_midnight = len(game.games)
    await game.pass_time(seconds=120)
    await ada.says("/daily")

    assert games_before_midnight == 1
    first, second = [datetime.fromisoformat(played.day) for played in game.games]
    assert second - first == timedelta(days=1)
