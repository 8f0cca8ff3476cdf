"""emq can be developed on Windows. Only a Windows Python runs this file, and only when it is named.

The checks use the server at ``EMQ_CHECKS_URL``, which they empty, or else the server of emq's own fixtures.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import redis
from typer.main import get_command

from emq.cli.main import app as cli
from emq.testing import queue_server

pytestmark = pytest.mark.skipif(sys.platform != "win32", reason="needs Windows")

ROOT = Path(__file__).parents[3]
TIMEOUT_S = 600
NAME = "Łukasz é 🍎"  # the code page of a pipe has the second of these characters, but not the others

PROJECT = f"""
import emq

app = emq.App()

@app.task(queue="mail", attempts=1)
def greet(name: str) -> str:
    print(name)
    if name == {NAME!r}:
        raise ValueError(name)
    return "Hello, " + name

@app.task(queue="images", process=True)
def resize() -> None: ...
"""

# Runs a command, and raises Ctrl-C's signal when a file appears. A real Ctrl-C would reach pytest too.
INTERRUPTIBLE = """
import os, signal, threading, time
from emq.__main__ import main

def press_ctrl_c():
    while not os.path.exists("ctrl-c"):
        time.sleep(0.05)
    signal.raise_signal(signal.SIGINT)

threading.Thread(target=press_ctrl_c, daemon=True).start()
main()
"""

# Starting Python takes seconds under Wine, so one process runs all the commands.
RUN_COMMANDS = r"""
import pathlib, shlex, sys
from emq.__main__ import main

for line in pathlib.Path("commands.txt").read_text("utf-8").splitlines():
    sys.argv[1:] = shlex.split(line)
    try:
        main()
    except SystemExit as exit:
        print(end=f"\0{exit.code}\0", flush=True)
"""

# In this order, each command still finds the jobs that it needs.
COMMANDS = """
queues
stats mail
watch mail --looks 1
workers
tasks
peek mail
browse mail dead
job mail {dead}
dead mail
lanes mail
repeats mail
pause mail --lane "CUS:{name}"
resume mail --lane "CUS:{name}"
limit mail "CUS:{name}" 2
rate mail 100
repair mail
recount mail
requeue mail {dead}
work project:app mail --until-empty
cancel mail {delayed}
remove mail {dead}
purge mail --older 0s --yes
drain mail
pause mail
obliterate mail --yes
native check
""".strip().splitlines()

REFUSED_COMMANDS = {
    "server": (1, "needs Linux"),
    "work project:app": (2, "leave out images"),
    "work project:app mail --reload": (1, "needs Linux"),
    "work project:app mail --processes 2": (2, "needs Linux"),
    "work project:app mail --max-jobs 2": (2, "needs Linux"),
    "queues --url unix:///queue.sock": (1, "unix"),
    "native build": (1, "CC is set to"),
}


@pytest.fixture(scope="session")
def server() -> Iterator[str]:
    if url := os.environ.get("EMQ_CHECKS_URL"):
        yield url
        return
    with queue_server() as url:
        yield url


@pytest.fixture(autouse=True)
def project(server: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run commands in a new folder, against an empty server, and with the encoding that Windows gives a pipe."""
    with redis.Redis.from_url(server) as client:
        client.flushall()
    (folder := tmp_path / "Łukasz's project").mkdir()
    monkeypatch.chdir(folder)
    monkeypatch.setenv("REDIS_URL", server)
    for name in ("PYTHONUTF8", "PYTHONIOENCODING"):
        monkeypatch.delenv(name, raising=False)
    save("project.py", PROJECT)


def save(name: str, text: str) -> None:
    Path(name).write_text(text, "utf-8")


def cmd(line: str, *, code: int = 0, cwd: Path | None = None) -> subprocess.CompletedProcess[bytes]:
    """Run a line in cmd.exe, with pipes as its streams."""
    run = subprocess.run(  # noqa: S602 - cmd's own reading of the line is under test
        line, shell=True, cwd=cwd, input=b"", capture_output=True, timeout=TIMEOUT_S, check=False
    )
    output = (run.stdout + run.stderr).decode(errors="replace")
    assert run.returncode == code, f"{line}\n{output}"
    assert b"UnicodeEncodeError" not in run.stdout + run.stderr, f"{line}\n{output}"
    return run


