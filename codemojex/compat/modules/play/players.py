"""Backward-compatible alias that keeps ``codemojex.play.players`` importable."""

from codemojex.compat.transactions import awaitable_in_async
from codemojex.play.people import players
from codemojex.play.people.players import Person, Player

__all__ = ["Person", "Player", "is_known", "seen"]

is_known = awaitable_in_async(players.is_known)
seen = awaitable_in_async(players.upsert_player)
