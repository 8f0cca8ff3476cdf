"""Keeps the server's password out of Django's HTML error reports, which list the variables of every frame."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import ParamSpec, TypeVar

from ..errors import MalformedUrl, NotSent, ServerRefused, Uncertain

P = ParamSpec("P")
T = TypeVar("T")


def without_connection_frames(method: Callable[P, T]) -> Callable[P, T]:
    """Raise a method's errors about the server without the frames that led to them. Their messages give the cause.

    Django's ``sensitive_variables`` would not cover those frames, because they include coroutines of another thread.
    """

    @functools.wraps(method)
    def call(*args: P.args, **kwargs: P.kwargs) -> T:
        try:
            return method(*args, **kwargs)
        except (MalformedUrl, NotSent, ServerRefused, Uncertain) as error:
            raise error.with_traceback(None) from None

    return call
