"""Parsing a webhook request body: JSON in any valid encoding, with an update id and limited nesting."""

from __future__ import annotations

import json

import pytest

from codemojex.bot.raw_updates import MAX_DEPTH, InvalidUpdate, is_json, read_update


@pytest.mark.parametrize(
    ("kind", "accepted"),
    [
        ("application/json", True),
        ("Application/JSON", True),
        ("application/vnd.telegram+json", True),
        ("text/plain", False),
        ("text/json+json", False),
        ("application/octet-stream", False),
        ("application/jsonx", False),
    ],
)
def test_is_json_accepts_only_json_media_types(kind, accepted):
    assert is_json(kind) is accepted


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-32"])
def test_read_update_accepts_every_json_encoding(encoding):
    update = {"update_id": 7, "message": {"text": "🍎"}}
    assert read_update(json.dumps(update, ensure_ascii=False).encode(encoding)) == update


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"{",
        b"\xff\xfe\xff",
        b"[]",
        b"7",
        b"null",
        b"{}",
        b'{"update_id": "7"}',
        b'{"update_id": 7.0}',
        b'{"update_id": true}',
        b'{"update_id": 18446744073709551616}',
        b'{"update_id": ' + b"9" * 5_000 + b"}",
    ],
    ids=lambda body: repr(body[:30]),
)
def test_read_update_rejects_invalid_bodies_without_quoting_them(body):
    with pytest.raises(InvalidUpdate) as refusal:
        read_update(body)
    assert str(refusal.value) in ("no JSON", "no update")


@pytest.mark.parametrize("depth", [MAX_DEPTH, 1_000, 100_000])
@pytest.mark.parametrize("brackets", [("[", "]"), ('{"a":', "}")], ids=["lists", "objects"])
def test_read_update_rejects_deep_nesting(depth, brackets):
    opens, closes = brackets
    body = f'{{"update_id": 7, "message": {opens * depth}1{closes * depth}}}'
    with pytest.raises(InvalidUpdate, match="nested too deeply"):
        read_update(body.encode())


def test_read_update_accepts_nesting_at_the_limit():
    inner: object = 1
    for _ in range(MAX_DEPTH - 2):
        inner = [inner]
    update = {"update_id": 7, "message": inner}
    assert read_update(json.dumps(update).encode()) == update
