"""Tasks: async functions whose calls are jobs, several kinds of them in one queue."""

from __future__ import annotations

import functools
import inspect
import json
import logging
import types
import typing
from base64 import b64decode, b64encode
from collections import abc
from collections.abc import Awaitable, Callable, Collection, Mapping
from dataclasses import MISSING, dataclass, fields, is_dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, EnumType
from functools import cache, cached_property, partial
from pathlib import Path, PurePath
from typing import Any, Concatenate, Generic, NamedTuple, ParamSpec, TypeVar, get_args, get_origin, overload
from uuid import UUID

from ...errors import MalformedArgument
from ...ids import mint
from ...results import Again, Dead
from ..handlers import EachHandler, HeldJob, require_async

log: logging.Logger = logging.getLogger("emq.worker")
_TOLD = 100  # sentences about misfits that one worker logs

Called = ParamSpec("Called")
Sent = ParamSpec("Sent")
Result = TypeVar("Result")


class Task(Generic[Called, Sent, Result]):
    """An async function that is called here, or by a worker for a job; made by :func:`task`.

    Attributes:
        name: what its jobs call it, the function's own name.
    """

    def __init__(self, function: Callable[Called, Awaitable[Result]]) -> None:
        require_async(function, "task")
        functools.update_wrapper(self, function)
        self.name: str = getattr(function, "__name__", type(function).__name__)
        self._function = function

    def __repr__(self) -> str:
        return f"<Task {self.name}{inspect.signature(self._function)}>"

    def __call__(self, *args: Called.args, **kwargs: Called.kwargs) -> Awaitable[Result]:
        """Call the function itself, here and now."""
        return self._function(*args, **kwargs)

    def job(self, *args: Sent.args, **kwargs: Sent.kwargs) -> tuple[str, str]:
        """A new job that calls the function with these arguments: (JOB id, payload), as every enqueue takes them.

        Raises:
            TypeError: the function does not take these arguments, or JSON cannot carry one.
            ValueError: one does not fit its annotation.
            MalformedArgument: as for :func:`tasks`.
        """
        payload = write({"task": self.name, "arguments": self._signature.bind(*args, **kwargs).arguments})
        self.parameters.read(json.loads(payload)["arguments"])  # what no worker could read is not sent
        return mint("JOB"), payload

    async def run(self, job: HeldJob, arguments: Mapping[str, object]) -> object:
        """Call the function for ``job``."""
        function: Callable[..., Awaitable[object]] = self._function
        return await function(**arguments, **dict.fromkeys(self._for_the_job, job))

    @cached_property
    def parameters(self) -> Parameters:
        """What whoever sends a job gives it."""
        taken = self._signature.parameters
        required = {name for name, one in taken.items() if one.default is one.empty}
        return Parameters({name: reader(self._hints[name]) for name in taken}, frozenset(required))

    @cached_property
    def _hints(self) -> dict[str, Any]:
        try:
            return typing.get_type_hints(self._function)
        except NameError as error:
            raise MalformedArgument(
                f"an annotation of the task {self.name} cannot be read: {error} in its module when it runs"
            ) from error

    @cached_property
    def _for_the_job(self) -> list[str]:
        """The parameter that takes the job itself, if there is one."""
        return [name for name, hint in self._hints.items() if hint is HeldJob and name != "return"]

    @cached_property
    def _signature(self) -> inspect.Signature:
        """As whoever sends a job sees it."""
        whole = inspect.signature(self._function)
        taken = [one for name, one in whole.parameters.items() if name not in self._for_the_job]
        for one in taken:
            if one.kind not in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY) or one.name not in self._hints:
                raise MalformedArgument(
                    f"the task {self.name} takes {str(one)!r}: every parameter of a task has a name and an annotation"
                )
        return whole.replace(parameters=taken)


@overload
def task(
    function: Callable[Concatenate[HeldJob, Sent], Awaitable[Result]],
) -> Task[Concatenate[HeldJob, Sent], Sent, Result]: ...


@overload
def task(function: Callable[Called, Awaitable[Result]]) -> Task[Called, Called, Result]: ...


