"""An ordinary Django project runs its tasks beside PostgreSQL, Memcached, and a Redis server with few connections."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import redis
from psycopg.conninfo import conninfo_to_dict
from sqlalchemy import make_url

from codemojex.testing.servers import conninfo
from tests.support.ports import free_ports
from tests.support.processes import children
from tests.support.requirements import needs_proc, require_program
from tests.support.servers import Kind, ServerProcess
from tests.support.waiting import eventually

TASKS, SLOTS = int(os.environ.get("EMQ_TASKS", "1000")), 16

pytestmark = [pytest.mark.thorough, needs_proc, pytest.mark.timeout(max(300, TASKS // 10))]

ENQUEUE = """
from django.core.cache import cache
from shop import tasks
cache.set("served", 0, None)
for number in range({count}):
    getattr(tasks, {names}[number % len({names})]).enqueue(number)
"""


@pytest.fixture
def project(empty_postgres_url, short_folder):
    """Yield a function that starts Python in the project, and a client of its cache."""
    memcached = require_program("memcached")  # first, because a skip would leave the queue server running
    port, pages = *free_ports(1), short_folder / "pages"
    options = ("--port", str(port), "--bind", "127.0.0.1", "--maxclients", "30", "--appendonly", "no")
    server = ServerProcess(Kind.REDIS7, short_folder / "redis", *options).start()
    as_root = ["-u", "root"] if os.getuid() == 0 else []
    started = [subprocess.Popen([memcached, "-s", pages, *as_root])]
    database = conninfo_to_dict(conninfo(make_url(empty_postgres_url)))
    env = os.environ | {
        "DJANGO_SETTINGS_MODULE": "shop.settings",
        "REDIS_URL": f"redis://127.0.0.1:{port}/9",
        "SHOP_CACHE": f"redis://127.0.0.1:{port}/0",
        "SHOP_DATABASE": json.dumps(
            {"ENGINE": "django.db.backends.postgresql", "NAME": database.pop("dbname"), "OPTIONS": database}
        ),
        "SHOP_MAIL": str(short_folder / "mail"),
        "SHOP_PAGES": f"unix:{pages}",
    }

    def start(*words: str) -> subprocess.Popen:
        started.append(
            subprocess.Popen([sys.executable, *words], cwd=Path(__file__).with_name("ordinary"), env=env)
        )
        return started[-1]

    try:
        assert start("manage.py", "migrate", "--verbosity=0").wait() == 0
        with redis.Redis(port=port, host="127.0.0.1") as client:
            yield start, client
    finally:
        for process in reversed(started):
            process.terminate()
            process.wait()
        server.stop()


def count_in_proc(pid: int, what: str) -> int:
    return sum(len(os.listdir(f"/proc/{each}/{what}")) for each in (pid, *children(pid)))


@pytest.mark.parametrize(
    ("names", "command"),
    [
        (["plain", "asynchronous"], "manage.py emq_worker"),
        (["app_plain", "app_asynchronous"], "-m emq work shop.tasks:app"),
        (["in_process"], "-m emq work shop.tasks:app"),
    ],
    ids=["django", "app", "processes"],
)
def test_no_task_fails_and_sockets_and_threads_stay_flat(project, names, command):
    start, client = project
    count = TASKS // 5 if names == ["in_process"] else TASKS
    assert start("manage.py", "shell", "-c", ENQUEUE.format(count=count, names=names)).wait() == 0
    worker, samples = start(*command.split(), "--log-level=warning"), []

    def has_ended() -> bool:
        assert worker.poll() is None
        clients = client.info("clients")["connected_clients"] - 1
        samples.append((clients, count_in_proc(worker.pid, "fd"), count_in_proc(worker.pid, "task")))
        with client.pipeline(transaction=False) as queue:
            counters = (f"emq:{{default}}:metrics:{name}" for name in ("completed", "failed"))
            for words in (("SELECT", 9), *(("HGET", key, "count") for key in counters), ("SELECT", 0)):
                queue.execute_command(*words)
            return sum(int(value or 0) for value in queue.execute()[1:3]) == count

    eventually(has_ended, within_s=max(250, count // 10))

    connections, files, threads = map(max, zip(*samples, strict=True))
    print(
        f"{count} tasks: at most {connections} Redis connections, {files} descriptors and {threads} threads"
    )
    assert (int(client.get(":1:served")), client.info("stats")["rejected_connections"]) == (count, 0)
    assert connections <= 2 + 3 + SLOTS  # the manual's formula
    assert files <= 60 + (10 if names == ["in_process"] else 4) * SLOTS  # a slot connects to each neighbour
    assert threads <= 15 + 2 * SLOTS
