"""`doctor`, the alerts, `/ready` and the console give a fault the same verdict, except where the table differs."""

from __future__ import annotations

import asyncio
import contextlib
import html
import re
import sqlite3
from pathlib import Path

import pytest
from sqlalchemy import make_url, text

from codemojex.cli.doctor.checks import run_checks
from codemojex.config.settings import read_settings
from codemojex.monitoring import probe
from codemojex.monitoring.checks import checker, sources, table, target
from codemojex.monitoring.checks.public import PublicChecks
from codemojex.monitoring.findings import EarlyWarning, Finding, Level
from codemojex.monitoring.prober import Prober
from codemojex.store import heartbeats, sqlite
from codemojex.store.engine import open_store
from tests.monitoring.makers import heartbeat
from tests.outbound.harness import ManualClock
from tests.support.timers import PATIENT_S
from tests.support.waiting import until

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[3]


@pytest.fixture(autouse=True)
def timers(monkeypatch):
    """The store gives up on a lock at once, and no check gives up on the store."""
    monkeypatch.setattr(sqlite, "BUSY_TIMEOUT_MS", 5)
    monkeypatch.setattr("codemojex.store.engine._MAX_BACKOFF_S", 0.01)
    monkeypatch.setattr("codemojex.monitoring.monitor._TIMEOUT_S", PATIENT_S)
    monkeypatch.setattr("codemojex.monitoring.console.health._CHECK_TIMEOUT_S", PATIENT_S)


async def verdicts(watched) -> dict[str, str]:
    """Return all that each consumer reports as failed."""
    page = await watched.console_page()
    states = await Prober(watched.game.app.watched).states()
    return {
        "doctor": "\n".join(f"{each.what}: {each.seen}" for each in await watched.doctor_failures()),
        "alerts": "\n".join(re.findall("🔴 (.*)", "\n".join(await watched.new_messages(3, 60)))),
        "console": html.unescape("\n".join(re.findall('class="note bad">(.*?)</p>', page))),
        "ready": "\n".join(
            f"{each.name}: {each.reason}"
            for each in states
            if each.name in ("database", "queue") and not each.ready
        ),
    }


async def silence(store) -> None:
    """Make it 70 seconds since any process has written a heartbeat."""
    rows = [heartbeat(role, seen_s=70) for role in heartbeats.Role]
    await store.transact(lambda tx: heartbeats.record(tx, rows))


@contextlib.contextmanager
def locked(store):
    with contextlib.closing(sqlite3.connect(store.file)) as other:
        other.execute("BEGIN IMMEDIATE")
        yield


@contextlib.contextmanager
def failing_writes(code, message):
    """Make every attempt to write a heartbeat fail as SQLite does."""

    def fail(tx):
        error = sqlite3.OperationalError(message)
        error.sqlite_errorcode = code
        raise sqlite.DBAPIError.instance("UPDATE", None, error, sqlite3.Error)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(heartbeats, "try_write", fail)
        yield


@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        (locked, "is locked by another program"),
        (lambda _: failing_writes(sqlite3.SQLITE_FULL, "database or disk is full"), "is out of disk space"),
        (lambda _: failing_writes(sqlite3.SQLITE_READONLY, "attempt to write"), "is read-only"),
    ],
    ids=["locked", "full", "read-only"],
)
async def test_heartbeats_that_cannot_be_written_are_blamed_on_the_database(watch, sqlite_url, fault, cause):
    async with watch(sqlite_url) as watched:
        await silence(watched.game.app.store)
        with fault(watched.game.app.store):
            found, page = await verdicts(watched), await watched.console_page()

    for consumer, verdict in found.items():
        assert re.fullmatch(f"[Dd]atabase: The database at .* {cause}.*", verdict), consumer
    assert re.findall(r"is down|>lost<", page) == []
    assert "Bot: unknown; heartbeats could not be written" in page


@pytest.mark.parametrize(
    ("statement", "name", "is_ready"),
    [
        ("DROP INDEX uq_games_open_room", "indexes", False),
        ("DROP INDEX ix_guesses_waiting", "indexes", True),
        (
            "INSERT INTO monitor_state (name, value) VALUES ('damage', 'page 7')",
            "integrity",
            True,
        ),
        ("UPDATE heartbeats SET seen_at = started_at WHERE role = 'worker'", "worker", True),
    ],
    ids=["unique index", "other index", "damage", "dead worker"],
)
async def test_a_fault_fails_the_same_check_everywhere(watch, sqlite_url, statement, name, is_ready):
    async with watch(sqlite_url) as watched:
        await watched.game.app.store.transact(lambda tx: tx.execute(text(statement)))
        found = await verdicts(watched)

    assert (found.pop("ready") == "") is is_ready
    for consumer, verdict in found.items():
        assert re.fullmatch(f"(the )?{name}[: ].*", verdict.lower()), consumer


