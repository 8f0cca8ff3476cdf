"""Run a process's components concurrently. Restart any that fails, and stop them all after a fatal error."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

import structlog

from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry, should_log, sleep_unless_stopped

log = structlog.get_logger(__name__)

_INITIAL_BACKOFF_S = 0.5
_MAX_BACKOFF_S = 15.0
_STABLE_AFTER_S = 60.0  # the backoff is reset if a part ran this long before it failed


class Supervisor:
    """Runs a process's components concurrently, restarts those that fail, and stops them in the order given.

    Attributes:
        restarts: the number of restarts of each part, by name.
    """

    def __init__(
        self,
        parts: Sequence[Part],
        *,
        fatal: tuple[type[Exception], ...] = (),
        grace_s: float = 6.0,
        stopping: asyncio.Event | None = None,
    ) -> None:
        self.restarts = {part.name: 0 for part in parts}
        self._parts = parts
        self._fatal_errors = fatal
        self._grace_s = grace_s
        self._stopping = stopping or asyncio.Event()

    def stop(self) -> None:
        """Begin the shutdown. `run` returns when it is complete."""
        self._stopping.set()

    async def run(self) -> None:
        """Run every part until `stop` or a fatal error, then stop them in order within the grace period.

        Raises:
            the fatal error that ended a part.
        """
        tasks = {
            part.name: asyncio.create_task(self._run_with_restarts(part), name=part.name)
            for part in self._parts
        }
        stop_task = asyncio.create_task(self._stopping.wait())
        try:
            await asyncio.wait([stop_task, *tasks.values()], return_when=asyncio.FIRST_COMPLETED)
            self._stopping.set()
            await self._stop_in_order(tasks)
        finally:
            stop_task.cancel()
            for task in tasks.values():
                task.cancel()
            await asyncio.gather(stop_task, *tasks.values(), return_exceptions=True)
        for task in tasks.values():
            if not task.cancelled() and (error := task.exception()) is not None:
                raise error

    async def _stop_in_order(self, tasks: dict[str, asyncio.Task[None]]) -> None:
        """Stop the parts one at a time, so that a producer stops before its consumer."""
        started_at = asyncio.get_running_loop().time()
        for part in self._parts:
            part.stop()
            deadline = started_at + max(self._grace_s, part.grace_s)
            remaining_s = max(0.1, deadline - asyncio.get_running_loop().time())
            done, _ = await asyncio.wait([tasks[part.name]], timeout=remaining_s)
            if not done:
                log.warning(
                    "a component did not stop in time and was cancelled; no data is lost",
                    event_key="process.part_stop_timed_out",
                    part=part.name,
                )

    async def _run_with_restarts(self, part: Part) -> None:
        """Run a part, and restart it with exponential backoff whenever it fails."""
        retry = Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S)
        while True:
            started_at = asyncio.get_running_loop().time()
            try:
                await part.run()
                return
            except self._fatal_errors:
                raise
            except Exception:
                self.restarts[part.name] += 1
                if asyncio.get_running_loop().time() - started_at > _STABLE_AFTER_S:
                    retry.succeeded()
                seconds = retry.next_s()
                if should_log(retry.failures):
                    log.exception(
                        "a component crashed; restarting it",
                        event_key="process.part_crashed",
                        part=part.name,
                        times=retry.failures,
                    )
            if self._stopping.is_set():
                return
            await sleep_unless_stopped(self._stopping, seconds)
