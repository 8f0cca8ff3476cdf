"""The order in which pending messages are sent when they compete for a rate limit."""

from __future__ import annotations

from enum import IntEnum


class Priority(IntEnum):
    """How urgent a notice is; a lower value is sent first. The values are stored in ``notices.priority``."""

    REPLY = 0
    """A player is waiting for it: a result, the answer to a command, the end of a game."""
    DRAFT = 1
    """An edit that shows the guess being composed. It is less urgent because a toast has already shown the guess."""
    BULK = 2
    """A message that the bot sends on its own: a broadcast, a reminder or a scheduled post."""

    @classmethod
    def _missing_(cls, value: object) -> Priority:
        """Treat a priority that a newer release has added as the lowest."""
        return cls.BULK
