"""Record the days on which each player finished the daily, and compute their streaks and calendar."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import date, datetime, timedelta
from enum import StrEnum
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import Connection, bindparam, func, select

from codemojex.game.streaks import Run, extend_run
from codemojex.store.merging import merged
from codemojex.store.schema import AnyRow, days, players
from codemojex.store.statements import in_list, rows_from_json, upsert_rows

CALENDAR_WEEKS = 5
"""The number of weeks in a calendar, including the current one."""
_ONE_DAY = timedelta(days=1)
_CALENDAR_SPAN = CALENDAR_WEEKS * 7 * _ONE_DAY


@dataclass(frozen=True, slots=True)
class Streak:
    """The number of consecutive days on which a player finished the daily.

    Attributes:
        days: the length of the current streak; 0 if it is broken.
        best: the length of the longest streak.
    """

    days: int
    best: int


@dataclass(frozen=True, slots=True)
class Finish:
    """A daily that a player has finished.

    Attributes:
        guesses: the number of guesses that it took to crack the code; 0 if it was not cracked.
        run: the player's streak as of that day.
    """

    player_id: int
    guesses: int
    at: datetime
    run: Run

    @property
    def day(self) -> date:
        """The day of the puzzle."""
        return self.run.day


class DayState(StrEnum):
    """The state of a day in the calendar."""

    DONE = "x"
    LOST = "l"
    """Finished without cracking the code."""
    MISSED = "-"
    FROZEN = "*"
    """Missed, but a freeze preserved the whole streak. A miss that shortened it is `MISSED`."""
    OPEN = "o"
    """Today, not finished yet."""


def record(tx: Connection, finishes: Collection[Finish]) -> tuple[list[Finish], list[Finish]]:
    """Store finished dailies and recompute their players' streaks. Idempotent, and days may arrive in any order.

    The caller must have locked the players with `lock_players_for_scoring`.

    Returns:
        The finishes that were new, and all of these players' recent finishes, ordered by player and day.
    """
    first_day = min(finish.day for finish in finishes) - _CALENDAR_SPAN
    params = {"players": {finish.player_id for finish in finishes}, "since": first_day.isoformat()}
    stored_finishes = {
        (finish.player_id, finish.day): finish
        for finish in map(_as_finish, tx.execute(_SELECT_FINISHES_SINCE, params))
    }
    new_finishes = {
        (finish.player_id, finish.day): finish
        for finish in finishes
        if (finish.player_id, finish.day) not in stored_finishes
    }
    all_finishes = _with_streaks([finish for _, finish in sorted((stored_finishes | new_finishes).items())])
    changed_finishes = [
        finish for finish in all_finishes if stored_finishes.get((finish.player_id, finish.day)) != finish
    ]
    if changed_finishes:
        tx.execute(_upsert_days(tx.dialect.name), {"days": [_as_row(finish) for finish in changed_finishes]})
    return [
        finish for finish in changed_finishes if (finish.player_id, finish.day) in new_finishes
    ], all_finishes


def _with_streaks(finishes: Sequence[Finish]) -> list[Finish]:
    """Recompute the streaks of finishes sorted by player and day. Each player's first one is left unchanged."""
    result: list[Finish] = []
    for finish in finishes:
        previous = result[-1] if result and result[-1].player_id == finish.player_id else None
        run = finish.run if previous is None else extend_run(previous.run, finish.day)
        result.append(replace(finish, run=run))
    return result


@merged
def latest_runs(tx: Connection, player_ids: Collection[int]) -> dict[int, Run]:
    """Return each player's latest run, which may have been broken since, in at most one statement."""
    rows = tx.execute(_SELECT_LATEST_RUNS, {"players": player_ids}) if player_ids else ()
    return {row.id: as_run(row) for row in rows if row.day is not None}


def current_length(run: Run | None, today: str) -> int:
    """Return the length of a player's latest run. It is unbroken as long as finishing ``today`` would extend it."""
    return 0 if run is None else run.as_of(date.fromisoformat(today))


class DailyProgress(NamedTuple):
    """A player's current streak, and whether they have finished today's daily."""

    streak: int
    has_finished_today: bool


def load_daily_progress(tx: Connection, player_ids: Collection[int], today: str) -> dict[int, DailyProgress]:
    """Return the progress by player id, in at most one statement."""
    return dict.fromkeys(player_ids, DailyProgress(0, False)) | {
        id: DailyProgress(current_length(run, today), run.day.isoformat() == today)
        for id, run in latest_runs(tx, player_ids).items()
    }


