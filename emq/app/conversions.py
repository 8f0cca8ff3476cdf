"""Decides whether a value arrives equal, is merely converted, changes, or would be corrupted."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from itertools import repeat
from typing import Any
from uuid import UUID

from ..support.interrupts import reraise_if_interrupt
from .standard_types import ANY_READER, JSON_TYPES, KEYS, DecodedSequence, Reader, to_json

OR_STRICT = ", or refuse such calls with strict=True"
"""Ends the cure for a change that makes a value unequal. A strict task accepts an equal lookalike."""

_PLAIN_TYPES = frozenset([str, int, float, bytes, date, timedelta, Decimal, UUID])
"""Common types for which ``==`` is enough."""


def equal(sent_value: Any, decoded_value: Any, lookalikes: list[str] | None = None) -> bool:
    """Compare by content, because ``==`` gives both false positives and false negatives.

    ``==`` skips dataclass fields with ``compare=False``. It also reports a difference for ``eq=False``, and for two
    representations of the same instant during the hour that repeats when daylight saving time ends.

    Args:
        lookalikes: receives a description of each part that is equal but has another meaning, such as a member of
            another ``IntEnum``.
    """
    if sent_value is decoded_value:
        return True
    if (kind := type(decoded_value)) is type(sent_value) and kind in _PLAIN_TYPES:
        return bool(sent_value == decoded_value)
    if kind in (list, tuple, DecodedSequence):
        is_comparable = isinstance(sent_value, (list, tuple) if kind is DecodedSequence else kind)
        return (
            is_comparable
            and len(sent_value) == len(decoded_value)
            and all(map(equal, sent_value, decoded_value, repeat(lookalikes)))
        )
    if kind is dict:
        is_comparable = isinstance(sent_value, dict) and sent_value.keys() == decoded_value.keys()
        return is_comparable and all(
            equal(sent_value[key], value, lookalikes) for key, value in decoded_value.items()
        )
    if kind is datetime and isinstance(sent_value, datetime) and sent_value.tzinfo and decoded_value.tzinfo:
        return not sent_value - decoded_value
    if kind is type(sent_value) and is_dataclass(kind):
        names = [field.name for field in fields(kind) if field.init or field.compare]
        return all(
            equal(getattr(sent_value, name, None), getattr(decoded_value, name, None), lookalikes)
            for name in names
        )
    if sent_value == decoded_value:
        if lookalikes is not None:
            lookalikes += _find_lookalikes(sent_value, decoded_value)
        return True
    is_model = kind is type(sent_value) and hasattr(kind, "__pydantic_private__")
    return is_model and equal(
        [dict(sent_value), sent_value.__pydantic_private__],
        [dict(decoded_value), decoded_value.__pydantic_private__],
    )


def _find_lookalikes(sent: Any, arrived: Any) -> Iterator[str]:
    """Describe how a value has become another one with the same JSON form, with the cure. It names no values."""
    kind = type(arrived)
    if isinstance(sent, time):
        if sent.tzinfo is not None and sent.utcoffset() is None and getattr(arrived, "tzinfo", None) is None:
            yield "a time arrives without its time zone. Pass a datetime, or the zone's name in another argument"
    elif kind in (set, frozenset):
        if not _PLAIN_TYPES.issuperset(map(type, arrived)):
            twins = {item: item for item in arrived}
            for item in sent:
                yield from _find_lookalikes(item, twins.get(item))
    elif (isinstance(sent, Enum) and isinstance(arrived, Enum)) or (
        is_dataclass(type(sent)) and is_dataclass(kind)
    ):
        if not any(_is_same_class(base, kind) for base in type(sent).__mro__):
            sent_name, name = (f"{each.__module__}.{each.__qualname__}" for each in (type(sent), kind))
            yield f"{sent_name} arrives as {name}. Pass a value of the annotated type"
        elif isinstance(sent, Enum) and sent.name != arrived.name:
            yield f"a member of {kind.__name__} arrives as another. Give the members distinct JSON forms"


def _is_same_class(one: type, other: type) -> bool:
    """Compare by name, because a class exists twice if its module is reloaded, or is both run and imported."""
    modules = {one.__module__, other.__module__} - {"__main__", "__mp_main__"}
    return one.__qualname__ == other.__qualname__ and len(modules) <= 1


def check_conversion(value: object, json_value: object, reader: Reader, lookalikes: list[str]) -> str | None:
    """Describe a type conversion that the annotation does not imply, or return ``None`` if there is none.

    Messages name types but never values, because they are logged.

    Args:
        value: the sender's value.
        json_value: its parsed JSON form, which ``reader`` must accept.
        reader: the reader of the annotation.
        lookalikes: as for `equal`, which stops at the first difference.

    Raises:
        ValueError: bytes would arrive as base64 text, or two keys of a dict would become one.
    """
    change = None
    pending: list[tuple[Any, Any, Reader]] = [(value, json_value, reader)]
    while pending:
        sent_part, json_part, reader = pending.pop()
        if type(sent_part) in (int, float):
            continue
        if reader is ANY_READER and not isinstance(sent_part, JSON_TYPES):
            change = change or f"{type(sent_part).__name__} arrives as {type(json_part).__name__}"
        if isinstance(sent_part, (Enum, time)):
            lookalikes += _find_lookalikes(sent_part, arrived_part := reader(json_part))
            if isinstance(arrived_part, Enum):
                continue
        while isinstance(sent_part, Enum):
            sent_part = sent_part.value
        if type(json_part) is str:
            arrives_as_bytes = isinstance(reader(json_part), bytes)
            if isinstance(sent_part, bytes) and not arrives_as_bytes:
                raise ValueError("bytes would arrive as base64 text; annotate them as bytes, or decode them")
            if arrives_as_bytes and not isinstance(sent_part, bytes):
                change = change or f"{type(sent_part).__name__} is decoded as base64 and arrives as bytes"
        elif type(json_part) is list:
            pending.extend(zip(sent_part, json_part, map(reader.part, range(len(json_part))), strict=True))
        elif type(json_part) is dict:
            members: Any = sent_part if isinstance(sent_part, dict) else to_json(sent_part)
            if len(members) != len(json_part):
                raise ValueError("two keys of a dict are the same in JSON, such as 1 and '1'; use str keys")
            if reader.part(KEYS) is ANY_READER and (
                non_string_keys := [key for key in members if not isinstance(key, str)]
            ):
                change = change or f"a key of type {type(non_string_keys[0]).__name__} arrives as str"
            pending.extend(
                zip(members.values(), json_part.values(), map(reader.part, json_part), strict=True)
            )
    return change


def describe_changed_dataclass(
    value: object, json_value: object, reader: Reader, decoded_value: object
) -> str | None:
    """Describe a dataclass that arrives as another class or with a changed field, with the cure, or return ``None``.

    Like `check_conversion`, it names no values. It never raises, because such an argument is still sent.
    """
    try:
        return next(_changed_fields(value, json_value, reader, decoded_value, None), None)
    except Exception as error:  # the value is too deep to compare
        reraise_if_interrupt(error)
        return None


def _changed_fields(
    sent: Any, json_part: Any, reader: Reader, arrived: Any, change: str | None
) -> Iterator[str]:
    """Walk the sent and the decoded value together. ``change`` describes the innermost field that holds them."""
    if sent is arrived or (type(sent) is type(arrived) is str and sent == arrived):
        return
    if is_dataclass(sent) and is_dataclass(arrived):
        if type(sent) is not type(arrived):
            yield from _find_lookalikes(sent, arrived)
        for field in fields(sent):
            name, subject = field.name, f"{type(sent).__name__}.{field.name} arrives with another value"
            sent_field, arrived_field = getattr(sent, name, None), getattr(arrived, name, None)
            if field.init:
                change = f"{subject}, because __post_init__ and validators run again"
                change += f". Make them safe to repeat{OR_STRICT}"
                yield from _changed_fields(
                    sent_field, json_part[name], reader.part(name), arrived_field, change
                )
            elif field.compare and _differs(sent_field, arrived_field):
                yield f"{subject}, because a field with init=False is not sent. Remove init=False{OR_STRICT}"
        return
    if isinstance(sent, dict) and is_dataclass(arrived):  # the sender has not run its constructor
        arrived, change = {name: getattr(arrived, name, None) for name in json_part}, None
    if isinstance(sent, dict) and isinstance(arrived, dict) and arrived.keys() == json_part.keys():
        for sent_item, (key, json_item) in zip(sent.values(), json_part.items(), strict=True):
            yield from _changed_fields(sent_item, json_item, reader.part(key), arrived[key], change)
        return
    if isinstance(sent, list | tuple | set | frozenset):
        is_aligned = isinstance(arrived, list | tuple) and len(arrived) == len(sent)
        for index, (sent_item, json_item) in enumerate(zip(sent, json_part, strict=True)):
            item_reader = reader.part(index)
            item = arrived[index] if is_aligned else item_reader(copy.deepcopy(json_item))
            yield from _changed_fields(sent_item, json_item, item_reader, item, change)
        if is_aligned:
            return
    if change and _differs(sent, arrived) and _differs(reader(json_part), arrived):
        yield change


def _differs(expected: object, arrived: object) -> bool:
    """Return whether two values are known to differ. A NaN that arrives as a NaN does not."""
    try:
        return not equal(expected, arrived) and (expected == expected or arrived == arrived)
    except Exception as error:  # a custom __eq__ failed, or the field refers back to its owner
        reraise_if_interrupt(error)
        return False
