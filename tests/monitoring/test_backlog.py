"""The backlog's counts and ages, and the indexes that its queries use."""

from __future__ import annotations

import pytest

from codemojex.monitoring.queries.backlog import Backlog, backlog
from codemojex.play.admission import enqueued
from codemojex.store.engine import open_store
from codemojex.store.schema import notices
from codemojex.upkeep.queries import sweep
from tests.play.makers import ADA, NEAR, WRONG, open_table
from tests.support.statements import rows, sent_by


async def test_an_empty_database_has_no_backlog(store):
    assert await store.read(backlog) == Backlog(0, 0, 0, None, 0, None)


async def test_backlog_counts_pending_work_and_reports_the_age_of_the_oldest_item(store):
    # Of three guesses, the first is enqueued, the second is also scored, and the third is only admitted.
    table = await open_table(store)
    first, second, third = await table.admit(*((wrong, ADA) for wrong in WRONG[:3]))
    await store.transact(lambda tx: enqueued.mark_enqueued(tx, [first.id, second.id], table.at(5)))
    await table.score(second)

    found = await store.read(backlog)

    admitted = {row.id: row.admitted_at for row in await rows(store, sweep.guesses)}
    waiting = [row for row in await rows(store, notices) if row.sent_at is None]
    assert (found.games_open, found.unqueued, found.unscored) == (1, 1, 2)
    assert found.unscored_since == min(admitted[first.id], admitted[third.id])
    assert found.pending_notices == len(waiting) > 0
    assert found.pending_since == min(row.created_at for row in waiting)


@pytest.mark.matrix
async def test_backlog_queries_do_not_scan_the_history(own_postgres_url):
    """With many delivered guesses and few pending ones, the planner must choose the partial indexes."""
    store = open_store(own_postgres_url)
    table = await open_table(store)
    [receipt] = await table.admit((NEAR, ADA))
    await table.score(receipt)
    await store.transact(_add_history, long=True)

    with sent_by(store) as sent:
        await store.read(backlog)

    def explain(tx):
        return [
            "\n".join(tx.exec_driver_sql(f"EXPLAIN {statement}", parameters).scalars())
            for statement, parameters in sent
            if statement.startswith("SELECT")
        ]

    plans = await store.read(explain)
    await store.aclose()
    assert len(plans) == 4
    full_scans = ("Seq Scan on guesses", "Seq Scan on notices", "pk_guesses", "pk_notices")
    assert not [plan for plan in plans if any(scan in plan for scan in full_scans)]


def _add_history(tx):
    """Insert 5,000 delivered notices and as many guesses, and update the planner's statistics."""
    tx.exec_driver_sql(
        "INSERT INTO notices (id, chat_id, thread_id, kind, data, created_at, sends, sent_at) "
        "SELECT 'JOB' || lpad(n::text, 11, '0'), n, 0, 'text', '{}', now(), 1, now() "
        "FROM generate_series(1000001, 1005000) AS n"
    )
    tx.exec_driver_sql(
        "INSERT INTO guesses SELECT (jsonb_populate_record(g, jsonb_build_object("
        "'id', 'JOB' || lpad(n::text, 11, '0'), 'message_id', n, 'ordinal', n, 'number', n, "
        "'enqueued_at', now(), 'scored_at', now(), 'told_at', now()))).* "
        "FROM guesses AS g, generate_series(1000001, 1005000) AS n"
    )
    for table in ("notices", "guesses"):
        tx.exec_driver_sql(f"ANALYZE {table}")
