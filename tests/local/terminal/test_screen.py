"""The chat on a real pseudo-terminal."""

from __future__ import annotations

import asyncio
import contextlib
import fcntl
import os
import pty
import re
import struct
import termios
from collections.abc import AsyncIterator

import pytest

from codemojex.local.telegram import Person
from codemojex.local.terminal import ChatContext, chat
from codemojex.texts.console import console
from codemojex.texts.symbols import vocabulary
from tests.local.terminal.conftest import KEYS, EchoBot
from tests.local.terminal.terminals import CHOICES, Terminal, odd_lines
from tests.support.system_clock import advance_event_loop
from tests.support.timers import NEVER_S, PATIENT_S
from tests.support.waiting import until
from tests.system.messages import english

pytestmark = pytest.mark.slow


@contextlib.asynccontextmanager
async def running_chat(
    echo: EchoBot,
    you: Person,
    columns: int = 80,
    context: ChatContext | None = None,
    ready: str = "Enter sends",
) -> AsyncIterator[tuple[Terminal, asyncio.Task[int]]]:
    """Run the chat on a pseudo-terminal of the given width. Yield the terminal and the chat's task."""
    master, slave = pty.openpty()
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 40, columns, 0, 0))
    terminal, loop = Terminal(master), asyncio.get_running_loop()
    loop.add_reader(master, terminal.read)
    with (
        os.fdopen(os.dup(slave), encoding="utf-8") as stdin,
        os.fdopen(slave, "w", encoding="utf-8") as stdout,
    ):
        chat_task = asyncio.create_task(
            chat(
                you,
                settled=echo.settled,
                keyboard=lambda: KEYS,
                choices=CHOICES,
                context=context,
                stdin=stdin,
                stdout=stdout,
                tty=True,
            )
        )
        try:
            await terminal.wait_for(ready)
            yield terminal, chat_task
        finally:
            chat_task.cancel()
            await asyncio.gather(chat_task, return_exceptions=True)
            loop.remove_reader(master)
            os.close(master)


@pytest.fixture(autouse=True)
def _colour_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    """Use a colour terminal, regardless of the environment that runs the tests."""
    monkeypatch.setenv("TERM", "xterm-256color")
    monkeypatch.delenv("NO_COLOR", raising=False)
    monkeypatch.delenv("COLORTERM", raising=False)


