"""Add finished games to the points leaderboards and to each player's totals.

A game counts for the local day, ISO week and month in which it was closed. A game that was given up earns no points:
otherwise one good guess and `/giveup`, repeated, would beat playing to the end.

Settlement adds its results immediately. Version 0.1.0 does not know these tables, so results that it writes during a
rolling upgrade keep `finishes.counted` false until the sweep calls `catch_up`.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable
from datetime import datetime, timedelta
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import Connection, Table, and_, bindparam, case, delete, or_, select, true, update

from codemojex.game.calendar import local_day
from codemojex.play.results.periods import GLOBAL_SCOPE, GROUP_ROOM_KINDS, periods_of, week_of
from codemojex.play.rooms.games import EndReason
from codemojex.store.schema import UNCOUNTED, finishes, games, points, rooms, totals
from codemojex.store.statements import in_list, pair_in_list, rows_from_json, upsert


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


def record(tx: Connection, results: Iterable[Result], tz: str) -> None:
    """Add results to the leaderboards and totals, with days in the time zone ``tz``."""
    boards: defaultdict[tuple[Any, ...], Counter[str]] = defaultdict(Counter)
    players: defaultdict[tuple[Any, ...], Counter[str]] = defaultdict(Counter)
    for result in results:
        increments = {"points": result.points, "wins": int(result.won), "games": 1}
        for period in periods_of(local_day(result.closed_at, tz)):
            boards[GLOBAL_SCOPE, period, result.player_id].update(increments)
            if result.group_id is not None:
                boards[result.group_id, period, result.player_id].update(increments)
        total = players[result.player_id,]
        total.update(increments, cracks=int(result.cracked), guesses=result.guesses)
        total["best"] = max(total["best"], result.points)
    for table, sums in ((points, boards), (totals, players)):
        names = table.primary_key.columns.keys()
        # Sorted, so that concurrent transactions lock rows in the same order.
        if rows := [dict(zip(names, key, strict=True), **sums[key]) for key in sorted(sums)]:
            tx.execute(_upsert_sums(tx.dialect.name, table), {"rows": rows})


def has_uncounted_results(tx: Connection) -> bool:
    """Return whether `catch_up` has results to count."""
    return tx.execute(_SELECT_ANY_UNCOUNTED).first() is not None


def catch_up(tx: Connection, tz: str, limit: int) -> int:
    """Count up to ``limit`` uncounted results and return how many. Safe to run from several processes at once."""
    rows = tx.execute(_SELECT_UNCOUNTED_RESULTS, {"limit": limit}).all()
    tx.execute(_MARK_COUNTED, {"keys": [(row.game_id, row.player_id) for row in rows]})
    # Forgotten players have negative ids and appear on no leaderboard.
    record(tx, (Result(*row[1:]) for row in rows if row.player_id > 0), tz)
    return len(rows)


def expire(tx: Connection, player_ids: Collection[int], before: datetime) -> None:
    """Delete these players' daily and weekly points from before ``before``, which no command shows any more."""
    day = (before - timedelta(days=1)).date().isoformat()  # one extra day allows for every time zone
    tx.execute(_DELETE_EXPIRED_POINTS, {"players": player_ids, "day": day, "week": week_of(day)})


@cache
def _upsert_sums(dialect: str, table: Table) -> Any:
    row = rows_from_json(dialect, "rows", **{column.name: column.type for column in table.c})
    # Without a WHERE clause, SQLite parses ON CONFLICT as a join condition.
    insert = upsert(dialect, table).from_select(list(row), select(*row.values()).where(true()))
    new_row = insert.excluded
    merged_values = {
        column.name: column + new_row[column.name] for column in table.c if not column.primary_key
    }
    if table is totals:
        merged_values["best"] = case((new_row.best > totals.c.best, new_row.best), else_=totals.c.best)
    return insert.on_conflict_do_update(index_elements=list(table.primary_key.columns), set_=merged_values)


_SELECT_ANY_UNCOUNTED = select(finishes.c.game_id).where(UNCOUNTED).limit(1)
_SELECT_UNCOUNTED_RESULTS = (
    select(
        finishes.c.game_id, finishes.c.player_id, case((rooms.c.kind.in_(GROUP_ROOM_KINDS), rooms.c.chat_id))
    )
    .add_columns(finishes.c.closed_at, games.c.closed_reason, finishes.c.points)
    .add_columns(finishes.c.guesses, finishes.c.won, finishes.c.cracked)
    .join_from(finishes, games, games.c.id == finishes.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(UNCOUNTED)
    .limit(bindparam("limit"))
    .with_for_update(of=finishes, skip_locked=True)
)
_MARK_COUNTED = (
    update(finishes)
    .where(pair_in_list(finishes.c.game_id, finishes.c.player_id, "keys"))
    .values(counted=True)
)
_DELETE_EXPIRED_POINTS = delete(points).where(
    in_list(points.c.player_id, "players"),
    or_(
        and_(points.c.period.like("____-__-__"), points.c.period < bindparam("day")),
        and_(points.c.period.like("____-W__"), points.c.period < bindparam("week")),
    ),
)
