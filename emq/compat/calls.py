"""Decorators that map the call forms of release 80f80da onto today's signatures.

Each marks its wrapper with an attribute, from which the compatibility tests derive the earlier signature.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any, ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")


def argument_aliases(**aliases: str) -> Callable[[Callable[P, T]], Callable[P, T]]:
    """Also accept arguments under their earlier names, given as ``old="new"``."""

    def decorate(function: Callable[P, T]) -> Callable[P, T]:
        @functools.wraps(function)
        def call(*args: Any, **kwargs: Any) -> T:
            for old in aliases:
                if old in kwargs:
                    if aliases[old] in kwargs:
                        raise TypeError(f"{function.__qualname__}() takes {aliases[old]} or {old}, not both")
                    kwargs[aliases[old]] = kwargs.pop(old)
            return function(*args, **kwargs)

        vars(call)["argument_aliases"] = aliases
        return call

    return decorate


def accepts_connector(function: Callable[..., T]) -> Callable[..., T]:
    """Also accept a connector and a queue name, ``conn, queue``, in place of a queue."""
    from ..connection.connector import Connector  # imports this module indirectly

    @functools.wraps(function)
    def call(*args: Any, **kwargs: Any) -> T:
        if "conn" in kwargs:
            args = (*args, kwargs.pop("conn"))
        at = next((at for at, given in enumerate(args) if isinstance(given, Connector)), None)
        if at is not None:
            name, *rest = args[at + 1 :] or [kwargs.pop("queue", None)]
            args = (*args[:at], args[at].queue(name), *rest)
        return function(*args, **kwargs)

    vars(call)["accepts_connector"] = True
    return call
