"""Finds the decorators that are applied above a task's own, by what they leave under the function's name."""

from __future__ import annotations

import contextlib
import inspect
import sys
from collections.abc import Callable, Iterator
from functools import partial
from types import FunctionType
from typing import Any

# The objects of these modules hold a task without replacing it: a command that runs it by hand, or a test's spy.
_OTHER_CALLERS = frozenset({"click.core", "unittest.mock"})


def _bound_to_name_of(function: Callable[..., object]) -> object:
    """Return what the name in a function's ``def`` now refers to, or ``None`` if that is local or deleted."""
    value: object = sys.modules.get(function.__module__)
    for name in getattr(function, "__qualname__", "<unnamed>").split("."):
        value = inspect.getattr_static(value, name, None)
    return value.__func__ if type(value) is staticmethod else value


def wrapper_above(function: Callable[..., object], is_its_task: Callable[[Any], bool]) -> object:
    """Return what has taken the name of a task's function, if that wraps the task. Otherwise return ``None``."""
    outer = _bound_to_name_of(function)
    if outer is function or is_its_task(outer):
        return None
    # The search stops at the function, because whatever that refers to is below the task's decorator.
    seen: dict[int, object] = {id(function): function}
    wrappers = [outer]
    while wrappers:
        for inner in _wrapped_by(wrappers.pop()):
            if is_its_task(inner):
                return outer
            if id(inner) not in seen:
                seen[id(inner)] = inner
                wrappers.append(inner)
    return None


def _wrapped_by(wrapper: Any) -> Iterator[object]:
    """Yield what a wrapper may call. It need not have used `functools.wraps`.

    Only types and static attributes are read, so that no lazy proxy is evaluated.
    """
    kind = type(wrapper)
    if not callable(wrapper) or issubclass(kind, type):
        return
    if any(parent.__module__ in _OTHER_CALLERS for parent in kind.__mro__):
        return
    if is_labelled := inspect.getattr_static(wrapper, "__wrapped__", None) is not None:
        yield wrapper.__wrapped__
    if kind is FunctionType:
        for cell in wrapper.__closure__ or ():
            with contextlib.suppress(ValueError):  # the variable is not assigned yet
                yield cell.cell_contents
    elif kind is partial:
        yield from (wrapper.func, *wrapper.args)
    elif not is_labelled:
        with contextlib.suppress(AttributeError):  # the object has only slots
            yield from list(object.__getattribute__(wrapper, "__dict__").values())
