"""Run a computation inside a transaction without blocking the event loop."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import TypeVar

from sqlalchemy.util.concurrency import await_, in_greenlet

T = TypeVar("T")


def compute_in_thread(compute: Callable[[], T]) -> T:
    """Call ``compute`` in a thread and return its result. It must not use the database.

    The transaction keeps its locks meanwhile, so the work must still be bounded.
    """
    return await_(asyncio.to_thread(compute)) if in_greenlet() else compute()
