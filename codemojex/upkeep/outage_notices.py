"""Notify players that their guesses are saved when a queue outage delays scoring."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from datetime import datetime, timedelta

import structlog

from codemojex.concurrency.part import Part
from codemojex.play.outbox import outage_notices
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store, StoreDown
from emq import mint

log = structlog.get_logger(__name__)


_NOTIFY_AFTER_S = 3.0
_POLL_INTERVAL_S = 1.0
_BATCH_SIZE = 100


class OutageNotifier(Part):
    """Write outage notices while the queue is unavailable. It makes no queries while the queue is healthy.

    Args:
        is_troubled: returns whether there may be guesses that the queue has not accepted.
        wake: wakes the notifier directly, since the queue cannot.
    """

    def __init__(
        self,
        store: Store,
        is_troubled: Callable[[], bool],
        wake: Callable[[Iterable[int]], None],
        clock: Callable[[], datetime] = machine_time,
    ) -> None:
        super().__init__()
        self.notified = 0
        self._store = store
        self._is_troubled = is_troubled
        self._wake = wake
        self._clock = clock

    async def run(self) -> None:
        """Check for delayed guesses until `stop` is called."""
        while not self._stop.is_set():
            if is_troubled := self._is_troubled():
                try:
                    await self.once()
                except StoreDown as error:
                    log.warning(
                        "cannot notify players of the scoring delay",
                        event_key="delay_notice.failed",
                        error=str(error),
                    )
            # If trouble begins just after this check, its first notice is not due before the next one.
            await self._sleep(_POLL_INTERVAL_S if is_troubled else _NOTIFY_AFTER_S)

    async def once(self) -> None:
        """Notify one batch of the chats whose guesses the queue has not accepted in time."""
        now = self._clock()
        cutoff = now - timedelta(seconds=_NOTIFY_AFTER_S)
        refs = await self._store.transact(
            lambda tx: outage_notices.notify_outage(tx, mint, now, cutoff, _BATCH_SIZE)
        )
        if refs:
            log.warning(
                "notified players that scoring is delayed", event_key="delay_notice.sent", chats=len(refs)
            )
            self.notified += len(refs)
            self._wake([ref.chat_id for ref in refs])
