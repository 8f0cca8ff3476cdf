"""Lets callers that must stay responsive shorten their wait while a hash slot migrates between cluster nodes."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterator
from contextvars import ContextVar

INSPECTION_WAIT_S = 0.25
"""How long the console and the inspection commands wait before they report a migration."""

longest_wait_s: ContextVar[float] = ContextVar("longest_wait_s", default=math.inf)


@contextlib.contextmanager
def migration_wait(seconds: float) -> Iterator[None]:
    """Cap the URL's ``migration_timeout`` at ``seconds``, for calls in this block and in tasks that it starts."""
    token = longest_wait_s.set(seconds)
    try:
        yield
    finally:
        longest_wait_s.reset(token)
