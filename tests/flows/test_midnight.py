"""A daily that was begun before midnight can be finished in the ten minutes after it."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.play.daily import daily
from codemojex.testing.miniapp import ApiError
from codemojex.texts.steps import PLAY_COMMAND
from tests.flows.dailies import crack_daily, start_daily, wrong_guesses
from tests.flows.friends import accept, friends_of_ada, link_of, reports_of
from tests.support.wording import has_message, message_text, saw_message

TUESDAY, WEDNESDAY = "2026-12-01", "2026-12-02"
pytestmark = pytest.mark.game(at=datetime(2026, 11, 30, 12, tzinfo=UTC), secret=None, usual="")


async def wait_until(game, day: str, clock: str) -> None:
    target = datetime.fromisoformat(f"{day}T{clock}+00:00")
    await game.pass_time(seconds=(target - game.clock()).total_seconds())


async def begin_at_23_58(game, player):
    """Make one wrong guess in Tuesday's daily, and return that game."""
    await wait_until(game, TUESDAY, "23:58")
    await player.says("/daily")
    played = player.chat.played
    await player.guesses(*wrong_guesses(played, 1))
    return played


@pytest.mark.core
@pytest.mark.parametrize("how", ["guesses", "composes"])
async def test_a_daily_finished_at_00_05_counts_for_the_day_it_began(game, how):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await crack_daily(game, bo, 1)
    await wait_until(game, TUESDAY, "12:00")
    await accept(ada, await link_of(bo), "Bo")
    await crack_daily(game, ada, 3)
    played = await begin_at_23_58(game, bo)

    await wait_until(game, WEDNESDAY, "00:05")
    await getattr(bo, how)(played.secret)

    assert has_message(bo.last, "daily-streak", n=2)
    assert "You 2 👑 · Ada 3" in bo.last
    assert has_message(bo.last, "daily-next-now")
    await game.sweep()
    assert has_message(reports_of(ada)[-1].text, "report-beat-you", theirs=2, yours=3)
    await bo.says("/friends")
    assert "👑 You" in bo.last

    await wait_until(game, WEDNESDAY, "00:11")
    assert not saw_message(bo, "ended-daily", day="December 1")
    await crack_daily(game, bo, 1)
    assert has_message(bo.last, "daily-streak", n=3)
    assert (await game.audit()).holds


async def test_a_win_after_midnight_does_not_call_a_friend_to_a_puzzle_that_they_cannot_enter(game):
    ada, bo = await friends_of_ada(game, "Bo")
    played = await begin_at_23_58(game, bo)
    await wait_until(game, WEDNESDAY, "00:05")

    await bo.guesses(played.secret)
    await game.sweep()

    assert reports_of(ada) == []


@pytest.mark.parametrize("command", ["/daily", "/board", PLAY_COMMAND])
async def test_the_unfinished_daily_opens_first_and_shows_the_time_left(game, command):
    ada = await game.person("Ada")
    played = await begin_at_23_58(game, ada)
    assert has_message(ada.last, "card-closes", left="in 12 min")

    await wait_until(game, WEDNESDAY, "00:05")
    await ada.says(command)

    assert [each.day for each in game.games] == [TUESDAY]
    assert has_message(ada.last, "card-closes", left="in 5 min")
    assert ada.chat.secret == played.secret


async def test_the_board_has_no_countdown_during_the_day(game):
    assert not saw_message(await start_daily(game, "Ada"), "card-closes")


async def test_at_00_11_the_chat_says_why_it_ended_and_offers_the_new_puzzle(game):
    ada = await game.person("Ada")
    played = await begin_at_23_58(game, ada)

    await wait_until(game, WEDNESDAY, "00:11")
    assert has_message(ada.last, "ended-daily", day="December 1")
    assert has_message(ada.last, "daily-next-now")
    await ada.guesses(played.secret)
    assert has_message(ada.last, "refused-day-over", day="December 1")
    await ada.presses("/daily")

    assert ada.chat.played.day == WEDNESDAY
    assert len(await game.guesses_of(played)) == 1


async def test_another_game_takes_the_guesses_once_it_is_opened(game):
    ada = await game.person("Ada")
    played = await begin_at_23_58(game, ada)
    await wait_until(game, WEDNESDAY, "00:02")

    await ada.says("/new")
    await ada.guesses(ada.chat.secret)

    assert (ada.chat.played.day, ada.chat.winner) == (None, "Ada")
    assert len(await game.guesses_of(played)) == 1


