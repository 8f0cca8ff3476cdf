"""Shared by the Python drivers: the JSON lines protocol and a counter of handled jobs.

A driver is a module with one function per operation, which takes a number of jobs and returns seconds.
Each driver runs in the virtual environment in which its library is installed.
"""

from __future__ import annotations

import asyncio
import inspect
import json
import os
import sys
import threading
import time
import traceback
from collections.abc import Awaitable, Callable
from typing import TextIO

URL = sys.argv[1] if len(sys.argv) > 1 else ""
PAYLOAD = "x" * 100

Operation = Callable[[int], "float | Awaitable[float]"]


class JobCounter:
    """Counts handled jobs, and times them from the first to the last. Thread-safe."""

    def __init__(self) -> None:
        self.expect(0)

    def expect(self, jobs: int) -> None:
        """Reset the count, and set the number of jobs to wait for."""
        self._jobs, self._handled_count, self._started_at, self._ended_at = jobs, 0, 0.0, 0.0
        self._lock = threading.Lock()
        self._all_handled = threading.Event()

    def one(self, *_: object) -> None:
        """Count one job."""
        with self._lock:
            self._handled_count += 1
            if self._handled_count == 1:
                self._started_at = time.perf_counter()
            if self._handled_count == self._jobs:
                self._ended_at = time.perf_counter()
                self._all_handled.set()

    @property
    def is_done(self) -> bool:
        """Whether all expected jobs were handled."""
        return self._all_handled.is_set()

    @property
    def seconds(self) -> float:
        """The time from the first job to the last."""
        return self._ended_at - self._started_at

    def wait(self) -> float:
        """Block until the last job has been handled, and return `seconds`."""
        while not self._all_handled.wait(0.5):
            pass
        return self.seconds

    async def wait_async(self) -> float:
        """Wait for the last job without blocking the loop, and return `seconds`."""
        while not self.is_done:  # noqa: ASYNC110  # poll, because handlers may run in other threads
            await asyncio.sleep(0.002)
        return self.seconds


handled = JobCounter()


CONCURRENCY = 100


async def call_concurrently(jobs: int, call: Callable[[], Awaitable[object]]) -> None:
    """Make ``jobs`` calls to ``call``, 100 at a time. This is for libraries without a bulk call."""

    async def call_repeatedly(count: int) -> None:
        for _ in range(count):
            await call()

    await asyncio.gather(*(call_repeatedly(jobs // CONCURRENCY) for _ in range(CONCURRENCY)))


def serve(*operations: Operation, use_uvloop: bool = True) -> None:
    """Answer requests until stdin closes. The library's own output is redirected to stderr."""
    answers = _take_stdout()
    operations_by_name = {operation.__name__: operation for operation in operations}

    async def answer() -> None:
        for line in sys.stdin:
            request = json.loads(line)
            print(json.dumps(await _reply(operations_by_name, request["do"], request["jobs"])), file=answers)

    _runner(use_uvloop)(answer())


def serve_blocking(*operations: Callable[[int], float]) -> None:
    """Answer requests like `serve`, but without an event loop, as in blocking code. An exception ends the driver."""
    answers = _take_stdout()
    operations_by_name = {operation.__name__: operation for operation in operations}
    for request in map(json.loads, sys.stdin):
        print(json.dumps({"seconds": operations_by_name[request["do"]](request["jobs"])}), file=answers)


def _take_stdout() -> TextIO:
    answers = os.fdopen(os.dup(1), "w", buffering=1)
    os.dup2(2, 1)
    return answers


async def _reply(operations_by_name: dict[str, Operation], operation: str, jobs: int) -> dict[str, object]:
    if operation not in operations_by_name:
        return {"missing": "unsupported operation"}
    try:
        result = operations_by_name[operation](jobs)
        return {"seconds": await result if inspect.isawaitable(result) else result}
    except (Exception, asyncio.CancelledError) as error:
        traceback.print_exc()
        return {"error": f"{type(error).__name__}: {error}"}


def _runner(use_uvloop: bool) -> Callable[..., object]:
    """Return `uvloop.run` if uvloop is requested and installed, or else `asyncio.run`."""
    if use_uvloop:
        try:
            import uvloop
        except ImportError:
            pass
        else:
            return uvloop.run
    return asyncio.run
