"""Start `codemojex` commands of a given release as real processes."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.support.releases import Release
from tests.support.waiting import until

_FORK_SERVER = Path(__file__).with_name("fork_server.py")


class Launcher:
    """The client of one release's fork server. Closing it kills the processes that still run."""

    def __init__(self, release: Release, folder: Path) -> None:
        self.release = release
        self.processes: list[Process] = []
        self._folder = folder
        inherited = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
        self._server = subprocess.Popen(
            [sys.executable, "-P", _FORK_SERVER],
            cwd=folder,
            env=inherited | {"PYTHONPATH": str(release.root), "PYTHONUTF8": "1", "PYTHONUNBUFFERED": "1"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    async def verify(self) -> None:
        """Wait for the imports, and check that they came from this release and not from the installed one."""
        line = await asyncio.to_thread(self._server.stdout.readline)
        assert line, f"the {self.release.name} release cannot be imported"
        imported = json.loads(line)
        assert imported["version"] == self.release.version
        packages = {self.release.root / "codemojex", self.release.root / "emq"}
        assert [file for file in imported["files"] if packages.isdisjoint(Path(file).parents)] == []

    def start(self, words: Sequence[str], environment: Mapping[str, str], rate_limits: bool) -> Process:
        log = self._folder / f"{self.release.name}-{len(self.processes)}-{words[0]}.log"
        log.touch()
        pid = self.ask(words=words, environment=environment, log=str(log), rate_limits=rate_limits)
        self.processes.append(process := Process(self, words, pid, log))
        return process

    def ask(self, **request: object) -> Any:
        print(json.dumps(request), file=self._server.stdin, flush=True)
        return json.loads(self._server.stdout.readline())

    def close(self) -> None:
        for process in self.processes:
            process.send(signal.SIGKILL)
        self._server.communicate()


@dataclass(eq=False)
class Process:
    launcher: Launcher
    words: Sequence[str]
    pid: int
    log: Path
    _code: int | None = None
    _events: list[dict[str, Any]] = field(default_factory=list)
    _parsed_bytes: int = 0

    def __str__(self) -> str:
        return f"`{' '.join(self.words)}` of the {self.launcher.release.name} release"

    @property
    def code(self) -> int | None:
        """The exit code; None while it runs."""
        if self._code is None:
            self._code = self.launcher.ask(poll=self.pid)
        return self._code

    @property
    def output(self) -> str:
        return self.log.read_text("utf-8", errors="replace")

    def events(self) -> list[dict[str, Any]]:
        """Return the complete lines of its JSON log."""
        with self.log.open("rb") as log:
            log.seek(self._parsed_bytes)
            lines, newline, _ = log.read().rpartition(b"\n")
        self._parsed_bytes += len(lines + newline)
        for line in lines.splitlines():
            with contextlib.suppress(ValueError):
                if isinstance(event := json.loads(line), dict):
                    self._events.append(event)
        return self._events

    def errors(self) -> list[dict[str, Any]]:
        return [event for event in self.events() if event.get("level") in ("error", "critical")]

    def send(self, number: signal.Signals) -> None:
        if self.code is None:
            os.kill(self.pid, number)

    async def until_logged(self, event_key: str) -> None:
        async def logged() -> bool:
            assert self.code is None, f"{self} exited with {self.code}: {self.output[-2000:]}"
            return any(event.get("event_key") == event_key for event in self.events())

        await until(logged, f"{self} logs {event_key}")

    async def succeeds(self) -> None:
        """Wait for it to exit, and check its exit code."""
        await self._exits_with(0)

    async def fails(self) -> str:
        """Wait for it to exit with 1, and return its output."""
        await self._exits_with(1)
        return self.output

    async def _exits_with(self, code: int) -> None:
        async def exited() -> bool:
            return self.code is not None

        await until(exited, f"{self} exits")
        assert self.code == code, f"{self} exited with {self.code}: {self.output[-2000:]}"
