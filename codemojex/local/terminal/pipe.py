"""Run the chat in plain text, line by line, for a pipe or a dumb terminal."""

from __future__ import annotations

import asyncio
import codecs
import contextlib
import os
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import TextIO

from codemojex.local.telegram import Person
from codemojex.local.terminal.buttons import explain_typo, is_quit, prepare, press, send
from codemojex.local.terminal.incoming import InboxReader
from codemojex.local.terminal.letters import Letters
from codemojex.local.terminal.output import render_plain, sanitize

_CHUNK_SIZE = 65_536
_MAX_LINES_AHEAD = 64
"""The maximum number of lines to read ahead of the bot's replies."""


async def run_pipe(
    person: Person,
    settled: Callable[[], Awaitable[None]],
    letters: Letters,
    reader: InboxReader,
    stdin: TextIO,
    stdout: TextIO,
) -> int:
    """Send each line and print its replies. Return 0 at the end of the input, or 1 if the output pipe is closed.

    Raises:
        TimeoutError: ``settled`` timed out. The replies to earlier lines have been printed.
    """
    printer = Printer(reader, letters, stdout)
    try:
        await settled()
        printer.print_new()
        async for line in read_lines(stdin):
            remarks = await submit_line(person, line, letters, reader)
            await settled()
            printer.print_new()
            for remark in remarks:
                printer.write(f"({remark})")
        await settled()
        printer.print_new()
    except BrokenPipeError:
        _redirect_to_devnull(stdout)
        return 1
    return 0


async def submit_line(person: Person, line: str, letters: Letters, reader: InboxReader) -> list[str]:
    """Send a line or press the button that it names. Return any warnings for the user."""
    press_result = await press(person, reader.buttons, line)
    if press_result is not None:
        return [press_result] if isinstance(press_result, str) else []
    text, note = prepare(line, letters)
    send_error = await send(person, text, letters)
    return [remark for remark in (note, send_error) if remark]


class Printer:
    """Prints the bot's actions as plain text, one message at a time."""

    def __init__(self, reader: InboxReader, letters: Letters, stdout: TextIO) -> None:
        self._reader = reader
        self._letters = letters
        self._stdout = stdout
        self._is_first_write = True

    def print_new(self) -> None:
        """Print the events that have not been printed yet."""
        for shown_message in self._reader.read_new():
            self.write(render_plain(shown_message, self._letters.words().edited()))

    def write(self, text: str) -> None:
        """Print one message, separated from the previous one by a blank line."""
        separator = "" if self._is_first_write else "\n"
        self._is_first_write = False
        encoding = self._stdout.encoding or "utf-8"
        encodable_text = text.encode(encoding, "replace").decode(encoding)
        self._stdout.write(f"{separator}{encodable_text}\n")
        self._stdout.flush()

    def print_prompt(self, prompt: str) -> None:
        """Print ``prompt`` without a trailing newline."""
        self._stdout.write(prompt)
        self._stdout.flush()


async def read_lines(stdin: TextIO) -> AsyncIterator[str]:
    """Yield the lines of ``stdin`` without blocking the event loop or its shutdown.

    A daemon thread reads the file descriptor directly, because a thread blocked in a buffered reader would hold its
    lock at interpreter exit. A last line without a newline is included, and CRLF counts as one newline. A read error,
    such as a closed terminal, ends the input.
    """
    loop = asyncio.get_running_loop()
    queue: asyncio.Queue[str | None] = asyncio.Queue()
    read_ahead_slots, stop_event = threading.Semaphore(_MAX_LINES_AHEAD), threading.Event()

    def enqueue(line: str | None) -> None:
        # If the chat was cancelled, the event loop is closed and raises RuntimeError. The line is then discarded.
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(queue.put_nowait, line)

    def pump() -> None:
        with contextlib.suppress(OSError, ValueError):
            for line in _split_lines(_read_chunks(stdin)):
                read_ahead_slots.acquire()
                if stop_event.is_set() or loop.is_closed():
                    return
                enqueue(line)
        enqueue(None)

    threading.Thread(target=pump, name="stdin", daemon=True).start()
    try:
        while (line := await queue.get()) is not None:
            read_ahead_slots.release()
            yield line
    finally:
        stop_event.set()
        read_ahead_slots.release()


def _read_chunks(stdin: TextIO) -> Iterator[str]:
    try:
        descriptor = stdin.fileno()
    except (OSError, ValueError):
        yield stdin.read()
        return
    decoder = codecs.getincrementaldecoder("utf-8")("replace")
    while data := os.read(descriptor, _CHUNK_SIZE):
        yield decoder.decode(data)
    yield decoder.decode(b"", final=True)


def _split_lines(chunks: Iterator[str]) -> Iterator[str]:
    """Yield lines, each truncated to `_CHUNK_SIZE` characters, which is far above the message length limit."""
    line = ""
    for chunk in chunks:
        head, *rest = chunk.split("\n")
        line += head[: _CHUNK_SIZE - len(line)]
        for piece in rest:
            yield line.removesuffix("\r")
            line = piece[:_CHUNK_SIZE]
    if last_line := line.removesuffix("\r"):
        yield last_line


def _redirect_to_devnull(stdout: TextIO) -> None:
    """Redirect stdout to /dev/null, so that the interpreter's final flush of a broken pipe does not raise."""
    with contextlib.suppress(OSError, ValueError):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stdout.fileno())


_PROMPT = "\n> "


async def run_dumb_terminal(
    person: Person,
    settled: Callable[[], Awaitable[None]],
    letters: Letters,
    reader: InboxReader,
    greeting: str,
    before_line: Callable[[str], Awaitable[None]],
    stdin: TextIO,
    stdout: TextIO,
) -> int:
    """Prompt for lines and print their replies. Return 0 on /quit or Ctrl-D, or 1 if the terminal is closed.

    Unprompted messages from the bot are printed after the next line, so that they never interrupt typing. An empty line
    sends nothing.

    Raises:
        TimeoutError: ``settled`` timed out.
    """
    printer, legend = Printer(reader, letters, stdout), _Legend(letters)
    with contextlib.suppress(BrokenPipeError):
        printer.write(letters.words().line_mode_intro(letters.example()))
        if greeting:
            printer.write(sanitize(greeting))
        await settled()
        printer.print_new()
        printer.write(legend.render())
        printer.print_prompt(_PROMPT)
        async for line in read_lines(stdin):
            if is_quit(line):
                break
            await before_line(line)
            typo = explain_typo(line, letters, person.commands)
            remarks = [typo] if typo else await _submit_unless_blank(person, line, letters, reader)
            await settled()
            printer.print_new()
            for remark in remarks:
                printer.write(f"({remark})")
            if legend.changed() or line.strip() == "/help":
                printer.write(legend.render())
            printer.print_prompt(_PROMPT)
        printer.write(letters.words().bye())
        return 0
    return 1


async def _submit_unless_blank(person: Person, line: str, letters: Letters, reader: InboxReader) -> list[str]:
    return await submit_line(person, line, letters, reader) if line.strip() else []


class _Legend:
    """Renders the list of letters and their emojis, and tracks whether it has changed since it was last shown."""

    def __init__(self, letters: Letters) -> None:
        self._letters = letters
        self._shown_cells: list[str] = []

    def changed(self) -> bool:
        return self._cells() != self._shown_cells

    def render(self) -> str:
        self._shown_cells = self._cells()
        return self._letters.words().letters(" ".join(self._shown_cells))

    def _cells(self) -> list[str]:
        return [f"{letter}{char}" for letter, char, _ in self._letters.current_keys()]
