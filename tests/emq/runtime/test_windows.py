"""emq copes with what Windows lacks. `tests/platforms/windows` checks the same with a Windows Python."""

from __future__ import annotations

import asyncio
import contextlib
import io
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest
import redis

import emq
from emq.cli import console
from emq.cli.main import main
from emq.console.site import Site
from emq.embedded import programs
from emq.errors import NoServer
from emq.queue import admin
from emq.support import clock
from emq.testing import queue_server, run_until_empty
from emq.worker.tasks import processes
from tests.platforms.windows.__main__ import CHECKS
from tests.support.servers import Kind, require_server
from tests.support.waiting import until

ROOT = Path(__file__).parents[3]
NAME = "Łukasz é 🍎"

PROJECT = """
import emq, emq.worker.tasks.processes
emq.worker.tasks.processes._IS_UNIX = False
app = emq.App()

@app.task(queue="images", process=True)
def resize(): ...

@app.task(queue="mail")
def greet():
    print("Łukasz")

greet.enqueue()
"""

# The first round of imports loads the libraries, which know that they are on Unix. The second loads only emq again.
IMPORT_WITHOUT_UNIX = """
import asyncio, importlib, os, pkgutil, select, signal, socket, sys, time
import emq

names = [module.name for module in pkgutil.walk_packages(emq.__path__, "emq.")]
names = [name for name in names if not name.startswith("emq.django")]  # these need a project's settings
for name in names:
    importlib.import_module(name)
for name in [name for name in sys.modules if name.partition(".")[0] == "emq"]:
    del sys.modules[name]

sys.modules.update(dict.fromkeys(["fcntl", "grp", "pwd", "resource", "termios"]))
for module, prefixes in {
    asyncio: ("open_unix_connection", "start_unix_server"),
    os: ("fork", "getuid", "killpg", "register_at_fork", "sched_", "setsid", "sysconf", "uname", "WNOHANG"),
    select: ("epoll", "poll", "POLL"),
    signal: ("alarm", "SIGALRM", "SIGCHLD", "SIGHUP", "SIGKILL", "SIGPIPE", "SIGQUIT", "SIGUSR", "SIGVTALRM"),
    socket: ("AF_UNIX", "MSG_DONTWAIT", "SO_REUSEPORT"),
    time: ("CLOCK_", "clock_gettime"),
}.items():
    for name in [name for name in vars(module) if name.startswith(prefixes)]:
        delattr(module, name)
for name in names:
    print(importlib.import_module(name).__name__)
"""


@pytest.fixture
def no_unix_sockets(monkeypatch: pytest.MonkeyPatch) -> None:
    require_server(Kind.FAKEREDIS)
    monkeypatch.delattr(asyncio, "open_unix_connection")


