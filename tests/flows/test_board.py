"""The board in a private chat: editing the last guess, hints, tips, the win, and screen readers."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from codemojex.local.telegram import EventKind, message_methods
from codemojex.local.terminal.incoming import InboxReader
from codemojex.local.terminal.letters import Letters
from codemojex.local.terminal.output import render_plain
from tests.support.wording import has_message, message_text

SECRET, WRONG, OTHER = "🍌🍎🍇🍓", "🍎🍌🍇🍒", "🍌🍇🍍🍓"
TIP = "👉"

pytestmark = pytest.mark.game(usual="", secret=SECRET)


async def playing(game, *lines, name="Ada"):
    person = await game.person(name)
    await person.says(*lines)
    return person


def styled(person, style):
    keyboard = person.chat.messages[-1].keyboard
    return "".join(key["text"] for row in keyboard for key in row if key.get("style") == style)


async def test_the_last_guess_can_be_edited_into_the_next(game):
    ada = await playing(game, "/new", OTHER, WRONG)

    await ada.presses(message_text("card-last"))
    assert (styled(ada, "primary"), styled(ada, "success")) == (WRONG, "✅")
    stale = ada.chat.messages[-1]
    for key in "🍒🍎🍌🍎":  # the second tap on 🍎 changes nothing
        await ada.presses(key, on=stale)
    assert ada.toast == "⬜⬜🍇⬜"
    assert (styled(ada, "primary"), styled(ada, "success")) == ("🍇", "")
    await ada.presses("✅")
    assert len(await ada.chat.guessed()) == 2
    await ada.composes("🍌🍎🍓")

    assert ada.chat.winner == "Ada"


async def test_pins_override_a_copied_last_guess(game):
    ada = await playing(game, "/new", WRONG, "/pin 1 🍌")

    assert (await ada.presses(message_text("card-last"))).startswith("🍌⬜🍇🍒")
    assert await ada.presses("⌫") == "🍌⬜🍇⬜"
    await ada.composes("🍎🍓")

    assert ada.chat.winner == "Ada"


async def test_hint_and_give_up_buttons_apply_to_their_own_game_during_the_daily(game):
    ada = await playing(game, "/new", WRONG)
    solo = ada.chat.messages[-1]
    await ada.says("/daily")

    for _ in range(2):
        await ada.presses(message_text("card-hint"), on=solo)
        await game.pass_time(seconds=2)  # a quicker second press is a double tap
        [solo] = [each for each in ada.chat.messages if each.message_id == solo.message_id]
    assert solo.callback_data(message_text("card-hint")) is None
    await ada.presses(message_text("card-more"), on=solo)
    await ada.presses(message_text("card-give-up"))
    await ada.presses(message_text("giveup-yes"))

    assert [each.hints for each in await game.finishes(ada.chat.played)] == [2]


@pytest.mark.parametrize("arrival", ["daily", "challenge", "group"])
async def test_tips_appear_in_the_first_private_game_however_the_player_arrived(game, arrival):
    start = "/start daily"
    if arrival == "challenge":
        friend = await playing(game, "/new", SECRET, "/share", name="Bo")
        start = "/start " + re.search(r"\?start=(\w+)", friend.last)[1]
    elif arrival == "group":
        await (await game.group("Fruit", "Ada")).ada.says("/new", SECRET)
        start = "/new"
    ada = await playing(game, start)
    opening, secret = ada.last, ada.chat.secret

    await ada.guesses(secret[::-1])
    first = ada.last
    await ada.guesses(secret)
    await ada.says("/new first", WRONG)

    assert TIP in opening
    assert TIP in first
    assert TIP not in ada.last
    assert not any(has_message(ada.last, key) for key in ("card-legend-pegs", "card-pegs"))


async def test_only_the_message_of_a_win_has_an_animation_effect(game):
    ada = await playing(game, "/new", SECRET)
    win = ada.chat.messages[-1]
    await ada.says("/new", WRONG, "/giveup yes")

    assert message_methods.EFFECTS[win.raw["effect_id"]] == "🎉"
    assert "effect_id" not in ada.chat.messages[-1].raw


async def test_win_is_announced_without_the_animation_effect_if_telegram_rejects_it(game, monkeypatch):
    monkeypatch.setattr(message_methods, "EFFECTS", {})

    ada = await playing(game, "/new", SECRET)

    assert [each.raw.get("effect_id") for each in ada.chat.messages if "🏆" in each.text] == [None]


async def test_a_screen_reader_gets_each_result_first_in_one_new_message(game):
    ada = await playing(game, "/settings reader on", "/new")
    ada.chat.events.clear()

    await ada.guesses(WRONG)
    await ada.presses("banana")
    assert message_text("aloud-used", name="banana") in ada.chat.buttons
    await ada.composes(
        ["grapes", "pineapple", "strawberry"], submit=ada.chat.messages[-1].keyboard[-2][-1]["text"]
    )

    def spoken(n, exact, misplaced, names):
        marks = message_text("board-pegs", exact=exact, misplaced=misplaced)
        return message_text("aloud-newest", n=n, result=f"{marks}: {names}")

    sent = [event.text.partition("\n")[0] for event in ada.chat.events if event.kind is EventKind.MESSAGE]
    assert sent == [
        spoken(1, 1, 2, "apple, banana, grapes, cherries"),
        spoken(2, 2, 1, "banana, grapes, pineapple, strawberry"),
    ]


@pytest.mark.parametrize(
    ("mode", "key", "values"), [("marks", "card-pegs", {"misplaced": 2}), ("blind", "card-blind", {})]
)
async def test_terminal_explains_each_result_even_if_it_equals_the_previous_one(game, mode, key, values):
    ada = await playing(game, f"/new {mode}")
    terminal = InboxReader(ada.person, Letters([("a", each, each) for each in ada.chat.played.keyboard]))
    list(terminal.read_new())

    for guess in ("🍎🍌🍒🍍", "🍎🍌🍍🍒", "🍎🍒🍌🍍"):  # the board is edited, sent again, and edited
        await ada.guesses(guess)
        [printed] = [render_plain(each, "edited") for each in terminal.read_new()]

        assert has_message(printed.partition(guess)[2], key, **values)


async def test_terminal_prints_each_hint_once_and_no_earlier_guess_with_it(game):
    ada = await playing(game, "/new", WRONG, "🍎🍌🍇🍍")  # the second guess contradicts the first result
    keys = [("a", each, each) for each in ada.chat.played.keyboard]
    terminal = InboxReader(ada.person, Letters(keys, names={"light bulb": "💡"}))
    list(terminal.read_new())

    for _ in range(2):
        await ada.says("/hint")
        printed = "\n".join(render_plain(each, "edited") for each in terminal.read_new())

        assert printed.count("💡") == 1
        assert WRONG not in printed


async def test_the_readme_transcript_matches_a_real_game(game):
    readme = (Path(__file__).parents[2] / "README.md").read_text()
    transcript = re.search(r"```text\n(🔐.*?)\n```", readme, re.DOTALL)[1]

    ada = await playing(game, "/new", *re.findall(r"^(\S{4}) +[🟢🎉]", transcript, re.MULTILINE))

    assert "\n\n".join(ada.chat.texts) == transcript


async def test_the_deadline_on_an_idle_board_stays_true(game):
    group = await game.group("Fruit", "Ada")
    for ada in (group.ada, group.ada.alone):
        await ada.says("/new 15")
        await game.pass_time(minutes=14, seconds=20)

        [time] = [each for each in ada.chat.messages[-1].entities if each["type"] == "date_time"]
        assert 0 < time["unix_time"] - game.clock().timestamp() <= 40
        assert time["date_time_format"] == "t"
