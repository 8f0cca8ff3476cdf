"""`Announcer`: publishes the events of a worker's settlements."""

from __future__ import annotations

from ...queue.events import EventPublisher
from ..helper import Helper
from ..retries import SHORT_WAIT_S


class Announcer(EventPublisher, Helper):
    """An `EventPublisher` that runs as a worker's helper."""

    async def drain(self) -> None:
        """Publish the remaining events, but delay a shutdown only briefly for them."""
        await self.flush_within(SHORT_WAIT_S)
