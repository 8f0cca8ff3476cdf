"""Checks a task whose name is already taken. Jobs carry only the name, so they all run the last task that has it."""

from __future__ import annotations

import contextlib
import logging
import os
import sys
from collections.abc import Callable
from traceback import walk_stack
from typing import NamedTuple

from ..errors import MalformedArgument
from .options import TaskOptions

log: logging.Logger = logging.getLogger("emq.worker")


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
    """

    function: Callable[..., object]
    options: TaskOptions
    qualname: str
    home: _Module
    module: _Module
    execution: object

    @property
    def origin(self) -> str:
        """The function's full name."""
        return f"{self.home.name}.{self.qualname}"


class TaskNames:
    """Remembers where each name of one app's tasks was last defined."""

    def __init__(self) -> None:
        self._definitions: dict[str, _Definition] = {}
        self._warned: set[str] = set()

    def claim(self, function: Callable[..., object], options: TaskOptions) -> None:
        """Give a function its name. Warn if that discards a function or options, unless a module is imported again.

        Raises:
            MalformedArgument: a function from another place has the name.
        """
        name = options.name
        frames = (frame for frame, _ in walk_stack(sys._getframe()) if frame.f_code.co_name == "<module>")
        module = next((frame.f_globals for frame in frames), globals())
        new = _Definition(
            function,
            options,
            getattr(function, "__qualname__", name),
            _Module(function.__module__, getattr(sys.modules.get(function.__module__), "__file__", None)),
            _Module(module.get("__name__"), module.get("__file__")),
            module.get("__spec__") or module,
        )
        old = self._definitions.get(name, new)
        if old.qualname != new.qualname or not old.home.is_same(new.home):
            raise MalformedArgument(
                f"{old.origin} and {new.origin} are both named {name!r}; rename one with @app.task(name=...)"
            )
        self._definitions[name] = new
        is_reimport = old.module.is_same(new.module) and old.execution is not new.execution
        if old is new or is_reimport or name in self._warned:
            return
        if old.function != function:
            problem = (
                "the calls of both tasks now run the later function. Give each task its own name with "
                "@app.task(name=...), or add functools.wraps to the decorator that they share"
            )
        elif discarded := old.options.discarded_by(options):
            problem = (
                f"options of the first definition are lost ({', '.join(discarded)}). Put all options in one "
                "decorator; for a second schedule, give its decorator another name: @app.task(name=..., cron=...)"
            )
        else:
            return
        self._warned.add(name)
        log.warning(
            "task %s is defined again by %s, so %s",
            name,
            new.origin,
            problem,
            extra={"event_key": "emq.tasks.name_repeated"},
        )
