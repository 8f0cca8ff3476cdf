"""`Carrier`: takes the values of context variables from a call to its job, in the payload's ``carry`` member.

That member has each value under its variable's name. Text is stored as it is. Any other value is a pair of its kind,
``json`` or ``uuid``, and its text.
"""

from __future__ import annotations

import contextlib
import json
import logging
from collections.abc import Iterable, Iterator, Mapping
from contextvars import ContextVar
from typing import Any, TypeAlias

from ..errors import MalformedArgument
from ..support.facts import read_fact, with_fact
from ..support.stamps import with_stamp

MAX_VALUE_BYTES = 1_024

Carried: TypeAlias = Mapping[ContextVar[Any], object]
"""The values that a job's variables must have."""

_UNSET = object()
_SCALAR_TYPES = (str, int, float, bool, type(None))

log: logging.Logger = logging.getLogger("emq.tasks")


class _TooLarge(ValueError):
    pass


class Carrier:
    """The variables that one app, or one Django backend, carries.

    Args:
        setting: the name under which the application has listed them.

    Raises:
        MalformedArgument: an item is not a context variable, or two variables have the same name.
    """

    def __init__(self, variables: object, setting: str = "carry") -> None:
        if isinstance(variables, str) or not isinstance(variables, Iterable):
            raise MalformedArgument(f"{setting} must be a list of context variables, not {variables!r:.80}")
        self.variables: dict[str, ContextVar[Any]] = {}
        for variable in variables:
            if not isinstance(variable, ContextVar):
                raise MalformedArgument(
                    f"each item of {setting} must be a contextvars.ContextVar, not {variable!r:.80}"
                )
            if self.variables.setdefault(variable.name, variable) is not variable:
                raise MalformedArgument(
                    f"the variables in {setting} must have different names, but two are named "
                    f"{variable.name!r:.60}; rename one, because a job finds each value by its variable's name"
                )
        self._warned_names: set[str] = set()

    def with_values_and_stamp(self, payload: str, stamp: str) -> str:
        """Like `emq.support.stamps.with_stamp`, but first add the values that are set in the current context."""
        fields = {}
        for name, variable in self.variables.items():
            if (value := variable.get(_UNSET)) is not _UNSET:
                try:
                    fields[name] = _encode(value)
                except (ValueError, RuntimeError) as error:  # that includes a value which contains itself
                    self._warn_once(name, "is larger" if isinstance(error, _TooLarge) else "is neither")
        return with_stamp(with_fact(payload, "carry", fields) if fields else payload, stamp)

    def read(self, payload: bytes) -> Carried:
        """Return the values in a job's payload. One that is malformed, or whose variable is not listed, is ignored."""
        values = {}
        for name, stored in read_fact(payload, "carry").items() if self.variables else ():
            with contextlib.suppress(KeyError, ValueError, RecursionError):
                values[self.variables[name]] = _decode(stored)
        return values

    def _warn_once(self, name: str, problem: str) -> None:
        if name not in self._warned_names:
            self._warned_names.add(name)
            log.warning(
                "a job was enqueued without the context variable %s, whose value must be JSON or a UUID, "
                "of at most 1 KB, but %s",
                name,
                problem,
                extra={"event_key": "emq.tasks.not_carried"},
            )


@contextlib.contextmanager
def applied(values: Carried) -> Iterator[None]:
    """Give variables these values for the duration of the block."""
    tokens = [variable.set(value) for variable, value in values.items()]
    try:
        yield
    finally:
        # This fails if the garbage collector is closing a job's coroutine, outside that job's context.
        with contextlib.suppress(ValueError):
            for token in tokens:
                token.var.reset(token)


def _encode(value: object) -> str | list[str]:
    """Return a value's stored form. Raise ``ValueError`` unless it is small and would arrive as it is."""
    if type(value) is str:
        return _require_small(value)
    if _is_json(value):
        return ["json", _require_small(json.dumps(value, ensure_ascii=False, separators=(",", ":")))]
    from uuid import UUID  # deferred, because the module is slow to import

    if isinstance(value, UUID):
        return ["uuid", str(value)]
    raise ValueError("the value is not JSON")


def _require_small(text: str) -> str:
    if len(text) > MAX_VALUE_BYTES or len(text.encode()) > MAX_VALUE_BYTES:  # a lone surrogate raises too
        raise _TooLarge
    return text


def _is_json(value: object) -> bool:
    if type(value) is dict:
        return all(type(key) is str and _is_json(item) for key, item in value.items())
    return all(map(_is_json, value)) if type(value) is list else type(value) in _SCALAR_TYPES


def _decode(stored: object) -> object:
    match stored:
        case str():
            return stored
        case ["json", str(text)]:
            return json.loads(text)
        case ["uuid", str(text)]:
            from uuid import UUID

            return UUID(text)
    raise ValueError("the value is of an unknown kind")
