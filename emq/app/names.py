"""Refuses a task whose name is already taken. Jobs carry only the name, so they would all run the later task."""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Callable
from traceback import walk_stack
from typing import NamedTuple

from ..errors import MalformedArgument
from .options import TaskOptions


class _Module(NamedTuple):
    """A module's name, and its file if it has one."""

    name: str | None
    file: str | None

    def is_same(self, other: _Module) -> bool:
        """Return whether two modules have the same source. A script that is also imported has two names."""
        if self.name != other.name and self.file and other.file:
            with contextlib.suppress(OSError):
                return os.path.samefile(self.file, other.file)
        return self.name == other.name


class _Definition(NamedTuple):
    """A task's function and options, and the import that defined the task.

    Attributes:
        home: the module that has the function's source.
        module: the module that was being imported. A factory or a decorator may live in another module.
        execution: an object that is new each time that module is imported or reloaded.
        statement: the top-level code that was running, which is new for each input of a shell or a notebook.
    """

    function: Callable[..., object]
    options: TaskOptions
    qualname: str
    home: _Module
    module: _Module
    execution: object
    statement: object

    @property
    def origin(self) -> str:
        """The function's full name."""
        return f"{self.home.name}.{self.qualname}"

    def reruns(self, old: _Definition) -> bool:
        """Return whether the source of ``old`` is running again: its module, or a notebook's cell."""
        old_code, code = (getattr(each.function, "__code__", None) for each in (old, self))
        is_retyped = old.statement is not self.statement and old_code is not code
        return old.module.is_same(self.module) and (old.execution is not self.execution or is_retyped)


class TaskNames:
    """Remembers where each name of one app's tasks was last defined."""

    def __init__(self) -> None:
        self._definitions: dict[str, _Definition] = {}

    def claim(self, function: Callable[..., object], options: TaskOptions) -> None:
        """Give a function its name. A module that is imported again replaces its own tasks.

        Raises:
            MalformedArgument: another function has the name, or this one has it with options that would be lost.
        """
        name, here = options.name, sys._getframe()
        top = next((frame for frame, _ in walk_stack(here) if frame.f_code.co_name == "<module>"), here)
        module = top.f_globals
        new = _Definition(
            function,
            options,
            getattr(function, "__qualname__", name),
            _Module(function.__module__, getattr(sys.modules.get(function.__module__), "__file__", None)),
            _Module(module.get("__name__"), module.get("__file__")),
            module.get("__spec__") or module,
            top.f_code,
        )
        old = self._definitions.get(name, new)
        if old.qualname != new.qualname or not old.home.is_same(new.home):
            raise MalformedArgument(
                f"{old.origin} and {new.origin} are both named {name!r}; rename one with @app.task(name=...)"
            )
        if old.function != function and not new.reruns(old):
            raise MalformedArgument(
                f"task {name} is defined again by {new.origin}, so the calls of both would run the later function; "
                "name each with @app.task(name=...), or add functools.wraps to the decorator that they share"
            )
        if (lost := old.options.discarded_by(options)) and not new.reruns(old):
            raise MalformedArgument(
                f"task {name} is defined again, which would discard options ({', '.join(lost)}); put all options in "
                "one decorator, or name a second schedule with @app.task(name=..., cron=...)"
            )
        self._definitions[name] = new
