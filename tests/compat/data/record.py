"""Have a release write the data that every later version must open.

    sqlite/, postgresql/
        database.gz       months of games, stopped with work in flight (recorders/history.py)
        queue.json        the game's queues at that moment
        report.json.gz    what the release told its players: exports, /verify, /stats, /top
        backup.gz         the output of `codemojex backup`, if the release has that command
    emq/
        queue.json        jobs in every state (recorders/jobs.py)
        report.json       their ids
    play/                 CODEMOJEX_HOME after `codemojex play` and `play --web`, each file compressed

Recording needs pg_dump and the PostgreSQL server that the tests use.
"""

from __future__ import annotations

import gzip
import json
import os
import signal
import subprocess
import tempfile
import tomllib
from dataclasses import dataclass
from pathlib import Path

from codemojex.testing.servers import postgres_database
from emq.testing import queue_server
from tests.compat.data import database_dump, queue_dump
from tests.databases import SERVER, postgres_server

PLAY_SECRET = "🍎🍌🍇🍓🍒🍍"
PLAY_MISS = "🍌🍎🍇🍓🍒🍍"

_RECORDERS = Path(__file__).with_name("recorders")
_TIMEOUT_S = 600


def record(python: Path, source: Path, target: Path) -> None:
    """Write a release's data into ``target``.

    Args:
        python: an interpreter with the release's development requirements.
        source: the release's unpacked source, which is not modified.

    Raises:
        RuntimeError: PostgreSQL is unavailable, or one of the release's programs failed.
    """
    server = postgres_server()
    if server is None:
        raise RuntimeError(f"recording needs PostgreSQL: start it on 127.0.0.1:5432 or set {SERVER}")
    with tempfile.TemporaryDirectory(prefix="record-") as folder, postgres_database(server) as postgres_url:
        release = _Release(python.absolute(), source.absolute(), Path(folder))
        _record_history(release, f"sqlite:///{folder}/history.sqlite3", target / "sqlite")
        _record_history(release, postgres_url, target / "postgresql")
        _record_jobs(release, target / "emq")
        _record_play(release, target / "play")


@dataclass(frozen=True)
class _Release:
    """Runs a release's code in a scratch folder, isolated from this checkout and the caller's settings."""

    python: Path
    source: Path
    scratch: Path

    @property
    def home(self) -> Path:
        return self.scratch / "home"

    @property
    def cli(self) -> tuple[str, str]:
        """The interpreter arguments that run the `codemojex` command."""
        project = tomllib.loads((self.source / "pyproject.toml").read_text("utf-8"))["project"]
        module, function = project["scripts"]["codemojex"].split(":")
        return "-c", f"from {module} import {function}; {function}()"

    def start(self, *arguments: str | Path, **settings: str) -> subprocess.Popen[str]:
        environment = {
            "PATH": os.environ["PATH"],
            "PYTHONPATH": str(self.source),
            "PYTHONDONTWRITEBYTECODE": "1",
            "PYTHONUTF8": "1",
            "CODEMOJEX_HOME": str(self.home),
        }
        return subprocess.Popen(
            [self.python, *arguments],
            cwd=self.scratch,
            env=environment | settings,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
        )

    def run(self, *arguments: str | Path, stdin: str = "", **settings: str) -> str:
        return _finish(self.start(*arguments, **settings), stdin)


def _finish(process: subprocess.Popen[str], stdin: str = "") -> str:
    """Wait for a process to succeed and return its output."""
    with process:
        try:
            output, _ = process.communicate(stdin, timeout=_TIMEOUT_S)
        finally:
            process.kill()
    if process.returncode:
        raise RuntimeError(f"the release's program exited with {process.returncode}:\n{output[-6_000:]}")
    return output


def _record_history(release: _Release, database_url: str, target: Path) -> None:
    report, backup = release.scratch / "report.json", release.scratch / f"{target.name}.backup"
    release.run(*release.cli, "db", "upgrade", DATABASE_URL=database_url)
    with queue_server() as redis_url:
        release.run(_RECORDERS / "history.py", database_url, redis_url, report)
        _compress(report.read_bytes(), target / "report.json.gz")
        queue_dump.dump(redis_url, target / "queue.json")
    commands = release.run(*release.cli, "--help").split()
    if "broadcast" in commands:  # bans came with it
        token = json.loads(report.read_bytes())["token"]
        for command in (["broadcast", "Hello"], ["broadcast", "--stop"], ["player", "ban", "7999"]):
            release.run(*release.cli, *command, DATABASE_URL=database_url, TELEGRAM_TOKEN=token)
    _compress(database_dump.dump(database_url), target / "database.gz")
    if "backup" in commands:
        release.run(*release.cli, "backup", backup, DATABASE_URL=database_url)
        _compress(backup.read_bytes(), target / "backup.gz")


def _record_jobs(release: _Release, target: Path) -> None:
    target.mkdir(parents=True, exist_ok=True)
    with queue_server() as redis_url:
        release.run(_RECORDERS / "jobs.py", redis_url, target.absolute() / "report.json")
        queue_dump.dump(redis_url, target / "queue.json")


def _record_play(release: _Release, target: Path) -> None:
    """Win one game in the terminal, leave another open, then start and stop the web page."""
    lines = ["/new", PLAY_SECRET, "/new", PLAY_MISS, "/privacy export"]
    release.run(*release.cli, "play", "--mode", "classic", "--secret", PLAY_SECRET, stdin="\n".join(lines))
    page = release.start(*release.cli, "play", "--web")
    assert page.stdout is not None
    page.stdout.readline()  # the address, printed once the page is being served
    page.send_signal(signal.SIGINT)
    _finish(page)
    for file in release.home.rglob("*"):
        name = file.relative_to(release.home)
        # Logs and the embedded queue server's files name this machine; the database is the source of truth.
        if file.is_file() and file.suffix != ".log" and "queue" not in name.parts:
            _compress(file.read_bytes(), target / f"{name}.gz")


def _compress(content: bytes, file: Path) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(gzip.compress(content, mtime=0))
