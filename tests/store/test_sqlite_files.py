"""If a SQLite file is deleted or replaced while it is open, no further commit is reported as successful."""

from __future__ import annotations

import shutil
import sqlite3
from pathlib import Path

import pytest
from sqlalchemy import make_url
from sqlalchemy.util import await_

from codemojex.play.people import players
from codemojex.store import schema
from codemojex.store.engine import StoreDown, open_store
from tests.play.makers import ADA, BO, T0
from tests.support.statements import rows


@pytest.fixture
def path(sqlite_url: str) -> Path:
    return Path(str(make_url(sqlite_url).database))


def _add_player(store, person):
    return store.transact(lambda tx: players.upsert_player(tx, person, T0))


def _move_a_copy_over(path: Path) -> None:
    copy = path.with_suffix(".copy")
    shutil.copy(path, copy)
    copy.replace(path)


def _delete_the_log(path: Path) -> None:
    Path(f"{path}-wal").unlink()


@pytest.mark.parametrize("damage", [_move_a_copy_over, _delete_the_log, Path.unlink])
async def test_transact_raises_after_a_file_is_replaced_or_deleted(sqlite_url, path, damage):
    store = open_store(sqlite_url)
    await _add_player(store, ADA)

    damage(path)

    # Retries fail too, even on other connections.
    for _ in range(3):
        with pytest.raises(StoreDown, match="not the file that was opened"):
            await _add_player(store, BO)
    await store.aclose()


async def test_clean_shutdown_keeps_the_commits_from_a_deleted_wal_file(sqlite_url, path):
    store = open_store(sqlite_url)
    await _add_player(store, ADA)
    _delete_the_log(path)
    with pytest.raises(StoreDown):
        await _add_player(store, BO)

    await store.aclose()

    with sqlite3.connect(path) as found:
        assert found.execute("SELECT count(*) FROM players").fetchone() == (2,)
    found.close()


async def test_other_stores_opening_and_closing_the_file_cause_no_error(sqlite_url):
    first, second = open_store(sqlite_url), open_store(sqlite_url)
    for person in (ADA, BO, ADA):
        await _add_player(first, person)
        await _add_player(second, person)
        await second.aclose()
    assert len(await rows(first, schema.players)) == 2
    await first.aclose()
    await _add_player(first, ADA)
    await first.aclose()


async def test_transaction_commits_if_the_store_is_closed_meanwhile(sqlite_url):
    store = open_store(sqlite_url)

    def write(tx):
        players.upsert_player(tx, ADA, T0)
        await_(store.aclose())

    await store.transact(write)

    assert len(await rows(store, schema.players)) == 1
    await store.aclose()