async def test_readiness_names_a_pause_and_a_refusal(game, monkeypatch):
    async def queue_state():
        [state] = [each for each in await Prober(game.app.watched).states() if each.name == "queue"]
        return state.ready, state.state

    assert await queue_state() == (True, "answers")
    await game.app.guess_lanes.queues[0].admin.pause()
    assert await queue_state() == (True, "paused")
    await game.app.guess_lanes.queues[0].admin.resume()
    monkeypatch.setattr(game.app.bursts, "failing_s", lambda: 1.0)
    assert await queue_state() == (False, "refuses")


async def test_a_waiting_check_names_the_lock_and_the_roles_get_time_to_recover(sqlite_url, monkeypatch):
    async def run():
        return {each.what: each for each in await checks.run(sources.Needs.DATABASE)}

    clock = ManualClock()
    for module in ("checks.target", "checks.database", "probe"):
        monkeypatch.setattr(f"codemojex.monitoring.{module}.time", clock)
    monkeypatch.setattr("codemojex.store.engine.time", clock)
    async with contextlib.aclosing(open_store(sqlite_url)) as store:
        await silence(store)
        checks = checker.Checker(table.CONSOLE, target.Target(read_settings(_env_file=None), store), 30)
        assert (await run())["bot"].level is Level.FAILED

        # The store pauses after its first attempt until the lock is released.
        released = asyncio.Event()
        monkeypatch.setattr("codemojex.store.engine.Retry.pause", lambda _: released.wait())
        clock.advance(probe.CACHE_TTL_S)
        with locked(store):
            waiting_run = asyncio.create_task(run())
            await until(lambda: store.last_conflict)
            clock.advance(30)
            await checks.probes[sources.WRITES].refresh()
            [finding] = sources.WRITES.judge(checks.target, checks.probes[sources.WRITES])
            assert "is locked by another program" in finding.seen
        clock.advance(target._RECOVERY_S)
        released.set()

        found = await waiting_run
        assert (found["database"].level, found["bot"].level) == (Level.OK, Level.NOTE)
        clock.advance(target._RECOVERY_S - 1)
        assert (await run())["bot"].level is Level.NOTE
        clock.advance(1)
        assert (await run())["bot"].level is Level.FAILED


async def test_the_write_check_reaches_the_disk_and_changes_nothing(sqlite_url):
    async with contextlib.aclosing(open_store(sqlite_url)) as store:
        await silence(store)
        log = Path(f"{store.file}-wal")
        rows, size = await store.read(heartbeats.read), log.stat().st_size
        await store.transact(heartbeats.try_write)
        assert (await store.read(heartbeats.read), log.stat().st_size > size) == (rows, True)


@pytest.mark.matrix
@pytest.mark.parametrize(("seen_s", "failures"), [(-30, []), (70, ["database"])])
async def test_a_read_only_connection_fails_only_if_nobody_else_writes(
    own_postgres_url, tmp_path, seen_s, failures
):
    async with contextlib.aclosing(open_store(own_postgres_url)) as store:
        rows = [heartbeat(role, seen_s=seen_s) for role in heartbeats.Role]
        await store.transact(lambda tx: heartbeats.record(tx, rows))
    url = make_url(own_postgres_url).update_query_dict({"options": "-c default_transaction_read_only=on"})
    settings = read_settings(
        _env_file=None, codemojex_home=tmp_path, database_url=url.render_as_string(hide_password=False)
    )
    findings = await run_checks(settings, table.DOCTOR)
    assert [each.what for each in findings if each.level is Level.FAILED] == failures


async def test_the_console_shows_the_bots_result_instead_of_sending_requests(watch, sqlite_url, monkeypatch):
    requests = []

    async def check(_, name, **__):
        requests.append(name)
        return (
            EarlyWarning.of(name, "expires soon", "renew it")
            if name == "certificate"
            else Finding(name, Level.OK, "")
        )

    async with watch(sqlite_url) as watched:
        monkeypatch.setattr(PublicChecks, "check", check)
        await watched.new_messages(2)
        requests.clear()
        await Prober(watched.game.app.watched).metrics()
        assert (await watched.banners(), requests) == ([("note", "Certificate")], [])


def test_the_table_is_consistent_and_documented():
    manual = (ROOT / "docs/operating/monitor.md").read_text("utf-8")
    for name, check in table.CHECKS.items():
        assert set(check.causes) <= table.CHECKS.keys(), name
        assert (name in table.checks_of(table.READY)) is (check.readiness is not None), name
        assert all(sum(each in one.consumers for one in check.differences) <= 1 for each in table.Consumer), (
            name
        )
        assert f"`{check.readiness[1] if name == 'pause' else name}`" in manual
