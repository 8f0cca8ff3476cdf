"""A migration is refused while a release before 0.3.0 runs."""

import asyncio
from contextlib import aclosing
from dataclasses import replace

import pytest

from codemojex.store import heartbeats, revision
from codemojex.store.engine import open_store
from codemojex.store.old_processes import OldProcessRunning
from tests.monitoring.makers import heartbeat
from tests.store.backups.support import connected
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


def record(url, *reports):
    with connected(url) as tx:
        heartbeats.record(tx, reports)
        tx.commit()


def test_each_old_process_is_listed_once_with_its_roles(own_database_url):
    revision.downgrade(own_database_url, to="0037")
    current = replace(heartbeat("worker", pid=3), version="0.3.0")
    record(own_database_url, heartbeat("notifier", pid=1), heartbeat("bot", pid=1), current)
    record(own_database_url, heartbeat("worker", "stopped", pid=4), heartbeat("worker", pid=5, seen_s=60))

    with pytest.raises(OldProcessRunning) as refusal:
        revision.upgrade(own_database_url)

    assert str(refusal.value).splitlines()[1:-1] == ["  process 1 on host, version 0.2.0 (bot, notifier)"]
    assert revision.revision_at(own_database_url) == "0037"


def test_a_process_that_starts_during_the_migration_undoes_it(own_database_url, monkeypatch):
    revision.downgrade(own_database_url, to="0030")
    monkeypatch.setattr(revision, "_check_references", lambda tx: heartbeats.record(tx, [heartbeat("bot")]))

    with pytest.raises(OldProcessRunning):
        revision.upgrade(own_database_url)

    assert revision.revision_at(own_database_url) == "0030"


async def test_version_0_1_is_recognized_by_its_connection(own_database_url):
    await asyncio.to_thread(revision.downgrade, own_database_url, to="0024")
    async with aclosing(open_store(own_database_url)) as store:
        await revision.current(store)
        with pytest.raises(OldProcessRunning, match="every"):
            await asyncio.to_thread(revision.upgrade, own_database_url)
        assert await revision.current(store) == "0024"

    assert "went from 0024" in await asyncio.to_thread(revision.upgrade, own_database_url)


def test_db_upgrade_names_the_process_to_stop_and_leaves_no_copy(tmp_path):
    url = f"sqlite:///{tmp_path}/game.sqlite3"
    revision.upgrade(url)
    revision.downgrade(url, to="0030")
    record(url, heartbeat("worker", pid=7))

    done = run_codemojex("db", "upgrade", home=tmp_path, DATABASE_URL=url)

    assert done.returncode == 1, done.stderr
    assert "process 7 on host, version 0.2.0 (worker)" in done.stderr
    assert (revision.revision_at(url), list(tmp_path.glob("*.0030"))) == ("0030", [])


def test_up_refuses_to_migrate_its_own_database(tmp_path):
    url = f"sqlite:///{tmp_path}/codemojex.sqlite3"
    revision.upgrade(url)
    revision.downgrade(url, to="0030")
    record(url, heartbeat("bot", pid=7))

    done = run_codemojex(
        "up", home=tmp_path, TELEGRAM_TOKEN="7:" + "x" * 35, TELEGRAM_API_URL="https://telegram.example"
    )

    assert (done.returncode, "process 7 on host" in done.stderr) == (1, True), done.stderr
    assert revision.revision_at(url) == "0030"