def task(function: Callable[..., Awaitable[Any]]) -> Task[..., ..., Any]:
    """Make an async function a task, whose calls can be enqueued:

        @emq.task
        async def send_letter(to: str, copies: int = 1) -> None: ...

        await queue.enqueue_many([send_letter.job("Ada"), send_letter.job("Bert", copies=2)])
        await emq.Worker(queue, emq.tasks(send_letter)).run()

    Arguments travel as JSON, by name: text, numbers, lists, dicts, dataclasses, enums, dates ... A parameter with a
    default may be added while jobs of before still wait. If the first parameter is annotated with
    :class:`emq.HeldJob`, it is given the job; whoever sends one leaves it out.

    Raises:
        MalformedArgument: it is no async function.
    """
    return Task(function)


def tasks(*known: Task[..., ..., Any]) -> EachHandler:
    """A worker's handler for the jobs of these tasks.

    A job that calls another task, or with arguments that do not fit, is tried again: a worker that is newer, or has
    more tasks, may take it. The log says so once, and so does the dead letter that it is after its last attempt.

    Raises:
        MalformedArgument: one is no task, two have one name, or a parameter is annotated with what JSON cannot carry.
    """
    for one in known:
        if not isinstance(one, Task):
            raise MalformedArgument(f"{one!r:.80} is no task: write @emq.task above an async function")
    told: set[str] = set()

    def not_here(reason: str) -> Again:
        if reason not in told and len(told) < _TOLD:
            told.add(reason)
            log.error("%s. Such jobs are tried again: does another worker of this queue know more?", reason)
        return Again(error=reason)

    named = {one.name: (one, one.parameters) for one in known}
    if len(named) < len(known):
        raise MalformedArgument(f"two of these tasks have one name: {', '.join(one.name for one in known)}")

    async def run(job: HeldJob) -> object:
        try:
            call = json.loads(job.payload)
            name, arguments = call["task"], dict(call["arguments"])
        except (ValueError, TypeError, LookupError) as error:
            raise Dead('it calls no task: that is {"task": "a name", "arguments": {...}}') from error
        if name not in named:
            raise not_here(f"there is no task {name!r:.80} here, only {', '.join(sorted(named))}")
        called, parameters = named[name]
        try:
            values = parameters.read(arguments)
        except ValueError as error:
            raise not_here(f"the task {name} cannot take its arguments: {error}") from error
        return await called.run(job, values)

    return run


_LISTS: dict[object, Callable[[list[Any]], object]] = {
    list: list,
    abc.Sequence: list,
    set: set,
    frozenset: frozenset,
}


class Reader(NamedTuple):
    """How the values of one annotation are read.

    Attributes:
        takes: the types that ``json.loads`` makes of them; a union goes by these.
        read: what was loaded -> the value; only called with those types.
    """

    takes: Collection[type]
    read: Callable[[Any], Any]

    def __call__(self, loaded: object) -> Any:
        """The value.

        Raises:
            Exception: it does not fit; of whatever kind, for a dataclass may check what it is given.
        """
        if type(loaded) not in self.takes:
            kinds = " or ".join(sorted(kind.__name__ for kind in self.takes))
            raise ValueError(f"{json.dumps(loaded, ensure_ascii=False):.60} is no {kinds}")
        return self.read(loaded)


_ANYTHING = Reader((str, int, float, bool, type(None), list, dict), lambda loaded: loaded)
_SINGLE: dict[object, Reader] = {
    Any: _ANYTHING,
    object: _ANYTHING,
    type(None): Reader([type(None)], lambda loaded: loaded),
    bool: Reader([bool], bool),
    int: Reader([int], int),
    float: Reader([float, int], float),
    str: Reader([str], str),
    bytes: Reader([str], partial(b64decode, validate=True)),
    datetime: Reader([str], datetime.fromisoformat),
    date: Reader([str], date.fromisoformat),
    time: Reader([str], time.fromisoformat),
    timedelta: Reader([float, int], lambda seconds: timedelta(seconds=seconds)),
    UUID: Reader([str], UUID),
    Decimal: Reader([str], Decimal),
    Path: Reader([str], Path),
}


@dataclass(frozen=True, slots=True)
class Parameters:
    """What a function or a dataclass takes by name."""

    readers: Mapping[str, Reader]
    required: frozenset[str]

    def read(self, loaded: Mapping[str, object]) -> dict[str, Any]:
        """The values of what was loaded.

        Raises:
            ValueError: a name is unknown or missing, or a value does not fit; the sentence says which.
        """
        if unknown := loaded.keys() - self.readers.keys():
            raise ValueError(f"there is no {min(unknown)!r:.60}")
        if missing := self.required - loaded.keys():
            raise ValueError(f"{min(missing)!r} is missing")
        values = {}
        for name, value in loaded.items():
            try:
                values[name] = self.readers[name](value)
            except Exception as error:
                raise ValueError(f"{name!r}: {error}") from error
        return values


