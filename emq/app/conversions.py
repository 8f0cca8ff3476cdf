"""Decides whether an argument that does not round-trip is merely converted, or would be corrupted."""

from __future__ import annotations

from enum import Enum
from typing import Any

from .standard_types import ANY_READER, JSON_TYPES, KEYS, Reader, to_json


def check_conversion(value: object, json_value: object, reader: Reader) -> str | None:
    """Describe a type conversion that the annotation does not imply, or return ``None`` if there is none.

    Messages name types but never values, because they are logged.

    Args:
        value: the sender's value.
        json_value: its parsed JSON form, which ``reader`` must accept.
        reader: the reader of the annotation.

    Raises:
        ValueError: bytes would arrive as base64 text, or two keys of a dict would become one.
    """
    change = None
    pending: list[tuple[Any, Any, Reader]] = [(value, json_value, reader)]
    while pending:
        sent_part, json_part, reader = pending.pop()
        if reader is ANY_READER and not isinstance(sent_part, JSON_TYPES):
            change = change or f"{type(sent_part).__name__} arrives as {type(json_part).__name__}"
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
