"""Sets up the output of a worker process."""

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
