"""The `Check` class, and helpers for building check queries."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from sqlalchemy import (
    BindParameter,
    ColumnElement,
    bindparam,
    exists,
    select,
)

from codemojex.audit.slices import Scope
from codemojex.game.deadlines import MAX_WAIT
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import (
    AnySelect,
    deployment,
    games,
    guesses,
    notices,
    rooms,
)

# How long work may stay pending before the audit reports it. This is far longer than the sweep needs to recover it,
# even with retries.
GRACE_PERIOD = timedelta(minutes=10)

# Longer than a day in any time zone plus the grace period, because the audit does not know DAILY_TZ.
_MAX_DAY_LENGTH = timedelta(hours=50)


@dataclass(frozen=True, slots=True)
class Check:
    """An invariant of the database, with a query that selects the ids of the rows that violate it.

    The query takes its bind parameters from `parameters`.

    The query must have no ORDER BY, or SQLite would scan the whole table by id instead of using a small index.

    Attributes:
        sliced_by: the column by which the audit splits the query into slices, if not the selected one; see `slices`.
            If it is a scope, the query runs unchanged for each slice of that scope.
        enforced_by: a unique constraint that makes the check unnecessary. A restored database may lack it.
    """

    name: str
    promise: str
    query: AnySelect
    sliced_by: ColumnElement[Any] | Scope | None = None
    enforced_by: str | None = None


SINCE_DAY: BindParameter[str] = bindparam("since_day")
"""The first day whose puzzle is checked."""

_TIME_OFFSETS: dict[str, timedelta] = {}


def ago(span: timedelta) -> BindParameter[datetime]:
    """Return a bind parameter for the audit's time minus ``span``.

    Call this at import time, so that the parameter is registered before `parameters` runs.
    """
    name = f"time_{len(_TIME_OFFSETS)}"
    _TIME_OFFSETS[name] = span
    return bindparam(name)


_OVERDUE_BEFORE = ago(GRACE_PERIOD)


def parameters(now: datetime, paused: Collection[int] = ()) -> dict[str, Any]:
    """Return the bind parameters of the checks: times relative to ``now``, and the paused players."""
    times = {name: now - span for name, span in _TIME_OFFSETS.items()}
    return {
        **times,
        "overdue_day": (now - _MAX_DAY_LENGTH - MAX_WAIT).date().isoformat(),
        "paused": paused,
    }


def is_overdue(time: ColumnElement[datetime | None]) -> ColumnElement[bool]:
    """Return SQL that is true if ``time`` is so old that the sweep should have handled the row."""
    return time < _OVERDUE_BEFORE


def has_duplicate(*columns: ColumnElement[object]) -> ColumnElement[bool]:
    """Return SQL that is true if another guess has the same values in these columns."""
    other = guesses.alias("other")
    return exists().where(
        other.c.id != guesses.c.id, *(other.c[str(column.key)] == column for column in columns)
    )


def has_other_open_game() -> ColumnElement[bool]:
    """Return SQL that is true if another game is open in the same room."""
    other = games.alias("other")
    return exists().where(
        other.c.room_id == games.c.room_id, other.c.state == IS_OPEN, other.c.id != games.c.id
    )


def is_not_forgotten(player_id: ColumnElement[int]) -> ColumnElement[bool]:
    """Return SQL that is true if an id is not a pseudonym.

    Adding zero keeps SQLite from starting an index scan at this bound instead of at the start of the slice.
    """
    return player_id + 0 > 0


def is_daily() -> ColumnElement[bool]:
    """Return SQL that is true if the game is a daily puzzle."""
    return exists().where(rooms.c.id == games.c.room_id, rooms.c.kind == RoomKind.DAILY)


def guesses_where(*conditions: ColumnElement[bool]) -> AnySelect:
    """Select the ids of the matching guesses."""
    return select(guesses.c.id).where(*conditions)


def guesses_with_games_where(*conditions: ColumnElement[bool]) -> AnySelect:
    """Select the ids of the matching guesses, joined to `games` so that conditions can use both tables."""
    return guesses_where(*conditions).join(games, games.c.id == guesses.c.game_id)


def games_where(*conditions: ColumnElement[bool]) -> AnySelect:
    """Select the ids of the matching games."""
    return select(games.c.id).where(*conditions)


def notices_where(*conditions: ColumnElement[bool]) -> AnySelect:
    """Select the ids of the matching notices."""
    return select(notices.c.id).where(*conditions)


def is_day_retained(day: ColumnElement[Any]) -> ColumnElement[bool]:
    """Return SQL that is true if retention has deleted no games from this day; see upkeep/queries/retention.py."""
    return ~exists().where(deployment.c.days_since > day)


def is_notice_retained() -> ColumnElement[bool]:
    """Return SQL that is true if retention cannot have deleted the guess's notice yet."""
    return ~exists().where(deployment.c.notices_since > guesses.c.scored_at)
