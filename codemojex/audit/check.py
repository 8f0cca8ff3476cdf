"""The `Check` class, helpers for building check queries, and the filters for incremental audits.

An incremental audit stores a checkpoint, the time before which all rows were consistent, and checks what may have
changed since then. Checking a fixed number of recent days instead could skip rows that were never checked. Unique and
foreign keys are checked too, because a restored database may lack them.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from sqlalchemy import (
    BindParameter,
    ColumnElement,
    Connection,
    bindparam,
    exists,
    func,
    or_,
    select,
    union,
)

from codemojex.play.outbox.outbox import PENDING
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.predicates import IS_OPEN, is_waiting
from codemojex.store.schema import (
    IS_ENDING,
    AnySelect,
    deployment,
    finishes,
    games,
    guesses,
    hints,
    notices,
    pins,
    players,
    points,
    rooms,
    seasons,
    sums,
    totals,
    updates,
)
from codemojex.store.statements import in_list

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
    """

    name: str
    promise: str
    query: AnySelect


SINCE_DAY: BindParameter[str] = bindparam("since_day")
SINCE_GUESS: BindParameter[str] = bindparam("since_guess")
"""SINCE_DAY is the first day whose puzzle is checked. SINCE_GUESS is the last guess id before the checkpoint."""

_FULL_AUDIT_PARAMETERS = {"since_day": "", "since_guess": ""}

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
        **_FULL_AUDIT_PARAMETERS,
        **times,
        "overdue_day": (now - _MAX_DAY_LENGTH).date().isoformat(),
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


_SINCE: BindParameter[datetime] = bindparam("since")
_changed_players = select(guesses.c.player_id).where(in_list(guesses.c.game_id, "games"))
# The filters of an incremental audit, keyed by the column that a check selects. Other checks run unfiltered, because
# they cover small tables or only pending rows. Retention does not record when it summarized a game, so players with a
# row in `sums` are checked every time.
_CHANGE_FILTERS: dict[ColumnElement[Any], ColumnElement[bool]] = {
    guesses.c.id: in_list(guesses.c.game_id, "games"),
    games.c.id: in_list(games.c.id, "games"),
    notices.c.id: in_list(notices.c.id, "notices"),
    updates.c.update_id: updates.c.seen_at >= _SINCE,
    finishes.c.player_id: in_list(finishes.c.game_id, "games"),
    seasons.c.player_id: seasons.c.player_id.in_(union(_changed_players, select(sums.c.player_id))),
    **{table.c.player_id: table.c.player_id.in_(_changed_players) for table in (points, totals)},
    **{table.c.game_id: in_list(table.c.game_id, "games") for table in (finishes, pins, hints)},
}


def only_changed(query: AnySelect, column: ColumnElement[Any]) -> AnySelect:
    """Restrict a query to rows that may have changed since the last clean audit.

    The result also needs the parameters from `find_changes`.

    Args:
        column: the column that the query selects or counts.
    """
    condition = _CHANGE_FILTERS.get(column)
    return query if condition is None else query.where(condition)


def find_changes(tx: Connection, since: datetime) -> dict[str, Any]:
    """Return the bind parameters of an incremental audit. ``games`` and ``notices`` are the ids to check.

    A closed game normally stops changing once all its notices are delivered. It is checked again if it gets a new guess
    or notice, or if one of its players is forgotten.
    """
    params: dict[str, Any] = {"since": since}
    params["since_guess"] = tx.execute(_SELECT_LAST_GUESS_ID, params).scalar() or ""
    params["since_notice"] = tx.execute(_SELECT_LAST_NOTICE_ID, params).scalar() or ""
    changed_notices = tx.execute(_SELECT_CHANGED_NOTICES, params).all()
    params["notices"] = [row.id for row in changed_notices]
    notice_games = {row.game_id for row in changed_notices if row.game_id is not None}
    params["games"] = sorted(notice_games.union(tx.execute(_SELECT_CHANGED_GAMES, params).scalars()))
    params["since_day"] = tx.execute(_SELECT_FIRST_CHANGED_DAY, params).scalar_one()
    return params


_since_notice: BindParameter[str] = bindparam("since_notice")
# Ids sort by creation time, so scanning backward from the newest id reads only the rows created since the checkpoint.
_SELECT_LAST_GUESS_ID = (
    select(guesses.c.id).where(guesses.c.admitted_at < _SINCE).order_by(guesses.c.id.desc()).limit(1)
)
_SELECT_LAST_NOTICE_ID = (
    select(notices.c.id).where(notices.c.created_at < _SINCE).order_by(notices.c.id.desc()).limit(1)
)
_notice_ids = select(notices.c.id, notices.c.game_id)
_SELECT_CHANGED_NOTICES = union(_notice_ids.where(notices.c.id > _since_notice), _notice_ids.where(PENDING))
_SELECT_CHANGED_GAMES = union(
    select(games.c.id).where(
        or_(games.c.state == IS_OPEN, games.c.closed_at.is_(None), games.c.closed_at >= _SINCE)
    ),
    select(games.c.id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(rooms.c.day > "", IS_ENDING | (rooms.c.results_at >= _SINCE)),
    select(guesses.c.game_id).where(guesses.c.id > SINCE_GUESS),
    select(guesses.c.game_id).where(is_waiting()),
    # Forgetting a player creates a new pseudonym row in `players`.
    select(guesses.c.game_id)
    .join(players, players.c.id == guesses.c.player_id)
    .where(players.c.id < MIN_CHAT_ID, players.c.created_at >= _SINCE),
)
# If no daily has changed, fall back to "9", which sorts after every date and so matches no day.
_SELECT_FIRST_CHANGED_DAY = (
    select(func.coalesce(func.min(rooms.c.day), "9"))
    .join(games, games.c.room_id == rooms.c.id)
    .where(in_list(games.c.id, "games"))
)
