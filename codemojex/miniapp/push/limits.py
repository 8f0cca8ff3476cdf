"""How many event streams a player and a process may have."""

from __future__ import annotations

STREAMS_PER_PLAYER = 5

REPLACEABLE_AFTER_S = 30.0
"""At the player's limit, a stream this old makes way for a new one. A phone that changes networks closes nothing."""


def stream_capacity(connections: int) -> int:
    """Return how many streams fit a listener. Each one's client sends its requests on a second connection."""
    return connections // 2
