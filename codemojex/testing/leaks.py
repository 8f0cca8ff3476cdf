"""Search every Telegram request, log line, job and Mini App response for the secret of an open game."""

from __future__ import annotations

import json
import re
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, fields
from datetime import UTC, datetime
from functools import cache, partial
from typing import Any

from codemojex.local.telegram import Request
from codemojex.testing import queues
from codemojex.testing.facts import StoredGame, finishers_of
from codemojex.testing.game import Game
from codemojex.testing.guess_leaks import GuessLeakScan
from codemojex.testing.hint_leaks import HintLeakScan
from codemojex.testing.logs import Log, kept_log
from codemojex.testing.secret_search import Leak, pattern_of, unescaped

# `Leak`, `Log` and `kept_log` are defined in other modules and re-exported here.
__all__ = ["Leak", "LeakScan", "Log", "kept_log"]


_TIMESTAMP_PATTERN = re.compile(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?)Z")


@dataclass(frozen=True, slots=True)
class _Output:
    """A text to scan (from a request, log line or queue key), with the system time and place at which it appeared."""

    at: datetime
    where: str
    chat_id: int | None
    text: str


class LeakScan:
    """Searches the output since the last scan for the secret of a game that was open at the time.

    It matches the symbols in order (literal or JSON-escaped), their names in any language, and the nonce. Sending a
    code to a player who has already finished it, in the daily puzzle or before challenging a friend, is not a leak.

    It also reports any initData in that output, another player's daily guess in a private chat, and the leaks that
    `ApiLeakScan` finds in the Mini App's responses.
    """

    def __init__(self, game: Game) -> None:
        self._game = game
        self._requests_scanned = self._lines_scanned = self._api_leaks_reported = 0
        self._hints, self._guesses = HintLeakScan(), GuessLeakScan()
        self.searched = 0
        """The number of texts searched so far."""

    async def look(self) -> list[Leak]:
        """Return the leaks since the last scan, and any in the queue's current contents."""
        outputs = [*self._new_requests(), *self._new_lines()]
        async for key, text in queues.contents(self._game.app.settings):
            outputs.append(_Output(datetime.now(UTC), f"queue key {key}", None, text))
        self.searched += len(outputs)
        games = await self._game.played()
        finishers = await self._game.app.store.read(finishers_of)
        await self._game.app.store.read(self._hints.refresh)
        await self._game.app.store.read(self._guesses.refresh)
        reveal_times = _code_reveal_times(games)
        apps = self._game.miniapps
        await apps.scan()
        leaks, self._api_leaks_reported = apps.leaks[self._api_leaks_reported :], len(apps.leaks)
        leaks += [leak for each in outputs for leak in apps.init_data_in(each.where, each.text)]
        leaks += [leak for each in outputs for leak in self._leaked_guesses(each)]
        game_times = [self._game.clock.shown_at(each.at) for each in outputs]
        by_time = sorted(range(len(outputs)), key=game_times.__getitem__)
        for game in games:
            find_secret = cache(partial(_find_secret, game))  # most texts recur
            for index in _while_open(game, by_time, game_times):
                each = outputs[index]
                revealed_at = reveal_times.get((each.chat_id, game.commitment))
                has_seen_code = revealed_at is not None and revealed_at <= game_times[index]
                if not has_seen_code and (each.chat_id, game.id) not in finishers:
                    findings = [
                        *find_secret(each.text),
                        *self._hints.in_message(game, each.chat_id, each.text),
                    ]
                    leaks += [Leak(game.id, each.where, finding) for finding in findings]
        return leaks

    def _leaked_guesses(self, output: _Output) -> list[Leak]:
        player_id = output.chat_id
        if player_id is None or player_id < 0:  # only a private chat has a positive id
            return []
        chat = self._game.telegram.world.chats.get(player_id)
        messages = () if chat is None else chat.messages.values()
        own_texts = (message.text for message in messages if message.sender_id == player_id)
        sent_at = self._game.clock.shown_at(output.at)
        return [
            Leak(game_id, output.where, f"another player's guess {symbols}")
            for game_id, symbols in self._guesses.in_message(player_id, sent_at, output.text, own_texts)
        ]

    def _new_requests(self) -> Iterator[_Output]:
        telegram = self._game.telegram
        new_count, self._requests_scanned = (
            telegram.requests_seen - self._requests_scanned,
            telegram.requests_seen,
        )
        for request in telegram.requests[-new_count:] if new_count else []:
            for text in _extract_texts(dict(request.params)):
                yield _Output(request.at, _destination(request), request.chat_id, text)

    def _new_lines(self) -> Iterator[_Output]:
        lines = self._game.log.lines
        now = datetime.now(UTC)
        for line in lines[self._lines_scanned :]:
            stamp = _TIMESTAMP_PATTERN.match(line)
            now = now if stamp is None else datetime.fromisoformat(f"{stamp[1]}+00:00")
            yield _Output(now, "log", None, line)
        self._lines_scanned = len(lines)


def _code_reveal_times(games: Sequence[StoredGame]) -> dict[tuple[int | None, str], datetime]:
    """Map (chat id, commitment) to the time at which a solo game in that chat ended and revealed its code.

    Another player may still be playing the same code as a challenge.
    """
    finished_solo_games = [
        (game, game.closed_at) for game in games if game.closed_at is not None and game.kind == "private"
    ]
    return {(game.chat_id, game.commitment): closed_at for game, closed_at in finished_solo_games}


def _while_open(game: StoredGame, by_time: list[int], times: list[datetime]) -> list[int]:
    """Return the indexes of the ``times`` at which the game was open. ``by_time`` has all indexes, earliest first."""
    position = partial(bisect_left, by_time, key=times.__getitem__)
    end = None if game.closed_at is None else position(game.closed_at)
    return sorted(by_time[position(game.opened_at) : end])


def _destination(request: Request) -> str:
    return f"{request.method} to {request.chat_id}" if request.chat_id else request.method


def _find_secret(game: StoredGame, text: str) -> list[str]:
    """Return the first occurrences of a game's secret and of its nonce in a text.

    If the secret's symbols are adjacent and in order on the keyboard, only the nonce is matched, because every keyboard
    would otherwise be reported as a leak.
    """
    nonce = re.compile(game.nonce, re.IGNORECASE)
    patterns = [nonce] if game.secret in game.keyboard else [pattern_of(game.secret), nonce]
    plain_text = unescaped(text)
    return [hit[0] for pattern in patterns if (hit := pattern.search(plain_text))]


def _extract_texts(value: Any) -> Iterator[str]:
    """Yield every text in a request's parameters, including inside JSON and files."""
    if isinstance(value, str):
        yield value
        if value[:1] in ("{", "["):
            try:
                yield from _extract_texts(json.loads(value))
            except ValueError:
                return
    elif isinstance(value, bytes):
        yield value.decode("utf-8", "replace")
    elif isinstance(value, dict):
        yield " ".join(str(each) for each in value.values() if isinstance(each, str | int))
        for each in value.values():
            yield from _extract_texts(each)
    elif isinstance(value, list):
        yield " ".join(str(each) for each in value if isinstance(each, str | int))
        for each in value:
            yield from _extract_texts(each)
    elif hasattr(value, "__dataclass_fields__"):
        yield from _extract_texts({field.name: getattr(value, field.name) for field in fields(value)})
