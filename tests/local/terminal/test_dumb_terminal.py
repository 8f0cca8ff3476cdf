"""The chat on a dumb terminal, which can only print lines."""

from __future__ import annotations

import asyncio
import contextlib
import os
import pty
from collections.abc import AsyncIterator

import pytest

from codemojex.local.telegram import Person
from codemojex.local.terminal import chat
from tests.local.terminal.conftest import KEYS, EchoBot
from tests.local.terminal.terminals import Terminal


@contextlib.asynccontextmanager
async def running_chat(echo: EchoBot, you: Person) -> AsyncIterator[tuple[Terminal, asyncio.Task[int]]]:
    master, slave = pty.openpty()
    terminal, loop = Terminal(master), asyncio.get_running_loop()
    loop.add_reader(master, terminal.read)
    with (
        os.fdopen(os.dup(slave), encoding="utf-8") as stdin,
        os.fdopen(slave, "w", encoding="utf-8") as stdout,
    ):
        chat_task = asyncio.create_task(
            chat(you, settled=echo.settled, keyboard=lambda: KEYS, stdin=stdin, stdout=stdout, tty=True)
        )
        try:
            await terminal.wait_for("\n> ")
            yield terminal, chat_task
            terminal.press("\x04")
            await chat_task
        finally:
            chat_task.cancel()
            await asyncio.gather(chat_task, return_exceptions=True)
            loop.remove_reader(master)
            os.close(master)


@pytest.fixture(autouse=True)
def _dumb_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TERM", "dumb")


async def test_a_dumb_terminal_prints_each_reply_without_escape_sequences(echo: EchoBot, you: Person) -> None:
    async with running_chat(echo, you) as (terminal, chat_task):
        terminal.press("/new\n")
        await terminal.wait_for("you said /new\r\n\r\n> ")
        terminal.press("abcdef\n")
        await terminal.wait_for("> abcdef\r\n\r\nyou said 🍎🍌🍇🍓🍒🍍\r\n\r\n> ")
        terminal.press("\x04")

        assert await asyncio.wait_for(chat_task, 60) == 0
        await terminal.wait_for("Bye!")
        assert "\x1b" not in terminal.raw_output
        assert terminal.raw_output.startswith("codemojex: crack the secret emoji code")


async def test_the_letter_legend_is_shown_at_startup_and_after_help(echo: EchoBot, you: Person) -> None:
    row = "Letters: a🍎 b🍌 c🍇 d🍓 e🍒 f🍍 g🥝 h🍋"
    async with running_chat(echo, you) as (terminal, _):
        assert row in terminal.text
        terminal.press("/new\n/help\n")
        await terminal.wait_for(lambda text: text.count(row) == 2)
        assert terminal.text.rindex("you said /help") < terminal.text.rindex(row)


async def test_a_mistyped_guess_is_explained_and_an_empty_line_sends_nothing(
    echo: EchoBot, you: Person
) -> None:
    async with running_chat(echo, you) as (terminal, _):
        terminal.press("abz\n\nhi\n")
        await terminal.wait_for("(This game has no letter z. Use a-h. Also, a guess needs 6 emojis.)")
        await terminal.wait_for("you said hi")
        assert echo.received == ["hi"]