async def test_the_screen_opens_with_a_welcome_and_the_first_step(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        assert english("terminal-welcome") in terminal.text
        assert "Guess with letters" in terminal.text
        assert "like abcdef" in terminal.text
        assert "a🍎 b🍌 c🍇 d🍓 e🍒 f🍍 g🥝 h🍋" in terminal.text


async def test_six_letters_are_shown_and_sent_as_emojis(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("abc")
        await terminal.wait_for("🍎🍌🍇 · · ·")
        terminal.press("def\r")

        await terminal.wait_for("❯ 🍎🍌🍇🍓🍒🍍")
        await terminal.wait_for("● you said 🍎🍌🍇🍓🍒🍍")
        assert echo.received == ["🍎🍌🍇🍓🍒🍍"]
        assert "\x1b[1m🍎🍌🍇🍓🍒🍍" in terminal.raw_output  # bold, as in the bot's HTML


async def test_edits_appear_as_updates(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("edit me\r")
        await terminal.wait_for("✎ thought better of it")


async def test_help_also_shows_the_letter_legend(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("/help\r")
        await terminal.wait_for("Playing in the terminal")
        await terminal.wait_for("d 🍓 strawberry")
        assert terminal.text.index("you said /help") < terminal.text.index("Playing in the terminal")


async def test_tab_completes_commands_and_names(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("/n")
        await terminal.wait_for("Start a game")
        terminal.press("\t\r")
        await terminal.wait_for("you said /new")
        terminal.press("straw\t")
        await terminal.wait_for("🍓 · · · · ·")
        terminal.press("\r")

        await terminal.wait_for("you said 🍓")
        assert echo.received == ["/new", "🍓"]


async def test_tab_completes_the_words_after_new(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("/new pegs ha")
        await terminal.wait_for("hard")
        terminal.press("\t\r")

        await terminal.wait_for("you said /new pegs hard")
        assert echo.received == ["/new pegs hard"]


async def test_a_mistyped_guess_is_explained_locally_and_not_sent(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("abxdez\r")
        await terminal.wait_for("This game has no letters x and z. Use a-h.")
        terminal.press("bad\r")
        await terminal.wait_for("“bad” has 3 letters, but a guess needs 6 emojis.")
        terminal.press("abcdef\r")
        await terminal.wait_for("you said 🍎🍌🍇🍓🍒🍍")

        assert echo.received == ["🍎🍌🍇🍓🍒🍍"]


async def test_the_up_arrow_recalls_the_last_line(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("hello\r")
        await terminal.wait_for("you said hello")
        terminal.press("\x1b[A\r")
        await terminal.wait_for(lambda text: text.count("you said hello") == 2)


async def test_control_d_prints_outstanding_replies_and_exits(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, chat_task):
        terminal.press("last words\r\x04")
        assert await asyncio.wait_for(chat_task, 60) == 0
        await terminal.wait_for("Bye!")
        assert terminal.text.index("you said last words") < terminal.text.index("Bye!")


async def test_control_c_clears_the_line_and_quits_when_pressed_twice(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, chat_task):
        terminal.press("never sent\x03")
        await terminal.wait_for("Press Ctrl-C again to quit")
        terminal.press("hi\r")
        await terminal.wait_for("you said hi")
        assert not chat_task.done()
        terminal.press("\x03\x03")

        assert await asyncio.wait_for(chat_task, 60) == 0
        assert echo.received == ["hi"]


async def test_the_control_c_hint_disappears_on_typing_or_after_a_timeout(
    echo: EchoBot, you: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("codemojex.local.terminal.screen._QUIT_WINDOW_S", NEVER_S)
    async with running_chat(echo, you) as (terminal, chat_task):
        terminal.press("\x03")
        await terminal.wait_for("Press Ctrl-C again to quit")
        terminal.clear()
        terminal.press("h")

        # Typing resets the count, so the next Ctrl-C does not quit.
        await terminal.wait_for("Enter sends")
        terminal.press("\x7f\x03")
        await terminal.wait_for("Press Ctrl-C again to quit")
        assert not chat_task.done()

    monkeypatch.setattr("codemojex.local.terminal.screen._QUIT_WINDOW_S", PATIENT_S)
    monkeypatch.setattr("codemojex.local.terminal.screen._REDRAW_INTERVAL_S", 0.05)
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("\x03")
        await terminal.wait_for("Press Ctrl-C again to quit")
        terminal.clear()
        advance_event_loop(PATIENT_S)

        await terminal.wait_for("Enter sends")


async def test_a_number_presses_a_button_and_the_edit_shows_only_new_lines(
    echo: EchoBot, you: Person
) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("offer go no\r")
        await terminal.wait_for("│ [1 go]  [2 no]")
        await terminal.wait_for("· Type a number to press its button.")
        terminal.press("2\r")

        await terminal.wait_for("❯ [no]")
        await terminal.wait_for("· pressed no")
        await terminal.wait_for("✎ now no")
        assert terminal.text.count("● you said offer go no") == 1


async def test_a_link_to_the_bot_is_opened_when_it_is_pasted(echo: EchoBot, you: Person) -> None:
    link = "https://t.me/codemojex_bot?start=r_B7G6ZU"
    async with running_chat(echo, you) as (terminal, _):
        terminal.press(f"say {link}\r")
        await terminal.wait_for("· This terminal is single-player")
        terminal.press(f"{link}\r/join {link}\r")
        await terminal.wait_for(lambda text: text.count("● you said /start r_B7G6ZU") == 2)
        assert echo.received[1:] == ["/start r_B7G6ZU"] * 2


async def test_the_screen_uses_the_players_language(echo: EchoBot, you: Person) -> None:
    context = ChatContext(words=lambda: console("ru"), names=vocabulary().names)
    async with running_chat(echo, you, context=context, ready="Enter – отправить") as (terminal, _):
        assert "Разгадай секретный код" in terminal.text
        assert "6 букв или эмодзи, или команда" in terminal.text
        terminal.press("/ne")
        await terminal.wait_for("Начать игру")
        terminal.press("\x15/help\r")
        await terminal.wait_for("Игра в терминале")
        terminal.press("\x03\x03")
        await terminal.wait_for("Пока!")
        for phrase in ("Enter sends", "Type", "Playing in the terminal", "Bye"):
            assert phrase not in terminal.text


async def test_a_returning_player_sees_the_game_in_progress(echo: EchoBot, you: Person) -> None:
    context = ChatContext(
        greeting="Your guesses so far\n1. 🍎🍌🍇🍓🍒🍍  420/600",
        pins=lambda: ("🍎", None, "🍌", None, None, None),
    )
    async with running_chat(echo, you, context=context) as (terminal, _):
        assert "You have a game in progress" in terminal.text
        assert "Guess with letters" not in terminal.text
        assert "│ 1. 🍎🍌🍇🍓🍒🍍  420/600" in terminal.text
        assert "4 letters or emojis, or a command" in terminal.text


async def test_an_empty_line_sends_nothing(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("\r  \rhi\r")
        await terminal.wait_for("you said hi")
        assert echo.received == ["hi"]


async def test_no_typed_line_ends_the_chat(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, chat_task):
        for line in [*odd_lines(), b"the end"]:
            terminal.press(line + b"\r")
        await until(lambda: "the end" in echo.received or chat_task.done())

        assert not chat_task.done(), chat_task.result()
        assert "@codemojex_bot" in echo.received


async def test_a_pasted_block_is_sent_line_by_line(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("\x1b[200~one\ntwo\x1b[201~\r")
        await terminal.wait_for("you said two")
        assert echo.received == ["one", "two"]


@pytest.mark.parametrize("columns", [60, 120])
async def test_no_line_is_wider_than_the_terminal(echo: EchoBot, you: Person, columns: int) -> None:
    async with running_chat(echo, you, columns) as (terminal, _):
        terminal.press("word " * 30 + "\r")
        await terminal.wait_for("● you said")
        await terminal.wait_for(lambda text: text.count("Enter sends") > 1)
        blocks = re.findall(r"[●│] ([^\r\n│]*)[\r\n]", terminal.text)
        assert len(blocks) > 1
        assert columns - 20 < max(map(len, blocks)) + 8 <= columns


async def test_the_no_color_variable_disables_colours(
    echo: EchoBot, you: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    coloured = re.compile(r"\x1b\[[0-9;]*(?:3[0-7]|9[0-7]|38;5)[0-9;]*m")
    async with running_chat(echo, you) as (terminal, _):
        assert coloured.search(terminal.raw_output)

    monkeypatch.setenv("NO_COLOR", "1")
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("hi\r")
        await terminal.wait_for("you said hi")

        assert coloured.search(terminal.raw_output) is None


@pytest.mark.parametrize("line", ["/quit", "/EXIT ", "quit"])
async def test_quit_ends_the_chat_and_sends_nothing(echo: EchoBot, you: Person, line: str) -> None:
    async with running_chat(echo, you) as (terminal, chat_task):
        terminal.press(f"{line}\r")

        assert await chat_task == 0
        assert echo.received == []
