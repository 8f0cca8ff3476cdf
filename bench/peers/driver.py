"""Talks to a library's driver process in JSON lines: `{"do": "drain", "jobs": 10000}` -> `{"seconds": 1.9}`.

The process lasts for the whole benchmark, so its startup is never measured. It replies `{"missing": "..."}` to an
operation that its library lacks, and `{"error": "..."}` to one that failed.
"""

from __future__ import annotations

import asyncio
import json
import os
from pathlib import Path
from types import TracebackType
from typing import Any

from bench.peers.installing import Program

ANSWER_TIMEOUT_S = 120.0

# Drivers inherit only these environment variables, because some libraries prefer a variable such as CELERY_BROKER_URL
# to the address they are given.
_INHERITED_ENV_VARS = ("PATH", "HOME", "LANG", "LC_ALL", "TMPDIR")


class UnsupportedOperation(Exception):
    """The library lacks this operation."""


class DriverError(Exception):
    """The driver failed or exited."""


def environment(program: Program) -> dict[str, str]:
    """Return all the environment variables to start a program with."""
    inherited = {name: os.environ[name] for name in _INHERITED_ENV_VARS if name in os.environ}
    return inherited | {"PYTHONUNBUFFERED": "1"} | program.env


def last_line(log: Path) -> str:
    """Return the last line of a process's log, which usually says why it exited."""
    lines = log.read_text(errors="replace").strip().splitlines()
    return lines[-1] if lines else "no output"


class Driver:
    """A driver process that runs for the duration of an `async with` block.

    Args:
        url: the server's URL, such as ``redis://127.0.0.1:port/0``.
        log: the file that receives the driver's stderr.
    """

    def __init__(self, program: Program, url: str, log: Path) -> None:
        self._program = program
        self._url = url
        self._log = log
        self._process: asyncio.subprocess.Process | None = None
        self._timeout_message = ""

    async def __aenter__(self) -> Driver:
        pipe = asyncio.subprocess.PIPE
        with self._log.open("wb") as log:
            self._process = await asyncio.create_subprocess_exec(
                *self._program.words,
                self._url,
                stdin=pipe,
                stdout=pipe,
                stderr=log,
                env=environment(self._program),
            )
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._process is not None and self._process.returncode is None:
            self._process.kill()
            await self._process.wait()

    async def seconds(self, operation: str, jobs: int) -> float:
        """Run an operation on ``jobs`` jobs, and return the seconds that the driver measured.

        Raises:
            UnsupportedOperation: the library lacks the operation.
            DriverError: the operation failed.
        """
        return float((await self._request(operation, jobs))["seconds"])

    async def _request(self, operation: str, jobs: int) -> dict[str, Any]:
        process = self._process
        if process is None or process.stdin is None or process.stdout is None:
            raise DriverError("the driver was not started")
        if self._timeout_message:
            raise DriverError(self._timeout_message)
        try:
            process.stdin.write(json.dumps({"do": operation, "jobs": jobs}).encode() + b"\n")
            await process.stdin.drain()
            line = await asyncio.wait_for(process.stdout.readline(), ANSWER_TIMEOUT_S)
        except TimeoutError as error:
            process.kill()
            self._timeout_message = f"no answer to `{operation}` in {ANSWER_TIMEOUT_S:.0f} s"
            raise DriverError(self._timeout_message) from error
        except (OSError, RuntimeError) as error:  # uvloop raises RuntimeError
            raise DriverError(self._exit_message()) from error
        if not line:
            raise DriverError(self._exit_message())
        answer: dict[str, Any] = json.loads(line)
        if "missing" in answer:
            raise UnsupportedOperation(answer["missing"])
        if "error" in answer:
            raise DriverError(answer["error"])
        return answer

    def _exit_message(self) -> str:
        return f"the driver exited: {last_line(self._log)}"
