"""Find the lines that construct a state or a finding, and that no test reaches."""

from __future__ import annotations

import ast
import inspect
import itertools
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any

import pytest


def _constructor_lines(module: ModuleType, cls: type) -> set[int]:
    """Return the lines of a module that construct this type."""
    calls = (node for node in ast.walk(ast.parse(inspect.getsource(module))) if isinstance(node, ast.Call))
    return {call.lineno for call in calls if isinstance(call.func, ast.Name) and call.func.id == cls.__name__}


@pytest.fixture
def uncovered_lines(monkeypatch: pytest.MonkeyPatch) -> Callable[[ModuleType, type], set[int]]:
    """A function that returns the lines of a module that construct a type. Each line is removed once it has run."""

    def watch(module: ModuleType, cls: type) -> set[int]:
        uncovered, original_init = _constructor_lines(module, cls), cls.__init__

        def recording_init(self: object, *args: Any, **kwargs: Any) -> None:
            caller = sys._getframe(1)
            if caller.f_code.co_filename == module.__file__:
                uncovered.discard(caller.f_lineno)
            original_init(self, *args, **kwargs)

        monkeypatch.setattr(cls, "__init__", recording_init)
        return uncovered

    return watch


def run_all(module: ModuleType) -> list[str]:
    """Run every case of a module's tests that need no fixture, and return the names of the other tests."""
    skipped = []
    for name, test in list(vars(module).items()):
        if not name.startswith("test_"):
            continue
        marks = [mark.args for mark in getattr(test, "pytestmark", ()) if mark.name == "parametrize"]
        parameters = {each for names, _ in marks for each in _names(names)}
        if inspect.iscoroutinefunction(test) or set(inspect.signature(test).parameters) != parameters:
            skipped.append(name)
            continue
        for values in itertools.product(*(cases for _, cases in marks)):
            arguments: dict[str, Any] = {}
            for (names, _), value in zip(marks, values, strict=True):
                arguments |= zip(_names(names), [value] if isinstance(names, str) else value, strict=True)
            test(**arguments)
    return skipped


def _names(given: str | tuple[str, ...]) -> tuple[str, ...]:
    return (given,) if isinstance(given, str) else given
