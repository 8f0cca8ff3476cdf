"""Imports the handler, middleware and lifespan named on the command line."""

from __future__ import annotations

import importlib
import os
import sys
import traceback
from dataclasses import replace
from operator import attrgetter
from typing import Any

from ...background import is_async
from ...errors import EmqError, MalformedArgument
from ...results import described
from ...worker.handlers import require_async
from ...worker.hooks import Hooks
from ...worker.options import WorkerOptions
from ..shell import echo
from .config import Config


class LoadError(EmqError):
    """An import path does not resolve to a usable object. The command reports it as a usage error."""


def load_handler(path: str) -> Any:
    """Return the handler at ``MODULE:NAME``. An app or a single task is wrapped in a handler."""
    from ...app import App  # the other commands start faster without it
    from ...app.definition import BaseTask
    from ...app.running.handler import tasks

    handler = _load(path, "the handler")
    try:
        handler = tasks(handler) if isinstance(handler, App | BaseTask) else handler
    except MalformedArgument as error:
        raise LoadError(str(error)) from error
    if not is_async(handler):
        module = sys.modules[path.partition(":")[0]]
        apps = [name for name, value in vars(module).items() if issubclass(type(value), App)]
        hint = f"; did you mean {module.__name__}:{apps[0]}?" if apps else ""
        raise LoadError(f"{path} must be an async function, a task or an emq.App, not {handler!r:.80}{hint}")
    return handler


def apply_app(config: Config) -> Config:
    """Return the settings with the queues and the URL of the app that the command names, if it names one."""
    from ...app import App

    if not isinstance(app := _load(config.handler, "the handler"), App):
        if not config.queues:
            raise LoadError(
                f"{config.handler} is not an emq.App, so name a queue: emq work {config.handler} QUEUE"
            )
        return config
    if not app.tasks:
        raise LoadError(f"{config.handler} has no tasks; import the modules that define them in its module")
    if unknown := set(config.queues) - set(app.queue_names):
        raise LoadError(f"QUEUE must be one of {', '.join(app.queue_names)}, not {min(unknown)!r}")
    if config.has_url_flag:
        os.environ["REDIS_URL"] = config.url  # so that an app without a URL enqueues where it works
    url = config.url if config.has_url_flag else app.url
    return replace(config, queues=config.queues or tuple(app.queue_names), url=url)


def load_options(config: Config, handler: object = None) -> WorkerOptions:
    """Return the workers' options, with the middleware and lifespan imported. The flag replaces an app's lifespan."""
    middleware = [_load(path, "--middleware") for path in config.middleware]
    lifespan = Hooks.of(handler).lifespan if config.lifespan is None else _load(config.lifespan, "--lifespan")
    try:
        for path, function in zip(config.middleware, middleware, strict=True):
            require_async(function, f"--middleware {path}")
        return replace(config.options(), middleware=middleware, lifespan=lifespan)
    except MalformedArgument as error:
        raise LoadError(str(error)) from error


def _load(path: str, role: str) -> Any:
    module, _, name = path.partition(":")
    if not module or not name:
        raise LoadError(f"{role} must be MODULE:NAME, like app.letters:send, not {path!r}")
    if module.startswith(".") or "/" in module:
        raise LoadError(f"{module!r} must be a module name such as app.letters, not a file path")
    if sys.path[:1] != [os.getcwd()]:
        sys.path.insert(0, os.getcwd())
    try:
        target = importlib.import_module(module)
    except Exception as error:
        if isinstance(error, ModuleNotFoundError) and f"{module}.".startswith(f"{error.name}."):
            if module.endswith(".py"):
                raise LoadError(f"{role} names a module, not a file: use {module[:-3]}:{name}") from error
            raise LoadError(f"module {error.name} is not installed, and is not in {os.getcwd()}") from error
        echo(_module_traceback(error), err=True)
        raise LoadError(f"cannot import {module}: {described(error)}") from error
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
