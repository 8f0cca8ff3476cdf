"""Back off while Telegram or the database is unavailable."""

from __future__ import annotations

import random
from collections.abc import Callable

import structlog

from codemojex.concurrency.retry import Retry

log = structlog.get_logger(__name__)


_FIRST_WAIT_S, _LONGEST_WAIT_S = 1.0, 60.0


def retry(dice: Callable[[], float]) -> Retry:
    """How long one waits who writes to Telegram: a second after the first failure, a minute at most."""
    return Retry(_FIRST_WAIT_S, _LONGEST_WAIT_S, dice)


class Outage:
    """Failures in a row of a server that everybody needs: its beginning and its end are logged, once each.

    Times are the caller's monotonic seconds.

    Args:
        server: its name in the log.
        dice: 0 to 1, for the pauses.

    Attributes:
        since: when it began; None where there is none.
        over_at: when to try again.
    """

    def __init__(self, server: str, dice: Callable[[], float] = random.random) -> None:
        self.since: float | None = None
        self.over_at = float("-inf")
        self._server = server
        self._retry = retry(dice)
        self._doubted = False

    @property
    def on(self) -> bool:
        """True from the first failure or doubt to the next success."""
        return self._doubted or self._retry.failures > 0

    def doubt(self) -> None:
        """Mark Telegram as possibly unavailable, so that the next send tests it immediately and alone."""
        self._doubted = True

    def failed(self, now: float, reason: str) -> None:
        """It did not answer: wait longer each time. What was under way when the wait began adds nothing."""
        if now < self.over_at:
            return
        if not self._retry.failures:
            self.since = now
            log.warning(
                "messages delayed: a server is unavailable",
                event_key="send.server_unavailable",
                server=self._server,
                reason=reason,
            )
        self.over_at = now + self._retry.next_s()

    def answered(self) -> None:
        """It answered."""
        if self._retry.failures:
            log.info("sending resumed", event_key="send.server_recovered", server=self._server)
        self._doubted = False
        self._retry.succeeded()
        self.since, self.over_at = None, float("-inf")
