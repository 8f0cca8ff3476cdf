"""Re-exports of the argument and result types of the Mini App's actions."""

from codemojex.game.notes import Notes
from codemojex.play.actions.miniapp.games import Entered
from codemojex.play.rooms.rivalries import Standing
from codemojex.play.views.miniapp.snapshots import (
    DailyResult,
    Duel,
    Ending,
    GameSnapshot,
    Rival,
    RoomSnapshot,
)
from codemojex.play.views.miniapp.versions import Version

__all__ = [
    "DailyResult",
    "Duel",
    "Ending",
    "Entered",
    "GameSnapshot",
    "Notes",
    "Rival",
    "RoomSnapshot",
    "Standing",
    "Version",
]
