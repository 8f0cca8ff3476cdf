"""Buttons under the bot's messages, pressed from a keyboard."""

from __future__ import annotations

from pathlib import Path

import pytest

from codemojex.local.telegram import Message, Person
from codemojex.local.terminal.buttons import Buttons, press
from codemojex.local.terminal.incoming import InboxReader
from codemojex.local.terminal.letters import Letters
from codemojex.texts.console import console
from codemojex.texts.language import language
from codemojex.texts.marks import point_at_row
from codemojex.texts.markup import Html
from tests.local.telegram.conftest import client
from tests.local.terminal.conftest import KEYS, EchoBot, buttons
from tests.local.terminal.terminals import chat_over_pipe


async def pipe_output(echo: EchoBot, you: Person, folder: Path, *typed: str) -> list[str]:
    """Pipe in these lines and return the output, split into messages."""
    code, printed = await chat_over_pipe(echo, you, "\n".join(typed).encode(), folder)
    assert code == 0
    return printed.rstrip("\n").split("\n\n")


@pytest.mark.slow
@pytest.mark.parametrize("typed", ["2", "/press 2", "/press no", "/PRESS  NO ", " 2 "])
async def test_a_number_or_a_label_presses_the_button(
    echo: EchoBot, you: Person, tmp_path: Path, typed: str
) -> None:
    printed = await pipe_output(echo, you, tmp_path, "offer go no", typed)

    # Only the changed line of the edit is printed.
    assert printed == ["you said offer go no\n[1 go]  [2 no]", "(pressed no)", "(edited) now no"]
    assert echo.received == ["offer go no", "[no]"]


@pytest.mark.parametrize("typed", ["/press 3", "/press stop"])
async def test_pressing_a_missing_button_lists_the_available_ones(
    echo: EchoBot, you: Person, tmp_path: Path, typed: str
) -> None:
    printed = await pipe_output(echo, you, tmp_path, "offer go no", typed)
    assert printed[1] == f"(There's no button {typed.split()[1]}. Choose from: 1 go, 2 no.)"
    assert echo.received == ["offer go no"]


async def test_without_buttons_a_number_is_a_message_and_a_press_is_refused(
    echo: EchoBot, you: Person, tmp_path: Path
) -> None:
    printed = await pipe_output(echo, you, tmp_path, "2", "/press 2", "/press")
    assert printed == ["you said 2", *[f"({console().no_button('2', [])})"] * 2]
    assert echo.received == ["2"]


async def test_a_bare_number_presses_only_a_button_of_the_latest_message(
    echo: EchoBot, you: Person, tmp_path: Path
) -> None:
    await pipe_output(echo, you, tmp_path, "offer go no", "hi", "2", "/press 2")
    assert echo.received == ["offer go no", "hi", "2", "[no]"]


async def test_emoji_keyboard_buttons_are_hidden_but_can_be_pressed_by_label_or_letter(
    echo: EchoBot, you: Person, tmp_path: Path
) -> None:
    printed = await pipe_output(
        echo, you, tmp_path, "offer 🍎 🍌 ✅", "1", "/press 🍌", "/press a", "/press ✅"
    )

    assert printed[0] == "you said offer 🍎 🍌 ✅"
    assert echo.received == ["offer 🍎 🍌 ✅", "1", "[🍌]", "[🍎]", "[✅]"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("offer 🍎\n\nYour guess: ⬜⬜⬜⬜⬜⬜", [{0}]),
        ("offer 🍎\n\nYour guess: ⬜⬜⬜⬜⬜⬜\nno pins", [{0, 1, 3}]),
        ("offer 🍎 ⬜⬜⬜⬜⬜⬜", []),
        ("offer 🍎\n\nYour guess: 🍎⬜⬜⬜⬜⬜", [None]),
        ("offer go\n\nYour guess: ⬜⬜⬜⬜⬜⬜", [None]),  # this keyboard does not compose a guess
    ],
)
async def test_an_empty_draft_line_is_hidden(
    echo: EchoBot, you: Person, text: str, expected: list[set[int] | None]
) -> None:
    reader = InboxReader(you, Letters(KEYS))
    await you.send(text)
    await echo.settled()

    assert [shown.lines for shown in reader.read_new()] == expected


async def test_an_edited_or_reposted_card_shows_only_its_new_lines(echo: EchoBot, you: Person) -> None:
    # A card with the emoji keyboard, changed by the bot without any button press.
    reader = InboxReader(you, Letters(KEYS))
    keys = buttons("🍎", "✅")

    def new_lines() -> list[tuple[list[str], bool]]:
        news = [(shown.event.text.split("\n"), shown) for shown in reader.read_new()]
        return [([lines[at] for at in sorted(shown.lines or ())], shown.show_as_new) for lines, shown in news]

    await you.send("hello")
    await echo.settled()
    assert len(new_lines()) == 1

    async with client(echo.tg) as bot:
        card = await bot.send_message(you.id, "left: 9\none\n🎯 🍎⬜", reply_markup=keys)
        assert len(new_lines()) == 1

        await card.edit_text("left: 9\none\n🎯 🍎🍌", reply_markup=keys)
        typed = new_lines()
        await card.edit_text("left: 8\none\ntwo\n🎯 ⬜⬜", reply_markup=keys)
        edited = new_lines()
        await card.delete()
        await bot.send_message(you.id, "left: 7\none\ntwo\nthree\n🎯 ⬜⬜", reply_markup=keys)

    # A change to the draft alone prints nothing, because the prompt shows the draft.
    assert typed == []
    assert edited == [(["left: 8", "two"], True)]
    assert new_lines() == [(["left: 7", "three"], False)]


async def test_a_new_guess_is_shown_with_the_row_that_it_contradicts(echo: EchoBot, you: Person) -> None:
    reader, keys = InboxReader(you, Letters(KEYS)), buttons("🍎", "✅")
    marked = point_at_row(language("en"), Html("🍎 1"), 0)
    await you.send("hello")
    await echo.settled()
    shown = []

    async with client(echo.tg) as bot:
        card = await bot.send_message(you.id, "🍎 1", reply_markup=keys)
        list(reader.read_new())
        for text in (f"{marked}\n🍎 2", f"{marked}\n🍎 2\n🍎 3", "🍎 1\n🍎 2\n🍎 3\n🍎 4"):
            await card.edit_text(text, reply_markup=keys)
            shown += [each.lines for each in reader.read_new()]

    assert shown == [{0, 1}, {0, 2}, {3}]


async def test_only_the_last_of_several_unread_edits_is_shown(echo: EchoBot, you: Person) -> None:
    reader = InboxReader(you, Letters(KEYS))
    await you.send("offer go no")
    await echo.settled()
    assert len(list(reader.read_new())) == 1

    for label in ("go", "no"):
        assert await press(you, reader.buttons, f"/press {label}") is not None
        await echo.settled()
    [first, second, edit] = list(reader.read_new())

    assert [first.event.detail, second.event.detail] == ["pressed go", "pressed no"]
    assert edit.event.text.endswith("now go\nnow no")
    assert edit.lines == {1, 2}


def test_a_mini_app_button_is_omitted_and_takes_no_number() -> None:
    app, help_ = {"text": "App", "web_app": {"url": "https://x.org"}}, {"text": "Help", "callback_data": "h"}
    message = Message({"reply_markup": {"inline_keyboard": [[app], [app, help_]]}})

    assert Buttons(Letters(KEYS)).rows(message) == [["[1 Help]"]]
