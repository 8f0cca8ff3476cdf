"""Send opted-in players a reminder about the unfinished daily, once a day at their chosen time.

A row of `reminders` holds the time of the next check. The check and the update of that time are one transaction, so
neither concurrent processes nor a crash can cause a second reminder.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cache
from statistics import median_high
from typing import Any

from sqlalchemy import Connection, Integer, String, bindparam, select, update
from sqlalchemy.types import TypeEngine

from codemojex.game import zones
from codemojex.game.calendar import (
    at_minute,
    day_before,
    day_end,
    local_date,
    local_day,
    minute_of_day,
    next_at,
)
from codemojex.play.daily import streaks
from codemojex.play.daily.streaks import Finish
from codemojex.play.outbox import kinds, outbox, payloads
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.store.merging import merged
from codemojex.store.schema import AnyRow, TelegramId, UtcDateTime, players, reminders
from codemojex.store.statements import in_list, rows_from_json, upsert

MAX_UNANSWERED_REMINDERS = 3
"""Reminders stop once the player has ignored this many in a row, by not finishing the puzzle."""

_MINUTES_PER_DAY = 24 * 60
_DAWN_MINUTE = 4 * 60  # a puzzle finished before this time belongs to the player's previous evening
_DEFAULT_MINUTE = 19 * 60  # the usual time of a player who has never finished a puzzle
_LATEST_MINUTE = _MINUTES_PER_DAY - 60
_STEP_MINUTES = 30
_PROMPTED_MINUTES = 120  # a puzzle finished this soon after the reminder is taken to be an answer to it


@dataclass(frozen=True, slots=True)
class Reminder:
    """A player's reminder settings.

    Attributes:
        at: when the next reminder is due; None if reminders are off.
        uses_usual_time: the reminder time is derived from when the player usually plays, instead of being fixed.
        minute: the minute of the day in ``zone``.
        zone: the player's time zone if ``zone_known``, else DAILY_TZ.
    """

    at: datetime | None
    uses_usual_time: bool
    minute: int
    zone: str
    zone_known: bool


@dataclass(frozen=True, slots=True)
class _Settings:
    """The settings in a row of `reminders`. Earlier releases stored no zone, only an offset from DAILY_TZ.

    Attributes:
        usual_at: when the next reminder is due, if it follows the player's usual time.
    """

    minute: int | None = None
    offset_minutes: int | None = None
    zone: str | None = None
    enabled: bool = False
    usual_at: datetime | None = None

    @classmethod
    def of(cls, row: AnyRow | None) -> _Settings:
        if row is None:
            return cls()
        usual_at = row.due_at if row.minute is None else None
        return cls(row.minute, row.ahead, row.zone, row.due_at is not None, usual_at)

    @property
    def local_minute(self) -> int | None:
        """The chosen time on the player's clock; None for their usual time."""
        return None if self.minute is None else (self.minute + (self.offset_minutes or 0)) % _MINUTES_PER_DAY

    def zone_at(self, now: datetime, tz: str) -> str:
        """Return the player's stored zone, else a fixed offset derived from ``offset_minutes``, else ``tz``."""
        if self.zone is not None or not self.offset_minutes:
            return self.zone or tz
        return zones.zone_for_clock(minute_of_day(now, tz) + self.offset_minutes, now, ())

    def schedule(self, finishes: Iterable[Finish], tz: str) -> tuple[int, str]:
        """Return the reminder's minute of the day, and the zone of that minute."""
        if self.minute is None:
            return usual_minute(finishes, tz, self.usual_at), tz
        if self.zone is None:
            return self.minute, tz
        return (self.minute + (self.offset_minutes or 0)) % _MINUTES_PER_DAY, self.zone


def load_reminder(tx: Connection, player_id: int, now: datetime, tz: str) -> Reminder:
    """Return a player's reminder settings."""
    settings = _load_settings(tx, player_id)
    at, zone = _next_due_at(tx, player_id, settings, now, tz), settings.zone_at(now, tz)
    minute = minute_of_day(at, zone) if settings.local_minute is None else settings.local_minute
    return Reminder(
        at if settings.enabled else None,
        settings.minute is None,
        minute,
        zone,
        settings.offset_minutes is not None,
    )


