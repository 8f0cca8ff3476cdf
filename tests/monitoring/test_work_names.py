"""The game's console and queue commands say what each queue's jobs do, and "(no task)" still selects them."""

from __future__ import annotations

import asyncio
import json
import os
import re

import pytest

import emq
from codemojex.config.settings import read_settings
from codemojex.process.queue_owners import QueueOwners
from codemojex.scoring.guess_lanes import shard_names
from tests.emq.control.console import ask, fail
from tests.emq.journals import add_runs, add_worker, runs_of
from tests.support.commands import run_codemojex
from tests.support.forks import Program
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.fixture
async def settings(valkey_url, sqlite_url, queue):
    """The settings of a game with recorded runs. Its second shard has a running job, a retry and a dead letter."""
    shard = shard_names(queue, 2)[1]
    names = {"guess_queue": queue, "guess_shards": "2", "notify_queue": f"{queue}.notify"}
    async with emq.connect(valkey_url) as conn:
        await QueueOwners(conn, read_settings(_env_file=None, **names)).claim(7)
        for name in (shard, f"{queue}.notify", f"{queue}.coach"):
            await add_runs(conn.queue(name), runs_of("", [5]))
        await add_runs(conn.queue(queue), runs_of("named", [1]))
        await add_worker(conn.queue(shard), busy=1, running=[(emq.mint("JOB"), "", 9_000)])
        await fail(conn.queue(shard), "{}")
        await fail(conn.queue(shard), "{}", max_attempts=2)
    servers = {"REDIS_URL": valkey_url, "DATABASE_URL": sqlite_url, "TELEGRAM_TOKEN": "7:token"}
    return servers | {name.upper(): value for name, value in names.items()}


async def test_the_console_names_the_work_and_its_links_lead_to_the_jobs(settings, short_folder, queue):
    words, log = ("codemojex.cli.main", "console", "--listen", "0", "--json"), short_folder / "log"
    environment = {"PATH": os.environ["PATH"], "CODEMOJEX_HOME": str(short_folder), **settings}
    program = Program.start("console", words, environment, short_folder, log)

    def show(path: str) -> str:
        with ask(re.findall(r'"url": "(.*?)"', program.output)[0], path=path, Connection="close") as page:
            html = page.read().decode()
            assert (page.status, "(no task)" in html) == (200, False), path
            return html

    def follow(html: str, label: str) -> str:
        return show(re.findall(f'href="([^"]*)"[^>]*>{label}<', html)[0].replace("&amp;", "&"))

    try:
        await until(lambda: '"url"' in program.output or program.code is not None)
        await until(lambda: asyncio.to_thread(lambda: "named" in show("/tasks")))

        assert all(
            f">{work}<" in show("/tasks") for work in ("scoring", "notifications", "coaching", "named")
        )
        assert ">coaching<" not in (found := show("/tasks?name=scor"))
        assert "Task scoring" in follow(found, "scoring")
        assert "1 job of scoring" in show(f"/queue/{shard_names(queue, 2)[1]}/scheduled?task=%28no+task%29")
        assert "Task scoring" in follow(show("/workers"), "scoring")
        assert "SMTPError" in follow(show(f"/queue/{shard_names(queue, 2)[1]}/dead"), "scoring")
    finally:
        assert program.stop() == 0


async def test_tables_name_the_work_while_json_and_the_task_option_do_not(settings, short_folder, queue):
    async def run(*words: str) -> str:
        done = await asyncio.to_thread(run_codemojex, "queue", *words, home=short_folder, **settings)
        assert done.returncode == 0, done
        return done.stdout

    shard = shard_names(queue, 2)[1]

    assert "scoring" in await run("tasks", shard)
    assert "scoring" in await run("workers", shard)
    assert json.loads(await run("tasks", shard, "--json"))["task"] == "(no task)"
    assert json.loads(await run("requeue", shard, "--task", "(no task)", "--json"))["outcome"] == "requeued"
