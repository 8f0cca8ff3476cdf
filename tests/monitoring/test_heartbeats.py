"""Writing heartbeats, the role states derived from them, and the console's banners."""

from __future__ import annotations

import asyncio
import re
from dataclasses import replace
from datetime import UTC, datetime

import pytest

import emq
from codemojex.monitoring.checks.progress import role_finding
from codemojex.monitoring.health import Health
from codemojex.monitoring.health_panel import processes, render_banners
from codemojex.monitoring.heartbeat import HeartbeatWriter
from codemojex.monitoring.queries.reports import PoisonedUpdate
from codemojex.monitoring.readiness import PartState
from codemojex.monitoring.roles import read_roles
from codemojex.store import heartbeats
from codemojex.store.engine import Store, StoreDown
from codemojex.store.heartbeats import Heartbeat, Role
from emq.console.history import History
from tests.monitoring.makers import heartbeat
from tests.play.makers import open_table
from tests.support.waiting import until
from tests.system.deployment import on_sqlite


async def states_after(store: Store, *rows: Heartbeat) -> dict[str, str]:
    await store.transact(lambda tx: heartbeats.record(tx, rows))
    return {status.role: status.state for status in await store.read(read_roles)}


@on_sqlite
async def test_a_roles_summary_lists_its_versions_from_oldest_to_newest(store):
    rows = [replace(heartbeat("worker", pid=minor), version=f"0.{minor}.0") for minor in (10, 9)]
    await store.transact(lambda tx: heartbeats.record(tx, rows))

    [worker] = (status for status in await store.read(read_roles) if status.role == Role.WORKER)

    assert re.findall(r"\d+\.\d+\.\d+", worker.summary) == ["0.9.0", "0.10.0"]


@on_sqlite
@pytest.mark.parametrize(
    ("reports", "expected"),
    [
        pytest.param([], "not started", id="new deployment"),
        pytest.param([("running", 10)], "running", id="healthy"),
        pytest.param([("running", 41)], "down", id="killed"),
        pytest.param([("stopped", 41)], "down", id="stopped"),
        pytest.param([("stopped", 1)], "restarting", id="just stopped"),
        pytest.param([("stopped", 2), ("starting", 0, 0)], "starting", id="restart"),
        pytest.param([("stopped", 90), ("running", 90), ("running", 0)], "running", id="scaled down"),
        pytest.param([("starting", 50, 50), ("starting", 0, 0)], "stalled", id="crash loop"),
        pytest.param([("stalled", 0), ("standby", 0)], "stalled", id="stalled leader"),
        pytest.param([("stalled", 0), ("running", 0)], "running", id="one of two stalled"),
        pytest.param([("standby", 0)], "standby", id="older release polls"),
        pytest.param([("running", -3_600)], "down", id="clock set back"),
    ],
)
async def test_role_state_is_derived_from_its_process_heartbeats(store, database_url, reports, expected):
    rows = [heartbeat("bot", *report, pid=pid) for pid, report in enumerate(reports)]
    assert (await states_after(store, *rows))["bot"] == expected


@on_sqlite
@pytest.mark.parametrize(("last_state", "expected"), [("running", "unknown"), ("stopped", "down")])
async def test_a_locked_database_explains_only_a_missing_heartbeat_of_a_running_process(
    store, last_state, expected
):
    await states_after(store, heartbeat("bot", last_state, 41))

    [bot] = (status for status in await store.read(read_roles) if status.role == Role.BOT)

    assert bot.while_blocked().state == expected


@pytest.mark.parametrize(("started_s", "expected"), [(41, "down"), (0, "not started")])
async def test_missing_worker_and_notifier_are_reported_after_the_bots_grace_period(
    store, started_s, expected
):
    states = await states_after(store, heartbeat("bot", started_s=started_s))
    assert states == {"bot": "running", "worker": expected, "notifier": expected}


async def test_older_worker_has_unknown_state_until_a_worker_heartbeat_is_recorded(store):
    table = await open_table(store)
    await table.score(await table.guess())

    assert (await states_after(store, heartbeat("bot")))["worker"] == "unknown"
    assert (await states_after(store, heartbeat("worker", seen_s=41)))["worker"] == "down"


async def test_old_heartbeats_expire_but_a_dead_role_keeps_its_last_heartbeat(store):
    await states_after(store, heartbeat("bot", seen_s=700), heartbeat("worker", seen_s=700))
    await states_after(store, heartbeat("worker", pid=2))

    assert {(row.role, row.pid) for row in await store.read(heartbeats.read)} == {("bot", 1), ("worker", 2)}


async def test_postgresql_heartbeats_ignore_the_clock_of_this_machine(store, monkeypatch):
    monkeypatch.setattr("codemojex.store.clock.machine_time", lambda: datetime(2000, 1, 1, tzinfo=UTC))
    states = await states_after(store, heartbeat("bot"))
    assert states["bot"] == {"PostgreSQL": "running", "SQLite": "down"}[store.kind]


async def test_writer_survives_an_outage_and_records_changes_without_secrets(store, monkeypatch):
    async def fail_once(*_, **__):
        monkeypatch.setattr(store, "transact", transact)
        raise StoreDown("unavailable")

    async def wait_for(state: str) -> Heartbeat:
        async def is_written() -> bool:
            return [row.state for row in await store.read(heartbeats.read)] == [state]

        await until(is_written, f"the heartbeat says {state}")
        return (await store.read(heartbeats.read))[0]

    transact = store.transact
    monkeypatch.setattr(store, "transact", fail_once)
    monkeypatch.setattr("codemojex.monitoring.heartbeat._CHECK_INTERVAL_S", 0.01)
    readiness = {Role.BOT: PartState("updates", True, "polling")}
    writer = HeartbeatWriter(store, lambda: readiness, ["the-bot-token"])
    task = asyncio.create_task(writer.run())
    try:
        running = await wait_for("running")
        readiness[Role.BOT] = PartState("updates", False, "silent", "cannot reach /the-bot-token")
        stalled = await wait_for("stalled")
    finally:
        writer.stop()
        await task

    assert stalled.reason == "cannot reach /[secret]"
    assert (await wait_for("stopped")).started_at == running.started_at


@on_sqlite
async def test_the_banner_is_amber_while_something_needs_attention(store, database_url, valkey_url, queue):
    def styles(health: Health, queues: History, *failed: PoisonedUpdate) -> list[str]:
        return re.findall(r'class="([^"]+)"', "".join(render_banners(health, queues, failed, ())))

    new = await store.read(Health.read)
    await states_after(store, *map(heartbeat, Role))
    healthy = await store.read(Health.read)
    async with emq.connect(valkey_url) as conn:
        queues = History(conn, [queue])
        assert styles(healthy, queues) == ["note calm"]
        assert styles(new, queues) == ["note"]
        assert styles(replace(healthy, maintenance_at=healthy.now), queues) == ["note"]
        assert styles(healthy, queues, PoisonedUpdate(1, None, healthy.now, "ValueError")) == ["note"]

        await conn.queue(queue).admin.pause()
        await queues.sample_all()
        assert styles(healthy, queues) == ["note"]


@on_sqlite
async def test_the_console_escapes_what_a_process_reports(store, database_url):
    await states_after(store, replace(heartbeat("bot", "stalled"), host="<script>", reason="`<script>`"))
    health = await store.read(Health.read)

    for html in (
        render_banners(health, History(None), (), [role_finding(health.roles[0])])[0],
        processes(health.roles),
    ):
        assert "&lt;script&gt;" in html
        assert "<script>" not in html
