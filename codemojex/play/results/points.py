"""Add finished games to the points leaderboards and to each player's totals.

A game counts for the local day, ISO week and month in which it was closed, and a daily for its own day. A game that
was given up earns no points: otherwise one good guess and `/giveup`, repeated, would beat playing to the end.

A daily is settled after midnight, but counts as soon as a player finishes it. Until settlement, its points are in the
column `unsettled_points`. A day has one daily, so the day's row records how much to take out of the week, month and
all-time rows again.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from datetime import datetime, timedelta
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import (
    Connection,
    Table,
    and_,
    bindparam,
    case,
    delete,
    or_,
    select,
)

from codemojex.game.calendar import local_day
from codemojex.play.results.periods import GLOBAL_SCOPE, periods_of, week_of
from codemojex.play.rooms.games import EndReason
from codemojex.store.schema import points, totals
from codemojex.store.statements import in_list, rows_from_json, upsert_rows


class Result(NamedTuple):
    """One player's result in a closed game.

    Attributes:
        group_id: the group chat in which it was played, if any.
        score: the value of the best guess less the cost of hints.
        day: the day of a daily, as YYYY-MM-DD.
    """

    player_id: int
    group_id: int | None
    closed_at: datetime
    reason: str
    score: int
    guesses: int
    won: bool
    cracked: bool
    day: str | None = None

    @property
    def points(self) -> int:
        """The points earned."""
        return 0 if self.reason == EndReason.GAVE_UP else self.score


class _Increments:
    """Increments to the rows of a table, written in one statement."""

    def __init__(self, table: Table) -> None:
        self._table = table
        self._key_names = table.primary_key.columns.keys()
        self._zeros = dict.fromkeys(table.c.keys(), 0)
        self._rows: dict[tuple[Any, ...], dict[str, Any]] = {}

    def add_to(self, key: tuple[Any, ...], increments: Mapping[str, int]) -> dict[str, Any]:
        """Add ``increments``, by column name, to the row with this primary key, and return that row."""
        if (row := self._rows.get(key)) is None:
            row = self._rows[key] = {**self._zeros, **increments}
            row.update(zip(self._key_names, key, strict=True))
        else:
            for name, increment in increments.items():
                row[name] += increment
        return row

    def write(self, tx: Connection) -> None:
        """Apply the increments."""
        # Sorted, so that concurrent transactions lock rows in the same order.
        if rows := [self._rows[key] for key in sorted(self._rows)]:
            tx.execute(_upsert_sums(tx.dialect.name, self._table), {"rows": rows})


class _BoardChanges(_Increments):
    """Increments to the points leaderboards."""

    def __init__(self) -> None:
        super().__init__(points)

    def add(
        self, periods: Iterable[str], player_id: int, scope: int = GLOBAL_SCOPE, **increments: int
    ) -> None:
        """Add ``increments``, by column name, to a player's row in each of these periods."""
        for period in periods:
            self.add_to((scope, period, player_id), increments)


def add_unsettled(tx: Connection, daily_points: Mapping[tuple[str, int], int]) -> None:
    """Add the points of finished dailies to the leaderboards. Call this once for each result, while its daily is open.

    Args:
        daily_points: the points by day and player id. Forgotten players are skipped.
    """
    changes = _BoardChanges()
    for (day, player_id), earned_points in daily_points.items():
        if player_id > 0 and earned_points:
            changes.add(periods_of(day), player_id, unsettled_points=earned_points)
    changes.write(tx)


def record(tx: Connection, results: Iterable[Result], tz: str) -> None:
    """Add results to the leaderboards and totals, with days in the time zone ``tz``.

    The statement that adds the result of a daily also removes its unsettled points.
    """
    results = list(results)
    unsettled_points = _lock_unsettled_points(tx, [result for result in results if result.day is not None])
    changes = _BoardChanges()
    player_totals = _Increments(totals)
    for result in results:
        increments = {"points": result.points, "wins": int(result.won), "games": 1}
        periods = periods_of(result.day or local_day(result.closed_at, tz))
        early_points = unsettled_points.get((result.day, result.player_id), 0)
        changes.add(periods, result.player_id, **increments, unsettled_points=-early_points)
        if result.group_id is not None:
            changes.add(periods, result.player_id, result.group_id, **increments)
        increments |= {"cracks": int(result.cracked), "guesses": result.guesses}
        total = player_totals.add_to((result.player_id,), increments)
        total["best"] = max(total["best"], result.points)
    changes.write(tx)
    player_totals.write(tx)


def _lock_unsettled_points(tx: Connection, results: Collection[Result]) -> dict[tuple[str | None, int], int]:
    """Return the unsettled points of these results of dailies, by day and player id."""
    # Sorted, so that concurrent transactions lock rows in the same order.
    keys = [
        {"day": day, "player_id": id} for day, id in sorted((each.day, each.player_id) for each in results)
    ]
    rows = tx.execute(_lock_day_rows(tx.dialect.name), {"keys": keys}) if keys else ()
    return {(day, player_id): unsettled_points or 0 for day, player_id, unsettled_points in rows}


def expire(tx: Connection, player_ids: Collection[int], before: datetime) -> None:
    """Delete these players' daily and weekly points from before ``before``, which no command shows any more."""
    day = (before - timedelta(days=1)).date().isoformat()  # one extra day allows for every time zone
    tx.execute(_DELETE_EXPIRED_POINTS, {"players": player_ids, "day": day, "week": week_of(day)})


@cache
def _upsert_sums(dialect: str, table: Table) -> Any:
    row = rows_from_json(dialect, "rows", **{column.name: column.type for column in table.c})
    insert = upsert_rows(dialect, table, row)
    new_row = insert.excluded
    merged_values = {
        column.name: column + new_row[column.name] for column in table.c if not column.primary_key
    }
    if table is totals:
        merged_values["best"] = case((new_row.best > totals.c.best, new_row.best), else_=totals.c.best)
    return insert.on_conflict_do_update(index_elements=list(table.primary_key.columns), set_=merged_values)


@cache
def _lock_day_rows(dialect: str) -> Any:
    """Build a query with one key lookup per row. Given a list of players, PostgreSQL may scan the whole day instead."""
    key = rows_from_json(dialect, "keys", day=points.c.period.type, player_id=points.c.player_id.type)
    lookup = select(points.c.unsettled_points).where(
        points.c.scope == GLOBAL_SCOPE, points.c.period == key["day"], points.c.player_id == key["player_id"]
    )
    return select(*key.values(), lookup.with_for_update(of=points).scalar_subquery())


_DELETE_EXPIRED_POINTS = delete(points).where(
    in_list(points.c.player_id, "players"),
    points.c.unsettled_points == 0,  # `record` still needs the others
    or_(
        and_(points.c.period.like("____-__-__"), points.c.period < bindparam("day")),
        and_(points.c.period.like("____-W__"), points.c.period < bindparam("week")),
    ),
)
