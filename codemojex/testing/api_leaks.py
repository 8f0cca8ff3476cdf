"""Check that the Mini App's responses and events reveal nothing that their recipient must not know."""

from __future__ import annotations

import json
import re
from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from sqlalchemy import Connection

from codemojex.game.keyboards import THEMES
from codemojex.game.modes import Mode
from codemojex.testing import facts
from codemojex.testing.api_traffic import Received
from codemojex.testing.facts import StoredGame
from codemojex.testing.hint_leaks import HintLeakScan
from codemojex.testing.secret_search import Leak, pattern_of, unescaped

_SCORE_FIELDS = ("exact", "misplaced", "points")
_CODE_LENGTHS = range(4, 19)
_GROUP_ROOM_KINDS = ("group", "topic")
# Every session lists each theme with its first four symbols, which can also be a code or a guess.
_THEME_SAMPLES = json.dumps(
    [{"name": theme.name, "symbols": [each.char for each in theme.symbols[:4]]} for theme in THEMES.values()],
    ensure_ascii=False,
    separators=(",", ":"),
)


class ApiLeakScan:
    """Detects leaks about an open game: its secret or nonce, scores and ranks that its mode hides, or others' guesses.

    Others' guesses in a daily are leaks even after the recipient has finished it.

    A sequence of symbols is not a leak if the recipient knows it from elsewhere: a keyboard, their own input, a guess
    made in a group, the coach's advice, or the code of a game that they have finished.
    """

    def __init__(self) -> None:
        # Entries are never removed, because retention and data deletion drop rows that earlier responses refer to.
        self._games: dict[int, StoredGame] = {}
        self._guesses: dict[tuple[int, int, str], datetime] = {}
        self._finish_times: dict[tuple[int, int], datetime] = {}
        self._sent_sequences: dict[int, set[str]] = defaultdict(set)
        self._advice: set[tuple[int, str]] = set()
        self._hints = HintLeakScan()

    def refresh(self, tx: Connection) -> None:
        """Load the games and guesses from the database. Call this after the responses arrive and before `check`."""
        self._games |= {game.id: game for game in facts.all_games(tx)}
        self._guesses |= facts.guess_times(tx)
        self._finish_times |= facts.daily_finish_times(tx)
        self._advice |= facts.coach_advice(tx)
        self._hints.refresh(tx)

    def check(self, received: Received) -> Iterator[Leak]:
        """Yield the leaks in one response or event."""
        player, location = received.player_id, f"{received.request} to {received.player_id}"
        self._sent_sequences[player].update(_symbol_sequences(received.sent))
        hidden_games = [game for game in self._games.values() if self._is_hidden(game, received)]
        ended_dailies = [game for game in self._games.values() if game.day and game not in hidden_games]
        if not hidden_games and not ended_dailies:
            return
        body = received.response.body.decode(errors="replace")
        text = unescaped("\n".join([body, *received.response.headers.values()]))
        text = text.replace(_THEME_SAMPLES, "(themes)")  # only the whole list: a sample elsewhere is a leak
        for sequence in sorted(self._known_sequences(received), key=len, reverse=True):
            text = pattern_of(sequence).sub("(known)", text)
        for game in ended_dailies:
            yield from (Leak(game.id, location, each) for each in self._find_late_leaks(game, received, text))
        try:
            objects = list(_json_objects(json.loads(body)))
        except ValueError:
            objects = []
        for game in hidden_games:
            findings = pattern_of(game.secret).findall(text) + re.findall(game.nonce, text, re.IGNORECASE)
            findings += self._find_leaked_guesses(game, player, text)
            for each in objects:
                if each.get("id") == game.id and "fingerprint" in each:
                    findings += _hidden_fields(game, each)
                    findings += self._hints.in_snapshot(player, each, received.at)
            yield from (Leak(game.id, location, finding) for finding in findings)

    def _is_hidden(self, game: StoredGame, received: Received) -> bool:
        """Return whether the game was open, and the recipient had not finished it, when the response arrived."""
        end_times = (game.closed_at, self._finish_times.get((received.player_id, game.id)))
        return game.opened_at <= received.at and all(end is None or received.at < end for end in end_times)

    def _known_sequences(self, received: Received) -> set[str]:
        player = received.player_id
        sequences = set(self._sent_sequences[player])
        for game in self._games.values():
            sequences.add(game.keyboard)
            # A challenge repeats the code of a finished solo game, which only its own player has seen.
            is_visible_to_player = game.kind != "private" or game.chat_id == player
            if is_visible_to_player and game.opened_at <= received.at and not self._is_hidden(game, received):
                sequences.add(game.secret)
        for (game_id, author, symbols), admitted_at in self._guesses.items():
            if admitted_at <= received.at and (
                author == player or self._games[game_id].kind in _GROUP_ROOM_KINDS
            ):
                sequences.add(symbols)
        return sequences

    def _find_late_leaks(self, game: StoredGame, received: Received, text: str) -> list[str]:
        """Return others' guesses in a daily that the recipient has finished, or that has closed."""
        if received.at < game.opened_at:
            return []
        for recipient, symbols in self._advice:
            if recipient == received.player_id:
                text = pattern_of(symbols).sub("(known)", text)
        return self._find_leaked_guesses(game, received.player_id, text)

    def _find_leaked_guesses(self, game: StoredGame, player: int, text: str) -> list[str]:
        other_guesses = {
            symbols for id, author, symbols in self._guesses if id == game.id and author != player
        }
        return [
            f"another player's guess {each}"
            for each in sorted(other_guesses)
            if pattern_of(each).search(text)
        ]


def _hidden_fields(game: StoredGame, snapshot: dict[str, Any]) -> Iterator[str]:
    """Yield a description of each field in an open game's snapshot that has a value but should be hidden."""
    spec = Mode(game.mode).spec
    hidden_names = [name for name in _SCORE_FIELDS if name not in spec.reveals]
    hidden_names += ["ending"] if spec.live_ranking else ["ending", "rank"]
    for each in _json_objects(snapshot):
        for name in hidden_names:
            if each.get(name) is not None:
                yield f"{name} = {each[name]} in an open {game.mode} game"


def _json_objects(value: Any) -> Iterator[dict[str, Any]]:
    """Yield every object in a JSON value."""
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for each in value:
            yield from _json_objects(each)


def _symbol_sequences(request_body: Any) -> Iterator[str]:
    """Yield each list in a request's body that could be a code or a keyboard, as a string."""
    lists = (
        value for each in _json_objects(request_body) for value in each.values() if isinstance(value, list)
    )
    for items in lists:
        if len(items) in _CODE_LENGTHS and all(isinstance(item, str) and len(item) == 1 for item in items):
            yield "".join(items)
