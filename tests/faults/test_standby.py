"""The store, the intake and the commands beside a real standby. `test_switchover` has the whole game."""

from __future__ import annotations

import asyncio
from contextlib import aclosing, suppress

import pytest
from sqlalchemy import text

import emq
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store import backups, deployment, postgres, revision
from codemojex.store.engine import StoreDown, open_store
from tests.store.backups.support import add_player
from tests.support.intake import ADA, BOT_ID, NEAR, IntakeHarness
from tests.support.switchover import WAITING_FOR_STANDBY, Fate, Route, query, replicated
from tests.support.waiting import running, until


@pytest.fixture
async def pair(short_folder):
    async with replicated(Route.TWO_HOSTS, short_folder) as pair:
        yield pair


async def port_of(url):
    async with aclosing(open_store(url)) as store:
        return await store.read(lambda tx: tx.scalar(text("SELECT inet_server_port()")))


async def test_writable_host_is_preferred_by_every_kind_of_connection(pair, tmp_path, monkeypatch):
    standby, primary = (f"127.0.0.1:{server.url.port}" for server in (pair.new, pair.old))
    url = f"postgresql://postgres@{standby},{primary}/postgres"

    revision.upgrade(url)
    query(pair.new, "SELECT pg_wal_replay_pause()")
    add_player(str(pair.old.url.set(drivername="postgresql+psycopg")), ADA)
    backups.back_up(url, tmp_path / "backup")

    assert backups.restore(url, tmp_path / "backup", replace=True).players == 1
    assert await port_of(url) == pair.old.url.port
    assert await port_of(f"{url}?target_session_attrs=any") == pair.new.url.port
    monkeypatch.setenv("PGTARGETSESSIONATTRS", "standby")
    assert await port_of(url) == pair.new.url.port


async def test_standby_serves_reads_and_backups_while_there_is_no_primary(pair, tmp_path):
    revision.upgrade(pair.url)
    pair.old.stop()

    assert await port_of(pair.url) == pair.new.url.port
    assert backups.back_up(pair.url, tmp_path / "backup").format == "pg_dump"


async def test_silent_host_is_tried_last(pair, monkeypatch):
    monkeypatch.setattr(postgres, "RESPONSE_TIMEOUT_S", 2)
    monkeypatch.setitem(postgres.CONNECT_OPTIONS, "connect_timeout", 3_600)
    async with aclosing(open_store(pair.url)) as store:
        await store.read(lambda tx: None)

        await pair.switch_over(Fate.SILENT, gap_s=0)

        async with asyncio.timeout(60):
            port = await store.read(lambda tx: tx.scalar(text("SELECT inet_server_port()")))
    assert port == pair.new.url.port


@pytest.mark.parametrize("in_maintenance", [False, True])
async def test_update_is_not_acknowledged_as_a_duplicate_before_the_standby_has_it(pair, in_maintenance):
    """A commit that stops waiting for the standby, as ours do at their deadline, is visible on the primary."""
    revision.upgrade(pair.url)
    async with aclosing(open_store(pair.url)) as store:
        await store.transact(lambda tx: deployment.claim_owner(tx, BOT_ID))
        harness = IntakeHarness(store)
        await harness.private(ADA, "/new")
        if in_maintenance:
            await store.transact(lambda tx: deployment.set_maintenance(tx, harness.now))
            harness.restart()
        guess = harness.message(ADA, NEAR)
        pair.new.freeze()
        first_try = asyncio.create_task(harness.take(guess))
        [(pid,)] = await until(lambda: query(pair.old, WAITING_FOR_STANDBY))
        query(pair.old, f"SELECT pg_terminate_backend({pid}, 60000)")
        with suppress(StoreDown):
            await first_try

        second_try = asyncio.create_task(harness.take(guess))
        await until(lambda: second_try.done() or query(pair.old, WAITING_FOR_STANDBY))

        assert not second_try.done()
        pair.new.thaw()
        await second_try
        await store.transact(lambda tx: deployment.set_maintenance(tx, None))
        harness.restart()
        await harness.private(ADA, "/help")  # the held updates are processed first
        assert await harness.guesses() == [NEAR]


async def test_commit_whose_wait_is_cancelled_fails_even_if_the_server_hides_warnings(pair):
    revision.upgrade(pair.url)
    query(pair.old, "ALTER DATABASE postgres SET client_min_messages = error")
    async with aclosing(open_store(pair.url)) as store:
        pair.new.freeze()
        commit = asyncio.create_task(store.transact(lambda tx: deployment.claim_owner(tx, BOT_ID)))
        [(pid,)] = await until(lambda: query(pair.old, WAITING_FOR_STANDBY))
        query(pair.old, f"SELECT pg_cancel_backend({pid})")

        try:
            with pytest.raises(StoreDown, match="standby"):
                await commit
        finally:
            pair.new.thaw()


async def test_score_is_not_visible_before_the_standby_has_it(pair, valkey_url, queue):
    """Otherwise the app would show a result that a failover takes back, and its job would be gone."""
    revision.upgrade(pair.url)
    scored = "SELECT id FROM guesses WHERE exact IS NOT NULL"
    async with aclosing(open_store(pair.url)) as store, await emq.connect(valkey_url) as conn:
        harness, lanes = IntakeHarness(store), GuessLanes(conn, queue)
        await harness.private(ADA, "/new")
        await harness.private(ADA, NEAR)
        await lanes.enqueue_many(harness.queued)
        pair.new.freeze()

        async with running(
            ScoreWorker(lanes, store, lambda _: None, emq.WorkerOptions(), lambda: harness.now)
        ):
            await until(lambda: query(pair.old, scored) or query(pair.old, WAITING_FOR_STANDBY))
            seen = query(pair.old, scored)
            pair.new.thaw()
            await until(lambda: query(pair.new, scored))

    assert seen == []
