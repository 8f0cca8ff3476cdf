"""Serializes a value according to its type annotation, and checks that the value round-trips."""

from __future__ import annotations

import json
import math
import re
import reprlib
from collections.abc import Callable
from dataclasses import is_dataclass
from json.encoder import encode_basestring
from types import NoneType, UnionType
from typing import Any, Union, cast, get_args, get_origin

from ..errors import MalformedArgument
from ..support.interrupts import reraise_if_interrupt
from .conversions import OR_STRICT, check_conversion, describe_changed_dataclass, equal
from .orm_rows import row_advice
from .standard_types import JSON_TYPES, Reader, UnsupportedType, reader, to_json

dumps: Callable[[object], str] = json.JSONEncoder(
    default=to_json, ensure_ascii=False, allow_nan=False, separators=(",", ":")
).encode

_SCALAR_TYPES: frozenset[type] = frozenset([str, int, float, bool, NoneType])
_CONSTANTS: dict[object, str] = {None: "null", True: "true", False: "false"}
_find_surrogate = re.compile("[\ud800-\udfff]").search


class Codec:
    """Converts values of one annotated type to and from JSON, using pydantic for types without built-in support.

    Args:
        annotation: the type of the values.
        subject: what the values are, for error messages.
        on_change: if given, values of built-in types may be converted in transit. It receives the subject and a
            description of each change that the annotation does not imply. Without it, values must round-trip.
        strict: values must round-trip even with ``on_change``, which then hears only of equal lookalikes.
        lazy: use the built-in form, and examine a dataclass only when a value contains one.

    Raises:
        MalformedArgument: the annotation is not supported.
    """

    def __init__(
        self,
        annotation: Any,
        subject: str,
        on_change: Callable[[str, str], None] | None = None,
        *,
        strict: bool = False,
        lazy: bool = False,
    ) -> None:
        self._annotation = annotation
        self._subject = subject
        self._on_change = on_change or (lambda *_: None)
        self._strict = strict or on_change is None
        self._dump: Callable[[object], object] | None = None
        self._has_dataclass = False
        try:
            self.reader: Reader = (
                reader(annotation, self._constructor_of, lazy=True)
                if lazy
                else self._choose_reader(annotation)
            )
        except (UnsupportedType, NameError) as error:
            raise MalformedArgument(
                f"{subject} has the unsupported type {annotation!r:.80}: {row_advice(annotation) or error}"
            ) from error
        self._scalar_types = _scalar_types(annotation) if self._dump is None else frozenset()

    def _choose_reader(self, annotation: Any) -> Reader:
        try:
            return reader(annotation, self._constructor_of)
        except UnsupportedType as unsupported:
            try:
                from .pydantic_types import PydanticType
            except ModuleNotFoundError:
                raise UnsupportedType(f"{unsupported}; for more types, pip install pydantic") from None
        pydantic_type = PydanticType(annotation)
        self._dump = pydantic_type.dump
        self._strict = True  # custom serializers can lose data in any way, as `SecretStr` does
        return Reader(JSON_TYPES, pydantic_type.read)

    def _constructor_of(self, kind: Any) -> Callable[..., object]:
        """Return the class itself, unless its ``__init__`` is that of a pydantic dataclass."""
        self._has_dataclass |= is_dataclass(kind)
        if "__pydantic_validator__" not in next(
            vars(base) for base in kind.__mro__ if "__init__" in vars(base)
        ):
            return cast("Callable[..., object]", kind)
        from .pydantic_types import constructor_of

        return constructor_of(kind)

    def encode(self, value: object) -> str:
        """Return ``value`` as JSON text, after checking that it can be decoded.

        Raises:
            TypeError: it has no JSON form.
            ValueError: it does not match the annotation, or it would change in a way that is not allowed.
        """
        if type(value) in self._scalar_types:  # these always round-trip, so skip the check
            if type(value) is str:
                if value.isascii() or not _find_surrogate(value):
                    return encode_basestring(value)
            elif type(value) is int:
                if value.bit_length() <= 64:  # `repr` rejects very long integers
                    return repr(value)
            elif type(value) is float:
                if math.isfinite(value):
                    return repr(value)
            else:
                return _CONSTANTS[value]
        return self._encode_and_check(value)

    def _encode_and_check(self, value: object) -> str:
        try:
            text = dumps(value if self._dump is None else self._dump(value))
            text.encode()  # raises an error if the text contains a lone surrogate
            decoded_value = self.reader(json.loads(text))
            lookalikes: list[str] = []
            try:
                if equal(value, decoded_value, lookalikes):
                    if lookalikes:
                        self._on_change(self._subject, lookalikes[0])
                    return text
            except Exception as error:  # a custom __eq__ failed, or the value is too deep to compare
                reraise_if_interrupt(error)
                if self._strict:
                    raise
            if not self._strict:
                # Parse again, because a dataclass may have modified what it was given.
                json_value = json.loads(text)
                if change := check_conversion(value, json_value, self.reader, lookalikes):
                    self._on_change(self._subject, f"{change}. Annotate the exact type{OR_STRICT}")
                elif lookalikes:
                    self._on_change(self._subject, lookalikes[0])
                elif self._has_dataclass and (
                    change := describe_changed_dataclass(value, json_value, self.reader, decoded_value)
                ):
                    self._on_change(self._subject, change)
                return text
        except TypeError as error:
            raise TypeError(f"{self._subject}: {error}") from error
        except Exception as error:  # includes errors from validators and from too deep nesting
            reraise_if_interrupt(error)
            raise MalformedArgument(f"{self._subject}: {error}") from error
        raise MalformedArgument(
            f"{self._subject} would arrive as {_short_repr(decoded_value)}, "
            f"which is not equal to {_short_repr(value)}; "
            "pass a value of the annotated type, or change the annotation"
        )


def _scalar_types(annotation: Any) -> frozenset[type]:
    """Return the JSON scalar types that ``annotation`` accepts without converting them."""
    if annotation is Any or annotation is object:
        return _SCALAR_TYPES
    members = get_args(annotation) if get_origin(annotation) in (Union, UnionType) else (annotation,)
    is_scalar = all(type(member) is type and member in _SCALAR_TYPES for member in members)
    return frozenset(members if is_scalar else ())


def _short_repr(value: object) -> str:
    formatter = reprlib.Repr()
    formatter.maxother = formatter.maxstring = 80
    return f"{formatter.repr(value):.200}"
