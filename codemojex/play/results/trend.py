"""A player's rating trend: the net change over their last ten rated games, including games deleted since."""

from __future__ import annotations

from collections.abc import Collection

from sqlalchemy import Connection, FromClause, Subquery, bindparam, delete, func, select, tuple_, union_all

from codemojex.store.schema import AnySelect, finishes, rating_changes
from codemojex.store.statements import in_list

TREND_GAME_COUNT = 10


def load_trend(tx: Connection, player_id: int) -> int:
    """Return a player's trend, or 0 if they have no rated game."""
    return int(tx.execute(_SELECT_TREND, {"player": player_id}).scalar_one())


def preserve(tx: Connection, game_ids: Collection[int], player_ids: Collection[int]) -> None:
    """Save each player's latest `TREND_GAME_COUNT` rating changes from results that are about to be deleted."""
    tx.execute(_SAVE_CHANGES, {"games": game_ids, "players": player_ids})
    tx.execute(_TRIM_CHANGES, {"players": player_ids})


def _rating_changes_query(source: FromClause) -> AnySelect:
    return select(*(source.c[column.name] for column in rating_changes.c)).where(source.c.moved.is_not(None))


def _latest_changes(source: FromClause) -> Subquery:
    own_changes = _rating_changes_query(source).where(source.c.player_id == bindparam("player"))
    return (
        own_changes.order_by(source.c.closed_at.desc(), source.c.game_id.desc())
        .limit(TREND_GAME_COUNT)
        .subquery()
    )


_recent_changes = _latest_changes(
    union_all(select(_latest_changes(finishes)), select(_latest_changes(rating_changes))).subquery()
)
_SELECT_TREND = select(func.coalesce(func.sum(_recent_changes.c.moved), 0))
_SAVE_CHANGES = rating_changes.insert().from_select(
    list(rating_changes.c),
    _rating_changes_query(finishes).where(
        in_list(finishes.c.game_id, "games"), in_list(finishes.c.player_id, "players")
    ),
)
_saved_change, _other_change = rating_changes.c, rating_changes.alias().c
_newer_count = select(func.count()).where(
    _other_change.player_id == _saved_change.player_id,
    tuple_(_other_change.closed_at, _other_change.game_id)
    > tuple_(_saved_change.closed_at, _saved_change.game_id),
)
_TRIM_CHANGES = delete(rating_changes).where(
    in_list(_saved_change.player_id, "players"), _newer_count.scalar_subquery() >= TREND_GAME_COUNT
)
