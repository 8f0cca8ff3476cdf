"""Errors about an argument or a result. They name types but never values, because an application may log them."""

from __future__ import annotations

import traceback
from pathlib import PurePath


class UnsupportedType(Exception):
    """An annotation has no JSON form."""


class Mismatch(ValueError):
    """A value does not match its annotation, or would not arrive as it was sent. The message quotes no value."""


def explain(error: BaseException) -> str:
    """Say why a value was refused, without quoting it.

    The message of any error but emq's own may quote the value, so such an error is described by its type, and by the
    line of the constructor, validator or serializer that raised it.
    """
    if isinstance(error, Mismatch | UnsupportedType | NameError):
        return str(error)
    for frame, line in list(traceback.walk_tb(error.__traceback__))[-1:]:
        if not str(frame.f_globals.get("__name__")).startswith(("emq.", "json.", "pydantic.")):
            code = frame.f_code
            return f"{code.co_name} raised {type(error).__name__} at {PurePath(code.co_filename).name}:{line}"
    return f"converting it raised {type(error).__name__}"
