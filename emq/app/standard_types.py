"""Converts standard library types to and from JSON. The format must not change, because queued jobs use it."""

from __future__ import annotations

import contextlib
import json
import types
import typing
from base64 import b64decode, b64encode
from collections import abc
from collections.abc import Callable, Collection, Mapping
from dataclasses import MISSING, dataclass, fields, is_dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, EnumType, Flag
from functools import cache, partial
from pathlib import Path, PurePath
from typing import Any, NamedTuple, get_args, get_origin, get_type_hints
from uuid import UUID
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from ..support.interrupts import reraise_if_interrupt
from .mismatches import Mismatch, UnsupportedType, explain
from .orm_rows import row_advice

JSON_TYPES = (str, int, float, bool, type(None), list, dict)
SCALAR_TYPES: frozenset[type] = frozenset([str, int, float, bool, type(None)])

KEYS = None
"""Pass this to `Reader.part` to get the reader for a dict's keys."""


class Reader(NamedTuple):
    """Converts parsed JSON to a value of one annotated type.

    Attributes:
        json_types: the JSON types that it accepts. A union chooses its member by these.
        read: the conversion, which is only called with those types.
        part: returns the reader of a list's item by its index, of a dict's value by its key, or of a dict's `KEYS`.
        yielded_types: those of its ``json_types`` that it leaves to any other member of a union that accepts them.
        enums: the enums whose members its annotation names.
        kept_types: those of its ``json_types`` that it returns unchanged, so that a collection need not call it.
    """

    json_types: Collection[type]
    read: Callable[[Any], Any]
    part: Callable[[Any], Reader] = lambda _: ANY_READER
    yielded_types: Collection[type] = ()
    enums: tuple[type, ...] = ()
    kept_types: frozenset[type] = frozenset()

    def __call__(self, json_value: object) -> Any:
        """Return the converted value. A mismatch can raise any exception, because dataclasses may validate."""
        if type(json_value) not in self.json_types:
            kinds = " or ".join(kind.__name__ for kind in JSON_TYPES if kind in self.json_types)
            raise Mismatch(f"its JSON form must be {kinds}, not {type(json_value).__name__}")
        return self.read(json_value)


@dataclass(frozen=True, slots=True)
class Parameters:
    """Decodes the named arguments of a function call, or the fields of a dataclass or TypedDict.

    Attributes:
        is_record: whether the names are the keys of a value. An unexpected one may be data, so it is not quoted.
    """

    readers: Mapping[str, Reader]
    required: frozenset[str]
    is_record: bool = False

    def read(self, json_object: Mapping[str, object]) -> dict[str, Any]:
        """Convert a parsed JSON object.

        Raises:
            ValueError: a name is unknown or missing, or a value does not match its annotation.
        """
        readers, values = self.readers, {}
        for name, value in json_object.items():
            if name not in readers:
                if self.is_record:
                    raise Mismatch(f"it has a key that is not one of its fields ({', '.join(readers):.200})")
                raise Mismatch(f"{name!r:.60} is unexpected")
            json_types, read, _, _, _, kept_types = readers[name]
            if type(value) in kept_types:
                values[name] = value
                continue
            try:
                # This runs for every argument of every job, so skip `Reader.__call__` unless the type is wrong.
                values[name] = read(value) if type(value) in json_types else readers[name](value)
            except Exception as error:
                reraise_if_interrupt(error)
                raise Mismatch(f"{name!r}: {explain(error)}") from None
        if len(values) < len(readers) and (missing := self.required - values.keys()):
            raise Mismatch(f"{min(missing)!r} is missing")
        return values


