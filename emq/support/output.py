"""Sets up the output of a command or a worker process."""

from __future__ import annotations

import contextlib
import errno
import functools
import os
import stat
import sys
from collections.abc import Callable
from typing import Any, cast

LOG_LAYOUT = "%(asctime)s %(levelname)s %(name)s: %(message)s"
LOG_LAYOUT_WITH_PID = "%(asctime)s [%(process)d] %(levelname)s %(name)s: %(message)s"


def print_promptly() -> None:
    """Write each printed line at once. Python holds back the output to a pipe or a file, perhaps until it exits."""
    # The application may have replaced or closed the stream.
    with contextlib.suppress(AttributeError, OSError, ValueError):
        cast("Any", sys.stdout).reconfigure(line_buffering=True)


def outlive_terminal() -> None:
    """Discard the output once its terminal has closed. A task that prints would otherwise fail during the shutdown.

    This changes the existing streams, because the application may already hold them. It cannot wait for SIGHUP, which
    arrives after the first write can fail, and never reaches a worker's child processes.
    """
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(AttributeError, OSError, ValueError):
            # A terminal that has already closed is still a character device, although `isatty` denies it.
            if stat.S_ISCHR(os.fstat(fd := stream.fileno()).st_mode):
                file: Any = getattr(stream.buffer, "raw", stream.buffer)
                file.write = functools.partial(_write_to_terminal, fd, file.write)


def _write_to_terminal(fd: int, write: Callable[[bytes], int], data: bytes) -> int:
    try:
        return write(data)
    except OSError as error:
        if error.errno != errno.EIO:
            raise
    with open(os.devnull, "wb") as nowhere:
        os.dup2(nowhere.fileno(), fd)
    return len(data)


def is_stdout_utf8() -> bool:
    """Return whether stdout takes UTF-8. On Windows, a pipe or a file takes a code page, such as cp1252."""
    return str(getattr(sys.stdout, "encoding", None) or "utf-8").lower().replace("-", "") == "utf8"


def escape_unencodable() -> None:
    """Make stdout escape the characters that its encoding lacks, as stderr does, instead of raising an error."""
    if not is_stdout_utf8() and getattr(sys.stdout, "errors", None) in ("strict", "surrogateescape"):
        with contextlib.suppress(AttributeError, OSError, ValueError):
            cast("Any", sys.stdout).reconfigure(errors="backslashreplace")
