"""Behind a transaction-mode pooler, the store neither leaves session state nor relies on it."""

from __future__ import annotations

import psycopg
import pytest
from sqlalchemy import text
from sqlalchemy.util import greenlet_spawn

from codemojex.store.engine import open_store

pytestmark = pytest.mark.matrix


@pytest.fixture
def pooler(monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulate a pooler, which reports a process id that is not the server's."""
    monkeypatch.setattr(psycopg.ConnectionInfo, "backend_pid", property(lambda _: 1))


def _session_state(tx):
    """Return the lock timeout and the number of prepared statements."""
    prepared = "(SELECT count(*) FROM pg_prepared_statements)"
    return tuple(tx.execute(text(f"SELECT current_setting('lock_timeout'), {prepared}")).one())


async def _idle_lock_timeout(store) -> str:
    """Return the session's lock timeout between transactions."""

    def read_setting() -> str:
        with store._engine.connect() as connection:
            found = connection.execution_options(isolation_level="AUTOCOMMIT")
            return found.scalar(text("SHOW lock_timeout"))

    return await greenlet_spawn(read_setting)


async def test_pooled_transactions_apply_their_settings_and_leave_no_state(pooler, postgres_url):
    store = open_store(postgres_url, connections=1)
    assert [await store.transact(_session_state) for _ in range(8)] == [("2s", 0)] * 8
    assert await store.read(_session_state) == ("2s", 0)
    assert await _idle_lock_timeout(store) == "0"
    await store.aclose()


async def test_direct_connection_is_configured_once_and_prepares_frequent_statements(postgres_url):
    store = open_store(postgres_url, connections=1)
    found = [await store.transact(_session_state) for _ in range(8)]
    assert {timeout for timeout, _ in found} == {"2s"}
    assert found[-1][1] > 0
    assert await _idle_lock_timeout(store) == "2s"
    await store.aclose()