def known_zones(tx: Connection, player_ids: Collection[int], now: datetime, tz: str) -> dict[int, str]:
    """Return the time zone of each of these players who has set one, by id."""
    rows = tx.execute(_SELECT_KNOWN_ZONES, {"players": player_ids})
    return {row.player_id: _Settings.of(row).zone_at(now, tz) for row in rows}


def choose(tx: Connection, player_id: int, minute: int | None, now: datetime, tz: str) -> None:
    """Turn a player's reminder on, at ``minute`` past their local midnight, or at their usual time if None."""
    settings = _load_settings(tx, player_id)
    settings = replace(
        settings,
        minute=None if minute is None else (minute - (settings.offset_minutes or 0)) % _MINUTES_PER_DAY,
    )
    _save(
        tx,
        player_id,
        minute=settings.minute,
        due_at=_next_due_at(tx, player_id, settings, now, tz),
        unanswered=0,
    )


def stop(tx: Connection, player_id: int) -> None:
    """Turn a player's reminder off."""
    _save(tx, player_id, due_at=None)


def set_zone(tx: Connection, player_id: int, zone: str, now: datetime, tz: str) -> None:
    """Store a player's time zone. Their chosen reminder time keeps its local clock time."""
    old_settings = _load_settings(tx, player_id)
    offset_minutes = zones.offset(zone, now) - zones.offset(tz, now)
    minute = (
        None
        if old_settings.local_minute is None
        else (old_settings.local_minute - offset_minutes) % _MINUTES_PER_DAY
    )
    settings = replace(old_settings, minute=minute, offset_minutes=offset_minutes, zone=zone)
    due_at = _next_due_at(tx, player_id, settings, now, tz) if settings.enabled else None
    _save(tx, player_id, zone=zone, ahead=offset_minutes, minute=minute, due_at=due_at)