@pytest.mark.parametrize("command", ["/new", "/new solo", "/leave"])
@pytest.mark.parametrize(("day", "clock"), [(TUESDAY, "23:59"), (WEDNESDAY, "00:02")])
async def test_a_daily_that_was_put_aside_can_be_resumed_until_it_closes(game, command, day, clock):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.says(*["/giveup yes"] * (command == "/new"))
    played = await begin_at_23_58(game, ada)
    await wait_until(game, day, clock)

    await ada.says(command)
    assert saw_message(ada, "daily-left")
    await wait_until(game, WEDNESDAY, "00:08")
    await ada.presses(message_text("button-resume-daily"))
    await ada.guesses(played.secret)

    assert (ada.chat.played.day, ada.chat.winner) == (TUESDAY, "Ada")


@pytest.mark.game(miniapp=True)
async def test_the_app_resumes_a_daily_that_was_put_aside_until_it_closes(game):
    ada = await game.person("Ada")
    played = await begin_at_23_58(game, ada)
    await wait_until(game, WEDNESDAY, "00:02")
    await ada.says("/new")

    app = await ada.open_app()
    await app.daily()
    assert app.played.id == played.id

    await wait_until(game, WEDNESDAY, "00:10")
    await app.daily()
    assert app.played.day == WEDNESDAY


async def test_a_player_without_a_game_is_offered_yesterdays_daily_until_it_closes(game):
    ada = await game.person("Ada")
    await begin_at_23_58(game, ada)
    await wait_until(game, WEDNESDAY, "00:02")

    await ada.says("/leave", "/board")

    assert has_message(ada.last, "refused-daily-paused")


async def test_leaving_a_daily_without_a_guess_after_midnight_is_final(game):
    await wait_until(game, TUESDAY, "23:58")
    ada = await start_daily(game, "Ada")

    await wait_until(game, WEDNESDAY, "00:02")
    await ada.says("/leave")

    assert ada.last == message_text("daily-left-for-good", day="December 1")
    await ada.presses(message_text("step-todays-puzzle"))
    assert ada.chat.played.day == WEDNESDAY


async def test_a_board_with_a_countdown_does_not_offer_to_finish_later(game):
    ada = await game.person("Ada")
    await crack_daily(game, ada, 1)
    await wait_until(game, TUESDAY, "12:00")
    await ada.says("/daily")
    assert has_message(ada.last, "daily-now")

    await wait_until(game, WEDNESDAY, "00:02")
    await ada.says("/board")

    assert has_message(ada.last, "card-closes", left="in 8 min")
    assert not has_message(ada.last, "daily-now")


@pytest.mark.parametrize("state", ["untouched", "finished"])
async def test_the_new_puzzle_opens_at_midnight_if_there_is_nothing_to_finish(game, state):
    await wait_until(game, TUESDAY, "23:58")
    ada = await start_daily(game, "Ada")
    played = ada.chat.played
    if state == "finished":
        await ada.guesses(played.secret)
    await wait_until(game, WEDNESDAY, "00:02")

    await ada.says("/daily")

    assert ada.chat.played.day == WEDNESDAY


@pytest.mark.game(miniapp=True)
async def test_a_player_who_had_not_begun_cannot_enter_after_midnight(game):
    played = await begin_at_23_58(game, await game.person("Ada"))
    bo = await game.person("Bo")
    await bo.says("/start")
    await wait_until(game, WEDNESDAY, "00:02")
    app = await bo.open_app()

    with pytest.raises(ApiError, match="day_over"):
        await app.client.guess(played.id, list(played.secret))


async def test_the_new_puzzle_takes_a_first_guess_from_a_player_who_is_in_the_old_one(game):
    ada = await game.person("Ada")
    await wait_until(game, TUESDAY, "23:58")
    await ada.says("/daily")
    await wait_until(game, WEDNESDAY, "00:02")
    await ada.says("/leave", "/daily")
    todays = ada.chat.played
    await game.app.store.transact(lambda tx: daily.route(tx, ada.id, TUESDAY))  # as a guess in the app would

    await ada.composes(todays.secret)

    assert len(await game.guesses_of(todays)) == 1
