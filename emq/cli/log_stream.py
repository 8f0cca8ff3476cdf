"""Writes log records to stderr without making a worker's threads wait for each other."""

from __future__ import annotations

import logging
import sys
from collections import deque
from typing import Any

from ..support.forks import after_fork

MAX_BACKLOG = 1_000
"""How many lines may wait for a slow reader. Beyond that, the threads that log wait too."""


class SharedStreamHandler(logging.StreamHandler):  # type: ignore[type-arg]
    """While one thread writes, the others leave their lines to it, except for warnings and errors.

    Threads that queue for the standard handler's lock spend longer on switching than a short task takes.
    """

    lock: Any

    def __init__(self) -> None:
        super().__init__(sys.stderr)
        self._lines: deque[str] = deque()
        after_fork(self._lines.clear)

    def handle(self, record: logging.LogRecord) -> bool:
        """Write a record, or leave it to the thread that is writing."""
        if not self.filter(record):
            return False
        try:
            self._lines.append(self.format(record) + self.terminator)
            must_wait = record.levelno >= logging.WARNING or len(self._lines) > MAX_BACKLOG
            while self._lines and self.lock.acquire(blocking=must_wait):
                try:
                    self.stream.write("".join([self._lines.popleft() for _ in range(len(self._lines))]))
                    self.stream.flush()
                finally:
                    self.lock.release()
                must_wait = False
        except Exception:
            self.handleError(record)
        return True