def usual_minute(finishes: Iterable[Finish], tz: str, reminder_at: datetime | None = None) -> int:
    """Return a time 30 to 60 minutes after the player usually finishes, as minutes past midnight in ``tz``.

    A finish that the reminder at ``reminder_at`` prompted counts toward keeping that time. Otherwise each answer would
    push the reminder later.
    """
    minutes = [minute_of_day(finish.at, tz) for finish in finishes][-7:]
    if reminder_at is not None:
        current = minute_of_day(reminder_at, tz)
        minutes = [
            current - 2 * _STEP_MINUTES
            if (minute - current) % _MINUTES_PER_DAY <= _PROMPTED_MINUTES
            else minute
            for minute in minutes
        ]
    return (
        min((median_high(minutes) // _STEP_MINUTES + 2) * _STEP_MINUTES, _LATEST_MINUTE)
        if minutes
        else _DEFAULT_MINUTE
    )


def _load_settings(tx: Connection, player_id: int) -> _Settings:
    return _Settings.of(_stored_rows(tx, [player_id]).get(player_id))


@merged
def _stored_rows(tx: Connection, player_ids: Collection[int]) -> dict[int, AnyRow]:
    return {row.player_id: row for row in tx.execute(_SELECT_SETTINGS, {"players": player_ids})}


def _next_due_at(tx: Connection, player_id: int, settings: _Settings, now: datetime, tz: str) -> datetime:
    minute, zone = settings.schedule(
        streaks.recent_finishes(tx, [player_id], local_date(now, tz))[player_id], tz
    )
    return next_at(minute, now, zone)


_ANY_DUE = select(reminders.c.player_id).where(reminders.c.due_at <= bindparam("now")).limit(1)


def any_due(tx: Connection, now: datetime) -> bool:
    """Return whether a reminder is due and the outbox has room for more bulk messages."""
    if tx.execute(_ANY_DUE, {"now": now}).first() is None:
        return False
    return outbox.bulk_capacity(tx) > 0


def remind(tx: Connection, mint: Mint, now: datetime, tz: str, limit: int) -> list[NoticeRef]:
    """Send up to ``limit`` due reminders, and schedule each player's next one.

    A player is skipped if they have finished the open puzzle, have finished any puzzle since 04:00 local time, or
    have blocked the bot.
    """
    due_rows = list(tx.execute(_SELECT_DUE_REMINDERS, {"now": now, "limit": limit}))
    if not due_rows:
        return []
    finishes = streaks.recent_finishes(tx, [row.player_id for row in due_rows], local_date(now, tz))
    outcomes = [_check_due(row, finishes[row.player_id], now, tz) for row in due_rows]
    tx.execute(_update_reminders(tx.dialect.name), {"reminders": [each for each, _ in outcomes]})
    return outbox.write_many(tx, mint, now, [draft for _, draft in outcomes if draft is not None])


def _check_due(
    row: AnyRow, finishes: Sequence[Finish], now: datetime, tz: str
) -> tuple[dict[str, Any], NewNotice | None]:
    """Return the new values of a due row, and the reminder to send, if any."""
    today = local_day(now, tz)
    last_finished_day = finishes[-1].day.isoformat() if finishes else ""
    unanswered_count = 0 if row.reminded is None or last_finished_day >= row.reminded else row.unanswered
    values = {"player_id": row.player_id, "reminded": row.reminded, "unanswered": unanswered_count}
    if unanswered_count >= MAX_UNANSWERED_REMINDERS:
        return values | {"due_at": None}, None
    settings = _Settings.of(row)
    minute, zone = settings.schedule(finishes, tz)
    at = at_minute(local_day(now, zone), minute, zone)
    if at > now:  # not due yet: the usual time has moved, or the sweeper has been down since yesterday
        return values | {"due_at": at}, None
    values["due_at"] = next_at(minute, day_end(local_day(now, zone), zone), zone)
    if last_finished_day >= today or row.reminded == today or row.unreachable_at is not None:
        return values, None
    if finishes and finishes[-1].at >= _last_dawn(now, settings.zone_at(now, tz)):
        return values, None
    data: payloads.Reminder = {
        "day": today,
        "streak": finishes[-1].run.as_of(local_date(now, tz)) if finishes else 0,
        "now": int(now.timestamp()),
        "ends_at": int(day_end(today, tz).timestamp()),
        "last": unanswered_count + 1 == MAX_UNANSWERED_REMINDERS,
    }
    reminder = kinds.REMINDER.to(row.player_id, data, player_id=row.player_id, priority=Priority.BULK)
    return values | {"reminded": today, "unanswered": unanswered_count + 1}, reminder


def _last_dawn(now: datetime, zone: str) -> datetime:
    """Return the most recent 04:00 in ``zone``, which counts as the start of the player's day."""
    today = local_day(now, zone)
    return at_minute(
        today if minute_of_day(now, zone) >= _DAWN_MINUTE else day_before(today), _DAWN_MINUTE, zone
    )


def _save(tx: Connection, player_id: int, **values: Any) -> None:
    """Create or update a player's row."""
    tx.execute(_upsert_reminder(tx.dialect.name, *values), {"player_id": player_id, **values})


# These statements are built once, because building them takes longer than running them.
_SELECT_SETTINGS = select(reminders).where(in_list(reminders.c.player_id, "players"))
_SELECT_KNOWN_ZONES = select(reminders).where(
    in_list(reminders.c.player_id, "players"), reminders.c.ahead.is_not(None)
)
_SELECT_DUE_REMINDERS = (
    select(reminders, players.c.unreachable_at)
    .join(players, players.c.id == reminders.c.player_id)
    .where(reminders.c.due_at <= bindparam("now"))
    .order_by(reminders.c.due_at)
    .limit(bindparam("limit"))
    .with_for_update(of=reminders, skip_locked=True, key_share=True)
)


@cache
def _upsert_reminder(dialect: str, *names: str) -> Any:
    statement = upsert(dialect, reminders)
    changes = {name: statement.excluded[name] for name in names}
    return statement.on_conflict_do_update(index_elements=["player_id"], set_=changes)


@cache
def _update_reminders(dialect: str) -> Any:
    types: dict[str, TypeEngine[Any]] = {
        "due_at": UtcDateTime(),
        "reminded": String(10),
        "unanswered": Integer(),
    }
    row = rows_from_json(dialect, "reminders", player_id=TelegramId(), **types)
    changes = {name: row[name] for name in types}
    return update(reminders).where(reminders.c.player_id == row["player_id"]).values(**changes)
