"""Two Django projects on one queue never run each other's tasks, and one project never mistakes itself for two."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import django
import pytest
from psycopg.conninfo import conninfo_to_dict
from sqlalchemy import make_url

import emq
from codemojex.testing.servers import conninfo
from emq.keys import Keyspace
from emq.support.stamps import digests_of, read_stamp

pytestmark = pytest.mark.slow

SETTINGS = """
import json, os
SECRET_KEY = os.environ["SITE_KEY"]
INSTALLED_APPS = ["django.contrib.contenttypes", "emq.django", "notes"]
DATABASES = json.loads(os.environ["SITE_DATABASES"])
TASKS = {"default": {"BACKEND": "emq.django.EmqBackend", "OPTIONS": {"OUTBOX": False}}}
TIME_ZONE, USE_TZ = os.environ.get("SITE_ZONE", "UTC"), True
"""

TASKS = f"""
from {"django.tasks" if django.VERSION >= (6,) else "django_tasks"} import task

@task
def note(text):
    print("ran", text)
"""

PATIENCE = "from emq.django import project\nproject.READ_WAIT_S = 100"  # the machine may be busy

ENQUEUE = "from notes.tasks import note\nnote.enqueue({!r})"
PRINT_STAMP = "from emq.django.project import project_stamp\nprint(project_stamp())"


class Site:
    """A project whose settings come from its environment."""

    def __init__(self, folder: Path, url: str, database: dict | None = None) -> None:
        (folder / "notes").mkdir(parents=True)
        (folder / "notes/__init__.py").write_text(PATIENCE)
        (folder / "settings.py").write_text(SETTINGS)
        (folder / "notes/tasks.py").write_text(TASKS)
        self.folder, self.key, self._url = folder, f"key of {folder.name}", url
        self.database = database or {"ENGINE": "django.db.backends.sqlite3", "NAME": str(folder / "db")}

    def run(self, *words: str, **variables: str) -> str:
        env = os.environ | {
            "DJANGO_SETTINGS_MODULE": "settings",
            "REDIS_URL": self._url,
            "SITE_KEY": self.key,
            "SITE_DATABASES": json.dumps({"default": self.database}),
        }
        done = subprocess.run(
            [sys.executable, *words],
            cwd=self.folder,
            env=env | variables,
            capture_output=True,
            text=True,
            timeout=200,
        )
        assert done.returncode == 0, done.stderr
        return done.stdout + done.stderr

    def script(self, source: str, *, migrates: bool = False, **variables: str) -> str:
        setup = "import django\nfrom django.core.management import call_command\ndjango.setup()\n"
        migration = "call_command('migrate', verbosity=0)\n" if migrates else ""
        return self.run("-c", setup + migration + source, **variables).strip()

    def work(self, **variables: str) -> str:
        return self.run("-m", "django", "emq_worker", "--until-empty", **variables)


def promote_all(url: str) -> None:
    schedule = Keyspace("default").schedule
    with emq.sync.Producer(url) as producer:
        producer.queue("default").call(
            lambda queue: queue.conn.command("ZUNIONSTORE", schedule, 1, schedule, "WEIGHTS", 0)
        )


def test_each_project_runs_only_its_own_tasks(tmp_path: Path, emq_server: str) -> None:
    shop, blog = Site(tmp_path / "shop", emq_server), Site(tmp_path / "blog", emq_server)
    shop.script(ENQUEUE.format("for the shop"), migrates=True)
    blog.script(ENQUEUE.format("for the blog"), migrates=True)

    blog_log = blog.work()
    promote_all(emq_server)
    shop_log = shop.work()

    assert ("ran for the blog" in blog_log, "ran for the shop" in blog_log) == (True, False)
    assert "EMQ_ANY_PROJECT=1" in blog_log
    assert "ran for the shop" in shop_log
    assert "EMQ_ANY_PROJECT" not in shop_log


@pytest.mark.thorough
@pytest.mark.parametrize("change", ["key", "release folder", "new database", "no database", "switch"])
def test_job_outlives_a_change_of_its_project(tmp_path: Path, emq_server: str, change: str) -> None:
    site = Site(tmp_path / "r1", emq_server)
    site.script(ENQUEUE.format("it"), migrates=True)
    if change in ("key", "switch", "no database"):
        site.key = "rotated"
    if change == "release folder":
        site.folder = shutil.copytree(site.folder, tmp_path / "r2")
        site.database["NAME"] = str(site.folder / "db")
    if change in ("new database", "switch"):
        (site.folder / "db").unlink()
        site.script("", migrates=True)
    if change == "no database":
        site.database = {}

    assert "ran it" in site.work(EMQ_ANY_PROJECT="1" if change == "switch" else "")


@pytest.mark.thorough
def test_mark_of_a_postgres_database_survives_other_settings(
    tmp_path: Path, emq_server: str, empty_postgres_url: str
) -> None:
    options = conninfo_to_dict(conninfo(make_url(empty_postgres_url)))
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": options.pop("dbname"), "OPTIONS": options}
    site = Site(tmp_path / "shop", emq_server, database)
    web = site.script(PRINT_STAMP, migrates=True)

    # The caller holds the pool's only connection, in a transaction that has failed.
    site.key = "the worker's key"
    site.database |= {
        "TIME_ZONE": "America/St_Johns",
        "OPTIONS": options | {"pool": {"min_size": 1, "max_size": 1}},
    }
    broken = (
        "from django.db import connection\nconnection.set_autocommit(False)\n"
        "try: connection.cursor().execute('nonsense')\nexcept Exception: pass\n"
    )
    worker = site.script(broken + PRINT_STAMP, SITE_ZONE="Asia/Kathmandu")

    assert [a == b for a, b in zip(digests_of(web), digests_of(worker), strict=True)] == [True, False]


def test_jobs_have_no_stamp_until_the_database_can_be_read(tmp_path: Path, emq_server: str) -> None:
    source = f"""
