"""Resolves the annotations of a task one at a time, so that a broken return type does not affect the arguments."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator
from functools import partial
from types import SimpleNamespace
from typing import Annotated, Any, get_origin, get_type_hints

from ..support.signatures import signature

UNRESOLVED = object()


def resolve(annotation: object, function: Callable[..., object]) -> Any:
    """Return the type that an annotation of ``function`` names; a missing annotation means ``Any``.

    Raises:
        NameError: a postponed annotation uses a name that the function's module does not have.
    """
    if annotation is inspect.Parameter.empty:
        return Any
    function = inspect.unwrap(function)
    while isinstance(function, partial):
        function = inspect.unwrap(function.func)
    names = getattr(function if inspect.isroutine(function) else type(function).__call__, "__globals__", {})
    holder = SimpleNamespace(__annotations__={"hint": annotation})
    hint = get_type_hints(holder, names, include_extras=True)["hint"]
    # Keep Annotated metadata for pydantic, but strip it from emq's own classes, so that HeldJob is still recognized.
    if get_origin(hint) is Annotated and getattr(hint.__origin__, "__module__", "").startswith("emq."):
        return hint.__origin__
    return hint


def resolve_parameters(function: Callable[..., object]) -> Iterator[inspect.Parameter]:
    """Yield the parameters with their resolved annotations. One that names something undefined is `UNRESOLVED`."""
    for parameter in signature(function).parameters.values():
        try:
            yield parameter.replace(annotation=resolve(parameter.annotation, function))
        except Exception:  # the name may be defined later, and otherwise the first call reports the error
            yield parameter.replace(annotation=UNRESOLVED)
