"""Adapters that keep programs and buttons from earlier releases working. They are permanent and emit no warnings."""

from collections.abc import Callable
from importlib import import_module
from typing import Any


def earlier_names(package: str, adapter: str, *names: str) -> Callable[[str], Any]:
    """Return a ``__getattr__`` for ``package``, which exported ``names`` when it was a single module.

    The names come from ``adapter``, a module in this folder.
    """

    def get(name: str) -> Any:
        if name not in names:
            raise AttributeError(f"module {package!r} has no attribute {name!r}")
        return getattr(import_module(f"{__name__}.{adapter}"), name)

    return get