def write(values: Mapping[str, object]) -> str:
    """``values`` as JSON.

    Raises:
        TypeError, ValueError: something in it is none of the above.
    """
    return json.dumps(values, default=_plain, ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def _plain(value: object) -> object:
    """What JSON has for ``value``."""
    match value:
        case Enum():
            return value.value
        case datetime() | date() | time():
            return value.isoformat()
        case timedelta():
            return value.total_seconds()
        case UUID() | Decimal() | PurePath():
            return str(value)
        case bytes():
            return b64encode(value).decode()
        case set() | frozenset():
            return list(value)
        case _ if is_dataclass(value) and not isinstance(value, type):
            return {field.name: getattr(value, field.name) for field in fields(value) if field.init}
    raise TypeError(f"{type(value).__name__} does not travel as JSON")


@cache
def reader(annotation: Any) -> Reader:
    """How values of ``annotation`` are read.

    Raises:
        MalformedArgument: it is none of the above.
    """
    annotation = getattr(annotation, "__supertype__", annotation)  # of a NewType
    if annotation in _SINGLE:
        return _SINGLE[annotation]
    inner = get_args(annotation)
    origin = get_origin(annotation) or annotation
    if origin in (typing.Union, types.UnionType):
        return _union(annotation, [reader(one) for one in inner])
    if origin is typing.Literal or isinstance(annotation, EnumType):
        members: list[object] = list(inner or annotation)
        written = [one.value if isinstance(one, Enum) else one for one in members]
        return _one_of({(type(value), value): one for value, one in zip(written, members, strict=True)})
    if origin in _LISTS:
        make, item = _LISTS[origin], reader(*inner or [Any])
        return Reader([list], lambda loaded: make([item(one) for one in loaded]))
    if origin is tuple:
        return _tuple(inner)
    if origin in (dict, abc.Mapping) and (not inner or inner[0] is str):
        value = reader(inner[1] if inner else Any)
        return Reader([dict], lambda loaded: {name: value(one) for name, one in loaded.items()})
    if is_dataclass(annotation) and isinstance(annotation, type):
        return Reader([dict], lambda loaded: annotation(**_of_dataclass(annotation).read(loaded)))
    raise MalformedArgument(
        f"{annotation!r:.80} does not travel as JSON: a dataclass does, and what is in it"
    )


@cache
def _of_dataclass(kind: type) -> Parameters:
    """Found out when the first is read, since it may contain itself."""
    hints = typing.get_type_hints(kind)
    taken = [field for field in fields(kind) if field.init]
    required = {field.name for field in taken if field.default is field.default_factory is MISSING}
    return Parameters({field.name: reader(hints[field.name]) for field in taken}, frozenset(required))


def _union(annotation: object, readers: Collection[Reader]) -> Reader:
    by_type: dict[type, Reader] = {}
    # An int is read as one where there is an int, although a float would take it. An enum of ints is not that.
    plain, pointed = _SINGLE[int], (_SINGLE[float], _SINGLE[timedelta])
    for one in sorted(readers, key=lambda one: one is not plain):
        for kind in one.takes:
            if kind in by_type and not (by_type[kind] is plain and one in pointed):
                raise MalformedArgument(
                    f"{annotation!r:.80} looks the same in JSON whichever it is: put them into a dataclass"
                )
            by_type.setdefault(kind, one)
    return Reader(by_type.keys(), lambda loaded: by_type[type(loaded)].read(loaded))


def _one_of(values: Mapping[tuple[type, object], object]) -> Reader:
    def read(loaded: object) -> object:
        if (type(loaded), loaded) not in values:
            raise ValueError(
                f"{loaded!r:.60} is none of {', '.join(repr(value) for _, value in values):.200}"
            )
        return values[type(loaded), loaded]

    return Reader({kind for kind, _ in values}, read)


def _tuple(inner: tuple[Any, ...]) -> Reader:
    if not inner or inner[1:] == (...,):
        item = reader(inner[0] if inner else Any)
        return Reader([list], lambda loaded: tuple([item(one) for one in loaded]))
    items = [reader(one) for one in inner]

    def read(loaded: list[object]) -> tuple[Any, ...]:
        if len(loaded) != len(items):
            raise ValueError(f"{len(loaded)} values, not {len(items)}")
        return tuple(item(one) for item, one in zip(items, loaded, strict=True))

    return Reader([list], read)