from emq.django import project
from django.db import connection
{ENQUEUE.format("before")}
assert connection.connection is None
call_command('migrate', verbosity=0)
project._reader._retry_at = 0
{ENQUEUE.format("after")}
"""
    Site(tmp_path / "shop", emq_server).script(source)

    with emq.sync.Producer(emq_server) as producer:
        claims = producer.queue("default").call(lambda queue: queue.claim_batch(2, lease_ms=60_000))
    assert [read_stamp(claim.payload)[:7] for claim in claims] == ["", "django:"]


@pytest.mark.thorough
def test_database_that_never_answers_delays_calls_only_briefly(tmp_path: Path, emq_server: str) -> None:
    source = f"""
import threading
from emq.django import project
project._read_stamp, project.READ_WAIT_S, project.RETRY_AFTER_S = threading.Event().wait, 0.01, (0, 0)
project._reader = project._StampReader()
for _ in range(3): project.project_stamp()
{ENQUEUE.format("it")}
print(sum(thread.name == "emq-project" for thread in threading.enumerate()))
"""
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "shop", "HOST": "database.example"}

    assert Site(tmp_path / "shop", emq_server, database).script(source) == "1"


@pytest.mark.thorough
def test_the_log_names_the_step_for_a_site_that_has_moved_its_database(
    tmp_path: Path, emq_server: str
) -> None:
    old, new = Site(tmp_path / "old", emq_server), Site(tmp_path / "new", emq_server)
    new.key = old.key
    old.script(ENQUEUE.format("it") + "\ncall_command('dumpdata', output='../site.json')", migrates=True)
    new.script("call_command('loaddata', '../site.json')", migrates=True)

    log = new.work()
    promote_all(emq_server)

    assert ("ran it" in log, "moved its database" in log) == (False, True)
    assert "ran it" in new.work(EMQ_ANY_PROJECT="1")
