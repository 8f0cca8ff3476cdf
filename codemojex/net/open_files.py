"""Divide up the process's file descriptor limit, so that no listener can starve the database or Telegram client."""

from __future__ import annotations

from dataclasses import astuple, dataclass

from emq.support.open_files import allow_open_files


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
    return FileShares.of(allow_open_files(sum(astuple(FileShares()))))
