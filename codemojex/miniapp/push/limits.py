"""How many event streams a player and a process may have."""

from __future__ import annotations

MAX_STREAMS_PER_PLAYER = 5

REPLACEABLE_AFTER_S = 30.0
"""When a player is at the limit, a new stream replaces one that is at least this old.

The old stream is probably dead: a phone that changes networks leaves its previous connections open.
"""

SPARE_SHARE = 0.05
"""The share of a process's streams that newcomers do not get.

A player closes their stream and opens another for each new game, reconnection and long poll. Without spare streams, a
newcomer could take their place in between.
"""


def stream_capacity(connections: int) -> int:
    """Return the stream limit for a connection limit. Each client needs a second connection for its API requests."""
    return connections // 2