def load_streaks(tx: Connection, player_ids: Collection[int], today: str) -> dict[int, Streak]:
    """Return each player's streak, in one statement. Unlike `latest_runs`, this reads all of their days."""
    return dict.fromkeys(player_ids, Streak(0, 0)) | {
        row.id: Streak(current_length(as_run(row), today), row.best)
        for row in tx.execute(_SELECT_STREAKS, {"players": player_ids})
        if row.day is not None
    }


def calendar(tx: Connection, player_id: int, today: str) -> str:
    """Return each day's `DayState`, from the player's first finish in the last `CALENDAR_WEEKS` weeks until today."""
    return calendars(tx, [player_id], today)[player_id]


@merged
def calendars(tx: Connection, player_ids: Collection[int], today: str) -> dict[int, str]:
    """Return each player's `calendar` by their id, in one statement."""
    last_day = date.fromisoformat(today)
    finishes_by_player = recent_finishes(tx, player_ids, last_day)
    return {id: build_calendar(finishes, last_day) for id, finishes in finishes_by_player.items()}


@merged
def recent_finishes(tx: Connection, player_ids: Collection[int], today: date) -> dict[int, list[Finish]]:
    """Return each player's finishes in the last `CALENDAR_WEEKS` weeks, oldest first, by their id."""
    finishes: dict[int, list[Finish]] = {id: [] for id in player_ids}
    rows = tx.execute(
        _SELECT_FINISHES_SINCE, {"players": player_ids, "since": (today - _CALENDAR_SPAN).isoformat()}
    )
    for row in rows:
        finishes[row.player_id].append(_as_finish(row))
    return finishes


def build_calendar(finishes: Iterable[Finish], today: date) -> str:
    """Return the `calendar` for one player's recent finishes."""
    finish_by_day = {
        finish.day: finish for finish in finishes if today - _CALENDAR_SPAN < finish.day <= today
    }
    if not finish_by_day:
        return DayState.OPEN
    frozen_days = {finish.run.freeze for finish in finish_by_day.values()}
    if max(finish_by_day) == today - 2 * _ONE_DAY:
        frozen_days.add(today - _ONE_DAY)  # a freeze covers yesterday if the player finishes today

    def state_of(day: date) -> DayState:
        if day in finish_by_day:
            return DayState.DONE if finish_by_day[day].guesses else DayState.LOST
        if day == today:
            return DayState.OPEN
        previous = finish_by_day.get(day - _ONE_DAY)
        is_whole = previous is not None and previous.run.as_of(day + _ONE_DAY) == previous.run.length
        return DayState.FROZEN if is_whole and day in frozen_days else DayState.MISSED

    first_day = min(finish_by_day)
    return "".join(state_of(first_day + n * _ONE_DAY) for n in range((today - first_day).days + 1))


def as_run(row: AnyRow) -> Run:
    """Convert a row of the `days` table to a `Run`."""
    freeze = None if row.freeze is None else date.fromisoformat(row.freeze)
    return Run(date.fromisoformat(row.day), row.streak, freeze)


def _as_finish(row: AnyRow) -> Finish:
    return Finish(row.player_id, row.guesses, row.finished_at, as_run(row))


def _as_row(finish: Finish) -> Mapping[str, Any]:
    run = finish.run
    return {
        "player_id": finish.player_id,
        "day": run.day.isoformat(),
        "guesses": finish.guesses,
        "streak": run.length,
        "freeze": None if run.freeze is None else run.freeze.isoformat(),
        "finished_at": finish.at,
    }


# These statements are built once, because building them takes longer than running them.
_SELECT_FINISHES_SINCE = (
    select(days)
    .where(in_list(days.c.player_id, "players"), days.c.day > bindparam("since"))
    .order_by(days.c.player_id, days.c.day)
)
_IS_OWN_DAY = days.c.player_id == players.c.id
_SELECT_LATEST_RUNS = select(
    players.c.id,
    *(
        select(days.c[name]).where(_IS_OWN_DAY).order_by(days.c.day.desc()).limit(1).label(name)
        for name in ("day", "streak", "freeze")
    ),
).where(in_list(players.c.id, "players"))
_SELECT_STREAKS = _SELECT_LATEST_RUNS.add_columns(
    select(func.max(days.c.streak)).where(_IS_OWN_DAY).label("best")
)


@cache
def _upsert_days(dialect: str) -> Any:
    row = rows_from_json(dialect, "days", **{column.name: column.type for column in days.columns})
    statement = upsert_rows(dialect, days, row)
    streak_columns = {name: statement.excluded[name] for name in ("streak", "freeze")}
    return statement.on_conflict_do_update(index_elements=["player_id", "day"], set_=streak_columns)
