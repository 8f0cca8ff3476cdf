"""Real queue servers for tests, each on its own socket, which can be started, killed and restarted."""

from __future__ import annotations

import contextlib
import enum
import os
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path

import pytest

import emq
from emq.embedded.programs import bundled
from tests.support.processes import children
from tests.support.requirements import missing
from tests.support.resp import packed

LAUNCHER = Path(emq.__file__).parent / "embedded" / "launcher.py"
LAUNCHER_MODE = "kernel" if sys.platform == "linux" else "watch"
FALLBACK = Path(emq.__file__).parent / "embedded" / "fakeredis_server.py"
START_WITHIN_S = 60.0


class Kind(enum.StrEnum):
    REDIS7 = "redis7"
    VALKEY = "valkey"
    FAKEREDIS = "fakeredis"


def in_matrix(*values: object, marks: Sequence[pytest.MarkDecorator] = ()) -> object:
    """Return the parameter of a repeat on another server or database, which `make test` leaves out."""
    return pytest.param(*values, marks=[pytest.mark.matrix(*values), *marks])


REAL_KINDS = (in_matrix(Kind.REDIS7), Kind.VALKEY)
ALL_KINDS = (*REAL_KINDS, in_matrix(Kind.FAKEREDIS, marks=[pytest.mark.thorough]))
"""Parameters for fixtures that repeat a test on each kind of server. fakeredis is by far the slowest."""


def binary_of(kind: Kind) -> str | None:
    """Return the executable for ``kind``, or None if it is not installed."""
    if kind is Kind.REDIS7:
        return os.environ.get("EMQ_TEST_REDIS") or shutil.which("redis-server")
    if kind is Kind.VALKEY:
        return next((program.path for program in bundled()), None) or shutil.which("valkey-server")
    try:
        import fakeredis  # noqa: F401
        import lupa  # noqa: F401
    except ImportError:
        return None
    return sys.executable


def require_server(kind: Kind) -> str:
    """Return the executable for ``kind``, or report it as missing."""
    __tracebackhide__ = True
    return binary_of(kind) or missing(f"a {kind} server")


def start_guarded(program: Sequence[str], folder: Path) -> subprocess.Popen[bytes]:
    """Start a program in ``folder``, with its output in the file ``log``. It is stopped when this process exits."""
    with (folder / "log").open("ab") as log:
        return subprocess.Popen(
            [sys.executable, "-I", "-S", str(LAUNCHER), LAUNCHER_MODE, str(os.getpid()), *program],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd=folder,
            start_new_session=True,
        )


class ServerProcess:
    """A server of ``kind`` with its files in ``folder``. It always exits with the test process.

    ``folder`` must be short enough for a unix socket (about 90 characters). Data is append-only, so a
    restart keeps it, except on fakeredis, which has no persistence. Start it from a thread that outlives it.
    """

    def __init__(self, kind: Kind | str, folder: Path, *options: str) -> None:
        self.kind = Kind(kind)
        self.folder = folder
        self.options = options
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def url(self) -> str:
        return f"unix://{self.socket_path}?db=0"

    @property
    def socket_path(self) -> Path:
        return self.folder / "s"

    @property
    def pid(self) -> int:
        """The pid of the server itself. In ``watch`` mode, ``process`` is the launcher, and the server its child."""
        assert self.process is not None, "the server was not started"
        launched = children(self.process.pid) if LAUNCHER_MODE == "watch" else []
        return launched[0] if launched else self.process.pid

    def start(self) -> ServerProcess:
        """Start the server and wait until it answers."""
        assert self.process is None, "the server runs already"
        self.folder.mkdir(parents=True, exist_ok=True)
        self.process = start_guarded(self._program(), self.folder)
        self._wait_until_it_answers()
        return self

    def kill(self) -> None:
        """Send SIGKILL, so that the server saves nothing."""
        self._end(signal.SIGKILL)

    def stop(self) -> None:
        """Send SIGTERM, so that the server saves and exits. Does nothing if it is not running."""
        if self.process is not None:
            self._end(signal.SIGTERM)

    def restart(self, *, forget: bool = False) -> None:
        """Kill and start again at the same address; ``forget`` drops all data first."""
        if self.process is not None:
            self.kill()
        if forget:
            shutil.rmtree(self.folder / "appendonlydir", ignore_errors=True)
        self.start()

    def pause(self) -> None:
        """Send SIGSTOP, so that the server accepts connections but answers nothing."""
        os.kill(self.pid, signal.SIGSTOP)

    def resume(self) -> None:
        os.kill(self.pid, signal.SIGCONT)

    def command(self, *words: str | int) -> bytes:
        """Send one command on a new connection, and return up to 64 KiB of its raw reply."""
        with self._connect(timeout=30.0) as wire:
            wire.sendall(packed(*words))
            return wire.recv(65536)

    def calls(self) -> dict[str, int]:
        """Return each command's call count from INFO commandstats, including calls made by scripts."""
        with self._connect(timeout=30.0) as wire, wire.makefile("rb") as stream:
            wire.sendall(packed("INFO", "commandstats"))
            text = stream.read(int(stream.readline()[1:])).decode()
        rows = (line.split(":", 1) for line in text.splitlines() if line.startswith("cmdstat_"))
        return {name[8:]: int(stats.split("calls=")[1].split(",")[0]) for name, stats in rows}

    def _program(self) -> list[str]:
        binary = require_server(self.kind)
        if self.kind is Kind.FAKEREDIS:
            return [binary, "-P", str(FALLBACK), str(self.socket_path)]
        settings = {
            "port": "0",
            "unixsocket": str(self.socket_path),
            "unixsocketperm": "600",
            "dir": str(self.folder),
            "save": "",
            "appendonly": "yes",
            "appendfsync": "no",
        }
        return [
            binary,
            *(word for name, value in settings.items() for word in ("--" + name, value)),
            *self.options,
        ]

    def _wait_until_it_answers(self) -> None:
        deadline = time.monotonic() + START_WITHIN_S
        while time.monotonic() < deadline:
            assert self.process is not None
            if self.process.poll() is not None:
                break
            try:
                if self.command("PING").startswith(b"+PONG"):
                    return
            except OSError:
                pass
            time.sleep(0.01)
        tail = (self.folder / "log").read_text(errors="replace")[-2000:]
        self.process = None
        raise AssertionError(f"{self.kind} did not start in {self.folder}:\n{tail}")

    def _connect(self, timeout: float) -> socket.socket:
        wire = socket.socket(socket.AF_UNIX)
        wire.settimeout(timeout)
        try:
            wire.connect(str(self.socket_path))
        except OSError:
            wire.close()
            raise
        return wire

    def _end(self, number: signal.Signals) -> None:
        assert self.process is not None, "the server was not started"
        pid = self.pid
        with contextlib.suppress(ProcessLookupError):  # the server has exited by itself
            os.kill(pid, signal.SIGCONT)
            os.kill(pid, number)
        self.process.wait(60)
        self.process = None
