"""Search every Telegram request, log line and job for the secret of an open game."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, fields
from datetime import UTC, datetime
from typing import Any

from codemojex.local.telegram import Request
from codemojex.testing import queues
from codemojex.testing.facts import StoredGame, finishers_of
from codemojex.testing.game import Game
from codemojex.testing.logs import Log, kept_log
from codemojex.texts import language, symbols

# `Log` and `kept_log` are public here too.
__all__ = ["Leak", "LeakScan", "Log", "kept_log"]


_BACKSLASHES = re.compile(r"\\+")
_UNITS = re.compile(r"(?:\\u[0-9a-fA-F]{4})+")
_BYTES = re.compile(r"(?:\\x[0-9a-fA-F]{2})+")
_STAMP = re.compile(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?)Z")
# Separators that may appear between the symbols or names of a leaked sequence.
_GAP, _NAME_GAP = r"[^\w\n]{0,4}", r"\W{1,8}"


@dataclass(frozen=True, slots=True)
class Leak:
    """A leaked secret: its game, where it appeared, and the surrounding text."""

    game_id: int
    where: str
    what: str


@dataclass(frozen=True, slots=True)
class _Said:
    """A piece of output, with its system time and destination."""

    at: datetime
    where: str
    chat_id: int | None
    text: str


class LeakScan:
    """Searches the output since the last scan for the secret of a game that was open at the time.

    It matches the symbols in order (literal or JSON-escaped), their names in any language, and the nonce. A code is not
    leaked to a player who has already finished it, whether in the daily puzzle or before challenging a friend.
    """

    def __init__(self, game: Game) -> None:
        self._game = game
        self._requests = self._lines = 0
        self.searched = 0
        """The number of texts searched so far."""

    async def look(self) -> list[Leak]:
        """Return the leaks since the last scan, and any in the queue's current contents."""
        said = [*self._new_requests(), *self._new_lines()]
        async for key, text in queues.contents(self._game.app.settings):
            said.append(_Said(datetime.now(UTC), f"queue key {key}", None, text))
        self.searched += len(said)
        played = await self._game.played()
        finishers = await self._game.app.store.read(finishers_of)
        known = _known(played)
        found = []
        for game in played:
            forms = _forms(game)
            for each in said:
                theirs = known.get((each.chat_id, game.commitment))
                if theirs is not None and theirs <= self._game.clock.shown_at(each.at):
                    continue
                if self._was_open(game, each.at) and (each.chat_id, game.id) not in finishers:
                    found += [Leak(game.id, each.where, what) for what in _found(forms, each.text)]
        return found

    def _was_open(self, game: StoredGame, machine: datetime) -> bool:
        at = self._game.clock.shown_at(machine)
        return game.opened_at <= at and (game.closed_at is None or at < game.closed_at)

    def _new_requests(self) -> Iterator[_Said]:
        telegram = self._game.telegram
        new, self._requests = telegram.requests_seen - self._requests, telegram.requests_seen
        for request in telegram.requests[-new:] if new else []:
            for text in _texts(dict(request.params)):
                yield _Said(request.at, _place(request), request.chat_id, text)

    def _new_lines(self) -> Iterator[_Said]:
        lines = self._game.log.lines
        at = datetime.now(UTC)
        for line in lines[self._lines :]:
            stamp = _STAMP.match(line)
            at = at if stamp is None else datetime.fromisoformat(f"{stamp[1]}+00:00")
            yield _Said(at, "log", None, line)
        self._lines = len(lines)


def _known(played: Sequence[StoredGame]) -> dict[tuple[int | None, str], datetime]:
    """Map (chat id, commitment) to the time since which that player has known a code that others still play."""
    over = [
        (game, game.closed_at) for game in played if game.closed_at is not None and game.kind == "private"
    ]
    return {(game.chat_id, game.commitment): at for game, at in over}


def _place(request: Request) -> str:
    return f"{request.method} to {request.chat_id}" if request.chat_id else request.method


def _forms(game: StoredGame) -> list[re.Pattern[str]]:
    """Return patterns for a secret. If it is in keyboard order, which is public, only the nonce is matched."""
    if game.secret in game.keyboard:
        return [re.compile(game.nonce)]
    spoken = [language.language(code) for code in language.languages()]
    named = [[str(symbols.name(each, char)) for char in game.secret] for each in spoken]
    sequences = [_GAP.join(map(re.escape, game.secret))]
    sequences += [_NAME_GAP.join(rf"\b{re.escape(name)}\b" for name in names) for names in named]
    return [re.compile(form, re.IGNORECASE) for form in (*sequences, game.nonce)]


def _found(forms: list[re.Pattern[str]], text: str) -> Iterator[str]:
    unescaped = _unescaped(text)
    for form in forms:
        hit = form.search(unescaped)
        if hit is not None:
            yield hit[0]


def _unescaped(text: str) -> str:
    """Decode JSON and Python escapes, however deeply nested."""
    once = _BACKSLASHES.sub(r"\\", text)
    read = _UNITS.sub(lambda found: _hex(found[0], "\\u").decode("utf-16-be", "replace"), once)
    return _BYTES.sub(lambda found: _hex(found[0], "\\x").decode("utf-8", "replace"), read)


def _hex(escapes: str, mark: str) -> bytes:
    return bytes.fromhex(escapes.replace(mark, ""))


def _texts(value: Any) -> Iterator[str]:
    """Yield every text in a request's parameters, including inside JSON and files."""
    if isinstance(value, str):
        yield value
        if value[:1] in ("{", "["):
            try:
                yield from _texts(json.loads(value))
            except ValueError:
                return
    elif isinstance(value, bytes):
        yield value.decode("utf-8", "replace")
    elif isinstance(value, dict):
        yield " ".join(str(each) for each in value.values() if isinstance(each, str | int))
        for each in value.values():
            yield from _texts(each)
    elif isinstance(value, list):
        yield " ".join(str(each) for each in value if isinstance(each, str | int))
        for each in value:
            yield from _texts(each)
    elif hasattr(value, "__dataclass_fields__"):
        yield from _texts({field.name: getattr(value, field.name) for field in fields(value)})
