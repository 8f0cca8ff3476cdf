"""The form of a lifespan, which an app or a worker's options may have."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager
from typing import Any, TypeAlias

from ..errors import MalformedArgument
from ..support.signatures import signature

Lifespan: TypeAlias = Callable[[], AbstractAsyncContextManager[object]]


def require_lifespan(lifespan: Any) -> None:
    """Raise ``MalformedArgument`` unless a worker can enter ``lifespan()``."""
    if (
        not callable(lifespan)
        or inspect.isasyncgenfunction(lifespan)
        or inspect.iscoroutinefunction(lifespan)
        or (isinstance(lifespan, AbstractAsyncContextManager) and not isinstance(lifespan, type))
    ):
        raise MalformedArgument(
            f"lifespan must be a function that returns an async context manager, not {lifespan!r:.80}: "
            "decorate it with @contextlib.asynccontextmanager and pass it without calling it"
        )
    try:
        signature(lifespan).bind()
    except TypeError as error:
        raise MalformedArgument(f"lifespan must be callable without arguments: {error}") from None
    except ValueError:  # a built-in without a signature
        pass
