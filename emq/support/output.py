"""Sets up the output of a command or a worker process."""

from __future__ import annotations

import contextlib
import errno
import functools
import os
import select
import stat
import sys
import time
from collections.abc import Callable
from typing import Any, cast

LOG_LAYOUT = "%(asctime)s %(levelname)s %(name)s: %(message)s"
LOG_LAYOUT_WITH_PID = "%(asctime)s [%(process)d] %(levelname)s %(name)s: %(message)s"

_watched_fds: set[int] = set()
_closed_at: float | None = None


def print_promptly() -> None:
    """Write each printed line at once. Python holds back the output to a pipe or a file, perhaps until it exits."""
    # The application may have replaced or closed the stream.
    with contextlib.suppress(AttributeError, OSError, ValueError):
        cast("Any", sys.stdout).reconfigure(line_buffering=True)


def outlive_terminal() -> None:
    """Discard the output once its terminal or pipe has closed. A task that prints would otherwise fail.

    This changes the existing streams, because the application may already hold them. It cannot wait for SIGHUP, which
    arrives after the first write can fail, and never reaches a worker's child processes.
    """
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(AttributeError, OSError, ValueError):
            # A regular file has no reader to lose, and its EIO is a failure of the disk.
            if not stat.S_ISREG(os.fstat(fd := stream.fileno()).st_mode):
                file: Any = getattr(stream.buffer, "raw", stream.buffer)
                file.write = functools.partial(_write_unless_closed, fd, file.write)
                _watched_fds.add(fd)


def output_closed_at() -> float | None:
    """Return the ``time.monotonic()`` at which stdout or stderr was last found to have lost its reader, if ever.

    Call `outlive_terminal` first. A closed output is discarded from then on, also for programs that start later.
    """
    if hasattr(select, "poll"):
        poller = select.poll()
        for fd in _watched_fds:
            poller.register(fd, select.POLLOUT)
        for fd, events in poller.poll(0):
            if events & (select.POLLERR | select.POLLHUP):
                _discard(fd)
    return _closed_at


def _write_unless_closed(fd: int, write: Callable[[bytes], int], data: bytes) -> int:
    try:
        return write(data)
    except OSError as error:
        if error.errno not in (errno.EIO, errno.EPIPE):
            raise
    _discard(fd)
    return len(data)


def _discard(fd: int) -> None:
    global _closed_at
    _closed_at = time.monotonic()
    with contextlib.suppress(OSError), open(os.devnull, "wb") as nowhere:  # it may lack a free descriptor
        os.dup2(nowhere.fileno(), fd)


def is_stdout_utf8() -> bool:
    """Return whether stdout takes UTF-8. On Windows, a pipe or a file takes a code page, such as cp1252."""
    return str(getattr(sys.stdout, "encoding", None) or "utf-8").lower().replace("-", "") == "utf8"


def escape_unencodable() -> None:
    """Make stdout escape the characters that its encoding lacks, as stderr does, instead of raising an error."""
    if not is_stdout_utf8() and getattr(sys.stdout, "errors", None) in ("strict", "surrogateescape"):
        with contextlib.suppress(AttributeError, OSError, ValueError):
            cast("Any", sys.stdout).reconfigure(errors="backslashreplace")
