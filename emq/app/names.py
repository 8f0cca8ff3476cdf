"""Checks a task whose name is already taken. Jobs carry only the name, so they all run the last task that has it."""

from __future__ import annotations

import logging
import sys
from collections.abc import Callable
from traceback import walk_stack
from typing import NamedTuple

from ..errors import MalformedArgument
from .options import TaskOptions

log: logging.Logger = logging.getLogger("emq.worker")


class _Definition(NamedTuple):
    """A task's function and options, and the import that defined the task.

    Attributes:
        module: the name of the module that was being imported. A factory or a decorator may live in another module.
        execution: an object that is new each time that module is imported or reloaded.
    """

    function: Callable[..., object]
    options: TaskOptions
    origin: str
    module: str | None
    execution: object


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
        origin = f"{function.__module__}.{getattr(function, '__qualname__', name)}"
        new = _Definition(function, options, origin, module.get("__name__"), module.get("__spec__") or module)
        old = self._definitions.get(name, new)
        if old.origin != origin:
            raise MalformedArgument(
                f"{old.origin} and {origin} are both named {name!r}; rename one with @app.task(name=...)"
            )
        self._definitions[name] = new
        is_reimport = old.module == new.module and old.execution is not new.execution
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
            origin,
            problem,
            extra={"event_key": "emq.tasks.name_repeated"},
        )
