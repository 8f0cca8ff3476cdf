"""Read a points leaderboard.

Two indexes hold its order: one of all rows by settled points, and one of the rows that also have unsettled points, by
the sum of both. Each query reads a bounded range of each.
"""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import ColumnElement, Connection, Subquery, bindparam, func, select, union

from codemojex.play.people.players import full_name
from codemojex.play.results.periods import GLOBAL_SCOPE
from codemojex.play.views.leaderboards import BANNED_PLAYER_IDS, MAX_RANK, TOP_SIZE, Period, period_key
from codemojex.store.schema import CURRENT_POINTS, HAS_UNSETTLED_POINTS, AnyRow, AnySelect, players, points


@dataclass(frozen=True, slots=True)
class PointsRow:
    """One player on a points leaderboard.

    Attributes:
        rank: 1-based, and ties share a rank, as in 1, 2, 2, 4. `MAX_RANK` + 1 stands for every later rank.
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

    leaders = tx.execute(_SELECT_TOP_PLAYERS, params).all()
    top_rows = tuple(as_row(row, 1 + sum(other.points > row.points for other in leaders)) for row in leaders)
    if len(top_rows) < TOP_SIZE or any(row.player_id == viewer_id for row in top_rows):
        return PointsBoard(top_rows)
    viewer_row = tx.execute(_SELECT_VIEWER_ROW, params | {"player": viewer_id}).one_or_none()
    if viewer_row is None:
        return PointsBoard(top_rows)
    ahead_count = tx.execute(
        _COUNT_AHEAD, params | {"points": viewer_row.points, "max_rows": MAX_RANK}
    ).scalar_one()
    return PointsBoard(top_rows, as_row(viewer_row, min(ahead_count, MAX_RANK) + 1))


_SELECT_LISTED_PLAYERS = select(points.c.player_id).where(
    points.c.scope == bindparam("scope"),
    points.c.period == bindparam("period"),
    points.c.player_id.not_in(BANNED_PLAYER_IDS),
)
_SELECT_UNSETTLED_PLAYERS = _SELECT_LISTED_PLAYERS.where(HAS_UNSETTLED_POINTS)
_SELECT_ROWS = (
    _SELECT_LISTED_PLAYERS.add_columns(CURRENT_POINTS.label("points"), points.c.wins)
    .add_columns(players.c.first_name, players.c.last_name, players.c.named)
    .join(players, players.c.id == points.c.player_id)
)
_SELECT_VIEWER_ROW = _SELECT_ROWS.where(points.c.player_id == bindparam("player"), CURRENT_POINTS > 0)


def _select_top_players() -> AnySelect:
    """Build the query for the top ten.

    Unsettled points only move a player up, so each of the ten is also among the first ten of one of the indexes.
    """
    settled_rows = _SELECT_ROWS.where(points.c.points > 0).order_by(
        points.c.points.desc(), points.c.player_id
    )
    unsettled_rows = _SELECT_ROWS.where(HAS_UNSETTLED_POINTS).order_by(
        CURRENT_POINTS.desc(), points.c.player_id
    )
    rows = union(
        *(select(query.limit(TOP_SIZE).subquery()) for query in (settled_rows, unsettled_rows))
    ).subquery()
    return select(rows).order_by(rows.c.points.desc(), rows.c.player_id).limit(TOP_SIZE)


_SELECT_TOP_PLAYERS = _select_top_players()


def _rows_ahead(query: AnySelect, score: ColumnElement[int]) -> Subquery:
    """Return the first rows of ``query`` whose ``score`` is higher than the viewer's."""
    higher_rows = query.where(score > bindparam("points")).order_by(score.desc(), points.c.player_id)
    return higher_rows.limit(bindparam("max_rows")).subquery()


def _select_ahead_count() -> AnySelect:
    """Build the query for the number of players ahead of the viewer, which is exact below ``max_rows``.

    A row with unsettled points is in both indexes and counts only in the second. It is skipped after the limit has been
    applied, so that the scan stays bounded.
    """
    settled_rows = _rows_ahead(_SELECT_LISTED_PLAYERS.add_columns(points.c.unsettled_points), points.c.points)
    settled_count = select(func.count()).where(settled_rows.c.unsettled_points == 0)
    unsettled_count = select(func.count()).select_from(_rows_ahead(_SELECT_UNSETTLED_PLAYERS, CURRENT_POINTS))
    return select(settled_count.scalar_subquery() + unsettled_count.scalar_subquery())


_COUNT_AHEAD = _select_ahead_count()
