"""The game's JSON is the same with and without orjson."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta, timezone
from enum import Enum

import pytest

from codemojex import fast_json

NOON = datetime(2026, 5, 1, 12)


class Colour(Enum):
    RED = "red"


@dataclass(frozen=True, slots=True)
class Row:
    colour: Colour
    at: datetime
    _private: int = 0


@pytest.fixture(autouse=True, params=["orjson", "json"])
def library(request, monkeypatch):
    pytest.importorskip(request.param)
    if request.param == "json":
        monkeypatch.setattr(fast_json, "HAS_ORJSON", False)
        monkeypatch.delattr(fast_json, "orjson", raising=False)


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ({"a": (1, 0.5, None, True), "b": -(2**63)}, '{"a":[1,0.5,null,true],"b":-9223372036854775808}'),
        ('🍎 я"\\\n\0', r'"🍎 я\"\\\n\u0000"'),
        (NOON.date(), '"2026-05-01"'),
        (NOON.replace(microsecond=1_000, tzinfo=UTC), '"2026-05-01T12:00:00.001000Z"'),
        (NOON.replace(tzinfo=timezone(timedelta(hours=3))), '"2026-05-01T12:00:00+03:00"'),
        ([Row(Colour.RED, NOON)], '[{"colour":"red","at":"2026-05-01T12:00:00Z"}]'),
    ],
)
def test_dumps_writes_compact_utf8(value, text):
    assert fast_json.dumps(value).decode() == text


def test_dumps_formats_times_with_the_given_function():
    assert fast_json.dumps([NOON, date(2025, 1, 1)], lambda time: f"{time:%y}") == b'["26","25"]'


@pytest.mark.parametrize("value", [b"bytes", {1}, "\ud83c"], ids=ascii)
def test_dumps_raises_type_error_for_a_value_that_json_cannot_hold(value):
    with pytest.raises(TypeError):
        fast_json.dumps(value)


def test_loads_reads_text_and_bytes():
    assert fast_json.loads('["🍎"]') == fast_json.loads('["🍎"]'.encode()) == ["🍎"]


@pytest.mark.parametrize(
    "text",
    [
        "",
        "{",
        "NaN",
        b'"\xf0\x9f"',
        "1".encode("utf-16"),
        pytest.param("[" * 200_000, id="deep", marks=pytest.mark.slow),
    ],
)
def test_loads_raises_value_error_for_invalid_json(text):
    with pytest.raises(ValueError):  # noqa: PT011
        fast_json.loads(text)
