"""Accept arguments under the names that they had in early 0.1.0.

The decorator sets an attribute on its wrapper. The compatibility tests read it to reconstruct the old signature.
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
