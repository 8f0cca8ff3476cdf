"""What a player of the daily finds in their chat on the following days."""

from __future__ import annotations

import pytest

from tests.flows.dailies import TUESDAY_NOON, crack_daily, lose_daily, start_daily, wrong_guesses
from tests.flows.friends import accept, friends_on_their_second_day, reports_of, shared_daily
from tests.support.wording import has_message, message_text

pytestmark = pytest.mark.game(at=TUESDAY_NOON, secret=None, usual="")


@pytest.mark.thorough
async def test_the_last_message_of_a_day_opens_the_puzzle_of_the_day_on_which_it_is_pressed(game):
    link, ada, friend, invited, reminded, loser = await shared_daily(game, "Bo", "Cy", "Di", "Ed", guesses=1)
    await invited.starts(link)
    await reminded.says("/daily remind 20:00")
    for player in (friend, invited, reminded):
        await crack_daily(game, player, 1)
    await accept(friend, link, "Ada")
    await lose_daily(loser)
    await game.sweep()
    assert reports_of(ada) == ada.chat.messages[-1:]
    await game.pass_time(hours=20)

    for player in (ada, friend, invited, reminded, loser):
        assert player.chat.messages[-1].callback_data("/daily"), player.last
        await player.presses("/daily")
        assert player.chat.played.day == "2026-12-02"


@pytest.mark.thorough
async def test_the_friend_who_always_plays_first_keeps_getting_messages(game):
    ada, bo = await friends_on_their_second_day(game, "Bo")
    earlier_count = len(reports_of(ada))

    for _ in range(5):
        await crack_daily(game, ada, 1)
        await game.pass_time(hours=1)
        await crack_daily(game, bo, 2)
        await game.sweep()
        await game.pass_time(hours=23)

    assert [has_message(each.text, "report-last") for each in reports_of(ada)[earlier_count:]] == [False] * 5
    assert has_message(ada.last, "report-lost", theirs="2 guesses", yours=1)


@pytest.mark.thorough
async def test_playing_again_resumes_paused_messages(game):
    ada, bo = await friends_on_their_second_day(game, "Bo")
    for _ in range(4):
        await crack_daily(game, bo, 1)
        await game.sweep()
        await game.pass_time(days=1)
    assert has_message(ada.last, "report-last")

    for player in (ada, bo):
        await crack_daily(game, player, 1)
    await game.sweep()

    assert has_message(ada.last, "report-tied")


@pytest.mark.thorough
async def test_an_abandoned_daily_reveals_its_code_without_a_sound_or_a_rank(game):
    ada, bo = await start_daily(game, "Ada"), await start_daily(game, "Bo")
    played = ada.chat.played
    await bo.guesses(played.secret)
    await ada.guesses(*wrong_guesses(played, 1))
    request_count = len(game.telegram.requests)

    await game.pass_time(hours=13)

    [request] = [
        each for each in list(game.telegram.requests)[request_count:] if each.method == "sendMessage"
    ]
    assert request.params.get("disable_notification")
    assert has_message(ada.last, "ended-code", symbols=played.secret)
    assert not has_message(ada.last, "ended-rank")


async def test_stats_mention_points_and_the_rating_only_after_a_game_other_than_the_daily(game):
    ada = await game.person("Ada")
    await crack_daily(game, ada, 2)

    await ada.says("/stats")
    assert has_message(ada.last, "stats-fastest", n=2)
    assert not has_message(ada.last, "stats-provisional")
    assert not has_message(ada.last, "stats-totals")

    await ada.presses("/new")
    await ada.guesses(ada.chat.secret)
    await ada.says("/stats")
    assert has_message(ada.last, "stats-provisional", n=9)
    assert has_message(ada.last, "stats-totals")


@pytest.mark.thorough
async def test_the_board_shows_the_streak_and_the_friend_to_beat_until_the_player_finishes(game):
    ada, hinted, best, loser = await friends_on_their_second_day(game, "Bo", "<b>Cy", "Di")
    for player in (ada, hinted):
        await crack_daily(game, player, 1)
    await game.pass_time(days=1)
    await crack_daily(game, await game.person("Stranger"), 1)
    await lose_daily(loser)
    await ada.says("/daily")
    assert (
        ada.last.splitlines()[1]
        == f"{message_text('result-left', n=10)} · {message_text('card-streak', n=1)}"
    )

    await hinted.says("/daily", "/hint", "/hint")
    await crack_daily(game, hinted, 1)
    await crack_daily(game, best, 2)
    await ada.says("/board")
    assert has_message(ada.last, "card-to-beat", name="<b>Cy", result="2 guesses")

    await best.says("/friends edit")
    await best.presses("/friends remove")
    await ada.says("/board")
    assert has_message(ada.last, "card-to-beat", name="Bo", result="1 guess + 2 hints")

    await ada.guesses(ada.chat.secret)
    assert not any(has_message(text, "card-to-beat") for text in ada.chat.texts)
