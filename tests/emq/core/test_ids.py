"""Branded ids: their form, their parts, their order."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

import emq
from emq.errors import MalformedArgument, MalformedId
from emq.ids import encode, is_valid

VECTORS = json.loads((Path(__file__).parent / "branded_ids.json").read_text())

namespaces = st.text("ABCDEFGHIJKLMNOPQRSTUVWXYZ", min_size=3, max_size=3)
snowflakes = st.integers(0, 2**63 - 1)


@pytest.mark.parametrize("vector", VECTORS["valid"], ids=lambda vector: vector["id"])
def test_parse_returns_the_parts_of_known_ids(vector: dict[str, object]) -> None:
    parts = emq.parse(str(vector["id"]))

    assert parts.namespace == vector["namespace"]
    assert parts.snowflake == vector["snowflake"]
    assert parts.unix_ms == vector["unix_ms"]
    assert parts.node == vector["node"]
    assert parts.seq == vector["seq"]
    assert str(parts) == vector["id"]


@pytest.mark.parametrize("text", [*VECTORS["invalid"], None, b"JOB0KHTOWnGLuA", 7])
def test_is_valid_rejects_invalid_ids(text: object) -> None:
    assert not is_valid(text)


@pytest.mark.parametrize("text", VECTORS["invalid"])
def test_parse_raises_a_clear_error_for_an_invalid_id(text: str) -> None:
    with pytest.raises(MalformedId, match="not a valid id"):
        emq.parse(text)


def test_is_valid_checks_the_namespace_if_one_is_given() -> None:
    assert is_valid("USR0KHTOWnGLuC")
    assert not is_valid("USR0KHTOWnGLuC", "JOB")


@pytest.mark.slow
@given(namespaces, snowflakes)
def test_encoding_and_parsing_round_trip(namespace: str, snowflake: int) -> None:
    id = encode(namespace, snowflake)
    parts = emq.parse(id)

    assert len(id) == 14
    assert is_valid(id, namespace)
    assert (parts.namespace, parts.snowflake) == (namespace, snowflake)
    assert (parts.unix_ms - 1_704_067_200_000) << 22 | parts.node << 12 | parts.seq == snowflake


@pytest.mark.slow
@given(namespaces, snowflakes, snowflakes)
def test_ids_sort_in_numeric_order(namespace: str, one: int, other: int) -> None:
    ids = encode(namespace, one).encode(), encode(namespace, other).encode()

    assert (ids[0] < ids[1]) == (one < other)


@pytest.mark.slow
@given(st.text(max_size=20))
def test_parse_accepts_exactly_the_valid_ids(text: str) -> None:
    if is_valid(text):
        assert str(emq.parse(text)) == text
    else:
        with pytest.raises(MalformedId):
            emq.parse(text)


@pytest.mark.parametrize(
    ("namespace", "snowflake"), [("JO1", 0), ("job", 0), ("JOBS", 0), ("", 0), ("JOB", -1), ("JOB", 2**63)]
)
def test_encoding_out_of_range_is_refused(namespace: str, snowflake: int) -> None:
    with pytest.raises(MalformedId):
        encode(namespace, snowflake)


def test_group_of_a_string_is_stable_and_a_numeric_string_equals_its_number():
    # This digest is already stored in users' queues, so it must not change.
    assert emq.group("CUS", "8f14e45f-ceea-467f-a0c1-9f1f1b0a7a11") == "CUS9jZfXbrwsg2"
    assert emq.group("CUS", "42") == emq.group("CUS", 42)
    assert emq.group("CUS", "-7") == emq.group("CUS", -7)
    assert len({emq.group("CUS", text) for text in ("042", "42", "+42", " 42", "4²", "9" * 19, "é")}) == 7


@pytest.mark.parametrize("what", ["", None, 1.5, True, 2**62, b"x"])
def test_group_rejects_invalid_values(what):
    with pytest.raises(MalformedArgument, match="at most 62 bits"):
        emq.group("CUS", what)
