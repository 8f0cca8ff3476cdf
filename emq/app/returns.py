"""Encodes a task's return value as the JSON result of its job, and decodes it for the caller."""

from __future__ import annotations

import json
import types
import typing
from collections import abc
from collections.abc import Callable
from typing import Any, get_args, get_origin

from ..errors import ResultError
from ..results import DONE, Again, Dead, Done, Later, Result, details_in, shortened, with_details
from ..support.signatures import signature
from .annotations import resolve
from .codec import Codec
from .details import without_unknown_zones
from .mismatches import explain
from .standard_types import dumps

_OUTCOME_TYPES = (Result, Again, Later, Dead, Done)
_REFUSED_PREFIX = b"emq: result refused: "  # cannot be mistaken for JSON, which never begins like this


class RefusedResult(Result):
    """Stored in place of a return value that cannot be serialized.

    The job still completes: the function has done its work, and a retry would repeat it.
    """

    __slots__ = ("reason",)

    def __init__(self, reason: str) -> None:
        self.reason: str = shortened(reason)
        super().__init__(_REFUSED_PREFIX + self.reason.encode())


class Returns:
    """Encodes and decodes the return value of a task's function."""

    def __init__(self, function: Callable[..., object], name: str) -> None:
        self._subject = f"the result of task {name}"
        try:
            hint = resolve(signature(function).return_annotation, function)
        except NameError:  # the annotation uses a name that is imported only for type checking
            hint = Any
        if get_origin(hint) in (abc.Awaitable, abc.Coroutine):
            hint = (get_args(hint) or [Any])[-1]
        members = get_args(hint) if get_origin(hint) in (typing.Union, types.UnionType) else (hint,)
        value_types = tuple(
            member for member in members if member not in (*_OUTCOME_TYPES, typing.Literal[Done.DONE])
        )
        self._allows_raw_result = Result in members or hint in (Any, object)
        self._is_optional = len(value_types) < len(members) or hint in (Any, object) or type(None) in members
        self._codec: Codec | str  # a string says why there is no codec
        try:
            self._codec = Codec(typing.Union[value_types or None], self._subject)  # noqa: UP007
        except Exception as error:  # the task can still run, and its callers may never read a result
            self._codec = str(error)

    def outcome(self, value: object) -> object:
        """Return the handler's outcome for a return value. ``None`` stores nothing, and outcomes pass through."""
        if value is None and self._is_optional:
            return DONE
        if isinstance(value, _OUTCOME_TYPES):
            return value
        if isinstance(value, types.CoroutineType):
            value.close()  # a retry would return another, and repeat the task's other work
            return Dead(f"{self._subject} is a coroutine, so its work has not run; add the missing await")
        if isinstance(self._codec, str):
            return RefusedResult(self._codec)
        details: dict[str, Any] = {}
        try:
            text = self._codec.encode(value, details)
            return Result(with_details(text.encode(), dumps(details[""]).encode()) if details else text)
        except (TypeError, ValueError) as error:
            return RefusedResult(str(error))

    def decode(self, stored_result: bytes) -> Any:
        """Return the value of a stored result.

        Raises:
            ResultError: the worker refused the value, or it does not match the return annotation.
        """
        if stored_result.startswith(_REFUSED_PREFIX):
            raise ResultError(
                f"the job completed without a result: {stored_result.removeprefix(_REFUSED_PREFIX).decode()}"
            )
        if not stored_result and self._is_optional:
            return None
        if isinstance(self._codec, str):
            raise ResultError(self._codec)
        try:
            details = (text := details_in(stored_result)) and without_unknown_zones(json.loads(text))
            return self._codec.reader_with(details)(json.loads(stored_result))
        except Exception as error:
            if self._allows_raw_result:
                return Result(stored_result)
            problem = "it is not JSON" if isinstance(error, json.JSONDecodeError) else explain(error)
            raise ResultError(f"{self._subject} cannot be decoded: {problem}") from None
