"""How many event streams a player and a process may have."""

from __future__ import annotations

MAX_STREAMS_PER_PLAYER = 5

REPLACEABLE_AFTER_S = 30.0
"""When a player is at the limit, a new stream replaces one that is at least this old.

The old stream is probably dead: a phone that changes networks leaves its previous connections open.
"""


def stream_capacity(connections: int) -> int:
    """Return the stream limit for a connection limit. Each client needs a second connection for its API requests."""
    return connections // 2
