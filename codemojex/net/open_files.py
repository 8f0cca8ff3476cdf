"""Divide up the process's file descriptor limit, so that no listener can starve the database or Telegram client."""

from __future__ import annotations

import contextlib
import sys
from dataclasses import astuple, dataclass


@dataclass(frozen=True, slots=True)
class FileShares:
    """How many file descriptors each component may use. The defaults are the most that each one needs.

    Attributes:
        reserved: for the database, the queue server and the logs.
        telegram: connections to the Bot API.
        webhook, ops, miniapp: connections to each listener.
    """

    reserved: int = 256
    telegram: int = 640
    webhook: int = 256
    ops: int = 64
    miniapp: int = 10_000

    @classmethod
    def of(cls, files: int) -> FileShares:
        """Divide a limit of ``files`` file descriptors among the components."""
        maximum = cls()
        reserved, telegram = min(maximum.reserved, files // 4), min(maximum.telegram, files // 4)
        webhook, ops = min(maximum.webhook, files // 8), min(maximum.ops, files // 16)
        remaining_files = files - reserved - telegram - webhook - ops
        return cls(reserved, telegram, webhook, ops, min(maximum.miniapp, remaining_files))


def file_shares() -> FileShares:
    """Raise the soft limit on open files as far as needed and allowed, and return this process's shares."""
    if sys.platform == "win32":
        return FileShares()
    import resource

    needed_files = sum(astuple(FileShares()))
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    files, ceiling = (
        needed_files if limit == resource.RLIM_INFINITY else min(limit, needed_files) for limit in limits
    )
    while files < ceiling:
        with contextlib.suppress(ValueError, OSError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (ceiling, limits[1]))
            return FileShares.of(ceiling)
        ceiling //= 2  # try a lower limit, because macOS allows fewer files than it reports
    return FileShares.of(files)
