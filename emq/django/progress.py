"""Progress reports from a running task."""

from __future__ import annotations

import asyncio
import contextlib
from contextvars import ContextVar
from types import TracebackType

from ..app.job import HeldJob
from ..errors import EmqError
from ..limits import NOTE_BYTES
from ..support.background import start_task
from .calls import to_json

_reporter: ContextVar[ProgressReporter] = ContextVar("emq_progress_reporter")


def report_progress(value: object) -> None:
    """Set ``TaskResult.progress`` of the running task to a JSON value, such as a percentage.

    This does not wait for the server, so both plain and async tasks can call it in a tight loop. Outside an emq
    worker, it only validates the value.

    Raises:
        TypeError, ValueError: the value is not JSON serializable, or is larger than 1 MiB.
    """
    text = to_json(value)
    if len(text) > NOTE_BYTES:
        raise ValueError(f"progress must be at most {NOTE_BYTES:,} bytes of JSON, not {len(text):,}")
    if (reporter := _reporter.get(None)) is not None:
        reporter.report(text)


def job_of_task() -> HeldJob | None:
    """Return the job of the running task, even in a thread that has outlived its timeout."""
    return None if (reporter := _reporter.get(None)) is None else reporter.job


class ProgressReporter:
    """Sends a job's progress in the background. A value that is replaced before it can be sent is skipped.

    Attributes:
        latest: the last value reported, as JSON.
    """

    def __init__(self, job: HeldJob) -> None:
        self.latest: str | None = None
        self.job = job
        self._loop = asyncio.get_running_loop()
        self._sender: asyncio.Task[None] | None = None
        self._has_unsent = False
        self._closed = False

    async def __aenter__(self) -> ProgressReporter:
        self._token = _reporter.set(self)
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        _reporter.reset(self._token)
        self._closed = True
        if self._sender is not None:
            self._sender.cancel()
            await asyncio.wait([self._sender])
        if isinstance(error, Exception) and self.latest is not None:  # a result includes the value
            self._has_unsent = True
            await self._send()

    def report(self, text: str) -> None:
        """Replace the value. Any thread may call this."""
        self.latest = text
        if not self._has_unsent and not self._closed:
            self._has_unsent = True
            self._loop.call_soon_threadsafe(self._start_sender)

    def _start_sender(self) -> None:
        if not self._closed and (self._sender is None or self._sender.done()):
            self._sender = start_task(self._send())

    async def _send(self) -> None:
        while self._has_unsent:
            self._has_unsent = False
            with contextlib.suppress(EmqError):
                await self.job.progress(self.latest)
