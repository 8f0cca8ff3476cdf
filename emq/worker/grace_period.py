"""`GracePeriod`: the time that a stopping worker gives its running jobs."""

from __future__ import annotations

import asyncio
import contextlib
import math
from collections.abc import AsyncIterator


class GracePeriod:
    """Ends a block of code some time after `start`, which may be called before the block is entered."""

    def __init__(self) -> None:
        self._seconds = math.inf
        self._timeout: asyncio.Timeout | None = None

    def start(self, seconds: float) -> None:
        """Start the period. A later call can shorten it, but not extend it."""
        self._seconds = min(self._seconds, seconds)
        timeout = self._timeout
        if timeout is not None and self._seconds < math.inf and not timeout.expired():
            deadline = asyncio.get_running_loop().time() + self._seconds
            timeout.reschedule(min(deadline, timeout.when() or math.inf))

    @contextlib.asynccontextmanager
    async def limiting(self) -> AsyncIterator[None]:
        """Cancel the block when the period ends, and go on after it."""
        self._timeout = timeout = asyncio.timeout(None)
        try:
            async with timeout:
                self.start(self._seconds)
                yield
        except TimeoutError:
            if not timeout.expired():
                raise
        finally:
            self._timeout = None
