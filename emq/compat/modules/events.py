"""A backward-compatible alias that keeps imports from ``emq.events`` working."""

from emq.queue.events import Event, Events

__all__ = ["Event", "Events"]
