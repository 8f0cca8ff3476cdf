"""What brings players back after the first day: friends, a steady reminder, streaks and a group's daily post."""

from __future__ import annotations

from datetime import timedelta

import pytest

from codemojex.game.keyboards import Level
from codemojex.texts.steps import PLAY_COMMAND
from tests.flows.dailies import TUESDAY_NOON, crack_daily, lose_daily, wrong_guesses
from tests.flows.friends import accept, friends_on_their_second_day, payload_in, reports_of, shared_daily
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.game(at=TUESDAY_NOON, secret=None, usual="")


def labels(message) -> list[list[str]]:
    return [[button["text"] for button in row] for row in message.raw["reply_markup"]["inline_keyboard"]]


@pytest.mark.core
async def test_both_hear_who_won_when_a_link_is_accepted_after_playing(game):
    link, ada, bo = await shared_daily(game, "Bo", guesses=7)
    await bo.starts(link)
    await bo.guesses(*wrong_guesses(bo.chat.played, 4), bo.chat.secret)

    assert labels(bo.chat.messages[-1])[0] == [message_text("friends-button-result", name="Ada")]
    await bo.presses(message_text("friends-button-result", name="Ada"))
    await game.sweep()

    assert has_message(bo.last, "friend-you-won", name="Ada", yours=5, theirs=7)
    assert has_message(ada.last, "report-beat-you", theirs=5, yours=7)


async def test_the_notification_waits_until_a_new_friend_has_finished(game):
    link, ada, bo = await shared_daily(game, "Bo")
    await accept(bo, link, "Ada")
    await game.pass_time(minutes=9)
    assert reports_of(ada) == []

    await crack_daily(game, bo, 4)
    await game.sweep()

    assert has_message(ada.last, "report-beat-you", theirs=4, yours=6)
    assert not saw_message(ada, "report-joined")


@pytest.mark.thorough
async def test_a_friend_who_has_not_played_is_told_that_it_is_their_turn(game):
    ada, bo, reminded, playing, opted_out = await friends_on_their_second_day(game, "Bo", "Cy", "Di", "Ed")
    await reminded.says("/daily remind 20:00")
    await playing.says("/daily")
    await playing.guesses(*wrong_guesses(playing.chat.played, 1))
    await opted_out.says("/settings friends off")

    await crack_daily(game, ada, 5)
    await game.sweep()

    assert bo.last.startswith("📅 Ada cracked today's code in 5 guesses. Your turn!")
    assert labels(bo.chat.messages[-1])[0] == [message_text("button-daily")]
    assert reports_of(reminded) == reports_of(playing) == reports_of(opted_out) == []


async def test_a_lost_daily_calls_nobody(game):
    ada, bo = await friends_on_their_second_day(game, "Bo")

    await lose_daily(ada)
    await game.sweep()

    assert reports_of(bo) == []


@pytest.mark.thorough
async def test_a_friend_who_never_plays_is_called_three_times(game):
    ada, bo = await friends_on_their_second_day(game, "Bo")

    for _ in range(5):
        await crack_daily(game, ada, 1)
        await game.sweep()
        await game.pass_time(days=1)

    assert [has_message(each.text, "report-last") for each in reports_of(bo)] == [False, False, True]


@pytest.mark.thorough
async def test_a_score_with_a_hint_has_one_form_everywhere(game):
    ada, bo = await friends_on_their_second_day(game, "Bo")
    await ada.says("/daily", "/hint")
    await crack_daily(game, ada, 3)
    assert "Cracked in 3 guesses + 1 hint!" in ada.last

    await crack_daily(game, bo, 2)
    await game.sweep()
    assert "You 2 👑 · Ada 3 + 1 hint" in bo.last
    assert "Bo beat you 2 to 3 + 1 hint." in ada.last
    await ada.says("/friends")
    assert "You · 3 guesses + 1 hint" in ada.last
    await ada.says("/share")
    assert "3/10 + 1 hint" in ada.last


@pytest.mark.thorough
async def test_a_lost_game_is_not_shared_as_a_score_to_beat(game):
    ada = await game.person("Ada")
    await lose_daily(ada)
    await ada.says("/share")
    assert has_message(ada.last, "share-daily-lost")

    await ada.says("/new")
    await ada.guesses(*wrong_guesses(ada.chat.played, 10))
    await ada.says("/share")
    assert has_message(ada.last, "share-challenge-lost")


@pytest.mark.thorough
@pytest.mark.parametrize("delay_minutes", [5, 35, 100])
async def test_the_usual_reminder_keeps_its_time_for_a_player_who_answers_it(game, delay_minutes):
    ada = await game.person("Ada")
    await crack_daily(game, ada, 1)
    await ada.presses("/daily remind usual")

    for day in range(1, 10):
        due_at = TUESDAY_NOON + timedelta(days=day, hours=1)
        await game.pass_time(seconds=(due_at - game.clock()).total_seconds() + 1)
        assert has_message(ada.last, "reminder"), f"day {day}"
        await game.pass_time(minutes=delay_minutes)
        await crack_daily(game, ada, 1)

    await ada.says("/daily remind")
    assert has_message(ada.last, "remind-usual", time="13:00 UTC")


