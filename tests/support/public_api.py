"""The classes, functions and methods that emq's users can call."""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from importlib import import_module
from types import ModuleType

MODULES = (
    "emq",
    "emq.backoff",
    "emq.console",
    "emq.django",
    "emq.django.testing",
    "emq.errors",
    "emq.ids",
    "emq.metrics",
    "emq.opentelemetry",
    "emq.prometheus",
    "emq.results",
    "emq.sqlalchemy",
    "emq.sync",
    "emq.testing",
)
# Programs get these from a queue's attributes, and never import them.
UNEXPORTED = {"emq.queue.flows": "Flows", "emq.queue.repeats": "Repeats"}


def public_values() -> Iterator[tuple[str, object]]:
    """Yield each public name, such as ``emq:Worker.run``, with its value. A class's members are listed once."""
    names = [(module, name) for module in MODULES for name in _exports(import_module(module))]
    described = set()
    for module, name in (*names, *UNEXPORTED.items()):
        value = getattr(import_module(module), name)
        yield f"{module}:{name}", value
        if inspect.isclass(value) and value not in described:
            described.add(value)
            for member in _members(value):
                yield f"{module}:{name}.{member}", getattr(value, member, None)


def _exports(module: ModuleType) -> list[str]:
    if hasattr(module, "__all__"):
        return list(module.__all__)
    return [
        name
        for name, value in vars(module).items()
        if getattr(value, "__module__", None) == module.__name__ and not name.startswith(("_", "pytest_"))
    ]


def _members(cls: type) -> list[str]:
    names = {name for base in cls.__mro__ if base.__module__.startswith("emq") for name in vars(base)}
    return sorted(name for name in names if not name.startswith("_") or name == "__call__")
