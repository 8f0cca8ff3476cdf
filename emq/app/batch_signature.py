"""Reads the types of one job, its item and its result, from the signature of a batch task's function."""

from __future__ import annotations

import types
import typing
from collections import abc
from collections.abc import Callable
from inspect import Parameter, Signature
from typing import Annotated, Any, get_args, get_origin

from ..errors import MalformedArgument
from ..support.signatures import signature
from .annotations import UNRESOLVED, resolve, resolve_parameters
from .job import HeldJob
from .sync_job import SyncJob, job_class

ITEM = "item"
"""The name of the only argument in a batch task's payloads."""

_LISTS = (list, abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable)
_NO_LIST = object()
_POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)
_VARIADIC = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)


class BatchSignature:
    """The signature of a function that takes ``(items)`` or ``(jobs, items)``. Its other parameters have defaults.

    Raises:
        MalformedArgument: the function has other parameters.
    """

    def __init__(self, function: Callable[..., object], task: str) -> None:
        self._function = function
        self._task = task
        self.job_class: type[HeldJob] = job_class(function)
        self.takes_jobs: bool = len(self._lists()) == 2

    def of_one_job(self) -> Callable[..., object]:
        """Return a function that is declared as ``(item: Item) -> Result``, and resolves names as the task's does."""

        def one_job() -> None:
            raise NotImplementedError

        items = self._lists()[-1]
        hint = _element_of(items.annotation)
        if hint is UNRESOLVED:  # whoever needs the type then fails to resolve it, and names the missing class
            hint = signature(self._function).parameters[items.name].annotation
        item = Parameter(ITEM, Parameter.POSITIONAL_OR_KEYWORD, annotation=hint)
        vars(one_job).update(
            __wrapped__=self._function, __signature__=Signature([item], return_annotation=self._result())
        )
        return one_job

    def _lists(self) -> list[Parameter]:
        """Return the parameters that receive the lists. An annotation is checked once it can be resolved."""
        required = [
            each
            for each in resolve_parameters(self._function)
            if each.default is Parameter.empty and each.kind not in _VARIADIC
        ]
        *jobs, item = [_element_of(each.annotation) for each in required] or [_NO_LIST]
        if (
            item in (_NO_LIST, HeldJob, SyncJob)
            or jobs not in ([], [self.job_class], [Any], [UNRESOLVED])
            or any(each.kind not in _POSITIONAL for each in required)
        ):
            raise MalformedArgument(
                f"batch task {self._task} must take (items: list[Item]) or "
                f"(jobs: list[emq.{self.job_class.__name__}], items: list[Item]), not {signature(self._function)}"
            )
        return required

    def _result(self) -> Any:
        try:
            hint = resolve(signature(self._function).return_annotation, self._function)
        except NameError:  # the annotation uses a name that is imported only for type checking
            return Any
        if get_origin(hint) in (abc.Awaitable, abc.Coroutine):
            hint = (get_args(hint) or [Any])[-1]
        results = [
            result
            for answers in _members_of(hint)
            for result in _members_of(_element_of(answers, (*_LISTS, tuple)))
            if result is not _NO_LIST and not (isinstance(result, type) and issubclass(result, BaseException))
        ]
        return Any if Any in results else typing.Union[(*results, None)]


def _unaliased(hint: Any) -> Any:
    """Return the type behind ``Annotated`` or a ``type`` statement."""
    if get_origin(hint) is Annotated:
        return _unaliased(hint.__origin__)
    return _unaliased(hint.__value__) if type(hint).__name__ == "TypeAliasType" else hint


def _element_of(hint: Any, kinds: tuple[type, ...] = _LISTS) -> Any:
    """Return ``Item`` for ``list[Item]``, or `_NO_LIST` if a list does not have this type."""
    if (hint := _unaliased(hint)) is UNRESOLVED or hint is Any:
        return hint
    return (get_args(hint) or [Any])[0] if (get_origin(hint) or hint) in kinds else _NO_LIST


def _members_of(hint: Any) -> tuple[Any, ...]:
    return get_args(hint) if get_origin(hint) in (typing.Union, types.UnionType) else (hint,)
