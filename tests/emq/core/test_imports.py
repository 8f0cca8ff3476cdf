"""`import emq` exposes every public name but loads only what producers and workers need."""

from __future__ import annotations

import contextlib
import re
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest

import emq

LAZY_MODULES = ["embedded.server", "queue.admin", "queue.dead_letters", "queue.views"]


def run(program: str) -> str:
    return subprocess.run(
        [sys.executable, "-W", "error", "-c", program], capture_output=True, text=True, check=True
    ).stdout.strip()


def test_every_public_name_is_importable_and_listed_by_dir() -> None:
    assert [name for name in emq.__all__ if getattr(emq, name) is None] == []
    assert set(emq.__all__) <= set(dir(emq))


@pytest.mark.slow
def test_server_and_admin_modules_are_imported_lazily() -> None:
    program = f"import sys, emq; print([name for name in {LAZY_MODULES} if 'emq.' + name in sys.modules])"

    assert run(program) == "[]"
    assert run("from emq import *; print(metrics.__name__)") == "emq.metrics"


@pytest.mark.slow
def test_importing_emq_does_not_import_redis() -> None:
    assert run("import sys, emq; print('redis' in sys.modules)") == "False"


@pytest.mark.slow
def test_a_producer_imports_redis_before_its_thread_could_race_the_application() -> None:
    program = "import sys, emq; emq.sync.Producer('unix:///missing').line(); print('redis' in sys.modules)"

    assert run(program) == "True"


APP = """
import emq

app = emq.App(URL)

@app.task(queue=QUEUE, attempts=3)
def send(job: emq.SyncJob, to: str) -> None: ...
"""
PRODUCERS = {
    "blocking": APP + "send.enqueue('Ada')",
    "async": APP + "import asyncio; asyncio.run(send.aenqueue('Ada'))",
    "sqlalchemy": APP
    + """
import sqlalchemy as sa

engine, metadata = sa.create_engine(f"sqlite:///{DATABASE}"), sa.MetaData()
app.outbox = emq.sqlalchemy.Outbox(engine, metadata)
metadata.create_all(engine)
with engine.begin() as connection:
    send.using(transaction=connection).enqueue("Ada")
""",
    "django": """
import django, os
from django.conf import settings

os.environ["REDIS_URL"] = URL
settings.configure(
    INSTALLED_APPS=["emq.django"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": DATABASE}},
    TASKS={"default": {"BACKEND": "emq.django.EmqBackend", "QUEUES": [QUEUE]}},
)
django.setup()
if django.VERSION < (6,):
    from django_tasks import task
else:
    from django.tasks import task

@task(queue_name=QUEUE)
def send(to: str) -> None: ...

send.enqueue("Ada")
""",
}


@pytest.mark.slow
@pytest.mark.parametrize("producer", PRODUCERS)
async def test_a_program_that_only_enqueues_loads_no_module_of_the_worker(
    valkey_url: str, jobs: emq.Queue, tmp_path: Path, producer: str
) -> None:
    database = tmp_path / "shop.sqlite3"
    program = f"""
URL, QUEUE, DATABASE = {(valkey_url, jobs.name, str(database))!r}
{PRODUCERS[producer]}
import sys
print([name for name in sys.modules if name.startswith("emq.worker")])
"""

    assert run(program) == "[]"
    if producer == "sqlalchemy":
        with contextlib.closing(sqlite3.connect(database)) as connection:
            assert connection.execute("SELECT count(*) FROM emq_outbox").fetchone() == (1,)
    else:
        assert await jobs.pending_size() == 1


# Modules missing on Windows, and attributes missing on Windows or macOS.
MISSING_MODULES = "fcntl grp pty pwd readline resource syslog termios tty"
MISSING_NAMES = """
asyncio.open_unix_connection asyncio.start_unix_server asyncio.ThreadedChildWatcher
os.fork os.getpgid os.geteuid os.getuid os.killpg os.register_at_fork os.sched_getaffinity os.setsid os.WNOHANG
select.epoll select.poll select.POLLERR select.POLLHUP select.POLLRDHUP
signal.pthread_sigmask signal.SIG_SETMASK signal.SIGALRM signal.SIGCHLD signal.SIGHUP signal.SIGKILL signal.SIGPIPE
signal.SIGUSR1 signal.SIGUSR2 signal.SIGWINCH
socket.AF_UNIX
time.clock_gettime time.CLOCK_BOOTTIME time.CLOCK_MONOTONIC
"""
NON_LINUX_PROGRAM = f"""
import asyncio, importlib, os, pkgutil, select, signal, socket, sys, time
import redis.asyncio, rich.live, rich.table, typer  # these have their own platform checks
for name in {MISSING_MODULES!r}.split():
    sys.modules[name] = None
for module, name in (name.split(".") for name in {MISSING_NAMES!r}.split()):
    vars(sys.modules[module]).pop(name, None)  # newer Pythons have removed some
import emq
from emq.connection.urls import parse_url
from emq.embedded.server import EmbeddedServer
# fakeredis_server is a separate program, started only on systems with Unix sockets.
names = {{found.name for found in pkgutil.walk_packages(emq.__path__, "emq.")}} - {{"emq.embedded.fakeredis_server"}}
for name in names:
    importlib.import_module(name)
print(len(names))
for ask in (lambda: EmbeddedServer.start("nowhere").send(None), lambda: parse_url("unix:///run/valkey.sock")):
    try:
        ask()
    except emq.EmqError as error:
        print(error)
"""


@pytest.mark.slow
def test_every_module_imports_without_linux_only_apis() -> None:
    count, embedded, unix = run(NON_LINUX_PROGRAM).splitlines()

    assert int(count) > 40
    assert embedded.startswith("an embedded queue server needs Linux or macOS: ")
    assert unix.endswith("use redis://host:port")


@pytest.mark.slow
def test_example_in_the_package_docstring_runs(valkey_url: str, queue: str) -> None:
    (program,) = re.findall(r":\n\n((?:    .*\n|\n)+)", emq.__doc__ or "")
    program = re.sub("^    ", "", program, flags=re.MULTILINE)
    program = program.replace("redis://127.0.0.1:6379", valkey_url).replace('"mail"', repr(queue))

    assert run(program) in re.findall(r"print\(.*\) +# (.+)", program)


@pytest.mark.slow
def test_without_pytest_asyncio_only_the_async_fixture_fails() -> None:
    program = """
import sys
sys.modules["pytest_asyncio"] = None
import emq.testing, inspect, pytest
try:
    inspect.unwrap(emq.testing.emq_conn)()
except pytest.fail.Exception as error:
    print(error)
"""
    assert run(program) == "The emq_conn fixture needs pytest-asyncio: pip install pytest-asyncio"
