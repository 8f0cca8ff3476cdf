"""Start programs in milliseconds, by forking them from a process that has already imported their modules.

Each is an ordinary process with its own session, environment, working directory and output.
"""

from __future__ import annotations

import asyncio
import atexit
import ctypes
import gc
import os
import runpy
import signal
import sys
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from multiprocessing import get_context
from multiprocessing.process import BaseProcess
from pathlib import Path

import psycopg  # noqa: F401
import sqlalchemy.dialects.postgresql
import sqlalchemy.ext.asyncio  # noqa: F401

import codemojex.local.telegram.server
import codemojex.monitoring.checks.public
import codemojex.monitoring.listener
import codemojex.process.bot
import codemojex.process.run  # noqa: F401
import emq.connection.topology  # noqa: F401
from codemojex.bot.handlers import command_table
from codemojex.cli import main as cli
from codemojex.config.locales import LANGUAGES
from codemojex.texts import texts_in
from tests.support.processes import stopped

for _language in LANGUAGES:
    texts_in(_language)  # parses its catalog
command_table()  # imports every handler
cli._cached_command(cli.app)  # builds the command line's parser

_PR_SET_PDEATHSIG = 1

_FORKS = get_context("forkserver")
_PLUGINS = sys.modules.keys() & {"tests.support.old_libraries"}
_FORKS.set_forkserver_preload([*_PLUGINS, __name__, "uvloop"])  # a missing module is ignored


@dataclass(frozen=True)
class Program:
    """A running program and the file that receives its output."""

    name: str
    log: Path
    process: BaseProcess

    @classmethod
    def start(
        cls, name: str, words: Sequence[str], environment: Mapping[str, str], folder: Path, log: Path
    ) -> Program:
        """Run the equivalent of ``python -m *words`` in ``folder``."""
        log.touch()
        process = _FORKS.Process(target=_run, args=(words, environment, folder, log))
        process.start()
        return cls(name, log, process)

    @property
    def pid(self) -> int:
        assert self.process.pid is not None
        return self.process.pid

    @property
    def code(self) -> int | None:
        """The exit code, below 0 for a signal; None while it runs."""
        return self.process.exitcode

    @property
    def is_stopped(self) -> bool:
        """Whether all its threads are stopped. False once it has exited."""
        return stopped(self.pid)

    @property
    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def wait(self, within_s: float = 60.0) -> int:
        """Wait for the process to exit, and return its exit code."""
        self.process.join(within_s)
        assert self.code is not None, f"{self.name} still runs after {within_s:g} s: {self.output}"
        return self.code

    def kill(self) -> None:
        """Send SIGKILL and wait for the exit."""
        self.process.kill()
        self.wait()

    def stop(self, within_s: float = 60.0) -> int:
        """Send SIGTERM and return the exit code. Tests of the 10 s shutdown guarantee pass their own timeout."""
        self.process.terminate()
        return self.wait(within_s)

    def pause(self) -> None:
        """Send SIGSTOP and wait until every thread has stopped, because a running one could still take a lock."""
        self.signal(signal.SIGSTOP)
        while self.code is None and not self.is_stopped:
            time.sleep(0.001)

    async def wait_until_stopped(self, within_s: float) -> None:
        """Wait until it has stopped itself."""
        deadline = time.monotonic() + within_s
        while not self.is_stopped:
            assert time.monotonic() < deadline, (
                f"{self.name} has not stopped after {within_s:g} s: {self.output[-2000:]}"
            )
            await asyncio.sleep(0.01)

    def resume(self) -> None:
        self.signal(signal.SIGCONT)

    def signal(self, number: signal.Signals) -> None:
        """Send a signal, unless the process has exited."""
        if self.code is None:
            os.kill(self.pid, number)


def _run(words: Sequence[str], environment: Mapping[str, str], folder: Path, log: Path) -> None:
    """In the child, detach from the parent, except for dying with it, and run the program."""
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    gc.freeze()  # collecting the inherited objects would copy all their memory pages
    os.setsid()
    out = os.open(log, os.O_WRONLY | os.O_APPEND)
    for number, other in ((0, os.open(os.devnull, os.O_RDONLY)), (1, out), (2, out)):
        os.dup2(other, number)
    sys.stdout = open(1, "w", encoding="utf-8", buffering=1, closefd=False)  # noqa: SIM115
    sys.stderr = open(2, "w", encoding="utf-8", buffering=1, closefd=False)  # noqa: SIM115
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(folder)
    sys.argv = list(words)
    try:
        runpy.run_module(words[0], run_name="__main__", alter_sys=True)
    finally:
        atexit._run_exitfuncs()
