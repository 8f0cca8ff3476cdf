"""How many event streams a player and a process may have."""

from __future__ import annotations

import contextlib
import sys

STREAMS_PER_PLAYER = 5
STREAMS_PER_PROCESS = 5_000

REPLACEABLE_AFTER_S = 30.0
"""At the player's limit, a stream this old makes way for a new one. A phone that changes networks closes nothing."""

_FILES_PER_STREAM = 2  # its client sends requests on another connection
_OTHER_FILES = 512  # the database, the queue server, Telegram and logs


def stream_capacity() -> int:
    """Raise the soft limit on open files as far as needed and allowed, and return how many streams fit.

    The usual soft limit of 1,024 would otherwise leave the process unable to reach its database.
    """
    if sys.platform == "win32":
        return STREAMS_PER_PROCESS
    import resource

    needed = STREAMS_PER_PROCESS * _FILES_PER_STREAM + _OTHER_FILES
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    files, ceiling = (needed if limit == resource.RLIM_INFINITY else min(limit, needed) for limit in limits)
    if files < ceiling:
        with contextlib.suppress(ValueError, OSError):  # macOS has a lower ceiling than it reports
            resource.setrlimit(resource.RLIMIT_NOFILE, (ceiling, limits[1]))
            files = ceiling
    return max(files - _OTHER_FILES, files // 2) // _FILES_PER_STREAM
