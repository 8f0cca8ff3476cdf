"""Record what each player has typed and tapped, because showing players their own input is not a leak."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from datetime import datetime
from typing import Any

from codemojex.play.outbox.buttons import ButtonAction, read_tap
from codemojex.testing.facts import StoredGame


class OwnInput:
    """The players' messages and button presses, each with the time at which the bot received it."""

    def __init__(self) -> None:
        self._inputs: dict[int, list[tuple[datetime, str]]] = defaultdict(list)

    def record(self, update: dict[str, Any], at: datetime) -> None:
        """Record an update's text or callback data. A test may have injected the update, so any field may be wrong."""
        match update.get("message") or update.get("edited_message") or update.get("callback_query"):
            case {"from": {"id": int(id)}, "text": str(text)} | {"from": {"id": int(id)}, "data": str(text)}:
                self._inputs[id].append((at, text))

    def texts(self, player_id: int, before: datetime) -> list[str]:
        """Return a player's messages, and the callback data of the buttons that they pressed."""
        return [text for at, text in self._inputs[player_id] if at <= before]

    def may_have_composed_secret(
        self, player_id: int, game: StoredGame, hinted_symbols: Collection[str], before: datetime
    ) -> bool:
        """Return whether the player has supplied enough symbols for their draft to equal the game's secret."""
        texts = [text for at, text in self._inputs[player_id] if game.opened_at <= at <= before]
        keys = {tap.key for tap in map(read_tap, texts) if tap is not None and tap.game_id == game.id}
        tapped_symbols = [symbol for index, symbol in enumerate(game.keyboard) if index in keys]
        missing_symbols = set(game.secret).difference(tapped_symbols, hinted_symbols)
        pin_count = sum(text.lower().startswith("/pin") for text in texts)
        return len(missing_symbols) <= pin_count or ButtonAction.LAST in keys
