"""The tasks that a project declares, and their emq options.

A job names its task by module path, unless the task has the ``name`` option. The module of a path is imported only if
its source declares the task.
"""

from __future__ import annotations

import functools
import inspect
import logging
import sys
from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from types import ModuleType
from typing import Any, TypeVar

from django.conf import settings

from ..app.celery_hints import advice_for, refusing_options
from ..app.options import TaskOptions
from ..backoff import Backoff
from ..durations import Duration
from ..errors import MalformedArgument
from ..queue.completed_job import HISTORY_BYTES
from ..support.signatures import signature
from ..support.wrappers import wrapper_above
from .celery_hints import MISPLACED_OPTIONS, TASK_OPTIONS
from .discovery import import_tasks_modules, skipped_modules
from .framework import base
from .sources import declares_task, import_origins

T = TypeVar("T")

log: logging.Logger = logging.getLogger("emq.worker")

DEFAULT_ATTEMPTS = 1
"""Django does not retry a task, so code written for it may not be safe to run twice."""

_NO_OPTIONS = TaskOptions("task")

_declared: dict[str, Any] = {}

_path_by_name: dict[str, str] = {}
"""The module path of each task that has the ``name`` option."""


@refusing_options(
    "options()", {option: advice for option, advice in TASK_OPTIONS.items() if option != "name"}
)
def options(
    *,
    name: str | None = None,
    attempts: int | None = None,
    timeout: Duration | None = None,
    backoff: Duration | Backoff | None = None,
    cron: str | None = None,
    overlap: bool = True,
    remember: Duration | None = None,
    history: Duration | None = None,
    history_bytes: int = HISTORY_BYTES,
) -> Callable[[T], T]:
    """Set the options that Django's ``@task`` does not have. Other backends ignore them.

        @task
        @emq.django.options(attempts=5, cron="0 3 * * *")
        def nightly_report(): ...

    Args:
        name: the name by which jobs, results and schedules refer to the task. The default is its module path. When you
            rename the function, pass the path that it had, as in ``"shop.tasks.send_welcome"``. If you also move it,
            the worker must import the new module at startup, as it does an app's ``tasks`` module.
        attempts: how many times the task may run before it fails permanently. The default is 1.
        timeout: the time limit of one attempt. A ``def`` task's thread may still be running when ``task_finished``
            reports the timeout. If the task has a priority, that signal waits for the thread.
        backoff: the delay before a retry: a fixed duration, or a function such as `emq.exponential`.
        cron: run the task, without arguments, on this schedule in the project's ``TIME_ZONE``.
        overlap: if false, skip an occurrence while the previous one is unfinished.
        remember: how long a successful result is kept. The default is the backend's ``RESULT_TTL``.
        history, history_bytes: keep a record of each successful run, as for `emq.App.task`.

    Raises:
        MalformedArgument: an option is invalid, or the function already has options that would be lost.
    """
    validated = TaskOptions(
        "task" if name is None else name,
        attempts,
        timeout,
        backoff,
        cron=cron,
        overlap=overlap,
        remember=remember,
        history=history,
        history_bytes=history_bytes,
    )

    def decorate(target: T) -> T:
        function: Any = getattr(target, "func", target)  # the decorators work in either order
        discarded = getattr(function, "emq_options", _NO_OPTIONS).discarded_by(validated)
        if getattr(function, "emq_name", None) not in (None, name):
            discarded = sorted([*discarded, "name"])
        if discarded:
            raise MalformedArgument(
                f"{getattr(function, '__qualname__', 'a task')} has options() twice, which would discard options "
                f"({', '.join(discarded)}); put all options in one decorator, or for a second schedule, declare a "
                "second task that calls this one"
            )
        if name is not None:
            path = f"{function.__module__}.{function.__qualname__}"
            _require_own_name(name, path)
            function.emq_name, _path_by_name[name] = name, path
        function.emq_options = validated
        return target

    return decorate


def options_of(task: Any) -> TaskOptions:
    """Return the options of a Django task."""
    return getattr(task.func, "emq_options", _NO_OPTIONS)


def name_of(task: Any) -> str:
    """Return the name of a Django task in its jobs. Raise ``MalformedArgument`` if another task has that name."""
    path: str = task.module_path
    name: str = getattr(task.func, "emq_name", path)
    _require_own_name(name, path)
    return name


