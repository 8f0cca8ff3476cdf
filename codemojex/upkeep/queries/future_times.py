"""Reschedule work that was scheduled while the clock was ahead, and is therefore dated too far in the future."""

from __future__ import annotations

from datetime import datetime, timedelta

from sqlalchemy import Connection, func, select, update

from codemojex.play.admission.enqueued import mark_enqueued
from codemojex.play.lifecycle.schedules import ROUND_PAUSE, ScheduleKind, plan_daily
from codemojex.play.outbox.outbox import PENDING
from codemojex.play.rooms import rooms
from codemojex.store import changes
from codemojex.store.clock import database_time
from codemojex.store.predicates import is_waiting, times_out_between
from codemojex.store.ranges import Range, in_range
from codemojex.store.schema import games, guesses, notices, reminders, schedules
from codemojex.store.steady_time import MAX_CLOCK_STEP

_MAX_LEAD_TIME = timedelta(days=2)  # reminders and daily posts are due by tomorrow, in any time zone


def reschedule(tx: Connection, now: datetime, tz: str, limit: int) -> int:
    """Reschedule up to ``limit`` future-dated rows of each kind, except notices, and return the total number."""
    future_cutoff = _future_cutoff(tx, now)
    return (
        _restart_timers(tx, now, future_cutoff, limit)
        + _reset_guess_times(tx, now, future_cutoff, limit)
        + _recheck_reminders(tx, now, future_cutoff, limit)
        + _reschedule_rounds(tx, now, future_cutoff, limit)
        + _reschedule_posts(tx, now, future_cutoff, limit, tz)
    )


def reschedule_notices(tx: Connection, chats: Range, now: datetime) -> int:
    """Reset the future-dated notices of a range of chats to ``now``, and return how many.

    The notifier's poll then finds them if their wake-up was lost.
    """
    query = select(notices.c.id).where(
        PENDING, in_range(notices.c.chat_id), notices.c.created_at > _future_cutoff(tx, now)
    )
    is_selected = notices.c.id.in_(query.with_for_update(skip_locked=True, key_share=True).correlate(None))
    return tx.execute(update(notices).where(is_selected).values(created_at=now), chats).rowcount


def _future_cutoff(tx: Connection, now: datetime) -> datetime:
    # Treat a time as future-dated only if it is ahead of both the game clock and the database server's clock. While a
    # clock jump is unconfirmed, either one may be right.
    return max(now, database_time(tx)) + MAX_CLOCK_STEP


def _restart_timers(tx: Connection, now: datetime, future_cutoff: datetime, limit: int) -> int:
    conditions = times_out_between(first=future_cutoff), games.c.opened_at > future_cutoff
    query = select(games.c.id, games.c.opened_at, games.c.closes_at).where(*conditions).limit(limit)
    timed_games = tx.execute(query.with_for_update(skip_locked=True, key_share=True)).all()
    for game in timed_games:
        new_times = {"opened_at": now, "closes_at": now + (game.closes_at - game.opened_at)}
        tx.execute(update(games).where(games.c.id == game.id).values(new_times))
        changes.note(tx, changes.game(game.id))
    return len(timed_games)


def _reset_guess_times(tx: Connection, now: datetime, future_cutoff: datetime, limit: int) -> int:
    """Reset future-dated guesses to ``now``, so that the sweep can detect if the queue has lost them."""
    waiting_since = func.coalesce(guesses.c.enqueued_at, guesses.c.admitted_at)
    query = select(guesses.c.id).where(
        is_waiting(), guesses.c.scored_at.is_(None), waiting_since > future_cutoff
    )
    ids = sorted(tx.scalars(query.limit(limit)))
    mark_enqueued(tx, ids, now)
    return len(ids)


def _recheck_reminders(tx: Connection, now: datetime, future_cutoff: datetime, limit: int) -> int:
    """Make future-dated reminders due now, so that the next check recomputes their time."""
    query = (
        select(reminders.c.player_id).where(reminders.c.due_at > future_cutoff + _MAX_LEAD_TIME).limit(limit)
    )
    is_selected = reminders.c.player_id.in_(
        query.with_for_update(skip_locked=True, key_share=True).correlate(None)
    )
    return tx.execute(update(reminders).where(is_selected).values(due_at=now)).rowcount


def _reschedule_rounds(tx: Connection, now: datetime, future_cutoff: datetime, limit: int) -> int:
    too_far_ahead = schedules.c.kind == ScheduleKind.ROUND, schedules.c.due_at > future_cutoff + ROUND_PAUSE
    is_selected = schedules.c.room_id.in_(
        select(schedules.c.room_id).where(*too_far_ahead).limit(limit).correlate(None)
    )
    return tx.execute(update(schedules).where(*too_far_ahead, is_selected).values(due_at=now)).rowcount


def _reschedule_posts(tx: Connection, now: datetime, future_cutoff: datetime, limit: int, tz: str) -> int:
    too_far_ahead = (
        schedules.c.kind == ScheduleKind.DAILY,
        schedules.c.due_at > future_cutoff + _MAX_LEAD_TIME,
    )
    room_ids = sorted(tx.scalars(select(schedules.c.room_id).where(*too_far_ahead).limit(limit)))
    for room_id in room_ids:
        if room := rooms.room(tx, room_id):
            plan_daily(tx, room, now, tz)
    return len(room_ids)
