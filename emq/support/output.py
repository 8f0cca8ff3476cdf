"""Sets up the output of a command or a worker process."""

from __future__ import annotations

import contextlib
import sys
from typing import Any, cast

LOG_LAYOUT = "%(asctime)s %(levelname)s %(name)s: %(message)s"
LOG_LAYOUT_WITH_PID = "%(asctime)s [%(process)d] %(levelname)s %(name)s: %(message)s"


def print_promptly() -> None:
    """Write each printed line at once. Python holds back the output to a pipe or a file, perhaps until it exits."""
    # The application may have replaced or closed the stream.
    with contextlib.suppress(AttributeError, OSError, ValueError):
        cast("Any", sys.stdout).reconfigure(line_buffering=True)


def is_stdout_utf8() -> bool:
    """Return whether stdout takes UTF-8. On Windows, a pipe or a file takes a code page, such as cp1252."""
    return str(getattr(sys.stdout, "encoding", None) or "utf-8").lower().replace("-", "") == "utf8"


def escape_unencodable() -> None:
    """Make stdout escape the characters that its encoding lacks, as stderr does, instead of raising an error."""
    if not is_stdout_utf8() and getattr(sys.stdout, "errors", None) in ("strict", "surrogateescape"):
        with contextlib.suppress(AttributeError, OSError, ValueError):
            cast("Any", sys.stdout).reconfigure(errors="backslashreplace")
