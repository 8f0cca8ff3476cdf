"""`MemoryLimit`: compares a process's resident memory with ``--max-memory``."""

from __future__ import annotations

from ..errors import EmqError

_MIB = 1 << 20


class MemoryLimit:
    """The resident memory above which a process is replaced.

    It reads the current size, and not the peak that ``getrusage`` reports, because a process inherits its parent's
    peak, and because memory that a job has freed is no reason to replace a process.

    Raises:
        EmqError: psutil is not installed.
    """

    def __init__(self, mib: int) -> None:
        try:
            import psutil
        except ModuleNotFoundError as error:
            raise EmqError("--max-memory needs psutil: pip install psutil") from error
        self.mib: int = mib
        self._psutil = psutil
        self._own_process = psutil.Process()

    def __repr__(self) -> str:
        return f"<MemoryLimit of {self.mib} MiB>"

    def exceeding_mib(self, pid: int | None = None) -> int | None:
        """Return the size of a process, by default this one, if it is above the limit. Thread-safe."""
        try:
            size = (self._own_process if pid is None else self._psutil.Process(pid)).memory_info().rss
        except (self._psutil.Error, OSError):
            # The process has just died, or this one has run out of files. Neither may fail the job that has finished.
            return None
        return -(-size // _MIB) if size > self.mib * _MIB else None
