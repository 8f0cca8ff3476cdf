"""Capture a test's log in memory, formatted as in production, and restore the logging setup afterwards."""

from __future__ import annotations

import contextlib
import io
import logging
from collections.abc import Iterator

import structlog

from codemojex.config.settings import Settings
from codemojex.telemetry.logs import start_logs


class Log:
    """The bot's and the worker's log, formatted as in production."""

    def __init__(self) -> None:
        self.stream = io.StringIO()

    @property
    def lines(self) -> list[str]:
        """The non-empty lines so far, oldest first."""
        # Do not use splitlines(), which also splits at U+001E.
        return [line for line in self.stream.getvalue().split("\n") if line]

    def at_least(self, *levels: str) -> list[str]:
        """Return the lines with any of these levels, like ``error``."""
        tags = [tag for level in levels for tag in (f"[{level} ", f'"level": "{level}"')]
        return [line for line in self.lines if any(tag in line for tag in tags)]


@contextlib.contextmanager
def kept_log(settings: Settings) -> Iterator[Log]:
    """Capture the log in memory alongside pytest's handlers, and restore the configuration afterwards."""
    root, log = logging.getLogger(), Log()
    handlers, level, structlog_config = list(root.handlers), root.level, structlog.get_config()
    start_logs(settings, log.stream)
    root.handlers += handlers
    try:
        yield log
    finally:
        root.handlers[:] = handlers
        root.setLevel(level)
        structlog.configure(**structlog_config)
