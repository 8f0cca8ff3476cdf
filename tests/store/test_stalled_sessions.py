"""A session that stalls in a pipeline is ended if it blocks the game, and in no other case."""

from __future__ import annotations

import asyncio
import uuid
from contextlib import aclosing, suppress

import psycopg
import pytest
from sqlalchemy import make_url
from structlog.testing import capture_logs

from codemojex.bot import intake
from codemojex.store import postgres, stalled_sessions
from codemojex.store.engine import StoreLocked, open_store
from codemojex.store.locks import lock_player
from codemojex.testing.servers import conninfo
from tests.store.backups.support import add_player, execute
from tests.support.intake import ADA, BO, NEAR, IntakeHarness
from tests.support.log_events import events
from tests.support.waiting import running, until

pytestmark = pytest.mark.matrix

LOCK_ADA, LOCK_BO = (f"UPDATE players SET first_name = 'x' WHERE id = {id}" for id in (ADA, BO))  # noqa: S608
HOUR_MS = 3_600_000


@pytest.fixture(autouse=True)
def short_times(monkeypatch):
    """Let a session count as stalled at once. The timeout of our own transactions stays as it is."""
    monkeypatch.setattr(postgres, "IDLE_TIMEOUT_MS", 0)
    monkeypatch.setattr(stalled_sessions, "_CHECK_INTERVAL_S", 0.01)
    monkeypatch.setattr(intake, "GATE_MAX_AGE_S", 0.01)
    for name in ("_SETTINGS_SQL", "_LOCAL_SETTINGS_SQL"):
        monkeypatch.setattr(postgres, name, getattr(postgres, name).replace("'2000'", "'100'"))


@pytest.fixture
def url(own_postgres_url):
    for id in (ADA, BO):
        add_player(own_postgres_url, id)
    return own_postgres_url


@pytest.fixture
def stall(url):
    """Return a function that runs statements in a transaction, and leaves the last one's pipeline unfinished."""
    connections = []

    async def stall(*statements, through=url):
        connections.append(connection := psycopg.connect(conninfo(make_url(through))))
        pid = connection.execute("SELECT pg_backend_pid()").fetchone()[0]
        *earlier, last = statements
        for statement in earlier:
            connection.execute(statement)
        connection.pgconn.enter_pipeline_mode()
        connection.pgconn.send_query_params(last.encode(), [])
        connection.pgconn.flush()
        await until(lambda: session(url, pid), holds=lambda state: state == ("active", "ClientRead", last))
        return pid

    yield stall
    for connection in connections:
        connection.close()


def session(url, pid):
    with psycopg.connect(conninfo(make_url(url))) as connection:
        query = "SELECT state, wait_event, query FROM pg_stat_activity WHERE pid = %s"
        return connection.execute(query, [pid]).fetchone()


async def can_lock_ada(store):
    with suppress(StoreLocked):
        await store.transact(lambda tx: lock_player(tx, ADA))
        return True
    return False


async def stays_blocked(url, monkeypatch):
    """Return whether Ada's row is still locked after several checks were made while we waited for it."""
    find, checks = stalled_sessions._find_stalled_blockers, []

    def count_waits(tx):
        pids = find(tx)  # the next statement reads the same snapshot of the sessions
        waits = tx.exec_driver_sql("SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'")
        checks.extend(waits)
        return pids

    monkeypatch.setattr(stalled_sessions, "_find_stalled_blockers", count_waits)
    async with aclosing(open_store(url)) as store:
        while len(checks) < 5:
            if await can_lock_ada(store):
                return False
        return not await can_lock_ada(store)


@pytest.mark.parametrize("is_pooled", [False, True])
async def test_stalled_session_that_blocks_us_is_ended(url, stall, request, is_pooled):
    through = request.getfixturevalue("pooled")(url) if is_pooled else url
    blocker = await stall(LOCK_ADA, through=through)

    async with aclosing(open_store(through)) as store:
        with capture_logs() as lines:
            await until(lambda: can_lock_ada(store), "Ada's row is free")
            ended = await until(lambda: events(lines, "database.stalled_session_ended"))

    assert {line["session"] for line in ended} == {blocker}


@pytest.mark.parametrize(
    "statements",
    [
        pytest.param(
            [f"SELECT pg_advisory_xact_lock({postgres.MIGRATION_LOCK_KEY})", LOCK_ADA], id="migration"
        ),
        pytest.param(["DROP TABLE told_once", LOCK_ADA], id="restore"),
        pytest.param(["LOCK TABLE guesses IN SHARE MODE", LOCK_ADA], id="db copy"),
        pytest.param([LOCK_ADA, "copy told_once FROM STDIN"], id="COPY"),
    ],
)
async def test_long_work_on_the_database_is_never_ended(url, stall, monkeypatch, statements):
    await stall(*statements)

    assert await stays_blocked(url, monkeypatch)


