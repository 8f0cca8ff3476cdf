"""Checks a task whose name is already taken. Jobs carry only the name, so they all run the last task that has it."""

from __future__ import annotations

import logging
import sys
from collections.abc import Callable
from traceback import walk_stack
from typing import NamedTuple

from ..errors import MalformedArgument

log: logging.Logger = logging.getLogger("emq.worker")


class _Definition(NamedTuple):
    """A task's function, and the import that defined the task.

    Attributes:
        module: the name of the module that was being imported. A factory or a decorator may live in another module.
        execution: an object that is new each time that module is imported or reloaded.
    """

    function: Callable[..., object]
    origin: str
    module: str | None
    execution: object


class TaskNames:
    """Remembers where each name of one app's tasks was last defined."""

    def __init__(self) -> None:
        self._definitions: dict[str, _Definition] = {}
        self._warned: set[str] = set()

    def claim(self, name: str, function: Callable[..., object]) -> None:
        """Give a name to a function. Warn if it replaces another, unless their module is being imported again.

        Raises:
            MalformedArgument: a function from another place has the name.
        """
        frames = (frame for frame, _ in walk_stack(sys._getframe()) if frame.f_code.co_name == "<module>")
        module = next((frame.f_globals for frame in frames), globals())
        origin = f"{function.__module__}.{getattr(function, '__qualname__', name)}"
        new = _Definition(function, origin, module.get("__name__"), module.get("__spec__") or module)
        old = self._definitions.get(name, new)
        if old.origin != origin:
            raise MalformedArgument(
                f"{old.origin} and {origin} are both named {name!r}; rename one with @app.task(name=...)"
            )
        is_reimport = old.module == new.module and old.execution is not new.execution
        if old.function != function and not is_reimport and name not in self._warned:
            self._warned.add(name)
            log.warning(
                "task %s is defined again by %s, so the calls of both tasks now run the later function. Give each "
                "task its own name with @app.task(name=...), or add functools.wraps to the decorator that they share",
                name,
                origin,
                extra={"event_key": "emq.tasks.name_repeated"},
            )
        self._definitions[name] = new
