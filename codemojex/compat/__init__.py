"""Adapters that keep programs and buttons from earlier releases working. They are permanent and emit no warnings."""

import os
from collections.abc import Callable
from importlib import import_module
from typing import Any


def earlier_modules(package: str) -> str:
    """Return the folder to add to a package's ``__path__``, so that its earlier modules can still be imported."""
    return os.path.join(__path__[0], "modules", *package.split(".")[1:])


def earlier_names(package: str, *names: str) -> Callable[[str], Any]:
    """Return a ``__getattr__`` that provides ``names``, which the package exported when it was a single module."""

    def get(name: str) -> Any:
        if name not in names:
            raise AttributeError(f"module {package!r} has no attribute {name!r}")
        return getattr(import_module(f"{__name__}.modules.{package.partition('.')[2]}"), name)

    return get
