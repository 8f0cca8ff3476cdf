"""Imports the handler, middleware and lifespan named on the command line."""

from __future__ import annotations

import importlib
import logging
import os
import sys
import traceback
from dataclasses import astuple, replace
from difflib import get_close_matches
from operator import attrgetter
from typing import Any

from ...connection.urls import parse_url
from ...errors import EmqError, MalformedArgument
from ...integration import integrations
from ...queue.connector import Connector
from ...results import described
from ...support.background import is_async
from ...support.signatures import accepts
from ...worker.handlers import require_middleware
from ...worker.options import WorkerOptions
from ...worker.workload import Workload
from ..shell import echo
from .config import Config

log: logging.Logger = logging.getLogger("emq.worker")


class LoadError(EmqError):
    """An import path does not resolve to a usable object. The command reports it as a usage error."""


def load_handler(path: str, *, has_middleware: bool = False) -> Any:
    """Return the handler at ``MODULE:NAME``. For an app or a single task, return its workload.

    Args:
        has_middleware: whether a middleware calls the handler, and so may pass it further arguments.
    """
    from ...app.app_task import AppTask
    from ...app.application import App
    from ...worker.tasks.app_workload import tasks

    handler = _load(path, "the handler")
    try:
        handler = tasks(handler) if isinstance(handler, App | AppTask) else handler
    except MalformedArgument as error:
        raise LoadError(str(error)) from error
    is_function = is_async(handler) and (has_middleware or accepts(handler, 1))
    if not (is_function or isinstance(handler, Workload)):
        raise LoadError(
            f"{path} must be an async function that takes one job, a task or an emq.App, "
            f"not {handler!r:.80}{_suggest_app(path)}"
        )
    return handler


def _suggest_app(path: str) -> str:
    """Return the end of an error message, which names the `emq.App` in the module of ``path`` if there is one."""
    from ...app.application import App

    module = path.partition(":")[0]
    apps = [name for name, value in vars(sys.modules[module]).items() if issubclass(type(value), App)]
    return f"; did you mean {module}:{apps[0]}?" if apps else ""


def apply_workload(config: Config, workload: Workload, has_url_variable: bool) -> Config:
    """Return the settings with the queues and the server of the handler's tasks, unless the command names others."""
    is_app = _names_app(config)
    if is_app and not workload.queues:
        raise LoadError(f"{config.handler} has no tasks; import the modules that define them in its module")
    if not (queues := config.queues or tuple(workload.queues)):
        raise LoadError(
            f"{config.handler} is not an emq.App, so name a queue: emq work {config.handler} QUEUE"
            + _suggest_app(config.handler)
        )
    for queue in queues:
        if refusal := workload.refusal_of_queue(queue):
            raise LoadError(f"{refusal}; name the queues to serve, and leave out {queue}")
    if not config.queues and (unserved := {*workload.other_queues()} - {*queues}):
        log.info(
            "the app also uses %s; a worker serves a queue that no task names only if the command names it",
            ", ".join(f"queue {name}" for name in sorted(unserved)),
            extra={"event_key": "emq.work.queue_unserved"},
        )
    if is_app and config.has_url_flag:
        os.environ["REDIS_URL"] = config.url  # so that an app without a URL enqueues where it works
    urls = {app.url for app in workload.apps}
    is_overridden = config.has_url_flag or (has_url_variable and not is_app)
    url = config.url if is_overridden or len(urls) != 1 else min(urls)
    if others := {parse_url(each).display_url for each in urls} - {parse_url(url).display_url}:
        log.warning(
            "the app enqueues at %s, but this worker uses %s; make --url or REDIS_URL agree with the app's URL",
            min(others),
            parse_url(url).display_url,
            extra={"event_key": "emq.work.url_differs"},
        )
    return replace(config, queues=queues, url=url)


async def check_queues(config: Config, workload: Workload, conn: Connector) -> None:
    """Report each named queue that none of the app's tasks uses. Raise ``LoadError`` if it looks like a mistake."""
    known_queues = {*workload.queues, *workload.other_queues()}
    unused = [name for name in config.queues if name not in known_queues]
    for name in unused if workload.apps else ():
        # A server that restarts empty forgets an old queue, which must not stop the work on the others.
        similar_names = get_close_matches(name, {*workload.queues} - {*config.queues})
        is_doubtful = similar_names or len(unused) == len(config.queues)
        if is_doubtful and _names_app(config) and not any(astuple(await conn.queue(name).counts())):
            raise LoadError(
                f"QUEUE must be one of {', '.join(workload.queues)}, or one that has had jobs, not {name!r}; "
                f"if calls choose it with using(queue=...), declare it in the app's module: app.queue({name!r})"
            )
        log.warning(
            "none of the app's tasks uses queue %s; check its spelling, or stop naming it once it is drained. "
            "If calls choose it with using(queue=...), declare it in the app's module: app.queue(%r)",
            name,
            name,
            extra={"event_key": "emq.work.queue_unused"},
        )


def _names_app(config: Config) -> bool:
    from ...app.application import App

    return isinstance(_load(config.handler, "the handler"), App)


def load_options(config: Config, handler: object = None) -> WorkerOptions:
    """Return the workers' options, with the middleware and lifespan imported. The flag replaces an app's lifespan."""
    middleware = [_load(path, "--middleware") for path in config.middleware]
    lifespan = (
        Workload.of(handler).lifespan if config.lifespan is None else _load(config.lifespan, "--lifespan")
    )
    try:
        for path, function in zip(config.middleware, middleware, strict=True):
            require_middleware(function, f"--middleware {path}")
        return replace(config.options(), middleware=middleware, lifespan=lifespan)
    except MalformedArgument as error:
        raise LoadError(str(error)) from error


def _load(path: str, role: str) -> Any:
    module, _, name = path.partition(":")
    if not module or not name:
        raise LoadError(f"{role} must be MODULE:NAME, like app.letters:send, not {path!r}")
    if module.startswith(".") or "/" in path or "\\" in path:
        raise LoadError(
            f"{role} must be a module name such as letters:app, not a file path; run this in the module's folder"
        )
    if sys.path[:1] != [os.getcwd()]:
        sys.path.insert(0, os.getcwd())
    try:
        # `pkgutil.resolve_name` would refuse a file such as my-tasks.py, whose name is not an identifier.
        target = importlib.import_module(module)
    except Exception as error:
        if isinstance(error, ModuleNotFoundError) and f"{module}.".startswith(f"{error.name}."):
            if module.endswith(".py"):
                raise LoadError(f"{role} names a module, not a file: use {module[:-3]}:{name}") from error
            raise LoadError(f"module {error.name} is not installed, and is not in {os.getcwd()}") from error
        echo(_module_traceback(error), err=True)
        advice = filter(None, (integration.import_advice(error) for integration in integrations()))
        raise LoadError("; ".join([f"cannot import {module}: {described(error)}", *advice])) from error
    try:
        return attrgetter(name)(target)
    except AttributeError as error:
        raise LoadError(f"{getattr(target, '__file__', None) or module} does not define {name}") from error


def _module_traceback(error: Exception) -> str:
    """Format the traceback of a failed import without importlib's frames."""
    trace = error.__traceback__
    while trace is not None and trace.tb_frame.f_code.co_name != "<module>":
        trace = trace.tb_next
    return "".join(traceback.format_exception(type(error), error, trace)).rstrip()
