"""Checks that the task named in ``on_dead`` can take the arguments of the task that has died."""

from __future__ import annotations

from collections.abc import Callable
from inspect import Parameter
from typing import TYPE_CHECKING, Any

from ..errors import MalformedArgument
from .annotations import UNRESOLVED, resolve_parameters
from .batch_signature import ITEM
from .batch_task import BatchTask
from .job import HeldJob
from .sync_job import SyncJob

if TYPE_CHECKING:
    from .definition import TaskDefinition

_VARIADIC = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)


def require_same_parameters(task: TaskDefinition[..., ..., Any], hook: TaskDefinition[..., ..., Any]) -> None:
    """Raise ``MalformedArgument`` unless every call of ``task`` means the same to ``hook``.

    A payload omits the arguments that the caller omitted, so the defaults must agree too. The hook may have further
    parameters if they have defaults.
    """
    given, taken = _parameters(task.enqueued_as), _parameters(hook.enqueued_as)
    if isinstance(hook, BatchTask) and len(given) == 1:  # it reads a single argument of any name
        taken = {name: taken[ITEM].replace(name=name) for name in given}
    if isinstance(task, BatchTask) and ITEM not in taken:
        raise MalformedArgument(
            f"on_dead task {hook.name} must name its parameter {ITEM}, because it receives one item of batch task "
            f"{task.name} under that name"
        )
    for name in given | taken:
        if problem := _mismatch(name, given.get(name), taken.get(name)):
            raise MalformedArgument(
                f"on_dead task {hook.name} must have the parameters of task {task.name}, "
                f"because it receives the same arguments, but {problem}"
            )


def _mismatch(name: str, given: Parameter | None, taken: Parameter | None) -> str | None:
    if taken is None:
        return f"it lacks {name}"
    if given is None:
        is_required = taken.default is Parameter.empty and taken.kind not in _VARIADIC
        return f"it also requires {name}" if is_required else None
    if given.kind is not taken.kind and (given.kind in _VARIADIC or taken.kind in _VARIADIC):
        return f"it has {taken} instead of {given}"
    if UNRESOLVED not in (given.annotation, taken.annotation) and given.annotation != taken.annotation:
        return f"it has {taken} instead of {given}"
    if given.default is not Parameter.empty and given.default != taken.default:
        return f"its {name} does not have the default {given.default!r:.60}"
    return None


def _parameters(function: Callable[..., object]) -> dict[str, Parameter]:
    """Return the parameters that a caller passes."""
    return {
        each.name: each for each in resolve_parameters(function) if each.annotation not in (HeldJob, SyncJob)
    }
