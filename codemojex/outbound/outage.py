"""Back off while Telegram or the database is unavailable."""

from __future__ import annotations

from collections.abc import Callable

import structlog

from codemojex.concurrency.retry import Retry

log = structlog.get_logger(__name__)


_INITIAL_BACKOFF_S, _MAX_BACKOFF_S = 1.0, 60.0


def send_backoff(rng: Callable[[], float]) -> Retry:
    """Return the backoff for sending, which starts at one second and grows to one minute."""
    return Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S, rng)


class Outage:
    """Tracks consecutive failures of a server that all chats depend on, and logs each outage's start and end.

    Times are the caller's monotonic seconds.

    Args:
        server: the server's name in the log.
        backoff: gives the delay after each failure.

    Attributes:
        since: when the outage began, or None if there is none.
        retry_at: when to try again.
    """

    def __init__(self, server: str, backoff: Retry) -> None:
        self.since: float | None = None
        self.retry_at = float("-inf")
        self._server = server
        self._retry = backoff
        self._is_suspected = False

    @property
    def active(self) -> bool:
        """True from the first failure or call to `mark_suspect` until the next success."""
        return self._is_suspected or self._retry.failures > 0

    def mark_suspect(self) -> None:
        """Mark the server as possibly unavailable, so that the next send probes it before any other send starts."""
        self._is_suspected = True

    def failed(self, now: float, reason: str) -> None:
        """Record a failure and back off further. Failures of calls that were already in flight are ignored."""
        if now < self.retry_at:
            return
        if not self._retry.failures:
            self.since = now
            log.warning(
                "messages delayed: a server is unavailable",
                event_key="send.server_unavailable",
                server=self._server,
                reason=reason,
            )
        self.retry_at = now + self._retry.next_s()

    def succeeded(self) -> None:
        """Record a success, which ends the outage."""
        if self._retry.failures:
            log.info("sending resumed", event_key="send.server_recovered", server=self._server)
        self._is_suspected = False
        self._retry.succeeded()
        self.since, self.retry_at = None, float("-inf")
