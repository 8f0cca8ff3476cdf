"""Checks that a handler can take what `emq work` will pass to it. One that cannot would fail every job."""

from __future__ import annotations

import contextlib
import dis
import inspect
import logging
from typing import Any, get_args

from ...app.job import HeldJob
from ...support.signatures import signature
from ...worker.workload import Workload
from .config import Config
from .loading import LoadError

log: logging.Logger = logging.getLogger("emq.worker")


def check_batch_flag(config: Config, handler: Any) -> None:
    """Raise ``LoadError`` if ``--batch`` is certainly wrong or missing, and warn if it only seems to be."""
    if isinstance(handler, Workload):
        if not config.batch:
            return
        raise LoadError(
            f"--batch is for a handler that takes a list of jobs, but {config.handler} runs tasks; remove --batch, "
            "and use @app.batch for a task that takes a list, or --concurrency for the number of jobs that run at once"
        )
    if (parameter := _first_parameter(handler)) is None:
        return
    hint = _resolve(parameter.annotation, handler)
    if is_annotated := hint is HeldJob or get_args(hint) == (HeldJob,):
        takes_batch: bool | None = hint is not HeldJob
    else:
        takes_batch = {"job": False, "jobs": True}.get(parameter.name) if hint is Any else None
    if takes_batch in (None, bool(config.batch)):
        return
    problem = "a list of jobs; add --batch N" if takes_batch else "one job; remove --batch"
    # A middleware may change the argument, and a handler that ignores its argument works either way.
    if is_annotated and not config.middleware and _reads(handler, parameter.name):
        raise LoadError(f"{config.handler} takes {problem}")
    log.warning(
        "%s seems to take %s", config.handler, problem, extra={"event_key": "emq.work.batch_doubtful"}
    )


def _first_parameter(handler: Any) -> inspect.Parameter | None:
    """Return the parameter that receives the jobs: a decorator's own, unless it only passes on ``*args``."""
    for follow_wrapped in (False, True):
        with contextlib.suppress(ValueError):  # it has no signature, or no parameter
            first, *_ = signature(handler, follow_wrapped=follow_wrapped).parameters.values()
            if first.kind is not first.VAR_POSITIONAL:
                return first
    return None


def _resolve(annotation: object, handler: Any) -> object:
    from ...app.annotations import resolve  # the other commands start faster without it

    try:
        return resolve(annotation, handler)
    except Exception:  # nothing else evaluates this annotation, so it may be any expression
        return Any


def _reads(handler: Any, name: str) -> bool:
    """Return whether the handler is an undecorated function whose body mentions the parameter ``name``."""
    if not inspect.isfunction(handler) or hasattr(handler, "__wrapped__"):
        return False
    operands = (instruction.argval for instruction in dis.get_instructions(handler))
    return any(name in (each if isinstance(each, tuple) else [each]) for each in operands)
