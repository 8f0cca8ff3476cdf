"""Trace one guess from the player's message to the reply: `python -m bench.trace`.

It counts the files of `emq` and `codemojex` that ran, the calls between them, and the requests to the queue server, the
database and Telegram. A game's first guess is excluded, because it includes one-time loading.
"""

from __future__ import annotations

import argparse
import asyncio
import dis
import re
import sys
import tempfile
import uuid
from collections import Counter
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from types import CodeType, FrameType
from typing import Any

from sqlalchemy import Engine, event

from codemojex.background import runtime
from codemojex.testing.servers import Databases
from codemojex.testing.setup import Servers, Setup, running_game
from emq.connection.wire import Wire
from emq.testing import queue_server

ROOT = Path(__file__).parents[1]
_OUTSIDE = (
    "codemojex/local/",
    "codemojex/testing/",
    "codemojex/http_server.py",
)  # that one serves the local Telegram
_SETTLED_S = 0.2  # after the answer, the guess and its message are still marked as done
_GUESSES = (
    "🍇🍎🍌🍓🍒🍍",
    "🍌🍇🍎🍓🍒🍍",
    "🍌🍎🍇🍓🍒🍍",
    "🍇🍌🍎🍓🍒🍍",
    "🍍🍌🍇🍓🍒🍎",
    "🍎🍍🍇🍓🍒🍌",
    "🍎🍌🍍🍓🍒🍇",
)
_VERB = re.compile(rb"\r\n([A-Za-z][A-Za-z.]+)\r\n")


class Trace:
    """Counts while it is entered.

    Attributes:
        files: functions that ran, by file.
        calls: (from, to) of every call that crossed a file border.
        exchanges: requests to the queue server, each by its first command.
        statements: those of the database, as it was sent them; BEGIN is one.
        requests: methods of Telegram that were called.
    """

    def __init__(self) -> None:
        self.files: Counter[str] = Counter()
        self.calls: Counter[tuple[str, str]] = Counter()
        self.exchanges: list[str] = []
        self.statements: list[str] = []
        self.requests: list[str] = []
        self._exchange = Wire.exchange

    def __enter__(self) -> Trace:
        trace, exchange = self, self._exchange
        event.listen(Engine, "begin", self._begin)
        event.listen(Engine, "before_cursor_execute", self._ask)

        async def noted(wire: Wire, parts: Iterable[bytes], *args: Any, **options: Any) -> Any:
            parts = list(parts)
            verb = _VERB.search(parts[0][:200]) if parts else None
            trace.exchanges.append(verb[1].decode() if verb else "?")
            return await exchange(wire, parts, *args, **options)

        Wire.exchange = noted  # type: ignore[method-assign]
        sys.setprofile(self._note)
        return self

    def __exit__(self, *_: object) -> None:
        sys.setprofile(None)
        event.remove(Engine, "begin", self._begin)
        event.remove(Engine, "before_cursor_execute", self._ask)
        Wire.exchange = self._exchange  # type: ignore[method-assign]

    def _begin(self, _connection: object) -> None:
        self.statements.append("BEGIN")

    def _ask(self, _connection: object, _cursor: object, statement: str, *_: object) -> None:
        self.statements.append(statement)

    def _note(self, frame: FrameType, event: str, _: object) -> None:
        if event != "call" or (file := _ours(frame.f_code.co_filename)) is None:
            return
        if frame.f_lasti > _start(frame.f_code):  # a coroutine goes on; it was called before
            return
        self.files[file] += 1
        caller = frame.f_back
        came = None if caller is None else _ours(caller.f_code.co_filename)
        if came is not None and came != file:
            self.calls[came, file] += 1


@cache
def _ours(path: str) -> str | None:
    """The file as this repository names it; None for what is not part of the running system."""
    if not path.startswith(str(ROOT)):
        return None
    file = path[len(str(ROOT)) + 1 :]
    return file if file.startswith(("emq/", "codemojex/")) and not file.startswith(_OUTSIDE) else None


@cache
def _start(code: CodeType) -> int:
    """The offset at which the first call of a function begins."""
    return next((each.offset for each in dis.get_instructions(code) if each.opname == "RESUME"), 0)


async def traced(servers: Servers) -> Trace:
    """The trace of one guess of a private game: of several that with the fewest calls, as other work runs beside."""
    traces = []
    async with running_game(Setup(usual="hard classic"), servers) as game:
        ada = await game.person("Ada")
        await ada.says("/new", _GUESSES[0])
        for guess in _GUESSES[1:]:
            before = len(game.telegram.requests)
            with Trace() as trace:
                seen = ada.person.events()
                await ada.person.say(None, guess)
                async for told in seen:
                    if "/600" in told.text:
                        break
                await asyncio.sleep(_SETTLED_S)
            trace.requests = [each.method for each in list(game.telegram.requests)[before:]]
            traces.append(trace)
    return min(traces, key=lambda trace: trace.calls.total())


def main() -> None:
    """Print the figures, and with `--calls` where the calls go."""
    words = argparse.ArgumentParser(description=(__doc__ or "").split("\n")[0])
    words.add_argument("--calls", action="store_true", help="also list every statement, file and crossing")
    asked = words.parse_args()
    with tempfile.TemporaryDirectory() as folder, queue_server() as url:
        databases = Databases("sqlite", Path(folder))
        with databases.fresh() as database:
            servers = Servers(url, f"trace.{uuid.uuid4().hex[:8]}", database, Path(folder))
            trace = runtime.run(lambda: traced(servers))
        databases.close()
    print(f"files crossed: {len(trace.files)}")
    print(f"calls from file to file: {trace.calls.total()}")
    print(f"exchanges with the queue server: {len(trace.exchanges)} ({', '.join(trace.exchanges)})")
    begun = sum(statement == "BEGIN" for statement in trace.statements)
    print(f"transactions: {begun}, statements in them: {len(trace.statements) - begun}")
    print(f"requests to Telegram: {len(trace.requests)} ({', '.join(trace.requests)})")
    if asked.calls:
        for statement in trace.statements:
            print(" ".join(statement.split())[:200])
        for file, times in trace.files.most_common():
            print(f"{times:5} {file}")
        for (came, file), times in trace.calls.most_common():
            print(f"{times:5} {came} -> {file}")


if __name__ == "__main__":
    main()
