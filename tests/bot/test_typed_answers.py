"""A typed answer to one of the bot's questions or menus gets a button, and never costs a guess."""

from __future__ import annotations

import json

import pytest

from codemojex.store import schema
from tests.support.intake import ADA, REPLIED
from tests.support.statements import rows

BERLIN, REMINDER = "/daily zone Europe/Berlin", "/daily remind 13:45"
BERLIN_REMINDER = f"{REMINDER} Europe/Berlin"
CLOCK = "/daily zone UTC+01:45"  # the harness's clock shows 12:00 UTC


async def offered(harness):
    markup = json.loads((await harness.notices(ADA))[-1].data).get("markup") or {"inline_keyboard": []}
    return [button["callback_data"] for row in markup["inline_keyboard"] for button in row]


@pytest.mark.parametrize(
    ("level", "text", "commands"),
    [
        ("first", "13:45", [CLOCK, REMINDER]),  # its digits are four different keys
        ("first", "it's 13:45 here!", [CLOCK, REMINDER]),
        ("first", "1:45 pm", [CLOCK, REMINDER]),
        (None, "13:45", [CLOCK, REMINDER]),
        (None, "13.45", [CLOCK, REMINDER]),
        ("first", "13h45", [CLOCK, REMINDER]),
        ("hard", "13.45", [CLOCK, REMINDER]),  # too few keys for a guess
        (None, "13:45 Berlin", [BERLIN, BERLIN_REMINDER]),
        (None, "it's 13:45 in Berlin!", [BERLIN, BERLIN_REMINDER]),
        ("first", "1:45 pm Berlin", [BERLIN, BERLIN_REMINDER]),
        ("first", "13.45 Berlin", [BERLIN, BERLIN_REMINDER]),
        ("first", "Berlin 13:45", [BERLIN, BERLIN_REMINDER]),
        (None, "Berlin", [BERLIN]),
        ("first", "Берлин", [BERLIN]),
        ("expert", "Cairo", ["/daily zone Africa/Cairo"]),  # five keys, one too few
        ("expert", "Panama", ["/daily zone America/Panama"]),  # six keys, with repeats
        (None, "hard", ["/new hard"]),
        ("first", "Hard!", ["/new hard"]),
        (None, "animals", ["/new animals"]),
    ],
)
async def test_an_answer_gets_a_button_for_each_meaning_and_changes_nothing(harness, level, text, commands):
    await harness.private(ADA, "/start" if level is None else f"/new {level}")
    [player] = await rows(harness.store, schema.players)

    await harness.private(ADA, text)

    assert await offered(harness) == commands
    assert await harness.guesses() == []
    assert await rows(harness.store, schema.players) == [player]


@pytest.mark.parametrize(
    ("level", "text"),
    [
        ("expert", "Berlin"),
        *(("first", text) for text in ("1345", "1 3 4 5", "1:3:4:5", "1.3.4.5", "34.12", "/guess 13.45")),
    ],
)
async def test_a_valid_guess_stays_a_guess(harness, level, text):
    await harness.private(ADA, f"/new {level}", text)

    assert len(await harness.guesses()) == 1


async def test_a_time_is_no_guess_in_any_other_form(harness):
    await harness.private(ADA, "/new first", "/guess 13:45", "at 13:45", "13:45. ok", "12:34:56")
    await harness.group(ADA, "/new first", "/guess 13:45")
    await harness.group(ADA, "13:45", "Berlin", reply_to_message=REPLIED)

    assert await harness.guesses() == []
    assert not any("/daily " in notice.data for notice in await harness.notices(REPLIED["chat"]["id"]))


async def test_conversation_and_a_bare_yes_get_no_such_button(harness):
    await harness.private(ADA, "/new hard", "/giveup")

    for text in ("yes", "no", "ok", "hi", "ha", "20", "12 3", "good morning"):
        await harness.private(ADA, text)
        assert not any(" " in command for command in await offered(harness)), text

    assert (await harness.game(ADA)).state == "open"


async def test_the_buttons_of_a_time_set_the_zone_and_the_reminder(harness):
    await harness.private(ADA, "/start", "13:45")

    for command in await offered(harness):
        await harness.tap(ADA, command)

    assert "13:45 (UTC+01:45" in await harness.last_reply(ADA)


@pytest.mark.parametrize("text", ["13.45", "13.45!", "13-45"])
async def test_a_time_that_is_also_a_valid_guess_is_submitted_only_by_its_button(harness, text):
    await harness.private(ADA, "/new first", text)
    assert await harness.guesses() == []
    *meanings, submit = await offered(harness)
    assert meanings == [CLOCK, REMINDER]

    await harness.tap(ADA, submit)

    assert len(await harness.guesses()) == 1


async def test_a_time_with_a_dot_is_not_scored_in_a_group(harness):
    await harness.group(ADA, "/new first", "13.45")
    await harness.group(ADA, "13.45", reply_to_message=REPLIED)

    assert await harness.guesses() == []


@pytest.mark.parametrize(("place", "shown"), [("Berlin", "Berlin"), ("UTC+5:30", "UTC+05:30")])
async def test_the_reminder_button_keeps_the_typed_place(harness, place, shown):
    await harness.private(ADA, "/start", f"20:00 {place}")

    await harness.tap(ADA, (await offered(harness))[-1])

    assert f"20:00 ({shown}" in await harness.last_reply(ADA)
