"""The synchronous standby stops, so that every durable commit on the primary waits for it."""

from __future__ import annotations

import asyncio
import contextlib
import re
from contextlib import aclosing

import pytest
from sqlalchemy import text

from codemojex.config.settings import read_settings
from codemojex.monitoring import probe
from codemojex.monitoring.checks import database
from codemojex.monitoring.checks.target import Target
from codemojex.store import deployment, postgres, revision
from codemojex.store.engine import open_store
from codemojex.store.errors import StoreDown, UncertainCommit
from tests.support import switchover
from tests.support.intake import BOT_ID
from tests.support.switchover import WAITING_FOR_STANDBY, Route, query, replicated
from tests.support.waiting import until

NAMES_THE_STANDBY = r"synchronous standby.*pg_stat_replication.*synchronous_standby_names is '\*'"


@pytest.fixture(autouse=True)
def short_waits(monkeypatch):
    monkeypatch.setattr(probe, "CACHE_TTL_S", 0)
    monkeypatch.setattr(database, "_MAX_COMMIT_S", 0.3)


@contextlib.asynccontextmanager
async def game_on(route, folder, *, connections=8):
    """Yield a pair of servers and a store. Without a pooler, its role can only read and write the game's tables."""
    async with replicated(route, folder) as pair:
        revision.upgrade(pair.url)
        query(pair.old, "CREATE ROLE game LOGIN; CREATE ROLE reader LOGIN")
        query(pair.old, "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO game")
        query(pair.old, "GRANT SELECT ON ALL TABLES IN SCHEMA public TO reader")
        url = pair.url if route is Route.POOLER else pair.url.replace("postgres@", "game@")
        async with aclosing(open_store(url, connections=connections)) as store:
            await store.transact(write)
            yield pair, store


@contextlib.asynccontextmanager
async def checking(store, timeout_s=8):
    """Yield a function that runs one round of the monitor's check, and returns its error."""
    target = Target(read_settings(_env_file=None), store)
    commit = probe.Probe(lambda: database.try_commit(target), probe.explain_error, timeout_s)

    async def check():
        await commit.refresh()
        return "".join(finding.seen for finding in database.judge_commit(target, commit))

    try:
        yield check
    finally:
        await commit.close()


async def try_write(store):
    await database.try_write(Target(read_settings(_env_file=None), store))


def write(tx):
    deployment.claim_owner(tx, BOT_ID)


def write_briefly(tx):
    write(tx)
    postgres.limit_commit(tx, 0.3)


def has_waiting_commit(pair):
    return query(pair.old, WAITING_FOR_STANDBY)


@pytest.mark.parametrize("route", [Route.TWO_HOSTS, Route.POOLER])
async def test_checks_and_commits_name_the_standby_until_it_returns(short_folder, route):
    async with game_on(route, short_folder) as (pair, store), checking(store) as check:
        pair.new.stop()

        with pytest.raises(UncertainCommit, match=NAMES_THE_STANDBY):
            await store.transact(write_briefly)
        await until(lambda: not has_waiting_commit(pair))  # an abandoned wait would keep its connection
        # This commit keeps its lock on the row that the checks use.
        waiting_write = asyncio.create_task(store.transact(write))
        await until(lambda: has_waiting_commit(pair))
        assert re.search(NAMES_THE_STANDBY, await check())

        pair.new.start()
        await waiting_write
        assert await check() == ""
        query(pair.old, "DROP TABLE deployment")
        assert await check() == ""  # this outage has another cause


async def test_frozen_standby_is_found_while_nobody_plays_and_warnings_are_off(short_folder):
    async with (
        game_on(Route.TWO_HOSTS, short_folder) as (pair, store),
        checking(store) as check,
    ):
        query(pair.old, "ALTER ROLE game SET client_min_messages = error")
        await store.aclose()
        pair.new.freeze()

        assert "synchronous standby" in await check()


async def test_standby_is_named_while_waiting_commits_fill_the_pool(short_folder, monkeypatch):
    async with (
        game_on(Route.TWO_HOSTS, short_folder, connections=1) as (pair, store),
        checking(store, 0.1) as check,
    ):
        pair.new.freeze()
        with pytest.raises(UncertainCommit):
            await store.transact(write_briefly)
        waiting_write = asyncio.create_task(store.transact(write))
        await until(lambda: has_waiting_commit(pair))

        assert "synchronous standby" in await check()
        monkeypatch.setattr(database, "_EVIDENCE_EXPIRY_S", 0)
        assert await check() == ""

        pair.new.thaw()
        await waiting_write


