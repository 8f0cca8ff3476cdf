"""Behind a pooler that lends a connection for one transaction nothing is left on it, and nothing is expected there."""

from __future__ import annotations

import psycopg
import pytest
from sqlalchemy import text
from sqlalchemy.util import greenlet_spawn

from codemojex.store.engine import open_store


@pytest.fixture
def pooler(monkeypatch: pytest.MonkeyPatch) -> None:
    """What a client sees of one: the server process it was told of is not the one that serves it."""
    monkeypatch.setattr(psycopg.ConnectionInfo, "backend_pid", property(lambda _: 1))


def _look(tx):
    """How long a lock is waited for here, and how many statements the connection keeps."""
    prepared = "(SELECT count(*) FROM pg_prepared_statements)"
    return tuple(tx.execute(text(f"SELECT current_setting('lock_timeout'), {prepared}")).one())


async def _left(store) -> str:
    """What the setting is between transactions."""

    def ask() -> str:
        with store._engine.connect() as connection:
            found = connection.execution_options(isolation_level="AUTOCOMMIT")
            return found.scalar(text("SHOW lock_timeout"))

    return await greenlet_spawn(ask)


async def test_each_transaction_brings_its_settings_and_leaves_nothing(pooler, postgres_url):
    store = open_store(postgres_url, connections=1)
    assert [await store.transact(_look) for _ in range(8)] == [("2s", 0)] * 8
    assert await store.read(_look) == ("2s", 0)
    assert await _left(store) == "0"
    await store.aclose()


async def test_a_connection_of_our_own_is_set_up_once_and_prepares_what_comes_often(postgres_url):
    store = open_store(postgres_url, connections=1)
    found = [await store.transact(_look) for _ in range(8)]
    assert {timeout for timeout, _ in found} == {"2s"}
    assert found[-1][1] > 0
    assert await _left(store) == "2s"
    await store.aclose()
