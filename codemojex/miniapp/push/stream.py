"""The state of one client's event stream."""

from __future__ import annotations

import asyncio
import time
from dataclasses import dataclass, field
from datetime import datetime

from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.miniapp.push.reads import Outline, Watch
from codemojex.store.changes import Topic

BACKGROUND_GAP_S = 0.25
"""The minimum time between two reads of a stream for wake-ups that are not urgent."""


@dataclass(slots=True, eq=False)
class Stream:
    """A client's subscription and its pending wake-up. Events are not queued, so a slow client uses no extra memory.

    Attributes:
        expires_at: when the client's launch data expires.
        topics: the change topics that wake the stream.
        outline: the outline of the last snapshot; None if the last read failed.
        is_registered: whether the last snapshot showed that the player exists in the database.
        checked_at: when ``outline`` was last known to be current. Like ``opened_at``, in monotonic seconds.
        closed: the server is ending the stream, and the client should reconnect.
    """

    watch: Watch
    expires_at: datetime
    topics: frozenset[Topic] = frozenset()
    outline: Outline | None = None
    is_registered: bool = False
    opened_at: float = field(default_factory=time.monotonic)
    checked_at: float = field(default_factory=time.monotonic)
    closed: bool = False
    _wake_event: asyncio.Event = field(default_factory=asyncio.Event)
    _urgent_wake_event: asyncio.Event = field(default_factory=asyncio.Event)
    _read_at: float = 0.0

    def wake(self, *, urgent: bool) -> None:
        """Make `wait` return: immediately if ``urgent``, otherwise `BACKGROUND_GAP_S` after the previous read."""
        self._wake_event.set()
        if urgent:
            self._urgent_wake_event.set()

    def close(self) -> None:
        """End the stream."""
        self.closed = True
        self.wake(urgent=True)

    async def wait(self, timeout_s: float) -> bool:
        """Wait for a wake-up, and return False if there was none in time."""
        await sleep_unless_stopped(self._wake_event, timeout_s)
        if self._wake_event.is_set() and not self._urgent_wake_event.is_set():
            await sleep_unless_stopped(
                self._urgent_wake_event, self._read_at + BACKGROUND_GAP_S - time.monotonic()
            )
        return self._wake_event.is_set()

    def begin_read(self) -> bool:
        """Clear the pending wake-ups and return whether any was urgent. A later wake-up causes another read."""
        is_urgent = self._urgent_wake_event.is_set()
        self._wake_event.clear()
        self._urgent_wake_event.clear()
        self._read_at = self.checked_at = time.monotonic()
        return is_urgent