def python(program: str) -> list[str]:
    save("program.py", program)
    return cmd("python program.py").stdout.decode().splitlines()


def add_jobs() -> dict[str, str]:
    """Add a dead letter, a waiting job and a delayed job, and return the values for `COMMANDS`."""
    enqueue = f"from project import greet\nprint(greet.enqueue({NAME!r}).id)\n"
    (dead,) = python(enqueue)
    cmd("emq work project:app mail --until-empty")
    _, delayed = python(enqueue + f"print(greet.using(delay=3_600_000).enqueue({NAME!r}).id)")
    return {"name": NAME, "dead": dead, "delayed": delayed}


def follow(page: str, until: str | None = None) -> dict[str, str]:
    """Save the files of a page in emq's manual, run its programs and commands, and return each command's output."""
    text, outputs = (ROOT / "docs/emq" / page).read_text("utf-8"), {}
    text = text[: text.index(until)] if until else text
    for language, block in re.findall(r"^```(python|sh|toml)\n(.*?)^```", text, re.DOTALL | re.MULTILINE):
        if file := re.match(r"# ([\w.]+)\n", block):
            save(file[1], block)
        elif language == "python":
            assert python(block) == re.findall(r"print\(.*\) +# (.+)", block)
        else:
            for line in re.findall(r"^(?!pip install|emq server).+", block, re.MULTILINE):
                run = cmd(line)
                outputs[line] = (run.stdout + run.stderr).decode(errors="replace")
    return outputs


@pytest.mark.parametrize("page", ["README.md", "testing.md", "django.md"])
def test_install_command_works_in_cmd(page: str, monkeypatch: pytest.MonkeyPatch) -> None:
    line = re.findall(r"pip install [^`\n]+", (ROOT / "docs/emq" / page).read_text("utf-8"))[0]
    monkeypatch.setenv("PIP_DRY_RUN", "1")

    assert b"Would install" in cmd(line, cwd=ROOT).stdout


def test_quickstart_runs_as_written() -> None:
    assert "jobs done: 1," in follow("README.md")["emq work letters:app --until-empty"]


def test_testing_page_runs_as_written() -> None:
    follow("testing.md", until="## Tests with a database")  # SQLAlchemy is not installed here

    assert b"2 passed" in cmd("pytest").stdout


def test_a_test_can_wait_for_a_result() -> None:
    save(
        "test_waiting.py",
        """
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
import time
import redis
from project import app, greet

def test_result(emq_worker, emq_server):
    handle = greet.enqueue("Ada")
    with ThreadPoolExecutor() as threads:
        result = threads.submit(handle.result, timeout=timedelta(minutes=5))
        time.sleep(0.5)
        assert emq_worker(app).completed == 1
        assert result.result() == "Hello, Ada"

def test_a_silent_subscriber_receives_messages(emq_server):
    with redis.Redis.from_url(emq_server) as client, client.pubsub() as subscriber:
        subscriber.subscribe("news")
        assert subscriber.get_message(timeout=60)["type"] == "subscribe"
        time.sleep(0.1)
        client.publish("news", "hello")
        assert subscriber.get_message(timeout=60)["data"] == b"hello"
""",
    )

    assert b"2 passed" in cmd("pytest -p emq.testing").stdout


def test_a_test_can_freeze_the_time() -> None:
    save(
        "test_frozen.py",
        """
import asyncio
from freezegun import freeze_time
from project import app

@app.task(queue="mail")
async def nap() -> None:
    await asyncio.sleep(0.05)

def test_nap(emq_worker):
    with freeze_time("2030-01-01"):
        nap.enqueue()
        assert emq_worker(app).completed == 1
""",
    )

    assert b"1 passed" in cmd("pytest -p emq.testing").stdout


def test_every_command_is_checked() -> None:
    checked = {line.split()[0] for line in (*COMMANDS, *REFUSED_COMMANDS)}

    assert checked | {"console"} == set(get_command(cli).commands)  # type: ignore[attr-defined]


