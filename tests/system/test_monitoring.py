"""Dead roles and maintenance mode with real processes. tests/faults/test_dead_roles.py waits out the real timeout."""

from __future__ import annotations

import json
from datetime import UTC, datetime, timedelta
from functools import partial

from sqlalchemy import Connection

import emq
from codemojex.store.deployment import set_maintenance
from codemojex.store.heartbeats import Role
from codemojex.store.schema import heartbeats
from tests.support.commands import run_codemojex
from tests.support.waiting import until
from tests.system.deployment import on_sqlite
from tests.system.monitor import Monitor, start_role


def backdate(tx: Connection, role: Role) -> None:
    seen_at = datetime.now(UTC) - timedelta(seconds=45)
    tx.execute(heartbeats.update().where(heartbeats.c.role == role).values(seen_at=seen_at))


@on_sqlite
async def test_console_and_doctor_report_each_killed_role(deployment, store):
    monitor = await Monitor.start(deployment)
    failed, roles = await monitor.doctor()
    assert (failed, roles["bot"]) == ([], {"state": "not started", "processes": []})

    processes = {role: start_role(deployment, role) for role in Role}
    await until(monitor.is_green, "all roles run")

    for role, process in processes.items():
        process.kill()
        await store.transact(partial(backdate, role=role))

        await until(partial(monitor.is_red, role), "the console repeats its checks, within a second")
        assert not await monitor.is_green()
        failed, roles = await monitor.doctor()
        assert role in failed
        [dead] = roles[role]["processes"]
        assert (dead["pid"], dead["version"], dead["state"]) == (process.pid, emq.__version__, "lost")

    assert await monitor.doctor("--preflight") == ([], {})


@on_sqlite
async def test_the_bot_logs_maintenance_mode_once_per_change(deployment, store):
    async def logged(event: str) -> bool:
        return event in bot.output

    await store.transact(lambda tx: set_maintenance(tx, datetime.now(UTC)))
    bot = deployment.start("bot")
    await until(partial(logged, "maintenance.on"), "the start is logged")
    await store.transact(lambda tx: set_maintenance(tx, None))
    await until(partial(logged, "maintenance.off"), "the end is logged")

    assert bot.output.count("event_key=maintenance.") == 2


def test_local_play_leaves_no_heartbeat(short_folder):
    assert run_codemojex("play", home=short_folder, stdin="/new\n").returncode == 0

    doctor = run_codemojex("doctor", "--json", home=short_folder / "play")

    assert doctor.returncode == 0, doctor.stdout
    assert [role["processes"] for role in json.loads(doctor.stdout)["roles"].values()] == [[], [], []]
