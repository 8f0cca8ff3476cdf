"""Check that games end when their time is up."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from sqlalchemy import Connection

from codemojex.monitoring.findings import OVERDUE_GAMES, Finding, Level
from codemojex.monitoring.roles import RoleState, RoleStatus
from codemojex.store.deployment import maintenance_at, maintenance_ended_at
from codemojex.store.heartbeats import Role
from codemojex.upkeep.queries.sweep import any_expired_game

# Twice the longest delay that a restart or a flood of taps causes; see `deadlines.CatchUp`.
_OVERDUE_AFTER = timedelta(minutes=10)
_FIX = (
    "check the bot's log for failed polls, deliveries or sweeps, its backlog, and the clock of the database"
)


def check_overdue_games(tx: Connection, roles: Sequence[RoleStatus], now: datetime, tz: str) -> Finding:
    """Fail if a game or a daily is ten minutes overdue, although a bot has been running for that long.

    Args:
        tz: DAILY_TZ.
    """
    if not any_expired_game(tx, now - _OVERDUE_AFTER, tz):
        return Finding(OVERDUE_GAMES, Level.OK, "none")
    bots = next(status for status in roles if status.role is Role.BOT)
    if not _has_had_time(bots) or _has_had_maintenance(tx, now):
        return Finding(
            OVERDUE_GAMES, Level.NOTE, "they will end when a bot has received the delayed messages"
        )
    return Finding(
        OVERDUE_GAMES, Level.FAILED, "a game is still open ten minutes after its time was up", _FIX
    )


def _has_had_time(bots: RoleStatus) -> bool:
    is_running = bots.state is RoleState.RUNNING
    return is_running and any(bots.now - each.started_at >= _OVERDUE_AFTER for each in bots.live)


def _has_had_maintenance(tx: Connection, now: datetime) -> bool:
    ended_at = maintenance_ended_at(tx)
    return maintenance_at(tx) is not None or (ended_at is not None and abs(now - ended_at) < _OVERDUE_AFTER)
