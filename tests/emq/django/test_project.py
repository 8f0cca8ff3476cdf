"""emq.django and Django's database connections, on whichever version of Django is installed."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import redis
from sqlalchemy import make_url

import emq
from codemojex.testing.servers import conninfo
from tests.support.processes import alive
from tests.support.waiting import eventually

pytestmark = pytest.mark.slow


PROJECT = Path(__file__).with_name("project")


def python(*words: str, **env: str) -> str:
    """Run Python in the project's folder, and return its output."""
    done = subprocess.run(
        [sys.executable, *words],
        cwd=PROJECT,
        env=os.environ | env,
        capture_output=True,
        text=True,
        timeout=250,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_backend_follows_the_contract_of_the_tasks_framework(emq_server: str) -> None:
    files = (
        "test_isolation.py",
        "test_app_routes.py",
        "test_app.py",
        "test_celery_habits.py",
        "test_backend.py",
        "test_wide_fixtures.py",
    )

    python("-m", "pytest", "-q", *files, PYTEST_DISABLE_PLUGIN_AUTOLOAD="1", REDIS_URL=emq_server)

    with redis.Redis.from_url(emq_server) as configured_server:
        assert configured_server.keys("emq:{default}:*") == []


@pytest.mark.thorough
def test_the_test_command_reaches_no_configured_server(emq_server: str) -> None:
    without_pytest = (
        "import runpy, sys; sys.modules['pytest'] = None; runpy.run_module('django', run_name='__main__')"
    )
    python(
        "-c",
        without_pytest,
        "test",
        "test_app_routes",
        DJANGO_SETTINGS_MODULE="demo.settings",
        REDIS_URL=emq_server,
    )

    with redis.Redis.from_url(emq_server) as configured_server:
        assert configured_server.keys() == []


@pytest.mark.thorough
def test_tasks_survive_dropped_connections(empty_postgres_url: str, valkey_url: str, queue: str) -> None:
    database_url = conninfo(make_url(empty_postgres_url))

    first, second, after_drop = json.loads(
        python("drop_connections.py", queue, DATABASE_URL=database_url, REDIS_URL=valkey_url)
    )

    reused = {
        task: {alias for alias, pid in pids.items() if second[task][alias] == pid}
        for task, pids in first.items()
    }
    assert reused["in_process"] == {"persistent", "checked", "pooled"}
    assert reused["in_thread"] == {"persistent", "checked", "pooled"}
    assert reused["on_loop"] == {"pooled"}
    for task, pids in after_drop.items():
        assert set(pids.values()).isdisjoint(second[task].values())


@pytest.mark.thorough
def test_worker_command_replaces_a_process_above_max_memory(emq_server: str) -> None:
    env = {"DJANGO_SETTINGS_MODULE": "demo.settings", "REDIS_URL": emq_server}
    command = [sys.executable, "-m", "django", "emq_worker", "--max-memory", "1"]
    with subprocess.Popen(command, cwd=PROJECT, env=os.environ | env) as worker:
        try:
            results = json.loads(python("use_worker.py", **env))
        finally:
            worker.terminate()

    assert (worker.returncode, [result["value"] for result in results]) == (0, [3, 3, 3])
    assert len({worker for result in results for worker in result["workers"]}) == 3


@pytest.mark.thorough
def test_worker_command_supervises_processes_and_stops_on_sigterm(emq_server: str) -> None:
    env = {"DJANGO_SETTINGS_MODULE": "demo.settings", "REDIS_URL": emq_server}
    command = [sys.executable, "-m", "django", "emq_worker", "--max-jobs", "2"]
    with subprocess.Popen(command, cwd=PROJECT, env=os.environ | env) as worker:
        try:
            first, second, third = json.loads(python("use_worker.py", **env))
            eventually(lambda: not alive(int(first["workers"][0].rpartition(":")[2])))
        finally:
            worker.terminate()

    assert worker.returncode == 0
    assert first["value"] == second["value"] == third["value"] == 3
    assert first["workers"] == second["workers"] != third["workers"]  # --max-jobs replaced the process
    with redis.Redis.from_url(emq_server) as client, emq.sync.Producer(emq_server) as producer:
        assert 3_000 < client.ttl(f"emq:{{default}}:job:{first['id'].split('-')[1]}") <= 3_600  # RESULT_TTL
        assert [repeat.cron for repeat in producer.queue("bulk-mail").repeats.browse()] == [
            "0 3 * * * Asia/Tokyo"
        ]


@pytest.mark.thorough
@pytest.mark.parametrize("ttl", ["0", "0.05", "3600"])
def test_a_task_runs_once_if_it_ends_before_its_enqueue_is_resent(emq_server: str, ttl: str) -> None:
    env = {"DJANGO_SETTINGS_MODULE": "demo.settings", "REDIS_URL": emq_server, "RESULT_TTL": ttl}
    command = [sys.executable, "-m", "django", "emq_worker"]
    with subprocess.Popen(command, cwd=PROJECT, env=os.environ | env) as worker:
        try:
            outcome = json.loads(python("lose_reply.py", **env))
        finally:
            worker.terminate()

    assert outcome == {"runs": 1, "has_result": ttl == "3600"}


@pytest.fixture
def outbox_env(empty_database_url: str, emq_server: str) -> dict[str, str]:
    url = make_url(empty_database_url)
    database = url.database if url.get_backend_name() == "sqlite" else conninfo(url)
    return {"DJANGO_SETTINGS_MODULE": "demo.outbox_settings", "DATABASE": database, "REDIS_URL": emq_server}


def test_the_outbox_joins_the_current_transaction(outbox_env: dict[str, str]) -> None:
    python("-m", "pytest", "-q", "test_outbox.py", PYTEST_DISABLE_PLUGIN_AUTOLOAD="1", **outbox_env)


@pytest.mark.thorough
def test_the_worker_command_relays_the_outbox(outbox_env: dict[str, str]) -> None:
    python("-m", "django", "migrate", **outbox_env)
    command = [sys.executable, "-m", "django", "emq_worker"]
    with subprocess.Popen(command, cwd=PROJECT, env=os.environ | outbox_env) as worker:
        try:
            results = json.loads(python("use_worker.py", **outbox_env))
        finally:
            worker.terminate()

    assert ([result["value"] for result in results], worker.returncode) == ([3, 3, 3], 0)


@pytest.mark.thorough
def test_a_project_without_the_outbox_needs_no_migration() -> None:
    assert "emq" not in python("-m", "django", "showmigrations", DJANGO_SETTINGS_MODULE="demo.settings")


@pytest.mark.thorough
def test_sentry_gets_one_event_for_each_task_that_dies(emq_server: str) -> None:
    events = python("report_to_sentry.py", DJANGO_SETTINGS_MODULE="demo.settings", REDIS_URL=emq_server)

    assert sorted(events.splitlines()) == [
        "demo.tasks.fail KeyError",
        "demo.tasks.fail_async KeyError",
        "demo.tasks.hang message",
        "demo.tasks.succeed_on OSError",
    ]


@pytest.mark.thorough
def test_emq_does_not_import_django() -> None:
    code = (
        "import sys, emq; emq.tasks(emq.App().task(lambda: 1)); print({'django', 'asgiref'} & {*sys.modules})"
    )

    assert python("-c", code) == "set()\n"


@pytest.mark.thorough
def test_a_block_around_a_test_case_delays_no_task_under_the_test_command(emq_server: str) -> None:
    python(
        "-m",
        "django",
        "test",
        "test_wide_fixtures",
        DJANGO_SETTINGS_MODULE="demo.settings",
        REDIS_URL=emq_server,
    )
