"""Sample messages, rendered with the largest and most hostile data they can have.

Each module covers the catalog file of the same name and defines ``samples(texts, name)``.
"""

from __future__ import annotations

from importlib import import_module
from pkgutil import iter_modules

from codemojex.texts import Texts
from codemojex.texts.markup import Html

_MODULES = [import_module(f"{__name__}.{module.name}") for module in iter_modules(__path__)]


def all_samples(texts: Texts, name: str) -> list[Html]:
    """Return every sample message, with ``name`` as the name of every player and chat."""
    return [message for module in _MODULES for message in module.samples(texts, name)]
