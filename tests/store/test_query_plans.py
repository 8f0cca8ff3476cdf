"""PostgreSQL plans the statements of ordinary transactions once, and again as their tables grow."""

from __future__ import annotations

import pytest
from sqlalchemy import select, text

from codemojex.store import postgres
from codemojex.store.engine import open_store
from codemojex.store.schema import players, rooms
from codemojex.store.statements import in_list

pytestmark = pytest.mark.matrix


_WITH_ROOMS = (
    select(players.c.id).join(rooms, rooms.c.chat_id == players.c.id).where(in_list(players.c.id, "ids"))
)
_ROWS_READ = text("SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_xact_user_tables")


@pytest.fixture
async def store(own_postgres_url):
    store = open_store(own_postgres_url, connections=1)
    yield store
    await store.aclose()


def _look_up(tx) -> int:
    """Run a typical statement and return the number of rows that it read."""
    before = tx.scalar(_ROWS_READ)
    tx.execute(_WITH_ROOMS, {"ids": [1, 2]})
    return tx.scalar(_ROWS_READ) - before


def _add_players(tx, first: int, last: int) -> None:
    each = f"FROM generate_series({first}, {last}) AS n"
    tx.execute(
        text(f"INSERT INTO players (id, first_name, created_at, seen_at) SELECT n, '', now(), now() {each}")
    )
    tx.execute(
        text(f"INSERT INTO rooms (kind, chat_id, title, created_at) SELECT 'private', n, '', now() {each}")
    )


async def test_small_batch_query_reuses_its_generic_plan(store):
    await store.transact(lambda tx: _add_players(tx, 1, 2_000))
    for _ in range(8):
        await store.transact(_look_up)

    plans = "SELECT custom_plans, generic_plans FROM pg_prepared_statements WHERE statement LIKE 'SELECT players%'"
    custom, generic = await store.transact(lambda tx: tx.execute(text(plans)).one())
    assert custom == 0 < generic


async def test_a_plan_for_tiny_tables_is_replaced_when_they_have_grown(store, monkeypatch):
    await store.transact(lambda tx: _add_players(tx, 1, 2))
    await store.transact(lambda tx: tx.execute(text("ANALYZE players, rooms")))
    for _ in range(12):
        await store.transact(_look_up)
    await store.transact(lambda tx: _add_players(tx, 3, 2_000))

    monkeypatch.setattr(postgres, "PLAN_MAX_AGE_S", 0.0)
    assert await store.transact(_look_up) < 20


async def test_sequential_scans_are_enabled_only_in_long_transactions(store):
    def may_scan(tx):
        return tx.scalar(text("SHOW enable_seqscan"))

    assert [await store.read(may_scan, long=long) for long in (False, True, False)] == ["off", "on", "off"]
