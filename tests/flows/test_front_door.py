"""The main button leads a newcomer to the daily, and every ending has few buttons."""

from __future__ import annotations

import pytest

from codemojex.play.people import access
from codemojex.play.people.pseudonyms import hash_id
from tests.flows.dailies import TUESDAY_NOON, crack_daily, todays_daily, wrong_guesses
from tests.flows.steps import change_gate
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.game(at=TUESDAY_NOON, secret=None, usual="")

PLAY = "/start play"


def commands(player):
    """Return the commands of the last message's buttons, by row and without their game ids."""
    rows = player.chat.messages[-1].keyboard
    return [[each["callback_data"].rstrip("0123456789- ") for each in row] for row in rows]


async def presses_main_button(player):
    await player.presses(player.chat.messages[-1].keyboard[0][0]["callback_data"])


async def finishes(player, played, guesses):
    """Crack a code with this many guesses, or use them all up if it is None."""
    wrong_count = 10 if guesses is None else guesses - 1
    await player.guesses(*wrong_guesses(played, wrong_count), *([played.secret] if guesses else []))


@pytest.mark.core
@pytest.mark.parametrize("guesses", [2, None])
async def test_the_main_button_leads_to_the_daily_as_the_second_game_and_again_the_next_day(game, guesses):
    ada = await game.person("Ada")
    await ada.starts()
    welcome = ada.chat.messages[-1]

    await presses_main_button(ada)
    await finishes(ada, ada.chat.played, guesses)
    await presses_main_button(ada)
    await finishes(ada, todays_daily(game), guesses)

    assert [(each.kind, each.level) for each in game.games] == [("private", "first"), ("daily", "easy")]
    assert has_message(ada.last, "daily-streak", n=1)
    assert commands(ada) == [["/share", "/daily remind usual"], ["/new"], ["/daily"]]
    assert not set(ada.last) & set("⬜▰")  # neither a calendar of one day nor a chart of one player

    await game.pass_time(days=1)
    await ada.presses(PLAY, on=welcome)
    assert [each.day for each in game.games] == [None, "2026-12-01", "2026-12-02"]


@pytest.mark.game(at=TUESDAY_NOON, secret=None, usual="", miniapp=True)
async def test_play_and_the_app_open_a_game_with_a_guess_today_and_otherwise_the_daily(game):
    ada = await game.person("Ada")
    app = await ada.open_app()

    async def opens_daily():
        await app.reload()
        return app.session["daily"]["opens_first"]

    assert not await opens_daily()  # a newcomer plays the first level
    await app.new_game()
    await app.guess(app.secret)
    assert await opens_daily()

    await ada.says("/new hard")
    assert await opens_daily()  # a game without a guess does not come first
    await ada.guesses(*wrong_guesses(ada.chat.played, 1))
    assert not await opens_daily()
    await ada.says(PLAY)
    assert not any(each.day for each in game.games)

    await ada.says("/giveup yes", PLAY)
    await ada.guesses(todays_daily(game).secret)
    assert await opens_daily()  # the app shows the result, but Play starts a game
    await ada.says(PLAY)
    assert (ada.chat.played.level, ada.chat.played.open) == ("hard", True)


async def test_new_still_starts_a_solo_game_while_the_daily_is_unplayed(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)

    await ada.says("/new")

    assert [each.day for each in game.games] == [None, None]


@pytest.mark.game(at=TUESDAY_NOON, secret=None, usual="", miniapp=True)
@pytest.mark.parametrize(
    ("guesses", "hints", "levels", "buttons"),
    [
        (7, 0, ("normal", None), [["/new normal"], ["/new", "/share"]]),  # par is 7
        (7, 1, (None, None), [["/new"], ["/share", "/coach"]]),
        (None, 0, (None, "first"), [["/new first"], ["/new", "/coach"]]),
    ],
)
async def test_the_result_decides_which_level_is_suggested(game, guesses, hints, levels, buttons):
    ada = await game.person("Ada")
    await crack_daily(game, ada, 1)
    await ada.says("/new easy", *["/hint"] * hints)

    await finishes(ada, ada.chat.played, guesses)

    assert commands(ada) == buttons
    app = await ada.open_app()
    ending = (await app.client.call("GET", f"api/games/{ada.chat.played.id}"))["game"]["ending"]
    assert (ending["next_level"], ending["easier_level"]) == levels


async def test_the_calendar_appears_with_its_label_on_the_third_day(game):
    ada, shown = await game.person("Ada"), []
    for _ in range(3):
        await crack_daily(game, ada, 1)
        shown.append((has_message(ada.last, "daily-calendar"), "✅" in ada.last))
        await game.pass_time(days=1)

    assert shown == [(False, False), (False, False), (True, True)]


async def test_advanced_commands_are_listed_last(game):
    ada = await game.person("Ada")

    await ada.says("/help commands")

    everyday, advanced = ada.last.split("\n\n")
    assert [line.split()[0] for line in advanced.splitlines()[1:]] == ["/pin", "/unpin", "/verify", "/ping"]
    assert "/top" in everyday


async def test_a_player_who_is_banned_during_the_daily_gets_no_closing_message(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    for player in (ada, bo):
        await player.says("/daily", "/daily remind 13:00")
        await player.guesses(*wrong_guesses(todays_daily(game), 1))
    mark, message_count = hash_id(ada.id, game.app.settings.token().encode()), len(ada.chat.messages)

    await change_gate(game, lambda tx, now: access.ban(tx, ada.id, mark, now))
    await game.pass_time(hours=2)
    await game.pass_time(hours=12)

    assert saw_message(bo, "reminder")
    assert saw_message(bo, "ended-daily")
    assert len(ada.chat.messages) == message_count


@pytest.mark.parametrize(("days", "is_new_account"), [(30, True), (0, True), (2, False)])
async def test_an_outdated_prompt_to_delete_data_asks_again(game, days, is_new_account):
    ada = await game.person("Ada")
    await ada.says("/new", "/privacy forget")
    prompt = ada.chat.messages[-1]
    if is_new_account:
        await ada.says("/privacy forget yes")
    await game.pass_time(days=days, minutes=1)
    await ada.starts()

    await ada.presses("/privacy forget yes", on=prompt)
    assert "players.id" in await game.mentions(ada.id)
    assert ada.last == message_text("privacy-ask")

    await ada.presses("/privacy forget yes")
    assert "players.id" not in await game.mentions(ada.id)


@pytest.mark.parametrize(("command", "button"), [("/giveup", "/giveup yes"), ("/new hard", "/new instead")])
async def test_a_prompt_about_an_earlier_game_does_not_give_up_the_current_one(game, command, button):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(*wrong_guesses(ada.chat.played, 1))
    await ada.says(command)
    prompt = ada.chat.messages[-1]
    await ada.guesses(ada.chat.secret)
    await game.pass_time(minutes=1)
    await ada.says("/new")
    await ada.guesses(*wrong_guesses(ada.chat.played, 1))

    await ada.presses(button, on=prompt)

    assert [each.open for each in ada.chat.games] == [False, True]
