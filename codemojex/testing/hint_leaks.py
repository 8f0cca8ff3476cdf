"""Find hints that reach someone who has not taken them. A search for the whole code would miss these."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import Any

from sqlalchemy import Connection, select

from codemojex.play.people.pseudonyms import is_pseudonym
from codemojex.store.schema import hints
from codemojex.testing.facts import StoredGame

# In every language, a hint is a line that starts with this icon and a space. The icon is also a symbol of one theme,
# so it is not captured. A board joins several hints with the separator.
_HINT_LINE_PATTERN = re.compile(r"^💡 (.*)", re.MULTILINE)
_SEPARATOR = " · "


class HintLeakScan:
    """Compares the hints in messages and snapshots with those that their recipient has taken."""

    def __init__(self) -> None:
        # Entries are never removed, because retention drops rows that earlier messages refer to.
        self._takers: dict[tuple[str, int | None], set[tuple[int, datetime]]] = {}

    def refresh(self, tx: Connection) -> None:
        """Load the hints from the database. Call this after the output arrives and before checking it."""
        for player_id, symbol, position, asked_at in tx.execute(
            select(hints.c.player_id, hints.c.symbol, hints.c.position, hints.c.asked_at)
        ):
            for known_position in (position, None):
                self._takers.setdefault((symbol, known_position), set()).add((player_id, asked_at))

    def in_message(
        self, game: StoredGame, chat_id: int | None, text: str, at: datetime | None = None
    ) -> Iterator[str]:
        """Yield the hints in a text that are true of the game's secret, but were not taken by this chat's player.

        Args:
            at: when the text was sent. A hint that was taken later counts as untaken.
        """
        parts = [part for line in _HINT_LINE_PATTERN.findall(text) for part in line.split(_SEPARATOR)]
        if not parts:
            return iter(())
        shown_hints = [
            (symbol, position)
            for position, symbol in enumerate(game.secret, 1)
            if any(symbol in part and re.search(rf"\b{position}\b", part) for part in parts)
        ]
        return self._untaken(chat_id, shown_hints, at)

    def in_snapshot(
        self, player_id: int, snapshot: dict[str, Any], at: datetime | None = None
    ) -> Iterator[str]:
        """Yield the hints in a game's snapshot that its recipient had not taken when it arrived."""
        symbols = snapshot.get("hints", [])
        positions = [*snapshot.get("hint_positions", []), *[None] * len(symbols)]
        return self._untaken(player_id, zip(symbols, positions, strict=False), at)

    def taken_symbols(self, game: StoredGame, player_id: int, at: datetime) -> list[str]:
        """Return the symbols of a game's secret that hints had revealed to a player by that time."""
        spots = enumerate(game.secret, 1)
        return [symbol for position, symbol in spots if self._has_taken(player_id, (symbol, position), at)]

    def _untaken(
        self, recipient_id: int | None, shown_hints: Iterable[tuple[str, int | None]], at: datetime | None
    ) -> Iterator[str]:
        for symbol, position in shown_hints:
            if (
                recipient_id is None
                or recipient_id < 0
                or not self._has_taken(recipient_id, (symbol, position), at)
            ):
                yield f"an untaken hint: {symbol} at position {position}"

    def _has_taken(self, player_id: int, hint: tuple[str, int | None], at: datetime | None) -> bool:
        # A forgotten player's hints belong to a pseudonym, which cannot be traced to the recipient.
        return any(
            (taker == player_id or is_pseudonym(taker)) and (at is None or asked_at <= at)
            for taker, asked_at in self._takers.get(hint, ())
        )
