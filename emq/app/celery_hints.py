"""Adds emq's way to the errors that follow from Celery's habits. None of Celery's names becomes an alias."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Mapping
from typing import Any, ParamSpec, TypeVar

P = ParamSpec("P")
R = TypeVar("R")

TASK_ATTRIBUTES = {
    "delay": "call task.enqueue(...) with the same arguments",
    "delay_on_commit": "call task.using(transaction=session).enqueue(...), which needs an outbox",
    "apply_async": "call task.using(delay=..., queue=...).enqueue(*args, **kwargs)",
    "apply": "call the task itself; to include retries and on_dead, enqueue it, and run the jobs with a test helper",
    "retry": "raise emq.Again(timedelta(...)); any other exception retries the job too",
    "request": "give the function a first parameter of type emq.SyncJob, or emq.HeldJob if it is async",
    "update_state": "call job.progress(text) on the job that the function receives",
    "AsyncResult": "call task.handle(id)",
    **dict.fromkeys(
        ("s", "si", "signature"), "call task.prepare(...), and join calls with second.after(first)"
    ),
}

HANDLE_ATTRIBUTES = {
    **dict.fromkeys(("get", "wait"), "call handle.result(timeout=timedelta(...))"),
    **dict.fromkeys(("state", "ready", "successful", "failed"), "call handle.status()"),
    "revoke": "call handle.cancel()",
    "info": "call handle.progress()",
    "task_id": "read handle.id",
}

APP_ATTRIBUTES = {
    "send_task": "declare a stub of the task on a second emq.App, and call its enqueue(...)",
    "AsyncResult": "call task.handle(id)",
    "autodiscover_tasks": "import the modules that define tasks in the module that the worker is given",
    **dict.fromkeys(
        ("conf", "config_from_object"), "pass the URL to emq.App(...), and a task's options to @app.task(...)"
    ),
}

TASK_OPTIONS = {
    "max_retries": "pass attempts, which includes the first run",
    "autoretry_for": "omit it, because every exception retries the job; raise emq.Dead to stop",
    "bind": "give the function a first parameter of type emq.SyncJob, or emq.HeldJob if it is async",
    "rate_limit": "pass rate=(100, timedelta(minutes=1))",
    "acks_late": "omit it, because a job is always acknowledged after it has run",
    "ignore_result": "omit it, because results expire by themselves",
    "base": "use middleware, and on_dead for a job that has failed permanently",
    "on_failure": "pass on_dead=another_task",
    **dict.fromkeys(("time_limit", "soft_time_limit"), "pass timeout=timedelta(...)"),
    **dict.fromkeys(
        ("default_retry_delay", "retry_backoff", "retry_backoff_max"),
        "pass backoff=timedelta(...), or backoff=emq.exponential(timedelta(...), timedelta(...))",
    ),
}

CALL_OPTIONS = {
    "countdown": "call task.using(delay=timedelta(seconds=...)).enqueue(...)",
    "eta": "call task.using(at=...).enqueue(...)",
    "task_id": "read the id from the handle, or call task.using(key=...) to prevent duplicates",
    "expires": "pass a deadline as an argument, and let the task return if it has passed",
    "link": "call second.prepare(...).after(first.prepare(...)).enqueue()",
    "link_error": "declare the task with on_dead=another_task",
    "max_retries": "declare the task with attempts, which includes the first run",
    **dict.fromkeys(("args", "kwargs"), "pass the task's arguments to enqueue(...) itself"),
}

MISPLACED_OPTIONS = CALL_OPTIONS | {
    name: f"call task.using({name}=...).enqueue(...)" for name in ("queue", "priority", "delay")
}
"""The options that a caller may pass among a task's arguments."""


def advice_for(advice: Mapping[str, str], names: Iterable[str]) -> str:
    """Return the end of an error message for the first of these names that has advice, or an empty string."""
    return next((f"; instead of {name}, {advice[name]}" for name in names if name in advice), "")


def getattr_with(advice: Mapping[str, str]) -> Callable[[object, str], Any]:
    """Return a ``__getattr__`` method that only raises. Hide it from type checkers, which would accept any name."""

    def explain(self: object, name: str) -> Any:
        if name not in advice:
            # Repeating the lookup raises the original error again, even if that came from inside a property.
            return object.__getattribute__(self, name)
        raise AttributeError(f"{type(self).__name__} has no attribute {name!r}{advice_for(advice, [name])}")

    return explain


def refusing_options(callee: str, advice: Mapping[str, str]) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Make a function answer each option in ``advice`` with a ``TypeError`` that names emq's way."""

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        @functools.wraps(function)
        def checked(*args: P.args, **kwargs: P.kwargs) -> R:
            if foreign := sorted(kwargs.keys() & advice.keys()):
                raise TypeError(f"{callee} has no option {foreign[0]!r}{advice_for(advice, foreign)}")
            return function(*args, **kwargs)

        return checked

    return decorate