@pytest.fixture
def no_fcntl(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Hide ``fcntl`` and ``AF_UNIX`` from the Pythons that the test starts, and psutil, which needs them here."""
    hide = "import socket, sys; sys.modules['fcntl'] = sys.modules['psutil'] = None; del socket.AF_UNIX"
    (tmp_path / "sitecustomize.py").write_text(hide)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)


def is_listening(url: str) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", urlsplit(url).port)) == 0


@pytest.mark.slow
@pytest.mark.usefixtures("no_unix_sockets", "no_fcntl")
def test_queue_server_uses_a_loopback_port_and_reaches_silent_subscribers() -> None:
    with queue_server() as url, redis.Redis.from_url(url) as client, client.pubsub() as subscriber:
        assert urlsplit(url).hostname == "127.0.0.1"
        subscriber.subscribe("news")
        assert subscriber.get_message(timeout=10)["type"] == "subscribe"
        time.sleep(0.05)  # the server must be waiting for the subscriber's next request
        client.publish("news", "hello")
        assert subscriber.get_message(timeout=10)["data"] == b"hello"
    assert not is_listening(url)


@pytest.mark.slow
@pytest.mark.usefixtures("no_unix_sockets", "no_fcntl")
@pytest.mark.parametrize("protocol", [2, 3])
def test_loopback_server_runs_no_command_without_its_password(protocol: int) -> None:
    with queue_server() as url, redis.Redis.from_url(url, protocol=protocol) as client:
        for login in (b"", b"*2\r\n$4\r\nAUTH\r\n$5\r\nwrong\r\n"):
            with socket.create_connection(("127.0.0.1", urlsplit(url).port), 10) as stranger:
                stranger.sendall(login + b"*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$1\r\n1\r\n")
                assert stranger.recv(100).startswith(b"-NOAUTH")

        assert client.get("key") is None
        with emq.sync.Producer(f"{url}?protocol={protocol}") as producer:
            assert producer.queue("mail").counts().waiting == 0


@pytest.mark.slow
@pytest.mark.usefixtures("no_unix_sockets")
async def test_loopback_server_exits_when_the_test_process_is_killed() -> None:
    program = """
import os, signal
from emq.embedded.programs import fakeredis_on_loopback
with fakeredis_on_loopback() as url:
    print(url, flush=True)
    os.kill(os.getpid(), signal.SIGKILL)
"""
    run = subprocess.run([sys.executable, "-c", program], stdout=subprocess.PIPE, text=True, check=False)

    assert run.returncode == -signal.SIGKILL
    await until(lambda: not is_listening(run.stdout.strip()))


@pytest.mark.usefixtures("no_unix_sockets")
def test_queue_server_says_why_fakeredis_did_not_start(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (script := tmp_path / "server.py").write_text("raise OSError('no ports left')")
    monkeypatch.setattr(programs, "_FAKEREDIS_SCRIPT", script)
    with pytest.raises(NoServer, match=r"code 1 .*no ports left"), queue_server():
        pass

    monkeypatch.setattr(programs, "find_spec", lambda _: None)
    with pytest.raises(NoServer, match="pip install"), queue_server():
        pass


def test_loop_clock_runs_under_freezegun_without_clock_gettime(monkeypatch: pytest.MonkeyPatch) -> None:
    from freezegun import freeze_time  # deferred: it is slow to import

    monkeypatch.setattr(clock, "_LOOP_CLOCK_ID", None)
    monkeypatch.setattr(clock, "_loop_clock", clock._find_loop_clock())
    with (
        contextlib.closing(asyncio.SelectorEventLoop()) as loop,
        clock.unfrozen(loop),
        freeze_time("2030-01-01"),
    ):
        before = loop.time()
        time.sleep(0.002)
        assert loop.time() > before


async def test_throughput_survives_a_clock_that_has_not_advanced(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    coarse_loop = SimpleNamespace(time=lambda: 100.0)
    monkeypatch.setattr(
        admin, "asyncio", SimpleNamespace(get_running_loop=lambda: coarse_loop, sleep=asyncio.sleep)
    )

    assert (await jobs.admin.throughput(0.001)).completed == 0


@pytest.mark.slow
def test_modules_can_be_imported_without_the_names_that_windows_lacks() -> None:
    run = subprocess.run(
        [sys.executable, "-c", IMPORT_WITHOUT_UNIX], capture_output=True, text=True, check=False
    )

    assert run.returncode == 0, run.stderr
    assert {"emq.cli.runner.supervisor", "emq.testing"} <= set(run.stdout.split())


async def test_console_stops_at_a_signal_without_add_signal_handler(
    valkey_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def not_implemented(*_: object) -> None:
        raise NotImplementedError

    handlers = {}
    monkeypatch.setattr(asyncio.get_running_loop(), "add_signal_handler", not_implemented)
    with monkeypatch.context() as patch:
        patch.setattr(signal, "signal", handlers.__setitem__)
        site = Site(None)
        serving = asyncio.create_task(console.serve(site, valkey_url, "0", "", as_json=True))
        await until(lambda: serving.done() or site.known.conn is not None)

    assert not serving.done()
    handlers[signal.SIGINT](signal.SIGINT, None)
    await serving


def into_a_pipe(*words: str) -> bytes:
    """Run a command with the stdout that Windows gives a pipe, and return its output."""
    pipe = io.TextIOWrapper(io.BytesIO(), "cp1252", "surrogateescape", write_through=True)
    with pytest.MonkeyPatch.context() as patch, contextlib.redirect_stdout(pipe):
        patch.setattr(sys, "argv", ["emq", *words])
        patch.setenv("COLUMNS", "200")
        with pytest.raises(SystemExit, match=r"^0$"):
            main()
    return pipe.detach().getvalue()


@pytest.mark.parametrize("command", ["dead {queue}", "browse {queue} dead", "job {queue} {id}"])
async def test_command_escapes_what_a_pipes_encoding_lacks(
    jobs: emq.Queue, valkey_url: str, command: str
) -> None:
    async def fail(job: emq.HeldJob) -> None:
        raise emq.Dead(NAME)

    await jobs.enqueue(id := emq.mint("JOB"), NAME)
    await run_until_empty(jobs, fail)
    words = [*command.format(queue=jobs.name, id=id).split(), "--url", valkey_url]

    text = await asyncio.to_thread(into_a_pipe, *words)
    as_json = await asyncio.to_thread(into_a_pipe, *words, "--json")

    assert r"\u0141ukasz é \U0001f34e" in text.decode("cp1252")
    assert NAME in json.loads(as_json.decode("utf-8")).values()


@pytest.mark.slow
def test_worker_refuses_only_the_queue_of_a_process_task_and_escapes_output(
    emq_server: str, tmp_path: Path
) -> None:
    (tmp_path / "project.py").write_text(PROJECT, "utf-8")

    def work(*queues: str) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-m", "emq", "work", "project:app", *queues, "--until-empty"]
        environment = os.environ | {"REDIS_URL": emq_server, "PYTHONIOENCODING": "cp1252"}
        return subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, encoding="cp1252", check=False
        )

    served, refused = work("mail"), work()

    assert (served.returncode, served.stdout) == (0, "\\u0141ukasz\n")
    assert refused.returncode == 2
    assert re.fullmatch(r".*resize has process=True.*leave out images.*\n", refused.stderr)


def test_only_the_jobs_of_a_process_task_fail_in_a_test(emq_worker, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(processes, "_IS_UNIX", False)
    app = emq.App()
    app.task(name="greet")(lambda: None).enqueue()
    handle = app.task(name="resize", process=True, attempts=1)(lambda: None).enqueue()

    stats = emq_worker(app)

    assert (stats.completed, stats.dead) == (1, 1)
    with pytest.raises(emq.Died, match="process=True"):
        handle.result(timeout=timedelta(seconds=10))


def test_install_commands_in_emqs_pages_suit_cmd() -> None:
    """cmd passes single quotes and comments on to pip."""
    pages = [*(ROOT / "docs/emq").glob("*.md"), ROOT / "packaging/emq/README.md"]
    text = "".join(page.read_text("utf-8") for page in pages)

    commands = re.findall(r"pip install [^`\n]+|.\./packaging/emq\[[^`\n]+", text)

    assert len(commands) > 10
    assert [command for command in commands if "'" in command or " #" in command] == []


def test_workflow_runs_the_checks_that_run_under_wine() -> None:
    assert f"- run: {CHECKS}\n" in (ROOT / ".github/workflows/ci.yml").read_text("utf-8")
