"""A bot and a worker go on, and can alert, after a deploy has deleted their installation and its dependencies."""

from __future__ import annotations

import contextlib
import shutil
import sqlite3
import subprocess
import sys
import sysconfig
from functools import partial
from pathlib import Path

import pytest
from sqlalchemy import make_url

import emq
from codemojex.scoring.guess_lanes import shard_names
from emq.monitoring.fleet import ranked_workers
from tests.support.releases import ROOT
from tests.support.waiting import until
from tests.system.deployment import GUESSES, TOKEN, all_delivered, on_sqlite

# Runs `codemojex` with checks that take seconds instead of minutes.
MAIN = """
from dataclasses import replace
from datetime import timedelta
from codemojex.monitoring import monitor
from codemojex.monitoring.checks import progress, table
monitor.INTERVAL_S = monitor.HEALTHY_INTERVAL_S = 0.5
table.CHECKS["guesses"] = replace(table.CHECKS["guesses"], alert_after_s=0)
progress._OVERDUE_AFTER = timedelta(seconds=1)
from codemojex.__main__ import main
main()
"""


def install(site: Path) -> None:
    """Lay out the game and its dependencies in one folder. The dependencies are links, which are quick to make."""
    for name in ("codemojex", "emq", "lua", "alembic"):
        shutil.copytree(ROOT / name, site / name)
    (site / "packages").mkdir()
    for package in Path(sysconfig.get_path("purelib")).iterdir():
        (site / "packages" / package.name).symlink_to(package)


@on_sqlite
@pytest.mark.parametrize("alerting_role", ["bot", "worker"])
async def test_a_guess_is_retried_renewed_and_reported(deployment, tmp_path, alerting_role):
    operator, ada = await deployment.person("Operator"), await deployment.person("Ada")
    await operator.send("/start")
    install(site := tmp_path / "site")
    environment = deployment.environment | {
        "PYTHONPATH": f"{site}:{site / 'packages'}",
        "LOG_FORMAT": "json",
        "WORKER_LEASE_MS": "3000",
        "SWEEP_SECONDS": "",
        "SWEEP_AFTER_SECONDS": "",
    }
    logs = {role: tmp_path / f"{role}.log" for role in ("bot", "worker")}

    async with contextlib.AsyncExitStack() as stack:
        conn = await stack.enter_async_context(emq.connect(deployment.redis_url))
        # Forget the alerts of earlier tests.
        await conn.command("DEL", f"codemojex:{{telegram.{TOKEN.partition(':')[0]}}}:alerts")
        for role, log in logs.items():
            alerts = {"OPERATOR_CHAT_ID": str(operator.id)} if role == alerting_role else {}
            output = stack.enter_context(log.open("w"))
            command = [sys.executable, "-S", "-c", MAIN, role]
            process = subprocess.Popen(command, env=environment | alerts, cwd=tmp_path, stderr=output)
            stack.callback(process.wait)
            stack.callback(process.kill)
            stack.callback(lambda log=log: print(log.read_text()[-3_000:]))
        await until(lambda: all("process.running" in log.read_text() for log in logs.values()), within_s=90)
        # A process logs that as it starts its queue worker, which still imports its own modules.
        for name in ("GUESS_QUEUE", "NOTIFY_QUEUE"):
            await until(partial(ranked_workers, [conn.queue(deployment.settings[name])]), "a worker reports")
        shutil.rmtree(site)
        await ada.send("/new normal classic")
        await until(ada.inbox, "Ada has a board")

        # Scoring fails, so the guess is retried after a delay, and becomes overdue.
        path = make_url(deployment.database_url).database
        database = stack.enter_context(contextlib.closing(sqlite3.connect(path, 30, isolation_level=None)))
        database.execute(
            "CREATE TRIGGER fault BEFORE UPDATE OF scored_at ON guesses BEGIN SELECT RAISE(ABORT, ''); END"
        )
        await ada.send(GUESSES[1])
        await until(lambda: database.execute("SELECT 1 FROM guesses").fetchall(), "it is admitted")
        await operator.wait_for_message("🔴 guesses")

        # The next attempt waits for the database, so its lease is renewed.
        [name] = shard_names(deployment.settings["GUESS_QUEUE"], 1)
        deadlines = set()

        async def is_renewed():
            leases = await conn.command("ZRANGE", emq.Keyspace(name).active, 0, -1, "WITHSCORES")
            deadlines.update([str(leases)] if leases else [])
            return len(deadlines) > 1

        database.execute("BEGIN IMMEDIATE")
        await until(is_renewed, within_s=60)
        database.execute("DROP TRIGGER fault")
        database.execute("COMMIT")

        await until(lambda: all_delivered(deployment, 1), "Ada has her result", within_s=60)
        for log in logs.values():
            assert "ModuleNotFoundError" not in log.read_text()
            assert "FileNotFoundError" not in log.read_text()
