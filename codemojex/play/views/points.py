"""Read a points leaderboard."""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import ColumnElement, Connection, bindparam, func, select

from codemojex.play.people.players import full_name
from codemojex.play.results.periods import GLOBAL_SCOPE
from codemojex.play.views.leaderboards import MAX_RANK, TOP_SIZE, Period, period_key
from codemojex.store.schema import AnyRow, players, points


@dataclass(frozen=True, slots=True)
class PointsRow:
    """One player on a points leaderboard.

    Attributes:
        rank: 1-based, by points and then player id. `MAX_RANK` + 1 stands for every later rank.
        name: unescaped; None if the player has not agreed to be named on the global leaderboard.
    """

    rank: int
    player_id: int
    name: str | None
    points: int
    wins: int


@dataclass(frozen=True, slots=True)
class PointsBoard:
    """The top ten, and in ``mine`` the viewer's row if it is outside the top ten."""

    rows: tuple[PointsRow, ...]
    mine: PointsRow | None = None


def points_board(tx: Connection, scope: int, period: Period, today: str, viewer_id: int) -> PointsBoard:
    """Return the leaderboard for ``scope``, which is a group's chat id or `GLOBAL_SCOPE`, without banned players."""
    params = {"scope": scope, "period": period_key(period, today)}

    def as_row(row: AnyRow, rank: int) -> PointsRow:
        shows_name = scope != GLOBAL_SCOPE or row.named or row.player_id == viewer_id
        name = full_name(row.first_name, row.last_name) if shows_name else None
        return PointsRow(rank, row.player_id, name, row.points, row.wins)

    top_rows = tuple(as_row(row, rank) for rank, row in enumerate(tx.execute(_SELECT_TOP_PLAYERS, params), 1))
    if len(top_rows) < TOP_SIZE or any(row.player_id == viewer_id for row in top_rows):
        return PointsBoard(top_rows)
    viewer_row = tx.execute(_SELECT_VIEWER_ROW, params | {"player": viewer_id}).one_or_none()
    if viewer_row is None:
        return PointsBoard(top_rows)
    ahead_count = tx.execute(
        _COUNT_AHEAD, params | {"player": viewer_id, "points": viewer_row.points, "max_rows": MAX_RANK}
    ).scalar_one()
    return PointsBoard(top_rows, as_row(viewer_row, min(ahead_count, MAX_RANK) + 1))


_BANNED_PLAYER_IDS = select(players.c.id).where(players.c.banned_at.is_not(None)).correlate(None)
_SELECT_LISTED_PLAYERS = select(points.c.player_id).where(
    points.c.scope == bindparam("scope"),
    points.c.period == bindparam("period"),
    points.c.player_id.not_in(_BANNED_PLAYER_IDS),
)
_SELECT_ROWS = (
    _SELECT_LISTED_PLAYERS.add_columns(
        points.c.points, points.c.wins, players.c.first_name, players.c.last_name, players.c.named
    )
    .join(players, players.c.id == points.c.player_id)
    .where(points.c.points > 0)
)
_SELECT_TOP_PLAYERS = _SELECT_ROWS.order_by(points.c.points.desc(), points.c.player_id).limit(TOP_SIZE)
_SELECT_VIEWER_ROW = _SELECT_ROWS.where(points.c.player_id == bindparam("player"))


def _count(*conditions: ColumnElement[bool]) -> ColumnElement[int]:
    rows = _SELECT_LISTED_PLAYERS.where(*conditions).limit(bindparam("max_rows")).subquery()
    return select(func.count()).select_from(rows).scalar_subquery()


# Use two index range scans; a single OR would scan the whole leaderboard.
_COUNT_AHEAD = select(
    _count(points.c.points > bindparam("points"))
    + _count(points.c.points == bindparam("points"), points.c.player_id < bindparam("player"))
)