async def test_the_usual_reminder_follows_a_new_habit(game):
    ada = await game.person("Ada")
    await crack_daily(game, ada, 1)
    await ada.presses("/daily remind usual")
    await game.pass_time(hours=7)

    for _ in range(3):
        await game.pass_time(days=1)
        await crack_daily(game, ada, 1)

    await ada.says("/daily remind")
    assert has_message(ada.last, "remind-usual", time="20:00 UTC")


@pytest.mark.thorough
async def test_a_full_week_and_a_saved_streak_are_marked(game):
    ada = await game.person("Ada")
    marks = []

    for gap_days in (1, 1, 2, 1, 1, 1, 1, 1):
        await crack_daily(game, ada, 1)
        marks.append((has_message(ada.last, "daily-weeks"), has_message(ada.last, "daily-kept")))
        await game.pass_time(days=gap_days)

    assert [day for day, (is_week, _) in enumerate(marks, 1) if is_week] == [7]
    assert [day for day, (_, is_saved) in enumerate(marks, 1) if is_saved] == [4]


@pytest.mark.parametrize(("last_level", "level"), [(None, "easy"), ("first", "easy"), ("hard", "hard")])
@pytest.mark.parametrize("button", ["New game", "Play"])
async def test_another_game_after_the_daily_follows_the_players_level(game, button, last_level, level):
    ada = await game.person("Ada")
    if last_level:
        await ada.says(f"/new {last_level}")
        await ada.guesses(ada.chat.secret)
    await game.pass_time(minutes=1)
    await crack_daily(game, ada, 1)

    await (ada.presses("/new") if button == "New game" else ada.says(PLAY_COMMAND))

    assert (ada.chat.played.day, ada.chat.played.level) == (None, level)


async def test_play_again_keeps_a_first_level_that_was_chosen_after_the_daily(game):
    ada = await game.person("Ada")
    await crack_daily(game, ada, 1)
    await game.pass_time(minutes=1)
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)

    await ada.presses(message_text("step-again"))

    assert [each.level for each in ada.chat.games] == [Level.FIRST] * 2


async def test_daily_in_a_group_posts_todays_puzzle_and_its_results(game):
    group = await game.group("Fruit", "Ada", "Bo")

    await group.ada.says("/daily")
    await group.bo.presses(message_text("button-daily"))
    await group.bo.alone.starts(group.bo.link)
    await group.bo.alone.guesses(group.bo.alone.chat.secret)
    await game.pass_time(minutes=1)
    assert "🎉 Bo · 1 guess" in group.last

    await group.ada.says("Nice!", "/daily")
    await game.pass_time(minutes=1)
    assert group.messages[-1].message_id > group.ada.said.message_id
    assert ["Bo" in text for text in group.texts if has_message(text, "daily-title")] == [True]
    await game.pass_time(days=1)
    assert has_message(group.last, "post-over")


async def test_the_greeting_offers_the_daily_post_to_an_admin_in_one_tap(game):
    group = await game.group("Fruit", "Ada", "Bo", admins=["Ada"])
    offer = message_text("greet-daily")
    assert labels(group.messages[-1])[2:] == [[offer], [message_text("step-help")]]

    assert has_message(await group.bo.presses(offer), "refused-admins-only")
    await group.ada.presses(offer)

    for _ in range(2):
        await game.pass_time(days=1)
        assert has_message(group.last, "daily-title")
    assert saw_message(group, "post-over")


async def test_a_group_finds_the_seal_with_verify_and_not_on_its_board(game):
    group = await game.group("Fruit", "Ada")

    await group.ada.says("/new", "/verify")

    assert not saw_message(group, "card-fingerprint")
    assert group.played.commitment in group.last


async def test_a_group_that_runs_out_of_time_is_not_offered_a_harder_level(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")
    await group.ada.guesses(*wrong_guesses(group.played, 1))

    await game.pass_time(minutes=16)

    assert has_message(group.last, "ended-clock")
    assert not any("⬆️" in label for row in labels(group.messages[-1]) for label in row)


@pytest.mark.game(miniapp=True)
async def test_a_challenge_replaces_an_untouched_game_that_the_app_started(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)
    await ada.says("/share")
    await (await bo.open_app()).new_game("first")

    await bo.says(f"/start {payload_in(ada.last)}")

    assert bo.chat.played.commitment == ada.chat.played.commitment


async def test_a_second_miss_within_a_week_is_not_called_a_saved_streak(game):
    ada, results = await game.person("Ada"), []
    for gap_days in (2, 1, 2, 0):
        await crack_daily(game, ada, 1)
        results.append(ada.last)
        await game.pass_time(days=gap_days)

    assert [has_message(text, "daily-kept") for text in results] == [False, True, False, False]
    assert has_message(results[-1], "daily-streak", n=3)
    assert "✅🧊✅✅⬜✅" in results[-1].replace("\n", "")
