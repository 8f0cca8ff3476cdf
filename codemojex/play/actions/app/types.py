"""Values that the Mini App passes to its actions or finds in their results."""

from codemojex.game.notes import Notes
from codemojex.play.actions.app.games import Entered, EntryStatus
from codemojex.play.actions.app.guesses import AppGuess
from codemojex.play.actions.app.views import AppSession, AppStats, DailyState
from codemojex.play.admission.guesses import Receipt
from codemojex.play.context.rate_limits import Refusal
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.views.app.versions import Version
from codemojex.play.views.snapshots import (
    DailyResult,
    Duel,
    Ending,
    FeedGuess,
    GameKind,
    GameSnapshot,
    OwnGuess,
    PlayerRow,
    RatingChange,
    Rival,
    RoomMember,
    RoomSnapshot,
    VoteCount,
)

__all__ = [
    "AppGuess",
    "AppSession",
    "AppStats",
    "DailyResult",
    "DailyState",
    "Duel",
    "Ending",
    "Entered",
    "EntryStatus",
    "FeedGuess",
    "GameKind",
    "GameSnapshot",
    "Notes",
    "OwnGuess",
    "PlayerRow",
    "RatingChange",
    "Receipt",
    "Refusal",
    "Rival",
    "RoomMember",
    "RoomSnapshot",
    "Version",
    "VoteCount",
    "Wishes",
]
