"""Parsing a message into the symbols of a guess, including the invisible characters that real keyboards send."""

from __future__ import annotations

import time

import pytest
import regex
import wcwidth
from hypothesis import example, given
from hypothesis import strategies as st

from codemojex.game.keyboards import Level, keyboard
from codemojex.game.parsing import (
    MAX_CODE_POINTS,
    check_guess,
    looks_like_guess,
    parse_guess,
    split_graphemes,
)
from codemojex.game.refusals import Empty, Repeated, TooLong, Unknown, WrongLength

FRUIT = keyboard(level=Level.HARD)
SIX = ("🍎", "🍌", "🍇", "🍓", "🍒", "🍍")
SEPARATORS = ",;/|·•،、，；"
# Unicode's default-ignorable code points, except those that can form a different emoji.
IGNORABLE = frozenset(regex.findall(r"\p{Default_Ignorable_Code_Point}", "".join(map(chr, range(0x110000))))) - {
    "\u200d", "\ufe0e", "\ufe0f", *map(chr, range(0xE0020, 0xE0080))
}  # fmt: skip
INVISIBLE = "\u00ad\u034f\u115f\u180e\u2064\u3164\ufe00\U000e0100"
INVISIBLE += (
    "\u200b\u200c\u2060\ufeff\u200e\u200f\u061c\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069"
)

# Characters that affect clustering: emojis, tones, joiners, selectors, flags, keycaps, marks, Hangul, conjuncts, CRLF.
PIECES = st.sampled_from(
    [*SIX, *INVISIBLE, "🏽", "\u200d", "\ufe0f", "\ufe0e", "🇩", "🇪", "1", "\u20e3", "a", "e\u0301", "\u0308",
     "각", "ᄀ", "ᅡ", "क", "\u094d", "ष", "\u0e33", "👩", "🚀", "❤", "\U000e0067", "\U000e007f", "\u0600",
     "\r\n", " "]
)  # fmt: skip
TEXTS = st.lists(PIECES | st.characters(exclude_categories=("Cs",)), max_size=60).map("".join)


def _reference_clusters(text):
    """Reimplement `split_graphemes` with wcwidth's grapheme segmentation."""
    kept = "".join(
        char for char in text if char not in IGNORABLE and char not in SEPARATORS and not char.isspace()
    )
    found = (
        cluster.replace("\ufe0f", "").replace("\ufe0e", "").removesuffix("\u200d")
        for cluster in wcwidth.iter_graphemes(kept)
    )
    return [cluster for cluster in found if cluster]


def test_six_plain_emojis_are_a_guess():
    assert parse_guess("🍎🍌🍇🍓🍒🍍", FRUIT) == SIX


def test_parse_guess_ignores_selectors_whitespace_and_invisible_characters():
    """The text is the recorded `variation-selectors` message."""
    assert parse_guess("🍎️ 🍌︎\n🍇​🍓🍒🍍‎", FRUIT) == SIX


@pytest.mark.parametrize("char", INVISIBLE, ids=lambda char: f"U+{ord(char):04X}")
def test_parse_guess_drops_each_invisible_character_in_any_position(char):
    assert parse_guess(char + char.join(SIX) + char, FRUIT) == SIX


@pytest.mark.parametrize("between", [", ", ",", " / ", "、", " · "])
def test_parse_guess_ignores_list_separators(between):
    assert parse_guess(between.join(SIX), FRUIT) == SIX
    assert looks_like_guess(between.join(SIX))


def test_parse_guess_drops_a_trailing_joiner():
    assert parse_guess("🍎🍌🍇🍓🍒🍍\u200d", FRUIT) == SIX


@pytest.mark.parametrize("selector", ["", "\ufe0f", "\ufe0e"])
def test_a_variation_selector_does_not_change_a_symbol(selector):
    nature = keyboard("nature", Level.HARD)
    assert parse_guess(f"⚡{selector}🌵🍄🌻🌊🌈", nature)[0] == "⚡"


@pytest.mark.slow
@given(TEXTS)
@example("🍎️ 🍌︎\n🍇​🍓🍒🍍‎")
@example("\ufe0f🍎\u200d")
@example("\u200d\u200d🍎🏽\u200d🍌")
def test_clusters_agrees_with_wcwidth(text):
    assert list(split_graphemes(text)) == _reference_clusters(text)


@pytest.mark.slow
@given(
    st.permutations(list(FRUIT.chars)), st.lists(st.sampled_from(["", " ", *INVISIBLE, "\ufe0f"]), min_size=6)
)
def test_any_six_distinct_symbols_round_trip_in_order(chars, noise):
    six = tuple(chars[:6])
    assert parse_guess("".join(map(str.__add__, six, noise)), FRUIT) == six


@pytest.mark.slow
@given(TEXTS)
def test_parse_guess_returns_a_valid_guess_or_raises_a_refusal_for_any_text(text):
    try:
        guess = parse_guess(text, FRUIT)
    except (WrongLength, Unknown, Repeated):
        return
    assert len(set(guess)) == 6
    assert set(guess) <= set(FRUIT.chars)