class DecodedSequence(list[Any]):
    """A decoded ``Sequence``: a list that also compares equal to a tuple, since the sender may have passed one."""

    def __eq__(self, other: object) -> bool:
        return super().__eq__(list(other) if isinstance(other, tuple) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other


class ZonedText:
    """Stands in parsed JSON for the text of a datetime whose zone is known."""

    def __init__(self, text: str, zone: str) -> None:
        self.value: datetime = in_zone(datetime.fromisoformat(text), zone)


def in_zone(value: datetime, zone: str) -> datetime:
    """Return the same instant in a named zone. A local time that a clock change skips stays as it was written."""
    try:
        local = value.replace(tzinfo=ZoneInfo(zone))
    except ZoneInfoNotFoundError:
        raise Mismatch(f"this system lacks the time zone {zone!r:.60}; install or upgrade tzdata") from None
    readings = (each for each in (local, local.replace(fold=1)) if each.utcoffset() == value.utcoffset())
    return next(readings, None) or value.astimezone(local.tzinfo)


def to_json(value: object) -> object:
    """Return the JSON form of a value that `json` cannot serialize itself."""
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
    cure = "annotate its exact type, or convert it to a dict, a list, text or bytes"
    raise TypeError(row_advice(type(value)) or f"{type(value).__name__} cannot be serialized here; {cure}")


dumps: Callable[[object], str] = json.JSONEncoder(
    default=to_json, ensure_ascii=False, separators=(",", ":")
).encode
"""Returns JSON text, with Python's extension of it: the numbers ``NaN``, ``Infinity`` and ``-Infinity``."""


def _text_reader(name: str, parse: Callable[[str], object], *other_types: type) -> Reader:
    def read(text: Any) -> object:
        try:
            return text.value if type(text) is ZonedText else parse(text)
        except (ValueError, ArithmeticError):  # these errors may quote the text
            raise Mismatch(f"must be valid as {name}") from None

    return Reader([str, *other_types], read)


def _keeping(*json_types: type) -> Reader:
    return Reader(json_types, lambda json_value: json_value, kept_types=frozenset(json_types))


ANY_READER: Reader = _keeping(*JSON_TYPES)
_SCALARS: dict[object, Reader] = {
    Any: ANY_READER,
    object: ANY_READER,
    type(None): _keeping(type(None)),
    bool: _keeping(bool),
    int: _keeping(int),
    float: Reader([float, int], float, kept_types=frozenset([float])),
    str: _keeping(str),
    bytes: _text_reader("bytes", partial(b64decode, validate=True)),
    datetime: _text_reader("a datetime", datetime.fromisoformat, ZonedText),
    date: _text_reader("a date", date.fromisoformat),
    time: _text_reader("a time", time.fromisoformat),
    timedelta: Reader([float, int], lambda seconds: timedelta(seconds=seconds)),
    UUID: _text_reader("a UUID", UUID),
    Decimal: _text_reader("a Decimal", Decimal),
    Path: Reader([str], Path),
}
QUALIFIERS = (typing.Required, typing.NotRequired, getattr(typing, "ReadOnly", typing.Required))
_COLLECTIONS: dict[object, Callable[[Any], object]] = {
    list: list,
    abc.Sequence: DecodedSequence,
    set: set,
    frozenset: frozenset,
}


class _Scope(NamedTuple):
    """What the readers within one annotation share.

    Attributes:
        records: the dataclasses and TypedDicts seen so far, because they may be recursive. A lazy reader has ``None``.
    """

    records: dict[type, Parameters] | None
    constructor_of: Callable[[Any], Callable[..., object]]
    validator_of: Callable[[Any], Callable[[object], object] | None]


def reader(
    annotation: Any,
    constructor_of: Callable[[Any], Callable[..., object]],
    validator_of: Callable[[Any], Callable[[object], object] | None] = lambda _: None,
    *,
    lazy: bool = False,
) -> Reader:
    """Return the reader for ``annotation``.

    Args:
        constructor_of: returns the function that builds a dataclass or TypedDict from its fields, passed by name.
        validator_of: returns the function that checks a decoded value of an ``Annotated`` type, if there is one.
        lazy: examine a dataclass only when one is read.

    Raises:
        UnsupportedType: it contains a type that this module does not know, or a union that is ambiguous in JSON.
    """
    return _reader(annotation, _Scope(None if lazy else {}, constructor_of, validator_of))


def _reader(annotation: Any, scope: _Scope) -> Reader:
    annotation = getattr(annotation, "__supertype__", annotation)  # NewType
    type_args = get_args(annotation)
    origin = get_origin(annotation) or annotation
    if origin is typing.Annotated:
        inner, validate = _reader(type_args[0], scope), scope.validator_of(annotation)
        if validate is None:
            return inner
        return inner._replace(
            read=lambda json_value: validate(inner.read(json_value)), kept_types=frozenset()
        )
    if origin in QUALIFIERS:
        return _reader(type_args[0], scope)
    if origin in _SCALARS:
        return _SCALARS[origin]
    if origin in (typing.Union, types.UnionType):
        return _union_reader([_reader(element, scope) for element in type_args])
    if origin is typing.Literal or isinstance(annotation, EnumType):
        return _choice_reader(annotation)
    if origin in _COLLECTIONS or (origin is tuple and (not type_args or type_args[1:] == (...,))):
        make: Callable[[Any], object] = _COLLECTIONS.get(origin, tuple)
        item = _reader(type_args[0] if type_args else Any, scope)
        are_kept = item.kept_types.issuperset

        def read_items(items: list[object]) -> object:
            return make(items if are_kept(map(type, items)) else [item(each) for each in items])

        return Reader([list], make if item is ANY_READER else read_items, lambda _: item)
    if origin is tuple:
        return _tuple_reader([_reader(element, scope) for element in type_args])
    if origin in (dict, abc.Mapping) and (not type_args or type_args[0] is str):
        key, item = (_SCALARS[str], _reader(type_args[1], scope)) if type_args else (ANY_READER, ANY_READER)
        are_kept = item.kept_types.issuperset

        def read_members(members: dict[str, object]) -> object:
            if are_kept(map(type, members.values())):
                return members
            return {name: item(members[name]) for name in members}

        read = dict if item is ANY_READER else read_members
        return Reader([dict], read, lambda name: key if name is KEYS else item)
    if isinstance(annotation, type) and (is_dataclass(annotation) or typing.is_typeddict(annotation)):
        if scope.records is not None:
            return _record_reader(annotation, scope)
        record = cache(lambda: _record_reader(annotation, scope))
        return Reader([dict], lambda members: record().read(members), lambda name: record().part(name))
    raise UnsupportedType(f"{annotation!r:.80} has no built-in JSON form")


def _record_reader(kind: Any, scope: _Scope) -> Reader:
    records = {} if scope.records is None else scope.records
    if kind not in records:
        # A pydantic dataclass checks the constraints of its own fields.
        hints = get_type_hints(kind, include_extras=not hasattr(kind, "__pydantic_validator__"))
        if is_dataclass(kind):
            init_fields = [field for field in fields(kind) if field.init]
            hints = {field.name: hints[field.name] for field in init_fields}
            required_names = {
                field.name for field in init_fields if field.default is field.default_factory is MISSING
            }
        else:  # __required_keys__ overlooks Required and NotRequired in postponed annotations
            qualifiers = {name: get_origin(hint) for name, hint in hints.items()}
            required_names = {
                name for name in kind.__required_keys__ if qualifiers[name] is not typing.NotRequired
            }
            required_names |= {name for name in qualifiers if qualifiers[name] is typing.Required}
        readers: dict[str, Reader] = {}
        records[kind] = Parameters(readers, frozenset(required_names), is_record=True)
        readers.update({name: _reader(hint, scope) for name, hint in hints.items()})
    parameters, construct = records[kind], scope.constructor_of(kind)
    return Reader(
        [dict],
        lambda json_object: construct(**parameters.read(json_object)),
        lambda name: _SCALARS[str] if name is KEYS else parameters.readers[name],
    )


def _union_reader(readers: Collection[Reader]) -> Reader:
    by_type: dict[type, Reader] = {}
    # A JSON integer goes to the int member if there is one, although float and timedelta accept it too.
    int_reader, float_readers = _SCALARS[int], (_SCALARS[float], _SCALARS[timedelta])
    for member in sorted(readers, key=lambda member: member is not int_reader):
        for kind in member.json_types:
            if kind in member.yielded_types:
                continue
            if kind in by_type and not (by_type[kind] is int_reader and member in float_readers):
                raise UnsupportedType(f"two members of the union have the same JSON type, {kind.__name__}")
            by_type.setdefault(kind, member)
    yielded = {kind: member for member in readers for kind in member.yielded_types if kind not in by_type}
    by_type |= yielded
    return Reader(
        by_type.keys(),
        lambda json_value: by_type[type(json_value)].read(json_value),
        lambda key: by_type[list if type(key) is int else dict].part(key),
        yielded.keys(),
        tuple(enum for member in readers for enum in member.enums),
        frozenset(kind for kind, member in by_type.items() if kind in member.kept_types),
    )


def _choice_reader(annotation: Any) -> Reader:
    """Return the reader for an enum or a ``Literal``."""
    members = list(get_args(annotation) or annotation)
    values = [member.value if isinstance(member, Enum) else member for member in members]
    if not all(isinstance(value, abc.Hashable) for value in values):
        raise UnsupportedType("an enum has unhashable values")
    by_value, other_members, other_types = {}, [], set()
    for value, member in zip(values, members, strict=True):
        if type(value) in JSON_TYPES:
            by_value[type(value), value] = member
            continue
        with contextlib.suppress(
            TypeError, ValueError
        ):  # a member without a JSON form fails only its own calls
            other_types.add(type(json.loads(json.dumps(member, default=to_json))))
            other_members.append(member)

    def read(json_value: Any) -> object:
        if type(json_value) not in (list, dict) and (type(json_value), json_value) in by_value:
            return by_value[type(json_value), json_value]
        for member in other_members:
            if _is_json_of(member, json_value):
                return member
        if isinstance(annotation, EnumType) and issubclass(annotation, Flag):
            with contextlib.suppress(ValueError):
                if isinstance(flags := annotation(json_value), Flag) and flags.value == json_value:
                    return flags
        raise Mismatch(f"must be one of {', '.join(map(repr, values)):.200}")

    # The types of the values decide whether a union is ambiguous. Stored payloads depend on that, because an ambiguous
    # union goes to pydantic, whose format differs.
    value_types = set(map(type, values))
    enums = tuple({type(member) for member in members if isinstance(member, Enum)})
    return Reader(value_types | other_types, read, yielded_types=other_types - value_types, enums=enums)


def _is_json_of(value: Any, json_value: Any) -> bool:
    """Return whether parsed JSON is the form of ``value``. Each process lists a set's items in its own order."""
    if isinstance(value, dict):
        is_aligned = type(json_value) is dict and value.keys() == json_value.keys()
        return is_aligned and all(_is_json_of(item, json_value[key]) for key, item in value.items())
    if isinstance(value, list | tuple | set | frozenset):
        if type(json_value) is not list or len(value) != len(json_value):
            return False
        if isinstance(value, list | tuple):
            return all(map(_is_json_of, value, json_value))
        return all(any(_is_json_of(item, json_item) for json_item in json_value) for item in value)
    if isinstance(value, JSON_TYPES):
        return bool(value == json_value) and isinstance(value, bool) == isinstance(json_value, bool)
    return _is_json_of(to_json(value), json_value)


def _tuple_reader(item_readers: list[Reader]) -> Reader:
    def read(json_array: list[object]) -> tuple[Any, ...]:
        if len(json_array) != len(item_readers):
            raise Mismatch(f"must have {len(item_readers)} items, not {len(json_array)}")
        return tuple(item_reader(value) for item_reader, value in zip(item_readers, json_array, strict=True))

    return Reader([list], read, item_readers.__getitem__)
