"""The context variables that a backend's ``CARRY`` option names."""

from __future__ import annotations

import functools
from collections.abc import Iterable
from typing import Any

from django.utils.module_loading import import_string

from ..app.carry import Carrier
from ..errors import MalformedArgument


def carrier_of(backends: Iterable[Any]) -> Carrier:
    """Return the variables of these backends.

    They are imported only now, because Django creates a backend while it imports a module with tasks.

    Raises:
        MalformedArgument: the option is not a list of the dotted paths of context variables.
    """
    paths: list[str] = []
    for backend in backends:
        listed = backend.options.get("CARRY", ())
        if not isinstance(listed, list | tuple) or not all(isinstance(path, str) for path in listed):
            raise MalformedArgument(
                f"CARRY must be a list of dotted paths, such as ['shop.context.request_id'], not {listed!r:.80}"
            )
        paths += listed
    return _import_carrier(*paths)


@functools.cache
def _import_carrier(*paths: str) -> Carrier:
    try:
        return Carrier(map(import_string, paths), "CARRY")
    except ImportError as error:
        raise MalformedArgument(f"each path in CARRY must name a context variable, but {error}") from error
