"""What a group's members try without having read the help leads them to the contest."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.config.locales import LANGUAGES
from tests.flows.contests import MONDAY, contest, finish, listed, play
from tests.support.client import cut_labels, half_linked_commands
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.game(at=MONDAY, secret=None, usual="", privacy=True)


@pytest.mark.parametrize("button", ["/settings daily", "/settings", "/help"])
@pytest.mark.parametrize("greeted_on", ["arrival", "/start"])
async def test_the_greeting_stays_when_its_buttons_are_pressed(game, button, greeted_on):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    if greeted_on == "/start":
        await group.bo.says("/start")
    greeting, count = group.last, len(group.texts)

    await group.ada.presses(button)

    assert group.texts[count - 1 : -1] == [greeting]
    assert has_message(group.last, "post-how") == (button == "/settings daily")


async def test_the_greetings_daily_button_gives_an_ordinary_member_todays_post(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])

    answer = await group.bo.presses("/settings daily")

    assert has_message(answer, "greet-daily-once")
    assert has_message(group.last, "post-how")
    await game.pass_time(days=1, hours=12)
    assert sum(has_message(text, "post-how") for text in group.texts) <= 1  # nothing was scheduled


@pytest.mark.parametrize("guess", ["🍎🍌🍇🍓🍒", "/guess 🍎🍌🍇🍓🍒"])
async def test_a_guess_in_reply_to_the_post_leads_to_the_daily_and_onto_the_post(game, guess):
    group = await contest(game)

    await group.bo.replies(guess)
    assert group.buttons == [message_text("button-daily")]
    await group.bo.presses(group.buttons[0])
    await group.bo.alone.starts(group.bo.link)
    await finish(group.bo, 1)

    assert listed(group.texts[-2]) == ["Bo"]


async def test_the_daily_button_of_the_help_lists_nobody(game):
    group = await contest(game)
    await group.bo.says("/help daily")

    await group.bo.presses("/daily")
    await play(group.bo)

    assert not group.saw("Bo")


async def test_top_offers_periods_only_once_the_group_has_raced(game):
    group = await contest(game)
    await group.bo.says("/top")
    assert group.buttons == [message_text("top-global")]

    await group.bo.says("/new")
    await group.bo.says(f"/guess {group.secret}")
    await game.pass_time(days=1)
    await group.bo.says("/top")
    assert has_message(group.last, "top-none-here")
    await group.bo.presses("/top last")
    assert "1. Bo" in group.last


async def test_the_global_leaderboard_does_not_call_the_earliest_solver_the_winner(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await play(ada, 3)
    await play(bo, 1)
    await game.pass_time(days=1)

    await ada.says("/top all")

    assert has_message(ada.last, "top-firsts", n=1)
    assert not has_message(ada.last, "top-wins")


async def test_join_and_leave_offer_the_contests_buttons(game):
    group = await contest(game)

    await group.bo.says("/join")
    assert await group.bo.presses(group.buttons[0]) == message_text("contest-joined")
    await group.bo.says("/leave")
    assert await group.bo.presses(group.buttons[0]) == message_text("contest-left")
    assert not saw_message(group, "only-in-private")

    for command, key in (
        ("/join K7QP3M", "only-in-private"),
        ("/daily remind 20:00", "daily-remind-in-private"),
    ):
        await group.bo.says(command)
        assert has_message(group.last, key)


@pytest.mark.parametrize("argument", ["off", "on", "8pm"])
async def test_daily_with_a_setting_offers_that_setting(game, argument):
    group = await contest(game)

    await group.ada.says(f"/daily {argument}")
    await group.ada.presses(group.buttons[0])
    await group.ada.presses("/settings daily off")
    await game.pass_time(days=1)

    assert not group.saw("December 1")


@pytest.mark.thorough
@pytest.mark.game(at=MONDAY, secret=None, usual="", miniapp=True)
@pytest.mark.parametrize("language", LANGUAGES)
async def test_the_contests_screens_suit_a_phone(game, language):
    group = await game.group("Fruit", "Bo Lee", admins=["Ada"], language=language)
    await group.ada.says(
        "/settings", "/settings daily", "/daily off", "/daily ?", "/join", "/leave", "/daily join"
    )
    for _ in range(2):
        await group.bo.presses("/daily")
        await play(group.bo)
        await game.pass_time(days=1)
    await play(group.ada)
    await group.ada.says("/top")
    await group.bo.alone.says("/daily leave")

    for message in [*group.messages, *group.bo.alone.chat.messages[-2:]]:
        assert not cut_labels(message.keyboard)
        assert not half_linked_commands(message.text, message.raw.get("entities", ()))


async def test_top_says_which_list_is_the_contests_and_which_are_about_races(game):
    group = await contest(game, "Ada")
    await group.bo.says("/new")
    await group.bo.says(f"/guess {group.secret}", "/top")

    keys = ("contest-title", "top-races-by-wins", "top-races-by-points")
    assert [each.partition("\n")[0] for each in group.last.split("\n\n") if "\n" in each] == [
        *map(message_text, keys)
    ]
    await group.bo.says("/top week")
    assert has_message(group.last, "top-races-by-points")


@pytest.mark.game(at=datetime(2027, 1, 1, 2, tzinfo=UTC), secret=None, usual="", daily_tz="America/New_York")
async def test_times_name_the_bots_zone_and_dates_are_in_it(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    assert "21:00 (New York)" in await group.ada.presses("/settings daily")
    await group.bo.says("/settings")
    assert "21:00 (New York)" in group.last

    bo = group.bo.alone
    await bo.says("/new")
    await bo.guesses(bo.chat.secret)
    await play(bo)
    await game.pass_time(days=1)
    await bo.says("/stats games")
    assert bo.last.count("December 31") == 2
    for played in game.games[:2]:
        await bo.says(f"/stats game {played.id}")
        assert "December 31" in bo.last
