"""The import path ``emq.events``."""

from emq.queue.events import Event, Events

__all__ = ["Event", "Events"]
