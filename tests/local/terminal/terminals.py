"""Chat through a pipe or a pseudo-terminal."""

from __future__ import annotations

import contextlib
import os
import random
import re
import threading
from collections.abc import Callable
from pathlib import Path

from codemojex.local.telegram import Person
from codemojex.local.terminal import chat
from tests.local.terminal.conftest import KEYS, EchoBot
from tests.support.waiting import until

_ESCAPES = re.compile(r"\x1b(?:\[[0-9;?]*[A-Za-z]|\][^\x07]*\x07|[=>78])")
CHOICES = {
    "new": [["easy", "normal", "hard"], ["classic", "pegs", "blind"], ["fruit", "animals"]],
    "settings": [["language", "mode"]],
    "settings language": [["en", "ru"]],
    "settings mode": [["classic", "pegs", "blind"]],
}
_CURSOR_QUERY = "\x1b[6n"
"""The escape sequence that requests the cursor position. Every real terminal answers it."""


def odd_lines() -> list[bytes]:
    """Return lines that no parser expects: the start of each syntax, unusual characters, and seeded mixtures."""
    words = "@ @codemojex_bot / /press /pin /guess /join t.me/x?start= 0 1 abc apple [/b] {x} 🍎 🎲 ² İ \u200d \u202e"
    parts = [*(word.encode() for word in words.split()), b" ", "\u2028".encode(), b"\xff", b"\xed\xa0\x80"]
    rng = random.Random(1)
    return parts + [b"".join(rng.choices(parts, k=3)) for _ in range(20)]


async def chat_over_pipe(echo: EchoBot, you: Person, typed: bytes, folder: Path) -> tuple[int, str]:
    """Chat over a real pipe. Return the exit code and the output."""
    reading, writing = os.pipe()

    def feed() -> None:
        with os.fdopen(writing, "wb") as pipe:
            pipe.write(typed)

    feeder = threading.Thread(target=feed)
    feeder.start()
    with (
        os.fdopen(reading, encoding="utf-8") as stdin,
        (folder / "out").open("w+", encoding="utf-8") as stdout,
    ):
        code = await chat(you, settled=echo.settled, keyboard=KEYS, stdin=stdin, stdout=stdout, tty=False)
        feeder.join()
        stdout.seek(0)
        return code, stdout.read()


class Terminal:
    """The master side of a pseudo-terminal, which records the output and sends key presses."""

    def __init__(self, master: int) -> None:
        self._master = master
        self.raw_output = ""

    def read(self) -> None:
        with contextlib.suppress(OSError):
            data = os.read(self._master, 65_536).decode("utf-8", "replace")
            self.raw_output += data
            for _ in range(data.count(_CURSOR_QUERY)):
                self.press("\x1b[9;1R")

    def press(self, keys: str | bytes) -> None:
        os.write(self._master, keys.encode() if isinstance(keys, str) else keys)

    @property
    def text(self) -> str:
        """The output so far, without escape sequences."""
        return _ESCAPES.sub("", self.raw_output)

    async def wait_for(self, expected: str | Callable[[str], bool], timeout_s: float = 60.0) -> None:
        """Wait until the output contains the text or satisfies the predicate."""
        try:
            await until(lambda: expected(self.text) if callable(expected) else expected in self.text)
        except TimeoutError:
            raise AssertionError(
                f"{expected!r} was not drawn; the screen was:\n{self.text[-2000:]}"
            ) from None

    def clear(self) -> None:
        self.raw_output = ""
