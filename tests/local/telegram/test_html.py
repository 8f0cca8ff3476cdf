"""HTML parsing: the entities for valid markup, and the errors for invalid markup."""

from __future__ import annotations

import html as stdlib_html
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.local.telegram.entities import add_command_entities, clean, parse_html, utf16_length
from codemojex.local.telegram.refusals import Refusal


def parse(html: str) -> tuple[str, list[dict[str, Any]]]:
    """Return the text and entities that Telegram would store for this markup."""
    text, entities = parse_html(html, {7: {"id": 7, "is_bot": False, "first_name": "Ada"}}.get)
    return clean(text, entities)


def test_every_tag_becomes_its_entity() -> None:
    tags = {
        "b": "bold",
        "strong": "bold",
        "i": "italic",
        "em": "italic",
        "u": "underline",
        "ins": "underline",
        "s": "strikethrough",
        "strike": "strikethrough",
        "del": "strikethrough",
        "tg-spoiler": "spoiler",
        "code": "code",
        "pre": "pre",
        "blockquote": "blockquote",
    }
    for tag, kind in tags.items():
        assert parse(f"🍎<{tag}>x</{tag.upper()}>") == ("🍎x", [{"type": kind, "offset": 2, "length": 1}])


@pytest.mark.parametrize(
    ("html", "text", "entities"),
    [
        ("<b>a<i>b</i></b>", "ab", [("bold", 0, 2), ("italic", 1, 1)]),
        ("<b></b>a", "a", []),
        ("  <b> a </b>\n", "a", [("bold", 0, 1)]),
        ("a < b".replace("<", "&lt;") + " &amp;&quot;&#39;&#x1F34E;&nbsp;&", "a < b &\"'🍎&nbsp;&", []),
        ('<span class="tg-spoiler">s</span>', "s", [("spoiler", 0, 1)]),
        ("<blockquote expandable>q</blockquote>", "q", [("expandable_blockquote", 0, 1)]),
        ("<code><b>x</b></code>", "x", [("code", 0, 1)]),
        ("<b>x<b>y</b></b>", "xy", [("bold", 0, 2)]),
        ("<b>x</>", "x", [("bold", 0, 1)]),
        ("a\r\nb\tc\u202e", "a\nb c", []),
    ],
)
def test_markup_becomes_text_and_entities(html: str, text: str, entities: list[tuple[str, int, int]]) -> None:
    parsed_text, parsed_entities = parse(html)
    assert parsed_text == text
    assert [(each["type"], each["offset"], each["length"]) for each in parsed_entities] == entities


def test_links_mentions_languages_and_custom_emoji_carry_their_argument() -> None:
    assert parse('<a href="https://x.org">x</a>')[1][0]["url"] == "https://x.org/"
    assert parse("<a href='x.org/y?a=1&amp;b=2'>x</a>")[1][0]["url"] == "http://x.org/y?a=1&b=2"
    assert parse("<a>x.org</a>")[1][0]["url"] == "http://x.org/"
    assert parse('<a href="no link">x</a>') == ("x", [])
    assert parse('<a href="tg://user?id=7">x</a>')[1][0]["user"]["first_name"] == "Ada"
    assert parse('<a href="tg://user?id=8">x</a>') == ("x", [])
    assert parse('<pre><code class="language-lua">x</code></pre>')[1] == [
        {"type": "pre", "language": "lua", "offset": 0, "length": 1}
    ]
    assert parse('<tg-emoji emoji-id="5368324170671202286">👍</tg-emoji>')[1] == [
        {"type": "custom_emoji", "custom_emoji_id": "5368324170671202286", "offset": 0, "length": 2}
    ]
    assert parse('<tg-time unix="1800000000" format="r">soon</tg-time>')[1] == [
        {"type": "date_time", "unix_time": 1_800_000_000, "date_time_format": "r", "offset": 0, "length": 4}
    ]


@pytest.mark.parametrize(
    ("html", "expected_error"),
    [
        ("🍎<p>x</p>", 'Unsupported start tag "p" at byte offset 4'),
        ("1 <3", "Unclosed start tag at byte offset 2"),
        ("1 <3 x", 'Unsupported start tag "3" at byte offset 2'),
        ("1 <>", 'Unsupported start tag "" at byte offset 2'),
        ("<b>x", 'Can\'t find end tag corresponding to start tag "b"'),
        ("x</b>", "Unexpected end tag at byte offset 1"),
        ("<b>x</i>", 'Unmatched end tag at byte offset 4, expected "</b>", found "</i>"'),
        ("<b>x</b", "Unclosed end tag at byte offset 4"),
        ("<b x", 'Unclosed start tag "b" at byte offset 0'),
        ("<b /", 'Empty attribute name in the tag "b" at byte offset 0'),
        ("<b/>", 'Unsupported start tag "b/" at byte offset 0'),
        ("<a href=>x</a", "Unclosed end tag at byte offset 10"),
        ("<a href=x/y>x</a>", "Unexpected end of name token at byte offset 8"),
        ('<a href="x', "Unclosed start tag at byte offset 0"),
        ("<span>x</span>", 'Tag "span" must have class "tg-spoiler" at byte offset 0'),
        ("<tg-emoji>x</tg-emoji>", "Invalid custom emoji identifier specified"),
        ('<tg-time unix="1" format="x">x</tg-time>', "Invalid date-time specified"),
    ],
)
def test_invalid_markup_is_refused_with_telegrams_error_message(html: str, expected_error: str) -> None:
    with pytest.raises(Refusal) as caught:
        parse(html)
    assert caught.value.status == 400
    assert caught.value.description == f"Bad Request: can't parse entities: {expected_error}"


@pytest.mark.slow
@given(st.text(st.characters(exclude_categories=["Cs", "Cc", "Zl", "Zp"]), max_size=60))
def test_escaped_text_round_trips_through_parse_html(text: str) -> None:
    escaped = stdlib_html.escape(text)
    parsed_text, entities = parse_html(f"<b>{escaped}</b>", lambda _: None)
    assert parsed_text == text
    assert [each["length"] for each in entities] == ([utf16_length(text)] if text else [])


@pytest.mark.slow
@given(st.text("<>/=\"'& abiu#x;🍎-", max_size=40))
def test_parse_html_returns_valid_entities_or_a_refusal_for_any_input(html: str) -> None:
    entities: list[dict[str, Any]] = []
    refused = "Bad Request: can't parse entities: "
    try:
        text, entities = parse(html)
    except Refusal as refusal:
        text, refused = "", refusal.description
    assert refused.startswith("Bad Request: can't parse entities: ")
    assert all(0 <= e["offset"] < e["offset"] + e["length"] <= utf16_length(text) for e in entities)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("/new easy", [(0, 4)]),
        ("🍎 /new@codemojex_bot x", [(3, 18)]),
        ("a/new //x </b> /é", []),
        ("(/help) /start", [(1, 5), (8, 6)]),
        (f"/{'x' * 65}", []),
    ],
)
def test_command_offsets_are_measured_in_utf16_units(text: str, expected: list[tuple[int, int]]) -> None:
    assert [(each["offset"], each["length"]) for each in add_command_entities(text, [])] == expected


def test_command_inside_a_code_entity_is_not_marked_as_a_command() -> None:
    assert [
        each["type"] for each in add_command_entities("/new", [{"type": "code", "offset": 0, "length": 4}])
    ] == ["code"]
