"""Re-exports of the argument and result types of the Mini App's actions."""

from codemojex.game.notes import Notes
from codemojex.play.actions.miniapp.games import Entered
from codemojex.play.daily.reminders import Reminder
from codemojex.play.daily.streaks import DayState
from codemojex.play.friends.rivalries import RivalStanding
from codemojex.play.views.leaderboards import Leader, LeaderBoard
from codemojex.play.views.miniapp.snapshots import (
    DailyResult,
    Duel,
    Ending,
    GameSnapshot,
    RaceResult,
    Rival,
    RoomSnapshot,
)
from codemojex.play.views.miniapp.versions import Version
from codemojex.play.views.points import PointsBoard, PointsRow

__all__ = [
    "DailyResult",
    "DayState",
    "Duel",
    "Ending",
    "Entered",
    "GameSnapshot",
    "Leader",
    "LeaderBoard",
    "Notes",
    "PointsBoard",
    "PointsRow",
    "RaceResult",
    "Reminder",
    "Rival",
    "RivalStanding",
    "RoomSnapshot",
    "Version",
]