async def test_standby_is_blamed_while_waiting_commits_fill_the_pooler(short_folder, monkeypatch):
    """Another commit takes the only server connection, so the setting cannot be read."""
    monkeypatch.setattr(switchover, "POOLER_SETTINGS", "default_pool_size = 1\n")
    async with game_on(Route.POOLER, short_folder) as (pair, store):
        await asyncio.gather(store.transact(write), store.transact(write))  # opens two connections
        pair.new.freeze()
        begun = asyncio.Event()

        def write_first(tx):
            begun.set()
            write_briefly(tx)

        first_write = asyncio.create_task(store.transact(write_first))
        await begun.wait()
        second_write = asyncio.create_task(store.transact(write))

        with pytest.raises(UncertainCommit, match=r"synchronous standby.*the wait for it was cancelled"):
            await first_write
        pair.new.thaw()
        await second_write


async def test_wait_that_ends_in_time_is_no_problem(short_folder, monkeypatch):
    monkeypatch.setattr(database, "_MAX_COMMIT_S", 3_600)
    async with (
        game_on(Route.TWO_HOSTS, short_folder) as (pair, store),
        checking(store, 3_600) as check,
    ):
        pair.new.freeze()
        checks = asyncio.create_task(check())
        await until(lambda: has_waiting_commit(pair))
        pair.new.thaw()

        assert await checks == ""


async def test_wait_that_an_operator_cancels_is_not_a_confirmed_commit(short_folder):
    async with game_on(Route.TWO_HOSTS, short_folder) as (pair, store):
        pair.new.freeze()
        for function, message in (("cancel", NAMES_THE_STANDBY), ("terminate", "^(?!.*synchronous)")):
            waiting_write = asyncio.create_task(store.transact(write))
            [(pid,)] = await until(lambda: has_waiting_commit(pair))
            query(pair.old, f"SELECT pg_{function}_backend({pid})")

            with pytest.raises(UncertainCommit, match=message):
                await waiting_write


async def test_slow_commit_or_another_warning_is_not_blamed_on_a_healthy_standby(short_folder):
    def commit_slowly(tx):
        tx.execute(text("INSERT INTO slow VALUES (3600)"))
        postgres.limit_commit(tx, 0.3)

    async with game_on(Route.POOLER, short_folder) as (pair, store):
        query(
            pair.old,
            """CREATE TABLE slow (seconds int);
            CREATE FUNCTION sleep() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN RAISE WARNING ''slow''; PERFORM pg_sleep(NEW.seconds); RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER sleep AFTER INSERT ON slow INITIALLY DEFERRED
            FOR EACH ROW EXECUTE FUNCTION sleep()""",
        )

        await store.transact(lambda tx: tx.execute(text("INSERT INTO slow VALUES (0)")))
        with pytest.raises(UncertainCommit, match="is not responding"):
            await store.transact(commit_slowly)


async def test_short_deadline_applies_to_one_commit(short_folder, monkeypatch):
    deadlines, response_timeout = [], postgres.response_timeout
    async with game_on(Route.TWO_HOSTS, short_folder, connections=1) as (_, store):
        await store.transact(lambda tx: postgres.limit_commit(tx, 77))
        monkeypatch.setattr(
            postgres, "response_timeout", lambda each: deadlines.append(each) or response_timeout(each)
        )

        await store.transact(write, long=True)

    assert set(deadlines) == {postgres.LONG_RESPONSE_TIMEOUT_S}


async def test_doctors_check_accepts_a_read_only_account_but_not_a_missing_primary(short_folder):
    async with game_on(Route.TWO_HOSTS, short_folder) as (pair, store):
        await until(lambda: query(pair.new, "SELECT 1 FROM pg_roles WHERE rolname = 'game'"))
        for url in (pair.url.replace("postgres@", "reader@"), str(pair.new.url)):
            async with aclosing(open_store(url)) as reader:
                await try_write(reader)
        pair.old.stop()

        with pytest.raises(StoreDown, match="promote a standby"):
            await try_write(store)
