"""The chat on a pipe: lines in, plain answers out, exit code 0."""

from __future__ import annotations

import asyncio
import io
import os
import threading
from pathlib import Path
from typing import TextIO

import pytest

from codemojex.local.telegram import Person
from codemojex.local.terminal import chat
from codemojex.local.terminal.pipe import read_lines
from codemojex.texts.console import console
from tests.local.terminal.conftest import KEYS, EchoBot
from tests.local.terminal.terminals import chat_over_pipe

EMPTY = console().empty()


@pytest.mark.parametrize(
    ("typed", "printed"),
    [
        (b"", ""),
        (b"/new\n", "you said /new\n"),
        (b"/new", "you said /new\n"),
        (b"/new\r\nhi\r\n", "you said /new\n\nyou said hi\n"),
        (b"abcdef\n", "you said 🍎🍌🍇🍓🍒🍍\n"),
        (b"edit me\n", "you said edit me\n\n(edited) thought better of it\n"),
        (b"\xff\xfe\n", "you said \ufffd\ufffd\n"),
        ("🎯\n".encode(), "you said dice 🎯\n"),
        (b"\n/new\n", f"({EMPTY})\n\nyou said /new\n"),
        (b" \t\xe2\x80\x8b\n", f"({EMPTY})\n"),
    ],
)
async def test_each_line_is_a_message_and_each_answer_is_printed(
    echo: EchoBot, you: Person, tmp_path: Path, typed: bytes, printed: str
) -> None:
    assert await chat_over_pipe(echo, you, typed, tmp_path) == (0, printed)


@pytest.mark.slow
async def test_an_answer_is_printed_before_the_next_line_is_sent(
    echo: EchoBot, you: Person, tmp_path: Path
) -> None:
    numbers = [f"line {number}" for number in range(80)]

    code, printed = await chat_over_pipe(echo, you, "\n".join(numbers).encode(), tmp_path)

    assert code == 0
    assert printed.split("\n\n") == [f"you said {number}" for number in numbers[:-1]] + [
        f"you said {numbers[-1]}\n"
    ]


async def test_very_long_line_is_truncated_to_one_message(echo: EchoBot, you: Person, tmp_path: Path) -> None:
    code, printed = await chat_over_pipe(echo, you, "🍎".encode() * 200_000 + b"\nnext\n", tmp_path)
    assert code == 0
    assert "(Your message was shortened to the limit of 4,096 characters.)" in printed
    assert printed.endswith("you said next\n")
    assert [len(text) for text in echo.received] == [4096, 4]


async def test_a_text_stream_without_a_descriptor_works(echo: EchoBot, you: Person) -> None:
    stdout = io.StringIO()
    code = await chat(
        you, settled=echo.settled, keyboard=KEYS, stdin=io.StringIO("/new\nhi"), stdout=stdout, tty=False
    )
    assert (code, stdout.getvalue()) == (0, "you said /new\n\nyou said hi\n")


async def test_messages_received_before_the_first_line_are_printed(
    echo: EchoBot, you: Person, tmp_path: Path
) -> None:
    await you.send("from earlier")
    assert await chat_over_pipe(echo, you, b"", tmp_path) == (0, "you said from earlier\n")


async def test_a_closed_output_pipe_ends_the_chat_with_exit_code_1(echo: EchoBot, you: Person) -> None:
    reading, writing = os.pipe()
    os.close(reading)

    with os.fdopen(writing, "w", encoding="utf-8") as stdout:
        code = await chat(
            you, settled=echo.settled, keyboard=KEYS, stdin=io.StringIO("/new\n"), stdout=stdout, tty=False
        )

    assert code == 1


def test_the_stdin_thread_exits_cleanly_when_the_loop_stops_early(monkeypatch: pytest.MonkeyPatch) -> None:
    # The input has more lines than are read ahead, and only one is consumed.
    thread_errors: list[object] = []
    monkeypatch.setattr(threading, "excepthook", thread_errors.append)
    reading, writing = os.pipe()
    os.write(writing, b"line\n" * 200)

    async def take_one(stdin: TextIO) -> str:
        return await anext(read_lines(stdin))

    with os.fdopen(reading, encoding="utf-8") as stdin:
        first_line = asyncio.run(take_one(stdin))
        os.close(writing)
        for thread in threading.enumerate():
            if thread.name == "stdin":
                thread.join(5)
                assert not thread.is_alive()

    assert first_line == "line"
    assert thread_errors == []


async def test_a_read_error_is_treated_as_end_of_input(echo: EchoBot, you: Person) -> None:
    class Broken(io.StringIO):
        def read(self, size: int | None = -1, /) -> str:
            raise OSError(5, "Input/output error")

    stdout = io.StringIO()
    code = await chat(you, settled=echo.settled, keyboard=KEYS, stdin=Broken(), stdout=stdout, tty=False)

    assert code == 0


async def test_an_ascii_output_stream_gets_question_marks_for_emojis(
    echo: EchoBot, you: Person, tmp_path: Path
) -> None:
    with (tmp_path / "out").open("w+", encoding="ascii") as stdout:
        code = await chat(
            you, settled=echo.settled, keyboard=KEYS, stdin=io.StringIO("abcdef"), stdout=stdout, tty=False
        )
        stdout.seek(0)
        assert (code, stdout.read()) == (0, "you said ??????\n")
