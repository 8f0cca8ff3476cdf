"""Read the whole database, and record what is found."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Collection
from datetime import datetime, timedelta

from pydantic import BaseModel
from sqlalchemy import Connection, func, select

from codemojex.audit import NOTICE_GRACE_PERIOD, AuditReport, audit_store
from codemojex.store import deployment, monitor_state
from codemojex.store.clock import SharedClock
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError
from codemojex.store.integrity import check_integrity
from codemojex.store.schema import guesses

GROWTH_WINDOW = timedelta(days=30)

# These violations end by themselves, often long before the next audit. The checks `guesses` and `messages` report them.
_LATE_WORK_SUFFIX = "_in_time"


class AuditResult(BaseModel):
    """When an audit ran, and how many rows violated each check, apart from late work."""

    at: datetime
    violations: dict[str, int]


async def audit_and_record(
    store: Store, now: datetime, since: datetime | None, paused_players: Collection[int] = ()
) -> AuditReport:
    """Audit the database and record the result. If it is consistent, also save a checkpoint for the next audit.

    The checkpoint is `NOTICE_GRACE_PERIOD` before ``now``, because newer rows may still change.
    """
    report = await audit_store(store, now, paused_players, since)
    counts = {
        each.name: each.count for each in report.violations if not each.name.endswith(_LATE_WORK_SUFFIX)
    }

    def record(tx: Connection) -> None:
        monitor_state.write(tx, monitor_state.AUDIT, AuditResult(at=now, violations=counts).model_dump_json())
        if report.holds or since is None:
            deployment.set_verified(tx, now - NOTICE_GRACE_PERIOD if report.holds else None)

    # If this cannot be saved (a read-only account or a full disk), the next audit just checks more rows.
    with contextlib.suppress(StoreError):
        await store.transact(record)
    return report


def known_audit(tx: Connection) -> AuditResult | None:
    """Return the result of the last `audit_and_record`, if there was one."""
    text = monitor_state.read(tx, monitor_state.AUDIT)
    return AuditResult.model_validate_json(text) if text else None


async def count_guesses(store: Store, now: datetime) -> None:
    """Count all guesses and those within `GROWTH_WINDOW`, and record the counts if possible."""
    query = select(func.count(), func.count().filter(guesses.c.admitted_at > now - GROWTH_WINDOW))
    counts = json.dumps(await store.read(lambda tx: list(tx.execute(query).one()), long=True))
    with contextlib.suppress(StoreError):
        await store.transact(lambda tx: monitor_state.write(tx, monitor_state.GUESS_COUNTS, counts))


def known_guess_counts(tx: Connection) -> list[int]:
    """Return the two counts of the last `count_guesses`, or none."""
    return list(json.loads(monitor_state.read(tx, monitor_state.GUESS_COUNTS) or "[]"))


async def inspect(store: Store) -> None:
    """Check the database's file, audit its data and count its guesses.

    Raises:
        StoreError: the database is damaged or unavailable.
    """
    await check_integrity(store)
    now = (await SharedClock.of(store))()
    await audit_and_record(store, now, await store.read(deployment.verified_at))
    await count_guesses(store, now)