@pytest.mark.parametrize("flag", ["", "--json"], ids=["text", "json"])
def test_every_command_writes_to_a_pipe(flag: str) -> None:
    values = add_jobs()
    save("commands.txt", "".join(f"{line.format(**values)} {flag}\n" for line in COMMANDS))
    save("commands.py", RUN_COMMANDS)

    run = cmd("python commands.py")

    *outputs, _ = run.stdout.split(b"\0")
    for line, output, code in zip(COMMANDS, outputs[::2], outputs[1::2], strict=True):
        expected_code = 1 if line == "native check" else 0  # the server has no native module
        assert int(code) == expected_code, f"{line}\n{run.stderr.decode(errors='replace')}"
        if flag and not line.startswith("work "):  # a worker's output includes what its tasks print
            assert all(isinstance(json.loads(row), dict) for row in output.decode("utf-8").splitlines())
        if line.split()[0] in ("peek", "browse", "job", "dead"):
            assert rb"\u0141ukasz" in output, line


def test_help_writes_to_a_pipe() -> None:
    assert b"--until-empty" in cmd("emq work --help").stdout


def test_json_in_a_file_keeps_every_character() -> None:
    add_jobs()

    cmd("emq dead mail --json > dead.json")

    assert NAME in str(json.loads(Path("dead.json").read_text("utf-8")))


def test_arguments_arrive_unchanged() -> None:
    assert b"pa$$word" in cmd("emq repeats mail --cancel pa$$word", code=1).stderr


@pytest.mark.parametrize("line", REFUSED_COMMANDS)
def test_unsupported_command_is_refused_in_one_line(line: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CC", "no-compiler")
    code, reason = REFUSED_COMMANDS[line]

    (error,) = cmd(f"emq {line}", code=code).stderr.decode().splitlines()

    assert reason in error


@contextlib.contextmanager
def running(ready: str, *words: str) -> Iterator[str]:
    """Start an `emq` command, and yield its first line that contains ``ready``. Ctrl-C must then end it cleanly."""
    command, pipe, output = [sys.executable, "-c", INTERRUPTIBLE, *words], subprocess.PIPE, ""
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, text=True) as process:
        assert process.stdout is not None
        try:
            while ready not in (line := process.stdout.readline()):
                assert line, output
                output += line
            yield line
            Path("ctrl-c").touch()
            output += process.communicate(timeout=TIMEOUT_S)[0]
            assert process.returncode == 0, output
        finally:
            process.kill()


def test_console_shows_a_dead_letter_and_stops_at_ctrl_c() -> None:
    dead = add_jobs()["dead"]
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    with running("serving", "console", "--listen", "0", "--json") as line:
        address = json.loads(line)["url"]
        with browser.open(address.replace("?", f"queue/mail/job?id={dead}&"), timeout=TIMEOUT_S) as page:
            assert NAME in page.read().decode()
        second_console = cmd(f"emq console --listen {urlsplit(address).port}", code=1)
        assert b"Unknown error" not in second_console.stderr


def test_waiting_worker_runs_a_job_and_stops_at_ctrl_c() -> None:
    program = "from project import greet\nprint(greet.enqueue('Ada').result(timeout=300_000))"

    with running("working on", "work", "project:app", "mail"):
        assert python(program) == ["Hello, Ada"]


@pytest.fixture
def django_project(project: None) -> None:
    shutil.copytree(ROOT / "examples/django_shop", ".", dirs_exist_ok=True)


@pytest.mark.usefixtures("django_project")
def test_django_worker_runs_a_task() -> None:
    cmd("python manage.py migrate")
    python("""
import os, django
os.environ["DJANGO_SETTINGS_MODULE"] = "shop.settings"
django.setup()
from shop.tasks import User, send_welcome
send_welcome.enqueue(User.objects.create_user("ada", "ada@example.org").pk)
""")

    assert b"To: ada@example.org" in cmd("python manage.py emq_worker --until-empty").stdout


@pytest.mark.usefixtures("django_project")
def test_django_tests_pass_under_both_runners() -> None:
    page = (ROOT / "docs/emq/django.md").read_text("utf-8")
    (test_case,) = [block for block in page.split("```") if "class SignupTests" in block]
    save("shop/tests.py", test_case.removeprefix("python"))

    assert b"Ran 1 test" in cmd("python manage.py test shop").stderr
    assert b" passed" in cmd("pytest").stdout
