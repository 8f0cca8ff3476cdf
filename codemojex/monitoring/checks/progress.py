"""Check that every role is working and that guesses get their results."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime, timedelta

from sqlalchemy import Connection, select

from codemojex.monitoring.findings import Finding, Level
from codemojex.monitoring.roles import RoleState, RoleStatus
from codemojex.store.predicates import is_waiting
from codemojex.store.schema import guesses
from emq.monitoring.display import format_age

_OVERDUE_AFTER = timedelta(minutes=1)
_SAMPLE_SIZE = 100
_SCORE_FIX = "check the workers, `codemojex player paused` and `codemojex queue queues`"
_MESSAGE_FIX = "check `codemojex notices list`, and the notifier's connection to Telegram"


def role_finding(status: RoleStatus) -> Finding:
    """Report whether a role has a working process."""
    if status.failed:
        return Finding(status.role, Level.FAILED, status.summary, status.fix)
    return Finding(status.role, Level.OK if status.state is RoleState.RUNNING else Level.NOTE, status.summary)


def _wait_finding(name: str, subject: str, wait: timedelta, fix: str) -> Finding:
    if wait <= _OVERDUE_AFTER:
        return Finding(name, Level.OK, "none is overdue")
    return Finding(name, Level.FAILED, f"{subject} for {format_age(wait // timedelta(milliseconds=1))}", fix)


def check_oldest_guesses(tx: Connection, now: datetime, paused: Collection[int] = ()) -> list[Finding]:
    """Report whether the oldest guesses have waited too long for a score or a result, at a cost that no backlog raises.

    Other messages are left out, because a large broadcast is pending for hours by design. The guesses of ``paused``
    players are skipped until they are scored, because they are meant to wait.
    """
    query = select(guesses.c.admitted_at, guesses.c.scored_at).where(is_waiting()).order_by(guesses.c.id)
    if paused:
        query = query.where(guesses.c.scored_at.is_not(None) | guesses.c.player_id.not_in(paused))
    rows = tx.execute(query.limit(_SAMPLE_SIZE)).all()
    unscored_since = min((row.admitted_at for row in rows if row.scored_at is None), default=now)
    pending_since = min((row.scored_at for row in rows if row.scored_at), default=now)
    return [
        _wait_finding("guesses", "a guess has waited for its score", now - unscored_since, _SCORE_FIX),
        _wait_finding("messages", "a message has been pending", now - pending_since, _MESSAGE_FIX),
    ]