def _require_own_name(name: str, path: str) -> None:
    if (other := _path_by_name.get(name, path)) != path:
        raise MalformedArgument(
            f"tasks {other} and {path} are both named {name}, so the calls of both would run the same function; "
            "give one of them another name with @emq.django.options(name=...)"
        )


def check_declaration(task: Any) -> None:
    """Raise ``MalformedArgument`` if the task's jobs would run another function, or miss a decorator or options."""
    path = task.module_path
    for other in list(getattr(sys.modules.get(task.func.__module__), "__dict__", {}).values()):
        if issubclass(type(other), base.Task) and other.func is not task.func and other.module_path == path:
            raise MalformedArgument(
                f"two tasks are named {path}, so the calls of both would run the same function; "
                "define each with a def statement and a name of its own"
            )
    own = options_of(task)
    wrapper = wrapper_above(
        task.func, lambda each: issubclass(type(each), base.Task) and each.func is task.func
    )
    if wrapper is not None and (own.is_periodic or getattr(wrapper, "emq_options", own) is not own):
        raise MalformedArgument(
            f"task {path} has a decorator above @task, so a worker would skip that decorator and any options() "
            "above it; swap the two, so that @task comes first"
        )


def check_arguments(task: Any, args: Sequence[object], kwargs: Mapping[str, object]) -> None:
    """Raise ``TypeError`` if the task's function does not accept these arguments."""
    try:
        _bind(task.func, task.takes_context + len(args), frozenset(kwargs))
    except TypeError as error:
        parameters = signature(task.func, follow_wrapped=False).parameters
        advice = advice_for(MISPLACED_OPTIONS, (name for name in kwargs if name not in parameters))
        raise TypeError(f"invalid arguments for task {task.module_path}: {error}{advice}") from None


@functools.lru_cache(maxsize=1_000)
def _bind(function: Callable[..., object], positional_count: int, keywords: frozenset[str]) -> None:
    # A decorator may supply arguments itself, so only the outermost signature counts.
    signature(function, follow_wrapped=False).bind(*range(positional_count), **dict.fromkeys(keywords))


def declare(task: Any) -> None:
    """Register a task. The copies that ``task.using()`` makes do not replace the original."""
    known = _declared.get(task.module_path)
    if known is None or known.func is not task.func:
        _declared[task.module_path] = task


def find(name: str) -> Any | None:
    """Return the task with this name, if there is one. After a move, the old module may only import it."""
    return _declared.get(_path_by_name.get(name, name)) or _import_task(name)


@functools.lru_cache(maxsize=1_000)
def _import_task(path: str) -> Any | None:
    discover()
    paths = [path]
    for each in paths:  # the list grows as imports are followed
        if _loaded_task(each) is None and declares_task(each):
            try:
                import_module(each.rpartition(".")[0])
            except (Exception, SystemExit):
                log.exception("cannot import task %s", each, extra={"event_key": "emq.django.import_failed"})
            discover()
        if (task := _loaded_task(each)) is not None:
            return task
        paths += [origin for origin in import_origins(each) if origin not in paths]
    return None


def _loaded_task(path: str) -> Any | None:
    path = _path_by_name.get(path, path)
    module, _, name = path.rpartition(".")
    # Neither a lazy module nor a lazy object is evaluated.
    value = inspect.getattr_static(sys.modules.get(module), name, None)
    return _declared.get(path) or (value if issubclass(type(value), base.Task) else None)


def warn_if_in_script(task: Any) -> None:
    """Warn that a task is defined in a script or shell. It can run only if that process also runs the worker."""
    if task.func.__module__ == "__main__":
        log.warning(
            "workers in other processes cannot run task %s; move it to a module, such as an app's tasks.py",
            task.module_path,
            extra={"event_key": "emq.django.task_in_script"},
        )


def discover() -> dict[str, Any]:
    """Import each app's ``tasks`` module and the URLconf, and return every declared task by module path."""
    import_tasks_modules()
    for path in list(_declared):
        if path.rpartition(".")[0] in skipped_modules:  # it was declared before its module failed
            _declared.pop(path, None)
    if urlconf := getattr(settings, "ROOT_URLCONF", None):
        import_module(urlconf)
    # A task that was declared for another backend has not registered itself, but `using(backend=...)` can send it here.
    for module in list(sys.modules.values()):
        if type(module) is ModuleType:  # reading a lazy module would import it
            for value in list(vars(module).values()):
                if issubclass(type(value), base.Task):  # isinstance() would evaluate lazy objects
                    declare(value)
    return dict(_declared)
