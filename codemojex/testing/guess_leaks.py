"""Find another player's daily guess in a private chat."""

from __future__ import annotations

import re
from collections.abc import Iterable
from datetime import datetime

from sqlalchemy import Connection

from codemojex.testing import facts
from codemojex.testing.facts import StoredGame
from codemojex.testing.secret_search import CodeSearch, pattern_of, unescaped
from codemojex.texts.symbols import DRAFT_PREFIX

_DRAFT_LINE = re.compile(f"{re.escape(DRAFT_PREFIX)}.*")


class GuessLeakScan:
    """Detects a daily guess in a message to any player but its author, even after the daily has closed.

    Two players can arrive at the same sequence. It is therefore not a leak if the recipient may have it from elsewhere:
    a keyboard, a game's code, their own guess, message or draft, the coach's advice, or a game played with others.
    """

    def __init__(self) -> None:
        # Entries are never removed, because retention and data deletion drop rows that earlier messages refer to.
        self._games: dict[int, StoredGame] = {}
        self._guesses: dict[tuple[int, int, str], datetime] = {}
        self._advice: set[tuple[int, str]] = set()
        self._search = CodeSearch(())

    def refresh(self, tx: Connection) -> None:
        """Load the games and guesses from the database. Call this before `in_message`."""
        self._games |= {game.id: game for game in facts.all_games(tx)}
        self._guesses |= facts.guess_times(tx)
        self._advice |= facts.coach_advice(tx)
        self._search = CodeSearch(
            symbols for game_id, _, symbols in self._guesses if self._games[game_id].day is not None
        )

    def in_message(
        self, player_id: int, sent_at: datetime, text: str, own_texts: Iterable[str]
    ) -> list[tuple[int, str]]:
        """Return (game id, guess) for each leak in a message to a player.

        Args:
            own_texts: the messages that the player had sent to the bot by then.
        """
        text = _DRAFT_LINE.sub("", unescaped(text))
        if not (found := self._search.codes_in(text)):
            return []
        # A forgotten player's guesses move to a negative id, where they would look like another player's.
        matches = {
            (game_id, symbols)
            for (game_id, author, symbols), admitted_at in self._guesses.items()
            if symbols in found and self._games[game_id].day is not None
            if 0 < author != player_id and admitted_at <= sent_at
        }
        if not matches:
            return []
        for sequence in sorted(self._known_sequences(player_id, sent_at), key=len, reverse=True):
            text = pattern_of(sequence).sub("(known)", text)
        own_text = "\n".join(own_texts)
        return [
            (game_id, symbols)
            for game_id, symbols in sorted(matches)
            if pattern_of(symbols).search(text) and not pattern_of(symbols).search(own_text)
        ]

    def _known_sequences(self, player_id: int, at: datetime) -> set[str]:
        sequences = {each for game in self._games.values() for each in (game.keyboard, game.secret)}
        sequences |= {symbols for recipient, symbols in self._advice if recipient == player_id}
        return sequences | {
            symbols
            for (game_id, author, symbols), admitted_at in self._guesses.items()
            if admitted_at <= at
            if author == player_id or self._games[game_id].kind not in ("daily", "private")
        }
