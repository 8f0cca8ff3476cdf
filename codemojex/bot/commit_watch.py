"""Detect that a bot receives updates but cannot commit them."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from codemojex.store.errors import StoreError

BLOCKED_THRESHOLD_S = 20.0
# A recorded failure expires after this long. A load balancer sends no updates to a bot that is not ready, so the bot
# cannot rely on a successful commit to become ready again.
FAILURE_EXPIRY_S = 90.0


class CommitWatch:
    """Tracks attempts to commit updates, which run one at a time. Times are monotonic seconds."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self.committed_at = -math.inf
        self._clock = clock
        self._first_attempt_at = 0.0
        self._failed_at = -math.inf
        self._in_flight = False
        self._cause = ""

    @contextmanager
    def attempt(self) -> Iterator[None]:
        """Record the outcome of the commit that runs in the block."""
        if self._clock() - self._failed_at > FAILURE_EXPIRY_S:
            self._first_attempt_at, self._cause = self._clock(), "the current batch has not finished"
        self._in_flight = True
        try:
            yield
        except Exception as error:
            # Report only the type of an exception other than StoreError, because its message may quote a player.
            self._cause = str(error).rstrip(".") if isinstance(error, StoreError) else type(error).__name__
            self._failed_at = self._clock()
            raise
        else:
            self.committed_at, self._failed_at = self._clock(), -math.inf
        finally:
            self._in_flight = False

    def problem(self, now: float) -> str | None:
        """Describe the problem if commits have failed or hung for `BLOCKED_THRESHOLD_S`; otherwise return None."""
        last_attempt_at = now if self._in_flight else self._failed_at
        if (
            now - last_attempt_at > FAILURE_EXPIRY_S
            or last_attempt_at - self._first_attempt_at < BLOCKED_THRESHOLD_S
        ):
            return None
        return f"unable to commit updates for {now - self._first_attempt_at:.0f} s: {self._cause}"
