"""Remind players who opted in of an unfinished daily, once a day at the hour they chose.

A row of `reminders` holds the time of the next check. The check and the update of that time are one transaction, so
neither concurrent processes nor a crash can cause a second reminder.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from statistics import median_high
from typing import Any

from sqlalchemy import Connection, Integer, String, bindparam, func, select, true, update
from sqlalchemy.types import TypeEngine

from codemojex.game.calendar import at_minute, day_end, local_date, local_day, minute_of, next_at
from codemojex.play.daily import streaks
from codemojex.play.daily.streaks import Finish
from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import WAITS, Draft, Mint, NoticeRef
from codemojex.store.schema import AnyRow, TelegramId, UtcDateTime, notices, players, reminders
from codemojex.store.statements import given, upsert

KIND = "reminder"
MOST_UNANSWERED = 3
"""Reminders in a row after which no puzzle was finished; there is no further one."""
BUSY = 50
"""Messages that wait for others: while there are so many, nobody is reminded."""

_DAY = 24 * 60
_EVENING = 19 * 60  # for who has never finished a puzzle
_LATEST = _DAY - 60
_STEP = 30


@dataclass(frozen=True, slots=True)
class Reminder:
    """What somebody has chosen.

    Attributes:
        at: the next time; None: no reminders.
        usual: it follows the hour at which they play.
        minute: of the day on their own clock.
    """

    at: datetime | None
    usual: bool
    minute: int


def offer(
    tx: Connection, finishes: Mapping[int, Sequence[Finish]], now: datetime, tz: str
) -> dict[int, datetime]:
    """Of these players, those who have never heard of reminders, and when each would get theirs.

    From now on they have: nobody is asked twice.

    Args:
        finishes: of each player, what they have finished lately.
    """
    if not finishes:
        return {}
    rows = [{"player_id": id} for id in sorted(finishes)]
    new = tx.execute(_meet(tx.dialect.name), {"players": rows}).scalars()
    return {id: next_at(usual_minute(finishes[id], tz), now, tz) for id in new}


def chosen(tx: Connection, player_id: int, now: datetime, tz: str) -> Reminder:
    """What a player has chosen, or would get."""
    row = tx.execute(_CHOSEN, {"player": player_id}).one_or_none()
    minute, ahead = (None, 0) if row is None else (row.minute, row.ahead or 0)
    if minute is None:
        minute = usual_minute(streaks.lately(tx, [player_id], local_date(now, tz)), tz)
    wanted = row is not None and row.due_at is not None
    at = next_at(minute, now, tz) if wanted else None
    return Reminder(at, row is None or row.minute is None, (minute + ahead) % _DAY)


def choose(tx: Connection, player_id: int, minute: int | None, now: datetime, tz: str) -> None:
    """Remind a player each day from now on.

    Args:
        minute: of the day on their own clock; None: after the hour at which they usually play.
    """
    row = tx.execute(_CHOSEN, {"player": player_id}).one_or_none()
    ahead = 0 if row is None else row.ahead or 0
    there = None if minute is None else (minute - ahead) % _DAY
    found = usual_minute(streaks.lately(tx, [player_id], local_date(now, tz)), tz) if there is None else there
    _put(tx, player_id, minute=there, due_at=next_at(found, now, tz), unanswered=0)


def stop(tx: Connection, player_id: int) -> None:
    """Remind a player no more."""
    _put(tx, player_id, due_at=None)


def set_clock(tx: Connection, player_id: int, shows: int, now: datetime, tz: str) -> None:
    """Learn which minute of the day a player's clock shows now; an hour they have chosen by it is kept."""
    row = tx.execute(_CHOSEN, {"player": player_id}).one_or_none()
    # Zones differ by quarters of an hour, and typing takes a while.
    ahead = round((shows - minute_of(now, tz)) / 15) * 15 % _DAY
    ahead = ahead - _DAY if ahead > 14 * 60 else ahead
    _put(tx, player_id, ahead=ahead)
    if row is not None and row.due_at is not None and row.minute is not None:
        choose(tx, player_id, (row.minute + (row.ahead or 0)) % _DAY, now, tz)