@pytest.mark.parametrize("text", ["", " \n\t", INVISIBLE, "\ufe0f", "\u200d", "\u3000\u00a0"])
def test_parse_guess_raises_empty_for_invisible_text(text):
    with pytest.raises(Empty) as refusal:
        parse_guess(text, FRUIT)
    assert (refusal.value.reason, refusal.value.count) == ("empty", 0)


@pytest.mark.parametrize(
    ("text", "count"), [("🍎🍌🍇🍓🍒🍍🥝", 7), ("🍎🍌🍇🍓🍒", 5), ("🍎", 1), ("hello you", 8)]
)
def test_parse_guess_reports_the_count_of_a_guess_with_the_wrong_length(text, count):
    with pytest.raises(WrongLength) as refusal:
        parse_guess(text, FRUIT)
    assert (refusal.value.reason, refusal.value.count, refusal.value.places) == ("not_six", count, 6)


@pytest.mark.parametrize("level", Level)
def test_a_guess_has_as_many_symbols_as_the_codes_of_its_level(level):
    board = keyboard("fruit", level)
    assert parse_guess("".join(board.chars[: board.places]), board) == board.chars[: board.places]
    for count in (board.places - 1, board.places + 1):
        with pytest.raises(WrongLength) as refusal:
            parse_guess("🍎" * count, board)
        assert (refusal.value.count, refusal.value.places) == (count, board.places)


@pytest.mark.parametrize("length", [MAX_CODE_POINTS + 1, 4_000])
def test_parse_guess_raises_too_long_above_the_limit(length):
    with pytest.raises(TooLong) as refusal:
        parse_guess("🍎" * length, FRUIT)
    assert (refusal.value.reason, refusal.value.length, refusal.value.limit) == ("too_long", length, 256)
    assert isinstance(refusal.value, WrongLength)


def test_parse_guess_accepts_a_message_of_256_code_points():
    assert parse_guess("".join(SIX) + " " * 250, FRUIT) == SIX


@pytest.mark.parametrize("text", ["🍎\u200d" * 2_000, "\u200d" * 200_000, "🍎\u200d" * 128])
def test_a_long_joiner_chain_is_refused_quickly(text):
    """The first text is the recorded `joiner-chain` message, which has blocked the event loops of other bots."""
    costs = []
    for _ in range(5):
        began = time.thread_time()
        with pytest.raises(WrongLength):
            parse_guess(text, FRUIT)
        looks_like_guess(text)
        costs.append(time.thread_time() - began)
    assert min(costs) < 0.010


def test_error_gives_the_positions_of_unknown_symbols():
    with pytest.raises(Unknown) as refusal:
        parse_guess("🍎🚀🍇🍓x🍍", FRUIT)
    assert refusal.value.found == ((2, "🚀"), (5, "x"))
    assert (refusal.value.reason, refusal.value.position, refusal.value.shown) == ("unknown", 2, "🚀")


@pytest.mark.parametrize(
    "other",
    [
        pytest.param("🍎🏽", id="a skin tone"),
        pytest.param("🍎\u200d🍌", id="a joined pair"),
        pytest.param("\uff11", id="a full-width digit"),
        pytest.param("🍏", id="a look-alike"),
        pytest.param("🥥", id="a symbol of the larger keyboard"),
    ],
)
def test_a_similar_symbol_is_not_accepted_as_a_keyboard_symbol(other):
    with pytest.raises(Unknown) as refusal:
        parse_guess(f"{other} 🍇🍓🍒🍍🥝", FRUIT)
    assert refusal.value.found == ((1, other),)


def test_an_unknown_symbol_with_many_combining_marks_is_truncated():
    with pytest.raises(Unknown) as refusal:
        parse_guess("z" + "\u0301" * 100 + "🍎🍌🍇🍓🍒", FRUIT)
    assert refusal.value.shown == "z" + "\u0301" * 7 + "…"


def test_repeated_symbol_error_names_both_positions():
    with pytest.raises(Repeated) as refusal:
        parse_guess("🍎🍌🍇🍌🍒🍍", FRUIT)
    repeated = refusal.value
    assert (repeated.reason, repeated.first, repeated.position, repeated.symbol) == ("repeated", 2, 4, "🍌")


def test_an_unknown_symbol_is_reported_before_a_repeated_one():
    with pytest.raises(Unknown):
        parse_guess("🍎🍎🚀🍌🍒🍍", FRUIT)


def test_check_guess_validates_a_list_of_symbols_against_the_keyboard():
    assert check_guess(list(SIX), FRUIT) == SIX
    with pytest.raises(Unknown):
        check_guess([*SIX[:5], "🥥"], FRUIT)
    assert check_guess([*SIX[:5], "🥥"], keyboard("fruit", Level.EXPERT))[5] == "🥥"


@pytest.mark.parametrize(
    "text", ["🍎🍌🍇🍓🍒🍍", "🍎", "🍎 🍌\u200b🚀", "❤️", "👩\u200d🚀", "🇩🇪", "🍎🏽", "🍎" * 4_000]
)
def test_emojis_alone_look_like_a_guess(text):
    assert looks_like_guess(text)


@pytest.mark.parametrize("text", ["", "hello", "🍎 apple", "123456", "/new", "🍎🍌🍇🍓🍒.", INVISIBLE])
def test_words_digits_and_empty_text_do_not_look_like_a_guess(text):
    assert not looks_like_guess(text)
