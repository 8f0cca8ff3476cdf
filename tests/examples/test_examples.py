"""Each example runs as its README says, against a private queue server."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx
import pytest

from tests.emq.runtime.processes import eventually

pytestmark = pytest.mark.usefixtures("starts_processes")

EXAMPLES = Path(__file__).parents[2] / "examples"
ADDRESS = re.compile(r"http://127\.0\.0\.1:\d+")


class Shell:
    """Runs Python in an empty folder, with the examples importable."""

    def __init__(self, folder: Path, url: str) -> None:
        self.folder = folder
        self.env = os.environ | {"REDIS_URL": url, "PYTHONPATH": str(EXAMPLES), "HOME": str(folder)}

    def run(self, *words: str | Path) -> list[str]:
        """Run a command to its end, and return the lines that it printed."""
        command = [sys.executable, *words]
        done = subprocess.run(
            command, cwd=self.folder, env=self.env, capture_output=True, text=True, timeout=200
        )
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines()

    @contextlib.contextmanager
    def serve(self, *words: str) -> Iterator[httpx.Client]:
        """Start a web server and yield a client for it. It must then shut down cleanly on SIGTERM."""
        log = self.folder / "server.log"
        with log.open("w") as output:
            command = [sys.executable, "-m", *words]
            server = subprocess.Popen(command, cwd=self.folder, env=self.env, stdout=output, stderr=output)
        try:
            eventually(lambda: server.poll() is not None or bool(ADDRESS.search(log.read_text())))
            assert server.poll() is None, log.read_text()
            with httpx.Client(
                base_url=ADDRESS.findall(log.read_text())[0], timeout=100, trust_env=False
            ) as client:
                yield client
        finally:
            server.terminate()
            try:
                server.wait(60)
            finally:
                server.kill()
        assert not re.search("Traceback|ERROR|CRITICAL", log.read_text()), log.read_text()


@pytest.fixture
def shell(tmp_path: Path, emq_server: str) -> Shell:
    return Shell(tmp_path, emq_server)


@pytest.mark.parametrize(
    ("script", "output"),
    [
        ("flow.py", ["13 words"]),
        ("resent_burst.py", ["400 duplicate, 600 enqueued", "1000 invoices for 1000 customers"]),
        (
            "cpu_bound.py",
            [
                "below 1000000000000: the task took longer than 2000 ms, so its process was killed",
                "below 10000: 1229 primes",
            ],
        ),
    ],
    ids=["flow", "resent_burst", "cpu_bound"],
)
def test_example_script_prints_its_result(shell: Shell, script: str, output: list[str]) -> None:
    assert shell.run("-W", "error", EXAMPLES / script) == output


def test_fastapi_returns_the_typed_result_of_a_task(shell: Shell) -> None:
    with shell.serve("uvicorn", "fastapi_app:app", "--host", "127.0.0.1", "--port", "0") as client:
        receipts = [client.post("/orders", json={"item": "tea", "quantity": n}).json() for n in (2, 3)]

    assert receipts == [{"item": "tea", "total_ordered": 2}, {"item": "tea", "total_ordered": 5}]


def test_django_enqueues_on_commit_under_each_gunicorn_worker_class(shell: Shell) -> None:
    shell.run(EXAMPLES / "django_app.py", "migrate")
    welcomes = []

    for number, flags in enumerate(["-k sync --workers 2 --preload", "-k gthread --threads 4", "-k gevent"]):
        names = [f"user{number}-{n}" for n in range(8)]
        with shell.serve("gunicorn", "django_app", "--bind", "127.0.0.1:0", *flags.split()) as client:
            with ThreadPoolExecutor(4) as threads:
                replies = list(threads.map(client.post, [f"/users/{name}" for name in names]))
            assert [reply.status_code for reply in replies] == [200] * len(names), flags
            assert client.post(f"/users/{names[0]}").status_code == 500  # rolled back, so it enqueues nothing
        welcomes += [f"Welcome, {name}!" for name in names]

    printed = shell.run(
        "-m", "emq", "work", "django_app:welcome", "signups", "--until-empty", "--concurrency", "1"
    )
    assert sorted(printed) == welcomes