def usual_minute(finishes: Iterable[Finish], tz: str) -> int:
    """The minute of the day to remind somebody at: half an hour to an hour after they usually finish."""
    minutes = [minute_of(finish.at, tz) for finish in finishes][-7:]
    return min((median_high(minutes) // _STEP + 2) * _STEP, _LATEST) if minutes else _EVENING


def any_due(tx: Connection, now: datetime) -> bool:
    """Whether somebody is to be reminded, and nothing more urgent is being told."""
    due = select(reminders.c.player_id).where(reminders.c.due_at <= now).limit(1)
    if tx.execute(due).first() is None:
        return False
    return not is_busy(tx)


def is_busy(tx: Connection) -> bool:
    """Whether so much is being told that what can wait has to."""
    waiting = select(notices.c.id).where(WAITS).limit(BUSY).subquery()
    return tx.execute(select(func.count()).select_from(waiting)).scalar_one() >= BUSY


def remind(tx: Connection, mint: Mint, now: datetime, tz: str, limit: int) -> list[NoticeRef]:
    """Remind whose time has come, ``limit`` people at most, and note when to look at each again.

    Nobody is told who has finished today's puzzle, or whom the bot cannot reach.
    """
    due = list(tx.execute(_DUE, {"now": now, "limit": limit}))
    if not due:
        return []
    finishes: dict[int, list[Finish]] = {row.player_id: [] for row in due}
    for finish in streaks.lately(tx, finishes, local_date(now, tz)):
        finishes[finish.player_id].append(finish)
    looked = [_look(row, finishes[row.player_id], now, tz) for row in due]
    tx.execute(_move(tx.dialect.name), {"reminders": [each for each, _ in looked]})
    return outbox.write_many(tx, mint, now, [draft for _, draft in looked if draft is not None])


def _look(
    row: AnyRow, finishes: Sequence[Finish], now: datetime, tz: str
) -> tuple[dict[str, Any], Draft | None]:
    """What becomes of a player's row, and what they are told."""
    today = local_day(now, tz)
    last = finishes[-1].day.isoformat() if finishes else ""
    unanswered = 0 if row.reminded is None or last >= row.reminded else row.unanswered
    after = {"player_id": row.player_id, "reminded": row.reminded, "unanswered": unanswered}
    if unanswered >= MOST_UNANSWERED:
        return after | {"due_at": None}, None
    minute = usual_minute(finishes, tz) if row.minute is None else row.minute
    at = at_minute(today, minute, tz)
    if at > now:  # they play later than they used to, or nobody has looked since yesterday
        return after | {"due_at": at}, None
    after["due_at"] = at_minute(local_day(day_end(today, tz), tz), minute, tz)
    if last >= today or row.reminded == today or row.unreachable_at is not None:
        return after, None
    data = {
        "streak": finishes[-1].run.as_of(local_date(now, tz)) if finishes else 0,
        "now": int(now.timestamp()),
        "ends_at": int(day_end(today, tz).timestamp()),
        "last": unanswered + 1 == MOST_UNANSWERED,
    }
    reminder = Draft(row.player_id, KIND, data, player_id=row.player_id)
    return after | {"reminded": today, "unanswered": unanswered + 1}, reminder


def _put(tx: Connection, player_id: int, **values: Any) -> None:
    """Change a player's row, or make it."""
    put = upsert(tx.dialect.name, reminders).values(player_id=player_id, **values)
    tx.execute(put.on_conflict_do_update(index_elements=["player_id"], set_=values))


# Built once: that takes longer than running them.
_CHOSEN = select(reminders).where(reminders.c.player_id == bindparam("player"))
_DUE = (
    select(reminders, players.c.unreachable_at)
    .join(players, players.c.id == reminders.c.player_id)
    .where(reminders.c.due_at <= bindparam("now"))
    .order_by(reminders.c.due_at)
    .limit(bindparam("limit"))
    .with_for_update(of=reminders, skip_locked=True, key_share=True)
)


@cache
def _meet(dialect: str) -> Any:
    row = given(dialect, "players", player_id=TelegramId())
    # SQLite would take ON for a part of what it selects from, were there no condition.
    put = upsert(dialect, reminders).from_select(list(row), select(*row.values()).where(true()))
    return put.on_conflict_do_nothing(index_elements=["player_id"]).returning(reminders.c.player_id)


@cache
def _move(dialect: str) -> Any:
    types: dict[str, TypeEngine[Any]] = {
        "due_at": UtcDateTime(),
        "reminded": String(10),
        "unanswered": Integer(),
    }
    row = given(dialect, "reminders", player_id=TelegramId(), **types)
    changed = {name: row[name] for name in types}
    return update(reminders).where(reminders.c.player_id == row["player_id"]).values(**changed)
