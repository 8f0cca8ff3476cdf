"""Compact JSON in UTF-8, with orjson if it is installed, and otherwise with the standard library.

orjson is optional because its wheels for a new Python come late. Both write the same text for the game's values. The
standard library also accepts some that orjson rejects, such as integer keys and integers above 64 bits.
"""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Callable
from datetime import UTC, date, datetime
from enum import Enum
from typing import Any

try:
    import orjson
except ImportError:
    HAS_ORJSON = False
else:
    HAS_ORJSON = True


def loads(text: bytes | str) -> Any:
    """Parse JSON, and raise `ValueError` if it is invalid."""
    if HAS_ORJSON:
        return orjson.loads(text)
    try:
        return _DECODER.decode(text if isinstance(text, str) else text.decode())
    except RecursionError:
        raise ValueError("the JSON is nested too deeply") from None


def dumps(value: object, format_time: Callable[[Any], str] | None = None) -> bytes:
    """Encode a value, which may contain dataclasses, enums, dates and datetimes.

    Args:
        format_time: formats dates and datetimes. The default is ISO 8601, with a naive datetime taken as UTC.

    Raises:
        TypeError: the value contains another type, or a lone surrogate.
    """
    if HAS_ORJSON:
        options = orjson.OPT_PASSTHROUGH_DATETIME if format_time else orjson.OPT_UTC_Z | orjson.OPT_NAIVE_UTC
        return orjson.dumps(value, format_time, options)

    def simplify(part: Any) -> Any:
        if isinstance(part, date):
            return (format_time or _format_iso)(part)
        if isinstance(part, Enum):
            return part.value
        if dataclasses.is_dataclass(part):
            names = (field.name for field in dataclasses.fields(part))
            return {name: getattr(part, name) for name in names if not name.startswith("_")}
        raise TypeError(f"{type(part).__name__} cannot be encoded as JSON")

    try:
        text = json.dumps(value, default=simplify, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
        return text.encode()
    except ValueError as error:
        raise TypeError(str(error)) from error


def _format_iso(time: date) -> str:
    if isinstance(time, datetime) and time.tzinfo is None:
        time = time.replace(tzinfo=UTC)
    return time.isoformat().replace("+00:00", "Z")


def _reject_constant(name: str) -> None:
    raise ValueError(f"{name} is not valid JSON")


_DECODER = json.JSONDecoder(parse_constant=_reject_constant)
