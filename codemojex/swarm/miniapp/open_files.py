"""Raises the open-file limit for a Mini App load test. The bot inherits it."""

from __future__ import annotations

from codemojex.config.settings import BadSettings
from emq.support.open_files import allow_open_files

_FILES_PER_PLAYER = 2  # an event stream, and a request in flight
_OTHER_FILES = 256


def allow_connections(players: int) -> None:
    """Raise the soft limit on open files, if this many players need it.

    Raises:
        BadSettings: the system does not allow that many.
    """
    required_files = _FILES_PER_PLAYER * players + _OTHER_FILES
    if (allowed_files := allow_open_files(required_files)) < required_files:
        raise BadSettings(
            f"--miniapp with {players:,} players needs {required_files:,} open files, but the limit cannot be "
            f"raised that far from {allowed_files:,}. Raise the hard limit (`ulimit -Hn`), or lower --players."
        )
