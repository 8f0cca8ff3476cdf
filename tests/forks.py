"""Programs that start in milliseconds: forked from a process that has imported already what they need.

Each is a process like any other, with a session, an environment, a folder and an output of its own.
"""

from __future__ import annotations

import asyncio
import atexit
import ctypes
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
import uvloop  # noqa: F401

import codemojex.cli.players
import codemojex.local.telegram.server
import codemojex.process.bot
import codemojex.process.run  # noqa: F401

_PR_SET_PDEATHSIG = 1

_FORKS = get_context("forkserver")
_FORKS.set_forkserver_preload([__name__])


@dataclass(frozen=True)
class Program:
    """A program that was started, and the file that has all it says."""

    name: str
    log: Path
    process: BaseProcess

    @classmethod
    def start(
        cls, name: str, words: Sequence[str], environment: Mapping[str, str], folder: Path, log: Path
    ) -> Program:
        """Run what ``python -m words`` runs, in ``folder``."""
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
    def stands(self) -> bool:
        """Whether each of its threads is stopped; false when it has ended."""
        threads = list(Path(f"/proc/{self.pid}/task").glob("*/stat"))
        return bool(threads) and all(_state(each) in "Tt" for each in threads)

    @property
    def said(self) -> str:
        return self.log.read_text(errors="replace")

    def wait(self, within_s: float = 60.0) -> int:
        """The exit code, once it has ended."""
        self.process.join(within_s)
        assert self.code is not None, f"{self.name} still runs after {within_s:g} s: {self.said}"
        return self.code

    def kill(self) -> None:
        """SIGKILL; returns when it is gone."""
        self.process.kill()
        self.wait()

    def stop(self, within_s: float = 60.0) -> int:
        """SIGTERM; the exit code. What is promised, 10 s, is for those tests to say that are about it."""
        self.process.terminate()
        return self.wait(within_s)

    def pause(self) -> None:
        """Stop it where it is. Returns when every thread stands: one that ran on could take a lock meanwhile."""
        self.signal(signal.SIGSTOP)
        while self.code is None and not self.stands:
            time.sleep(0.001)

    async def until_it_stands(self, within_s: float) -> None:
        """Wait until it has stopped itself."""
        deadline = time.monotonic() + within_s
        while not self.stands:
            assert time.monotonic() < deadline, (
                f"{self.name} runs on after {within_s:g} s: {self.said[-2000:]}"
            )
            await asyncio.sleep(0.01)

    def resume(self) -> None:
        self.signal(signal.SIGCONT)

    def signal(self, number: signal.Signals) -> None:
        """Send a signal; nothing happens when it has ended."""
        if self.code is None:
            os.kill(self.pid, number)


def _state(stat: Path) -> str:
    try:
        return stat.read_text().rpartition(") ")[2][:1]
    except OSError:  # it ended
        return "X"


def _run(words: Sequence[str], environment: Mapping[str, str], folder: Path, log: Path) -> None:
    """In the new process: leave everything of the parent behind but its end, and become the program."""
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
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
