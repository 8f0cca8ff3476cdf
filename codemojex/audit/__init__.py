"""Check the consistency of the database, either in full or incrementally.

The report lists violations with example ids, and never contains a secret. Pending work, such as an unscored guess, is a
violation only if it has been pending far longer than the sweep would need to handle it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from datetime import datetime, timedelta
from functools import partial
from time import monotonic
from typing import Any, TypeVar, cast

from sqlalchemy import Connection, text

from codemojex.audit import changes, plan, slices
from codemojex.audit.admission import NOT_QUEUED
from codemojex.audit.check import GRACE_PERIOD, parameters
from codemojex.audit.counts import COUNT_PAUSED
from codemojex.audit.notices import NOTICE_GRACE_PERIOD
from codemojex.audit.plan import checks
from codemojex.audit.report import MAX_SAMPLES, AuditReport, Findings, Violation, violation
from codemojex.audit.rules import RULES
from codemojex.audit.settlement import NOT_SCORED
from codemojex.audit.slices import Parameters
from codemojex.store.engine import Store, Work
from codemojex.store.ranges import Read

__all__ = [
    "GRACE_PERIOD",
    "MAX_SAMPLES",
    "NOTICE_GRACE_PERIOD",
    "NOT_QUEUED",
    "NOT_SCORED",
    "AuditReport",
    "Violation",
    "audit",
    "audit_store",
    "checks",
    "parameters",
    "violating_ids",
    "violation",
]

T = TypeVar("T")


async def audit_store(
    store: Store, now: datetime, paused: Collection[int] = (), since: datetime | None = None
) -> AuditReport:
    """Count rows and run every check, in many short transactions. This is safe while people play.

    Args:
        paused: players whose scoring an operator has paused.
        since: the checkpoint of an earlier clean audit. Older rows are skipped unless they may have changed. None
            checks everything.

    Raises:
        StoreDown: the database is unavailable.
    """
    started_at = monotonic()

    async def read(fn: Work[T], /) -> T:
        def configured(tx: Connection) -> T:
            _configure_planner(tx)
            return fn(tx)

        return await store.read(configured, long=True)

    # Rows are written during the audit. They must not look as if they came from the future.
    return await _run(read, lambda: now + timedelta(seconds=int(monotonic() - started_at)), paused, since)


def audit(
    tx: Connection, now: datetime, paused: Collection[int] = (), since: datetime | None = None
) -> AuditReport:
    """Like `audit_store`, but in the caller's transaction. Use it for a database that is not serving players."""
    _configure_planner(tx)
    if tx.dialect.name == "postgresql":
        tx.execute(text("SET LOCAL idle_in_transaction_session_timeout = 0"))

    async def read(fn: Work[T], /) -> T:
        return fn(tx)

    # This `read` never suspends, so the coroutine runs to its end in one step.
    try:
        _run(read, lambda: now, paused, since).send(None)
    except StopIteration as end:
        return cast(AuditReport, end.value)
    raise AssertionError("unreachable")


def violating_ids(tx: Connection, name: str, now: datetime, paused: Collection[int] = ()) -> list[Any]:
    """Return the ids that violate the check ``name`` as of ``now``, in one query. Use it for pending work only."""
    [check] = [check for check in checks() if check.name == name]
    return list(tx.scalars(check.query, parameters(now, paused)))


async def _run(
    read: Read, clock: Callable[[], datetime], paused: Collection[int], since: datetime | None
) -> AuditReport:
    started_at, findings = clock(), Findings()

    async def run_steps(steps: Sequence[plan.Step], params: Parameters) -> None:
        for step in steps:
            rows = await read(partial(slices.fetch, query=step.query, params=params))
            if step.collect is not None:
                step.collect(findings, rows)
            if rows:
                await run_steps(step.follow_ups, params)

    changed = await changes.find(read, since)
    for scope, steps in plan.steps(await read(plan.unique_constraints), is_full_audit=since is None).items():
        async for slice_params in plan.SLICERS[scope](read, changed):
            await run_steps(steps, parameters(clock(), paused) | changed | slice_params)
    if paused:
        findings.add_counts(await read(partial(slices.fetch, query=COUNT_PAUSED, params={"paused": paused})))
    promises = {check.name: check.promise for check in checks()} | RULES
    return AuditReport(started_at, dict(findings.row_counts), findings.violations(promises), since)


def _configure_planner(tx: Connection) -> None:
    """On PostgreSQL, make this transaction find its rows through indexes.

    A plan that reads a whole table would be repeated for every slice. Compiling a query takes longer than running it.
    """
    if tx.dialect.name == "postgresql":
        tx.exec_driver_sql(_PLANNER_SQL)


_PLANNER_SQL = "; ".join(
    f"SET LOCAL {setting}"
    for setting in (
        "jit = off",
        "enable_seqscan = off",
        "enable_hashjoin = off",
        "enable_mergejoin = off",
        "work_mem = '256kB'",  # too little to hash a large table for a subquery
        "random_page_cost = 1.1",
        "max_parallel_workers_per_gather = 0",
        "plan_cache_mode = force_custom_plan",
    )
)
