"""Encodes and decodes a task call as a job payload: ``{"task": name, "arguments": {parameter: value}}``.

The payload of a task with ``on_dead`` has a member of that name between the two, where scripts look for it. A
``details`` member may follow the arguments; see `emq.app.details`. After that come `emq.support.facts` and the
project's stamp; see `emq.support.stamps`.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping
from inspect import Parameter
from types import GenericAlias
from typing import Any

from ..errors import MalformedArgument
from ..integration import hide_secrets
from ..results import Dead
from ..support.signatures import signature
from ..support.trace_context import TASK_PREFIX, without_envelope
from .annotations import resolve
from .celery_hints import MISPLACED_OPTIONS, advice_for
from .codec import Codec
from .job import HeldJob
from .standard_types import Parameters, dumps
from .sync_job import SyncJob, job_class, require_usable_job

_raw_decode = json.JSONDecoder().raw_decode


def parse_payload(payload: bytes) -> tuple[str, dict[str, object], Any]:
    """Return the task name, the undecoded arguments and their details.

    Raises:
        Dead: it is not a task call.
    """
    try:
        # Try `raw_decode` first, because `json.loads` spends half its time on detecting the encoding and skipping
        # whitespace.
        call, end = _raw_decode(text := payload.decode()) if payload.startswith(TASK_PREFIX) else (None, 0)
        if call is None or end != len(text):
            call = json.loads(without_envelope(payload))
        name, arguments = call["task"], call["arguments"]
        if type(name) is str:
            return name, arguments if type(arguments) is dict else dict(arguments), call.get("details")
    except (ValueError, TypeError, LookupError, RecursionError):
        pass
    raise Dead('the payload must be a task call: {"task": "name", "arguments": {...}}')


class Arguments:
    """Encodes the arguments of a task's function, and calls the function with the decoded ones.

    Args:
        hook_address: the text of the `emq.queue.deaths.HookAddress` of a task with ``on_dead``.

    Attributes:
        parameters: the parameters that a caller passes, with their decoders.
        job_parameters: the names of the parameters that are annotated with `HeldJob` or `SyncJob`.

    Raises:
        MalformedArgument: an annotation cannot be resolved or is not supported.
    """

    def __init__(
        self, function: Callable[..., object], name: str, strict: bool, hook_address: str = ""
    ) -> None:
        self._function = function
        self._name = name
        hook_member = f'"on_dead":{dumps(hook_address)},' if hook_address else ""
        self._payload_prefix = f'{{"task":{dumps(name)},{hook_member}"arguments":{{'
        self._full_signature = signature(function)
        self._codecs: dict[str, Codec] = {}
        self.job_parameters: list[str] = []
        self._job_class = job_class(function)
        require_usable_job(function, name)  # an annotation may not have been resolvable at the definition
        serialized_params, required_names = [], set()
        for param in self._full_signature.parameters.values():
            subject = f"argument {param.name!r} of task {name}"
            try:
                hint = resolve(param.annotation, function)
            except NameError as error:
                raise MalformedArgument(
                    f"cannot resolve the type of {subject}: {error}; import it in the task's module at run time"
                ) from error
            if hint is HeldJob or hint is SyncJob:
                self.job_parameters.append(param.name)
                continue
            if param.kind is Parameter.VAR_POSITIONAL:
                hint = GenericAlias(tuple, (hint, ...))
            elif param.kind is Parameter.VAR_KEYWORD:
                hint = GenericAlias(dict, (str, hint))
            elif param.default is Parameter.empty:
                required_names.add(param.name)
            self._codecs[param.name] = Codec(hint, subject, param.name, strict, param.name in required_names)
            serialized_params.append(param)
        self._signature = self._full_signature.replace(parameters=serialized_params)
        self._by_keyword = all(
            param.kind in (Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY)
            for param in self._full_signature.parameters.values()
        )
        self._positional_names = [
            param.name for param in serialized_params if param.kind is Parameter.POSITIONAL_OR_KEYWORD
        ]
        self._positional_members = [
            (f'{"," if index else ""}"{name}":', self._codecs[name].encode)
            for index, name in enumerate(self._positional_names)
        ]
        self._plain_call_lengths = {
            length
            for length in range(len(self._positional_names) + 1)
            if self._by_keyword and required_names.issubset(self._positional_names[:length])
        }
        readers = {parameter: codec.reader for parameter, codec in self._codecs.items()}
        self.parameters: Parameters = Parameters(readers, frozenset(required_names))

    def encode(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> str:
        """Return the payload of a call. Omitted arguments stay omitted, so the worker's defaults apply."""
        details: dict[str, Any] = {}
        text = self._payload_prefix
        if not kwargs and len(args) in self._plain_call_lengths:  # the usual call needs no binding
            for (key, encode), value in zip(self._positional_members, args):  # noqa: B905
                text += key + encode(value, details)
        else:
            bound = self._bind(args, kwargs)
            text += ",".join(
                [f'"{name}":{self._codecs[name].encode(value, details)}' for name, value in bound]
            )
        return f'{text}}},"details":{dumps(details)}}}' if details else text + "}}"

    def read(self, arguments: Mapping[str, object], details: Any = None) -> dict[str, Any]:
        """Decode the arguments of a payload. Raise ``ValueError`` if they do not match the parameters."""
        if type(details) is not dict:
            return self.parameters.read(arguments)
        readers = {name: codec.reader_with(details.get(name)) for name, codec in self._codecs.items()}
        return Parameters(readers, self.parameters.required).read(arguments)

    def _bind(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> Iterable[tuple[str, object]]:
        """Pair the arguments with their parameters. `Signature.bind` is slow, so valid simple calls bypass it."""
        if self._by_keyword:
            values = dict(zip(self._positional_names, args), **kwargs)  # noqa: B905
            is_distinct = len(values) == len(args) + len(kwargs)
            if is_distinct and self.parameters.required <= values.keys() <= self._codecs.keys():
                return [(name, values[name]) for name in self._codecs if name in values]
        try:
            return self._signature.bind(*args, **kwargs).arguments.items()
        except TypeError as error:
            cure = advice_for(MISPLACED_OPTIONS, (name for name in kwargs if name not in self._codecs))
            hide_secrets()
            raise TypeError(f"task {self._name}: {error}{cure}") from None

    def call(self, job: HeldJob | None, values: Mapping[str, object]) -> Any:
        """Call the function with decoded arguments, and with the job if it takes one."""
        if self.job_parameters:
            job = job and self._job_class._make(job)
            values = {**values, **dict.fromkeys(self.job_parameters, job)}
        if self._by_keyword:
            return self._function(**values)
        bound_arguments = self._full_signature.bind_partial()
        bound_arguments.arguments.update(values)
        bound_arguments.apply_defaults()
        return self._function(*bound_arguments.args, **bound_arguments.kwargs)
