"""Support the early 0.1.0 signatures that took a connector and a queue name instead of a queue object.

The decorator sets an attribute on its wrapper. The compatibility tests read it to reconstruct the old signature.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any, TypeVar

from ..connection.connector import Connector

T = TypeVar("T")


def accepts_connector(function: Callable[..., T]) -> Callable[..., T]:
    """Also accept a connector and a queue name, ``conn, queue``, in place of a queue."""

    @functools.wraps(function)
    def call(*args: Any, **kwargs: Any) -> T:
        if "conn" in kwargs:
            args = (*args, kwargs.pop("conn"))
        index = next((index for index, arg in enumerate(args) if isinstance(arg, Connector)), None)
        if index is not None:
            name, *rest = args[index + 1 :] or [kwargs.pop("queue", None)]
            args = (*args[:index], args[index].queue(name), *rest)
        return function(*args, **kwargs)

    vars(call)["accepts_connector"] = True
    return call
