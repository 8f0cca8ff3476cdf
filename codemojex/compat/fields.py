"""Preserve the positional argument order of dataclasses that have gained fields in the middle."""

from __future__ import annotations

import inspect
from typing import Any, TypeVar, cast

T = TypeVar("T")


def with_keyword_only(current: type[T], *added: str) -> type[T]:
    """Return a subclass that takes the ``added`` fields by keyword only. ``isinstance`` treats both classes alike."""
    parameters = [
        each.replace(kind=each.KEYWORD_ONLY) if each.name in added else each
        for each in inspect.signature(current).parameters.values()
    ]
    signature = inspect.Signature(sorted(parameters, key=lambda each: each.kind))

    class Alias(type):
        def __instancecheck__(cls, instance: object) -> bool:
            return isinstance(instance, current) if cls is earlier else super().__instancecheck__(instance)

    def init(self: T, *args: Any, **kwargs: Any) -> None:
        current.__init__(self, **signature.bind(*args, **kwargs).arguments)

    earlier: Any = Alias(current.__name__, (current,), {"__init__": init, "__signature__": signature})
    return cast("type[T]", earlier)
