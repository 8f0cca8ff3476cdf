"""The import path ``emq.dead``."""

from emq.queue.dead_letters import DeadLetters

__all__ = ["DeadLetters"]
