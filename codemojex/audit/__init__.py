"""Check the consistency of a database snapshot, either in full or incrementally.

The report lists violations with example ids, and never contains a secret. Pending work, such as an unscored guess, is a
violation only if it has been pending far longer than the sweep would need to handle it.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import ColumnElement, Connection, Table, func, select, text

from codemojex.audit.admission import NOT_QUEUED, admission_checks
from codemojex.audit.aids import aid_checks
from codemojex.audit.check import GRACE_PERIOD, Check, find_changes, only_changed, parameters
from codemojex.audit.daily import daily_checks
from codemojex.audit.members import room_checks
from codemojex.audit.notices import NOTICE_GRACE_PERIOD, notice_checks
from codemojex.audit.points import points_checks
from codemojex.audit.rules import check_rules
from codemojex.audit.settlement import NOT_SCORED, scoring_checks, settlement_checks
from codemojex.audit.standings import standings_checks
from codemojex.play.outbox.outbox import DROPPED, PENDING
from codemojex.store.predicates import IS_CLOSED, IS_OPEN
from codemojex.store.schema import (
    AnySelect,
    deployment,
    games,
    guesses,
    notices,
    players,
    poison,
    rooms,
    updates,
)

__all__ = [
    "GRACE_PERIOD",
    "MAX_SAMPLES",
    "NOTICE_GRACE_PERIOD",
    "NOT_QUEUED",
    "NOT_SCORED",
    "AuditReport",
    "Violation",
    "audit",
    "checks",
    "parameters",
    "violating_ids",
    "violation",
]

MAX_SAMPLES = 5


@dataclass(frozen=True, slots=True)
class Violation:
    """An invariant that does not hold.

    Attributes:
        name: the stable name of the check, like ``won_by_a_later_crack``.
        promise: the invariant, as a sentence.
        count: the number of rows that violate it.
        samples: the ids of at most five of those rows. The check determines which table they belong to.
    """

    name: str
    promise: str
    count: int
    samples: list[str]


@dataclass(frozen=True, slots=True)
class AuditReport:
    """The result of an audit: row counts and violations.

    Attributes:
        since: only rows that may have changed since this time were checked and counted; None for a full audit.
        unasked: why the queue was not checked; None if it was.
        took_s: the duration of the audit in seconds; None if it was not measured.
    """

    at: datetime
    counts: dict[str, int]
    violations: list[Violation]
    since: datetime | None = None
    unasked: str | None = None
    took_s: float | None = None

    @property
    def holds(self) -> bool:
        """Whether there are no violations."""
        return not self.violations

    def as_dict(self) -> dict[str, Any]:
        """Return the report as JSON-serializable values."""
        times = {"at": self.at.isoformat(), "since": self.since and self.since.isoformat()}
        return {**asdict(self), **times, "holds": self.holds}


def audit(
    tx: Connection, now: datetime, paused: Collection[int] = (), since: datetime | None = None
) -> AuditReport:
    """Count rows and run every check. Use a snapshot (`Store.read`), or concurrent writes cause false violations.

    Args:
        paused: players whose scoring an operator has paused.
        since: the checkpoint of an earlier clean audit. Older rows are skipped unless they may have changed. None
            checks everything.
    """
    _configure_transaction(tx)
    violations = []
    changes = None if since is None else find_changes(tx, since)
    params = {**parameters(now, paused), **(changes or {})}
    for check, query, count in _checks_with_queries(is_full_audit=changes is None):
        total = tx.execute(count, params).scalar_one()
        if total:
            ids = sorted(tx.execute(query.limit(MAX_SAMPLES), params).scalars())
            violations.append(Violation(check.name, check.promise, total, [str(id) for id in ids]))
    violations += [violation(*finding) for finding in check_rules(tx, changes)]
    counts = _count_rows(tx, changes)
    if paused:
        counts["waiting_paused"] = _count_unscored(tx, paused)
    return AuditReport(now, counts, violations, since)


def violating_ids(tx: Connection, name: str, now: datetime, paused: Collection[int] = ()) -> list[Any]:
    """Return the ids that violate the check ``name`` as of ``now``."""
    [check] = [check for check in checks() if check.name == name]
    return list(tx.execute(check.query, parameters(now, paused)).scalars())


def violation(name: str, promise: str, ids: Sequence[str]) -> Violation:
    """Build a violation from the ids of all offending rows."""
    return Violation(name, promise, len(ids), list(ids[:MAX_SAMPLES]))


@cache
def checks() -> Sequence[Check]:
    """Return all checks that consist of a single query."""
    check_groups = (
        admission_checks,
        scoring_checks,
        settlement_checks,
        notice_checks,
        room_checks,
        aid_checks,
        standings_checks,
        points_checks,
        daily_checks,
    )
    return [check for check_group in check_groups for check in check_group()]


@cache
def _checks_with_queries(*, is_full_audit: bool) -> Sequence[tuple[Check, AnySelect, AnySelect]]:
    """Return each check with its id query and its count query.

    The result is cached, because building the queries takes longer than running them on a small database.
    """
    queries = [
        (check, check.query if is_full_audit else only_changed(check.query, _id_column(check)))
        for check in checks()
    ]
    return [(check, query, select(func.count()).select_from(query.subquery())) for check, query in queries]


def _configure_transaction(tx: Connection) -> None:
    """On PostgreSQL, turn off the idle timeout and JIT compilation for this transaction.

    The audit computes for long periods between statements, and compiling most of its queries takes longer than running
    them.
    """
    if tx.dialect.name == "postgresql":
        tx.execute(text("SET LOCAL jit = off"))
        tx.execute(text("SET LOCAL idle_in_transaction_session_timeout = 0"))


def _count_unscored(tx: Connection, player_ids: Collection[int]) -> int:
    """Return how many unscored guesses these players have."""
    query = select(func.count()).where(guesses.c.scored_at.is_(None), guesses.c.player_id.in_(player_ids))
    return tx.execute(query).scalar_one()


def _id_column(check: Check) -> ColumnElement[Any]:
    (column,) = check.query.selected_columns
    return column


def _count_rows(tx: Connection, changes: Mapping[str, Any] | None) -> dict[str, int]:
    rows = [
        tx.execute(query, changes).one()._mapping for query in _count_queries(is_full_audit=changes is None)
    ]
    return {name: count for row in rows for name, count in row.items()}


@cache
def _count_queries(*, is_full_audit: bool) -> Sequence[AnySelect]:
    """Return the queries that count rows, with one pass over each table."""

    def scoped(table: Table, *columns: Any) -> AnySelect:
        query = select(*columns).select_from(table)
        return query if is_full_audit else only_changed(query, table.c.id)

    def filtered_counts(**conditions: ColumnElement[bool]) -> list[Any]:
        return [func.count().filter(condition).label(name) for name, condition in conditions.items()]

    return [
        select(func.count().label("players")).select_from(players),
        select(func.count().label("rooms")).select_from(rooms),
        scoped(
            games,
            *filtered_counts(games_open=games.c.state == IS_OPEN, games_closed=games.c.state == IS_CLOSED),
        ),
        select(
            func.coalesce(func.max(deployment.c.games_folded), 0).label("games_folded"),
            func.coalesce(func.max(deployment.c.guesses_folded), 0).label("guesses_folded"),
        ),
        scoped(
            guesses,
            func.count().label("admitted"),
            func.count(guesses.c.enqueued_at).label("queued"),
            func.count(guesses.c.scored_at).label("scored"),
            func.count(guesses.c.told_at).label("told"),
            *filtered_counts(late=guesses.c.late),
        ),
        scoped(
            notices,
            func.count().label("notices"),
            *filtered_counts(notices_waiting=PENDING, notices_failed=DROPPED),
        ),
        select(func.count().label("updates")).select_from(updates),
        select(func.count().label("poison")).select_from(poison),
    ]
