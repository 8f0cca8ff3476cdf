"""The `Lease` class, which uses the local clock to track whether this worker still holds a claimed job."""

from __future__ import annotations

import asyncio
import logging
import threading
from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

from ..errors import LeaseLost
from ..support.background import call_on, wait_at_most
from ..support.clock import now
from ..support.forks import after_fork

OnLost = Callable[["Lease"], None]

# One lock serves all leases: it is held only briefly, and thousands of leases may be created each second.
_lock = threading.Lock()

log: logging.Logger = logging.getLogger("emq.leases")


class HistoryOptions(NamedTuple):
    """How a task's completed jobs are recorded.

    Attributes:
        extract: returns what a record may hold of a job's decoded arguments and result, for its task's framework.
        started_at: in the copy on a job's lease, when its run began, in seconds of ``time.monotonic()``.
    """

    keep_ms: int
    max_bytes: int
    extract: Callable[[Any, Any], tuple[object, object]]
    started_at: float = 0.0


class Retention(NamedTuple):
    """What the server keeps of a task's job once it has completed.

    Attributes:
        task: the name of the task, which the server keeps beside the result.
        result_ms: how long the task keeps its results, if it has its own time.
        history: how the job is recorded, if its task keeps a history.
    """

    task: bytes = b""
    result_ms: int | None = None
    history: HistoryOptions | None = None

    def started(self, at: float) -> Retention:
        """Return the retention of a job with a history, whose run begins at this time."""
        assert self.history is not None  # noqa: S101  the caller has checked, to spare other jobs this call
        keep_ms, max_bytes, extract, _ = self.history
        return Retention(self.task, self.result_ms, HistoryOptions(keep_ms, max_bytes, extract, at))


_NO_RETENTION = Retention()


class Lease:
    """The right to work on one claimed job until a deadline, which a lease keeper extends.

    The lease is lost permanently when the deadline passes or the server refuses an extension. Checking a lease is
    thread-safe and does not contact the server.

    Attributes:
        id: the job id.
        token: the fencing token of the claim.
        cancelled: whether the lease was lost because the job was cancelled.
        kept_id_ms: the minimum time for which the server must remember the job's id after the job completes. A
            producer may send the job again during that time, and must be told that it is a duplicate.
        progress_at: when the handler last reported progress or a checkpoint, on the :func:`now` clock.
    """

    __slots__ = (
        "_is_lost",
        "_loop",
        "_on_lost",
        "_until",
        "_waiters",
        "_was_notified",
        "cancelled",
        "id",
        "kept_id_ms",
        "progress_at",
        "renew_at",
        "retention",
        "token",
    )

    def __init__(
        self,
        id: str,
        token: int,
        until: float,
        renew_at: float,
        on_lost: OnLost | None,
        loop: asyncio.AbstractEventLoop | None = None,
    ) -> None:
        self.id: str = id
        self.token: int = token
        self.cancelled: bool = False
        self.kept_id_ms: int = 0
        self.retention: Retention = _NO_RETENTION
        self.progress_at: float | None = None
        self.renew_at: float = renew_at
        self._until = until
        self._on_lost = on_lost
        self._loop = loop
        self._is_lost = False
        self._was_notified = False
        self._waiters: tuple[Callable[[], object], ...] = ()

    def __repr__(self) -> str:
        return f"<Lease {self.id} token {self.token} {'held' if self.held else 'lost'}>"

    @property
    def held(self) -> bool:
        """Whether the worker is certain to still hold the job. Once ``False``, it stays ``False``."""
        if now() < self._until:
            return not self._is_lost
        # The deadline seems to have passed. Check again under the lock, because the keeper may have just renewed the
        # lease.
        with _lock:
            self._is_lost |= now() >= self._until
            return not self._is_lost

    @property
    def until(self) -> float:
        """The deadline, in seconds on the :func:`now` clock."""
        return self._until

    def check(self) -> None:
        """Check that the worker still holds the job.

        Raises:
            LeaseLost: another worker may have claimed the job. Stop working on the job, and do not write its results.
        """
        if not self.held:
            raise LeaseLost(
                f"the lease of {self.id} (token {self.token}) is lost: stop and write nothing for it"
            )

    async def lost(self) -> None:
        """Wait until the lease is lost."""
        loop, lost = asyncio.get_running_loop(), asyncio.Event()
        wake = partial(call_on, loop, lost.set)
        with _lock:
            self._waiters += (wake,)
        try:
            while self.held:
                await wait_at_most(self._until - now() + 0.001, lost)
        finally:
            with _lock:
                self._waiters = tuple(waiter for waiter in self._waiters if waiter is not wake)

    def renew(self, until: float, renew_at: float) -> bool:
        """Extend the deadline. Return false if the lease is already lost."""
        with _lock:
            self._is_lost |= now() >= self._until
            if not self._is_lost:
                self._until, self.renew_at = until, renew_at
            return not self._is_lost

    def lose(self) -> None:
        """Mark the lease as lost. The first call also wakes the callers of ``lost``, and runs ``on_lost``."""
        with _lock:
            self._is_lost = True
            if self._was_notified:
                return
            self._was_notified = True
        for wake in self._waiters:
            wake()
        if self._loop is None:
            self._run_callback()
        else:
            call_on(self._loop, self._run_callback)

    def _run_callback(self) -> None:
        try:
            if self._on_lost is not None:
                self._on_lost(self)
        except BaseException:
            # The callback may run on the keeper's thread. If an exception ended that thread, every lease would
            # expire.
            log.exception(
                "the callback for the lost lease of %s failed",
                self.id,
                extra={"event_key": "emq.leases.callback_failed"},
            )


@after_fork
def _replace_lock() -> None:
    # Replace the lock after a fork: it may have been held by a thread that does not exist in the child.
    global _lock
    _lock = threading.Lock()
