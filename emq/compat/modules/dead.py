"""A backward-compatible alias that keeps imports from ``emq.dead`` working."""

from emq.queue.dead_letters import DeadLetters

__all__ = ["DeadLetters"]
