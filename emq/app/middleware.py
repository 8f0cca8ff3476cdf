"""The two forms of an app's middleware."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager
from typing import TypeAlias

from ..errors import MalformedArgument
from ..support.background import is_async
from ..support.signatures import signature
from .job import HeldJob
from .sync_job import SyncJob

AppMiddleware: TypeAlias = (
    Callable[[HeldJob, Callable[[HeldJob], Awaitable[object]]], Awaitable[object]]
    | Callable[[SyncJob], AbstractContextManager[object]]
)


def require_app_middleware(layer: Callable[..., object]) -> None:
    """Raise ``MalformedArgument`` unless a worker can call this as the middleware of an app or a batch task."""
    try:
        signature(layer).bind(*[None] * (2 if is_async(layer) else 1))
        is_valid = not inspect.isgeneratorfunction(layer)
    except TypeError:
        is_valid = False
    if not is_valid:
        raise MalformedArgument(
            "a middleware must be an async function of (job, call_next), or a function of (job) that returns a "
            f"context manager, as with @contextlib.contextmanager, not {layer!r:.80}"
        )
