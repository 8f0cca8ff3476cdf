"""Values that the Mini App passes to its actions or finds in their results."""

from codemojex.game.notes import Notes
from codemojex.play.actions.app.games import Entered
from codemojex.play.rooms.rivalries import Standing
from codemojex.play.views.app.versions import Version
from codemojex.play.views.snapshots import DailyResult, Duel, Ending, GameSnapshot, Rival, RoomSnapshot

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
