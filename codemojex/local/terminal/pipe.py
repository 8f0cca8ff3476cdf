"""The chat as plain lines of text, for a pipe or a dumb terminal."""

from __future__ import annotations

import asyncio
import codecs
import contextlib
import os
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import TextIO

from codemojex.local.telegram import Person
from codemojex.local.terminal.buttons import prepare, press, send, slip
from codemojex.local.terminal.incoming import InboxReader
from codemojex.local.terminal.letters import Letters
from codemojex.local.terminal.output import plain, seen

_CHUNK = 65_536
_AHEAD = 64
"""The maximum number of lines to read ahead of the bot's replies."""


async def talk(
    person: Person,
    settled: Callable[[], Awaitable[None]],
    letters: Letters,
    hearing: InboxReader,
    stdin: TextIO,
    stdout: TextIO,
) -> int:
    """Send each line and print its replies. Return 0 at the end of the input, or 1 if the output pipe is closed.

    Raises:
        TimeoutError: ``settled`` timed out. The replies to earlier lines have been printed.
    """
    printer = Printer(hearing, letters, stdout)
    try:
        await settled()
        printer.print_new()
        async for line in lines(stdin):
            remarks = await say(person, line, letters, hearing)
            await settled()
            printer.print_new()
            for remark in remarks:
                printer.write(f"({remark})")
        await settled()
        printer.print_new()
    except BrokenPipeError:
        _close_quietly(stdout)
        return 1
    return 0


async def say(person: Person, line: str, letters: Letters, hearing: InboxReader) -> list[str]:
    """Send a line or press the button that it names. Return any warnings for the user."""
    pressed = await press(person, hearing.buttons, line)
    if pressed is not None:
        return [pressed] if isinstance(pressed, str) else []
    text, note = prepare(line, letters)
    refused = await send(person, text, letters)
    return [remark for remark in (note, refused) if remark]


class Printer:
    """Prints the bot's actions as plain text, one message at a time."""

    def __init__(self, hearing: InboxReader, letters: Letters, stdout: TextIO) -> None:
        self._hearing = hearing
        self._letters = letters
        self._stdout = stdout
        self._first = True

    def print_new(self) -> None:
        """Print the events that have not been printed yet."""
        for heard in self._hearing.news():
            self.write(plain(heard, self._letters.words().edited()))

    def write(self, text: str) -> None:
        """Print one message, separated from the previous one by a blank line."""
        before = "" if self._first else "\n"
        self._first = False
        encoding = self._stdout.encoding or "utf-8"
        shown = text.encode(encoding, "replace").decode(encoding)
        self._stdout.write(f"{before}{shown}\n")
        self._stdout.flush()

    def ask(self, prompt: str) -> None:
        """Print ``prompt`` without a trailing newline."""
        self._stdout.write(prompt)
        self._stdout.flush()


async def lines(stdin: TextIO) -> AsyncIterator[str]:
    """Yield the lines of ``stdin`` without blocking the event loop or its shutdown.

    A daemon thread reads the file descriptor directly, because a thread blocked in a buffered reader would hold its
    lock at interpreter exit. A last line without a newline is included, and CRLF counts as one newline. A read error,
    such as a closed terminal, ends the input.
    """
    loop = asyncio.get_running_loop()
    queue: asyncio.Queue[str | None] = asyncio.Queue()
    ahead, left = threading.Semaphore(_AHEAD), threading.Event()

    def hand_over(line: str | None) -> None:
        # The loop is closed if the chat was stopped from outside. The remaining input is then discarded.
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(queue.put_nowait, line)

    def pump() -> None:
        with contextlib.suppress(OSError, ValueError):
            for line in _split(_chunks(stdin)):
                ahead.acquire()
                if left.is_set() or loop.is_closed():
                    return
                hand_over(line)
        hand_over(None)

    threading.Thread(target=pump, name="stdin", daemon=True).start()
    try:
        while (line := await queue.get()) is not None:
            ahead.release()
            yield line
    finally:
        left.set()
        ahead.release()


def _chunks(stdin: TextIO) -> Iterator[str]:
    try:
        descriptor = stdin.fileno()
    except (OSError, ValueError):
        yield stdin.read()
        return
    decoder = codecs.getincrementaldecoder("utf-8")("replace")
    while data := os.read(descriptor, _CHUNK):
        yield decoder.decode(data)
    yield decoder.decode(b"", final=True)


def _split(chunks: Iterator[str]) -> Iterator[str]:
    """Yield lines, keeping at most `_CHUNK` characters of each: far more than `prepare` lets into a message."""
    line = ""
    for chunk in chunks:
        head, *rest = chunk.split("\n")
        line += head[: _CHUNK - len(line)]
        for piece in rest:
            yield line.removesuffix("\r")
            line = piece[:_CHUNK]
    if last := line.removesuffix("\r"):
        yield last


def _close_quietly(stdout: TextIO) -> None:
    """Redirect stdout to /dev/null, so that the interpreter's final flush of a broken pipe does not raise."""
    with contextlib.suppress(OSError, ValueError):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stdout.fileno())


_PROMPT = "\n> "


async def converse(
    person: Person,
    settled: Callable[[], Awaitable[None]],
    letters: Letters,
    hearing: InboxReader,
    greeting: str,
    stdin: TextIO,
    stdout: TextIO,
) -> int:
    """Prompt for lines and print their replies. Return 0 on Ctrl-D, or 1 if the terminal is closed.

    Unprompted messages from the bot are printed after the next line, so that they never interrupt typing. An empty line
    sends nothing.

    Raises:
        TimeoutError: ``settled`` timed out.
    """
    printer, keyboard = Printer(hearing, letters, stdout), _Row(letters)
    with contextlib.suppress(BrokenPipeError):
        printer.write(letters.words().line(letters.example()))
        if greeting:
            printer.write(seen(greeting))
        await settled()
        printer.print_new()
        printer.write(keyboard.shown())
        printer.ask(_PROMPT)
        async for line in lines(stdin):
            wrong = slip(line, letters, person.commands)
            remarks = [wrong] if wrong else await _said(person, line, letters, hearing)
            await settled()
            printer.print_new()
            for remark in remarks:
                printer.write(f"({remark})")
            if keyboard.changed() or line.strip() == "/help":
                printer.write(keyboard.shown())
            printer.ask(_PROMPT)
        printer.write(letters.words().bye())
        return 0
    return 1


async def _said(person: Person, line: str, letters: Letters, hearing: InboxReader) -> list[str]:
    return await say(person, line, letters, hearing) if line.strip() else []


class _Row:
    """The legend of letters and their emojis. Tracks whether it has changed since it was last shown."""

    def __init__(self, letters: Letters) -> None:
        self._letters = letters
        self._shown: list[str] = []

    def changed(self) -> bool:
        return self._cells() != self._shown

    def shown(self) -> str:
        self._shown = self._cells()
        return self._letters.words().letters(" ".join(self._shown))

    def _cells(self) -> list[str]:
        return [f"{letter}{char}" for letter, char, _ in self._letters.row()]
