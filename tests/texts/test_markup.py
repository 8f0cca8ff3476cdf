"""Markup: any name is shown literally, and long messages are split between rows."""

from __future__ import annotations

import unicodedata

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.texts.language import language
from codemojex.texts.markup import (
    MAX_CODE_POINTS,
    Html,
    as_html,
    count_entities,
    fits_in_message,
    short_name,
    split_messages,
    to_plain_text,
    truncate,
)
from tests.texts.makers import visible_text

INVISIBLE = ["", " ", "\u200b", "\u3164", "\u2800", "\u200d\ufe0f", "\u202e", "\u0301", "\n\t", "\ue000"]


def shown(name: str | None, player_id: int = 5_000_001_234) -> str:
    return visible_text(language("en").name(name, player_id))


@pytest.mark.parametrize(
    "name", ["<3</a>", "&\"Zoë'", "A & B <i>", "&lt;", "<b>bold", "]]>", "{name}", "100%"]
)
def test_a_name_with_markup_in_it_is_shown_literally(name: str) -> None:
    assert shown(name) == name


@pytest.mark.parametrize("name", [None, *INVISIBLE])
def test_blank_looking_name_is_shown_as_player_plus_four_digits(name: str | None) -> None:
    assert shown(name) == "Player 1234"


def test_a_long_name_is_truncated_before_it_is_escaped() -> None:
    name = "&" * 100

    markup = language("en").name(name, 1)

    assert visible_text(markup) == "&" * 32 + "…"


def test_truncate_never_splits_an_emoji() -> None:
    family = "👨\u200d👩\u200d👧\u200d👦"

    assert truncate(family * 40).removesuffix("…") == family * 9


def test_a_name_with_many_combining_marks_is_truncated_rather_than_dropped() -> None:
    tower = "Z" + "\u0308" * 300
    assert shown(tower).startswith("Z\u0308")
    assert len(shown(tower)) <= 65
    assert visible_text(short_name(tower)).startswith("Z\u0308")
    assert len(short_name(tower)) <= 33


def test_a_name_is_kept_on_one_line() -> None:
    assert shown("Ada\n\n  Lovelace\u2028") == "Ada Lovelace"


@pytest.mark.parametrize("name", ["\u202eevil", "\u2066Ada", "Ada\u2069\u2069", "ليلى", "\u2067\u2067x"])
def test_a_name_cannot_change_the_direction_of_the_surrounding_text(name: str) -> None:
    text = shown(name)

    # One isolate encloses the whole name, and stays open until the last character.
    depths, depth = [], 0
    for c in text:
        depth += (c in "\u2066\u2067\u2068") - (c == "\u2069")
        depths.append(depth)
    assert text[0] == "\u2068"
    assert depths[-1] == 0
    assert all(d > 0 for d in depths[:-1])


@pytest.mark.slow
@given(st.text(max_size=200))
def test_no_name_breaks_the_markup_around_it(name: str) -> None:
    markup = f"<b>{language('en').name(name, 77)}</b> · 1"

    text = visible_text(markup)
    assert text.endswith(" · 1")
    assert len(text) < 80
    assert not any(unicodedata.category(c) in ("Zl", "Zp") or c in "\n\r" for c in text)


@pytest.mark.slow
@given(st.text(max_size=100))
def test_plain_returns_the_visible_text_of_markup(text: str) -> None:
    assert to_plain_text(Html(f"<b>{as_html(text)}</b><code>x</code>")) == f"{text}x"


def test_split_messages_splits_between_rows_and_keeps_them_all() -> None:
    rows = [f"{n}. <b>{'x' * 40}</b>" for n in range(300)]

    parts = split_messages(rows)

    assert len(parts) > 1
    assert all(fits_in_message(part) for part in parts)
    assert "\n".join(parts).split("\n") == rows


def test_split_messages_respects_the_entity_limit() -> None:
    rows = ["<b>a</b> @bob /cmd #tag t.me/x"] * 60

    assert all(count_entities(part) <= 100 for part in split_messages(rows))


def test_a_message_may_be_exactly_as_long_as_the_limit() -> None:
    assert fits_in_message("x" * MAX_CODE_POINTS)
    assert not fits_in_message("x" * (MAX_CODE_POINTS + 1))


@pytest.mark.parametrize(
    ("markup", "expected"),
    [("Send /help", 1), ("@ada", 1), ("#fruit", 1), ("$USD", 1), ("&lt;/help", 0), ("&lt; /help", 1)],
)
def test_commands_mentions_and_tags_count_as_entities(markup: str, expected: int) -> None:
    assert count_entities(markup) == expected