async def test_pipeline_is_not_ended_before_the_timeout(url, stall, monkeypatch):
    monkeypatch.setattr(postgres, "IDLE_TIMEOUT_MS", HOUR_MS)
    await stall(LOCK_ADA)

    assert await stays_blocked(url, monkeypatch)


async def test_games_session_is_ended_if_it_stalls_after_a_pipeline(url, monkeypatch):
    with psycopg.connect(conninfo(make_url(url)), application_name="codemojex", autocommit=True) as frozen:
        frozen.execute("BEGIN")
        with frozen.pipeline():
            frozen.execute(LOCK_ADA)

        assert not await stays_blocked(url, monkeypatch)
        frozen.close()


async def test_script_behind_a_pooler_is_not_ended_although_it_inherits_the_games_name(
    url, pooled, monkeypatch
):
    async with aclosing(open_store(pooled(url))) as store:
        # Only one read: for several, the pooler may open a session that the game never uses, and so never names.
        await store.read(lambda tx: None)
    with psycopg.connect(conninfo(make_url(pooled(url)))) as script:
        script.execute(LOCK_ADA)
        assert script.execute("SHOW application_name").fetchone() == ("codemojex",)

        assert await stays_blocked(pooled(url), monkeypatch)


@pytest.mark.parametrize("is_pooled", [False, True])
async def test_games_session_is_ended_if_a_pooler_adds_the_clients_address_to_its_name(
    url, pooled, monkeypatch, is_pooled
):
    pooled.reload(url, "application_name_add_host = 1")
    with psycopg.connect(
        conninfo(make_url(pooled(url))), application_name="codemojex - 192.0.2.7:1234"
    ) as frozen:
        frozen.execute(postgres._LOCAL_SETTINGS_SQL)
        with frozen.pipeline():
            frozen.execute(LOCK_ADA)

        assert not await stays_blocked(pooled(url) if is_pooled else url, monkeypatch)
        frozen.close()


async def test_operators_open_transaction_and_a_session_that_blocks_nobody_are_not_ended(
    url, stall, monkeypatch
):
    bystander = await stall(LOCK_BO)
    with psycopg.connect(conninfo(make_url(url))) as operator:
        operator.execute(LOCK_ADA)

        assert await stays_blocked(url, monkeypatch)
    assert session(url, bystander)


@pytest.fixture
def role_url(url):
    """The URL of an ordinary role, which may lock players."""
    name = f"r{uuid.uuid4().hex}"
    execute(url, f"CREATE ROLE {name} LOGIN PASSWORD 's3cret'; GRANT ALL ON players TO {name}")
    yield make_url(url).set(username=name, password="s3cret").render_as_string(hide_password=False)
    execute(url, f"DROP OWNED BY {name}; DROP ROLE {name}")


async def test_another_roles_session_is_not_ended_even_by_a_superuser(url, role_url, stall, monkeypatch):
    await stall(LOCK_ADA, through=role_url)

    assert await stays_blocked(url, monkeypatch)


async def test_ordinary_role_ends_its_own_session_and_logs_a_refusal_once(url, role_url, stall, monkeypatch):
    await stall(LOCK_ADA, through=role_url)
    assert not await stays_blocked(role_url, monkeypatch)
    execute(url, "REVOKE EXECUTE ON FUNCTION pg_terminate_backend FROM PUBLIC")
    blocker = await stall(LOCK_ADA, through=role_url)

    with capture_logs() as lines:
        assert await stays_blocked(role_url, monkeypatch)

    [refusal] = events(lines, "database.stalled_session_kept")
    assert (refusal["session"], "permission denied" in refusal["error"]) == (blocker, True)


async def test_held_updates_are_processed_although_no_batch_waits_for_their_lock(url, stall, monkeypatch):
    async with aclosing(open_store(url)) as store:
        harness = IntakeHarness(store)
        await harness.private(ADA, "/new")
        monkeypatch.setattr(postgres, "IDLE_TIMEOUT_MS", HOUR_MS)
        await stall(LOCK_ADA)
        await harness.take(guess := harness.message(ADA, NEAR))
        assert await harness.outcomes([guess]) == ["waiting"]
        monkeypatch.setattr(postgres, "IDLE_TIMEOUT_MS", 0)

        async with running(harness.intake):
            assert await until(harness.guesses) == [NEAR]


async def test_watch_ends_by_itself(url, monkeypatch):
    monkeypatch.setattr(stalled_sessions, "_WATCH_S", 0.05)
    tasks_before = asyncio.all_tasks()
    async with aclosing(open_store(url)) as store:
        with psycopg.connect(conninfo(make_url(url))) as operator:
            operator.execute(LOCK_ADA)
            assert not await can_lock_ada(store)

        await until(lambda: asyncio.all_tasks() <= tasks_before, "the watch has ended")
