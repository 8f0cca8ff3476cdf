"""Which games are unrated, and which unrated results still count in a player's statistics."""

from __future__ import annotations

from sqlalchemy import and_, case, or_

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.par import par_for
from codemojex.play.results.periods import GROUP_ROOM_KINDS
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.schema import AnyRow, finishes, games, rooms

UNRATED_SCOPE = 1
"""The scope in `sums` of deleted results that match `IS_UNRATED_RESULT`. A group's scope is always negative.

They are kept out of the global scope, whose sums must add up to the rated games in `seasons`.
"""


def is_unrated(game: AnyRow) -> bool:
    """Return whether a game is unrated whatever its result.

    In a group, players see each other's guesses. The code of a challenge or a daily can be learned from another player.
    The first level is for learning, and its results are mostly luck.

    Args:
        game: its row, with the ``kind`` of its room.
    """
    return (
        game.kind in (*GROUP_ROOM_KINDS, RoomKind.DAILY)
        or game.challenge_id is not None
        or game.level == Level.FIRST
    )


_PAR = case(
    *(
        (and_(games.c.level == level, games.c.mode == mode), par)
        for level in Level
        for mode in Mode
        if (par := par_for(level, mode)) is not None
    )
)
IS_UNRATED_RESULT = and_(
    finishes.c.moved.is_(None),
    rooms.c.kind.not_in(GROUP_ROOM_KINDS),
    or_(rooms.c.kind.in_([RoomKind.DAILY, RoomKind.LINK]), games.c.level == Level.FIRST, _PAR.is_(None)),
    or_(finishes.c.cracked, rooms.c.kind != RoomKind.DAILY, finishes.c.guesses + finishes.c.hints >= _PAR),
)
"""The condition on `finishes`, `games` and `rooms` for an unrated result that `/stats` counts.

That is the result of a daily, a first-level game, a race in a friends' room, or a game in a mode that has no par, such
as blind mode. A daily that midnight cut short counts as lost only if the player could no longer make par.
"""
