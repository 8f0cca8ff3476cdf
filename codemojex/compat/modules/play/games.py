"""Backward-compatible alias that keeps ``codemojex.play.games`` importable."""

from codemojex.compat.transactions import awaitable_in_async
from codemojex.play.rooms import games
from codemojex.play.rooms.games import EndReason as Cause
from codemojex.play.rooms.games import GameOptions, GameState, GameView

__all__ = ["Cause", "GameOptions", "GameState", "GameView", "game", "latest", "open_game", "running"]

game = awaitable_in_async(games.game)
latest = awaitable_in_async(games.last_closed_game)
open_game = awaitable_in_async(games.open_game)
running = awaitable_in_async(games.find_open_game)
