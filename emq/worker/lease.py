"""The `Lease` class, which uses the local clock to track whether this worker still holds a claimed job."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import threading
from collections.abc import Callable

from ..clock import now as now
from ..errors import LeaseLost

OnLost = Callable[["Lease"], None]
_Waiter = tuple[asyncio.AbstractEventLoop, "asyncio.Future[None]"]

# One lock serves all leases: it is held only briefly, and thousands of leases may be created each second.
_lock = threading.Lock()

log: logging.Logger = logging.getLogger("emq.leases")


def current_loop() -> asyncio.AbstractEventLoop | None:
    """Return the running event loop, if any. Callbacks for lost leases run on it."""
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


class Lease:
    """The right to work on one claimed job until a deadline, which a lease keeper extends.

    The lease is lost permanently when the deadline passes or the server refuses an extension. Checking a lease is
    thread-safe and does not contact the server.

    Attributes:
        id: the job id.
        token: the fencing token of the claim.
        cancelled: whether the lease was lost because the job was cancelled.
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
        "renew_at",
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
        *,
        home: asyncio.AbstractEventLoop | None = None,  # old name of `loop`; an alias decorator is too slow
    ) -> None:
        self.id: str = id
        self.token: int = token
        self.cancelled: bool = False
        self.renew_at: float = renew_at
        self._until = until
        self._on_lost = on_lost
        self._loop = loop or home
        self._is_lost = False
        self._was_notified = False
        self._waiters: list[_Waiter] | None = None

    def __repr__(self) -> str:
        return f"<Lease {self.id} token {self.token} {'held' if self.held else 'lost'}>"

    @property
    def held(self) -> bool:
        """Whether the worker is certain to still hold the job. Once ``False``, it stays ``False``."""
        if self._is_lost:
            return False
        if now() < self._until:
            return True
        with _lock:  # check again under the lock, because the keeper may have just renewed the lease
            self._is_lost = self._is_lost or now() >= self._until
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
        while self.held:
            loop = asyncio.get_running_loop()
            future: asyncio.Future[None] = loop.create_future()
            entry = (loop, future)
            with _lock:
                waiters = self._waiters = self._waiters or []
                waiters.append(entry)
            try:
                await asyncio.wait([future], timeout=max(0.0, self._until - now()) + 0.001)
            finally:
                with _lock, contextlib.suppress(ValueError):
                    waiters.remove(entry)

    def renew(self, until: float, renew_at: float) -> bool:
        """Extend the deadline. Return false if the lease is already lost."""
        with _lock:
            if self._is_lost or now() >= self._until:
                self._is_lost = True
                return False
            self._until = until
            self.renew_at = renew_at
            return True

    def lose(self) -> None:
        """Mark the lease as lost, and notify its waiters and its callback once."""
        with _lock:
            self._is_lost = True
            if self._was_notified:
                return
            self._was_notified = True
            waiters = list(self._waiters or ())
        for loop, future in waiters:
            with contextlib.suppress(RuntimeError):  # that loop is closed
                loop.call_soon_threadsafe(_wake, future)
        if self._on_lost is None:
            return
        if self._loop is None:
            try:
                self._run_callback()
            except BaseException:  # keep the keeper's thread alive; otherwise every lease would expire
                log.exception(
                    "the callback for the lost lease of %s failed",
                    self.id,
                    extra={"event_key": "emq.leases.callback_failed"},
                )
            return
        with contextlib.suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._run_callback)

    def _run_callback(self) -> None:
        assert self._on_lost is not None  # noqa: S101
        try:
            self._on_lost(self)
        except Exception:
            log.exception(
                "the callback for the lost lease of %s failed",
                self.id,
                extra={"event_key": "emq.leases.callback_failed"},
            )


def _wake(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)


def _after_fork() -> None:
    # Replace the lock after a fork: it may have been held by a thread that does not exist in the child.
    global _lock
    _lock = threading.Lock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
