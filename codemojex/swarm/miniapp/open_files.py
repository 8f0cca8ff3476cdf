"""Raises the open-file limit for a Mini App load test. The bot inherits it."""

from __future__ import annotations

import resource

from codemojex.config.settings import BadSettings

_FILES_PER_PLAYER = 2  # an event stream, and a request in flight
_OTHER_FILES = 256


def allow_connections(players: int) -> None:
    """Raise the soft limit on open files, if this many players need it.

    Raises:
        BadSettings: the system does not allow that many.
    """
    required_files = _FILES_PER_PLAYER * players + _OTHER_FILES
    soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft_limit == resource.RLIM_INFINITY or soft_limit >= required_files:
        return
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (required_files, hard_limit))
    except (ValueError, OSError):
        raise BadSettings(
            f"--miniapp with {players:,} players needs {required_files:,} open files, but the limit cannot be "
            f"raised that far from {soft_limit:,}. Raise the hard limit (`ulimit -Hn`), or lower --players."
        ) from None
