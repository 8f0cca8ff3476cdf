"""Typed guesses: a clear guess counts, a possible one needs confirmation, and conversation is ignored."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.game.keyboards import Level, keyboard
from codemojex.game.parsing import looks_like_guess
from codemojex.game.words import Reading, TextKind, parse_symbol, read
from codemojex.texts.symbols import vocabulary

FRUIT = keyboard().chars[:6]
VOCABULARY = vocabulary("en")


def read_text(text: str, places: int = 4, free: int | None = None, chars: tuple[str, ...] = FRUIT) -> Reading:
    """Read ``text`` for a game with ``places`` positions, of which ``free`` are unpinned."""
    return read(text, chars, {places, places if free is None else free}, VOCABULARY)


@pytest.mark.parametrize(
    "text",
    [
        "🍎🍌🍇🍓",
        "🍎 🍌, 🍇 🍓!",
        "apple banana grapes strawberry",
        "Apple, Banana, Grapes, Strawberry.",
        ":apple: :banana: :grapes: :strawberry:",
        "app ban gra str",
        "apples bananas grape strawberry",
        "an apple, a banana, grapes and a strawberry",
        "яблоко банан виноград клубника",
        "яблоки бананы виноград клубничка",
        "ябл бан вин клу",
        "яблоко banana 🍇 d",
        "abcd",
        "ABCD",
        "a b c d",
        "a, b, c, d",
        "1234",
        "1 2 3 4",
        "1️⃣2️⃣3️⃣4️⃣",
        "my guess: 🍎🍌🍇🍓 !",
        "My guess is abcd",
        "ok, let's try 1234",
        "I think it's apple, banana, grapes, strawberry",
        "Maybe 🍎🍌🍇🍓?",
        "моя попытка: 🍎🍌🍇🍓",
        "может быть, яблоко, банан, виноград и клубника?",
        "Ну давай 1234",
        "2. 🍎🍌🍇🍓",
        "12) abcd",
        "3. 1234",
        "guess #2: 🍎🍌🍇🍓",
        "1. apple 2. banana 3. grapes 4. strawberry",
        "1. 2. 3. 4.",
        "apple 🍎 banana 🍌 grapes 🍇 strawberry 🍓",
        "🍎 apple · 🍌 banana · 🍇 · strawberry",
        "apple banana grapes strawberry 🍎🍌🍇🍓",
        "apples, bananas, grapes, strawberries",
        "попытка 2: яблоко 🍎 банан 🍌 виноград 🍇 клубника 🍓",
    ],
)
def test_read_accepts_emojis_names_prefixes_letters_and_numbers(text: str) -> None:
    assert read_text(text) == Reading(TextKind.GUESS, ("🍎", "🍌", "🍇", "🍓"))


@pytest.mark.parametrize(
    "text",
    [
        "I love 🍎🍌🍇🍓",
        "not 🍎🍌🍇🍓",
        "what does 🍎🍌🍇🍓 mean?",
        "I tried 🍎🍌🍇🍓 already",
        "🍎🍌🍇🍓 не подходит",
        "почему 🍎🍌🍇🍓 неверно?",
        "my guess: 🍎🍌🍇🍓 🤞",
        "2 🍎🍌🍇🍓",
        "2. 🍎🍌🍇🍓 🟢2 🔶1",
    ],
)
def test_a_full_guess_among_other_words_needs_confirmation(text: str) -> None:
    reading = read_text(text)
    assert (reading.kind, reading.symbols) == (TextKind.POSSIBLE_GUESS, ("🍎", "🍌", "🍇", "🍓"))


@pytest.mark.parametrize(("word", "places", "level"), [("face", 4, Level.EASY), ("friend", 6, Level.EXPERT)])
def test_an_ordinary_word_made_of_key_letters_needs_confirmation(
    word: str, places: int, level: Level
) -> None:
    assert read_text(word, places, chars=keyboard("fruit", level).chars).kind is TextKind.POSSIBLE_GUESS


@pytest.mark.parametrize(
    "text",
    [
        "",
        "?!",
        "hello",
        "Hi there",
        "how are you?",
        "ok",
        "thanks",
        "good morning",
        "I had an apple and a banana for lunch",
        "do you like apples, or rather pears?",
        "an apple a day keeps the doctor away",
        "what is the code?",
        "can I have a hint",
        "I give up",
        "a",
        "7",
        "2026",
        "see you at 12",
        "apple",
        "привет",
        "как дела?",
        "спасибо, было весело",
        "что это за код?",
        "я ем яблоко и банан",
        "у меня дома собака и кошка",
        "давай ещё раз",
        "не знаю",
        "в 10 часов",
        "лол",
    ],
)
@pytest.mark.parametrize(("places", "level"), [(4, Level.EASY), (6, Level.EXPERT)])
def test_conversation_is_not_a_guess(text: str, places: int, level: Level) -> None:
    assert read_text(text, places, chars=keyboard("fruit", level).chars).kind is TextKind.CONVERSATION


@pytest.mark.parametrize(
    ("text", "symbols", "strange"),
    [
        ("apple banana", "🍎🍌", ()),
        ("abc", "🍎🍌🍇", ()),
        ("2. 🍎🍇🍓", "🍎🍇🍓", ()),
        ("apple 🍎 apple 🍎 banana grapes", "🍎🍎🍌🍇", ()),
        ("abcde", "🍎🍌🍇🍓🍒", ()),
        ("apple apple banana grapes", "🍎🍎🍌🍇", ()),
        ("dog cat fox cow", "🐶🐱🦊🐮", ()),
        ("apple banana orange grapes", "🍎🍌🍇", ("orange",)),
        ("яблоко банан апельсин виноград", "🍎🍌🍇", ("апельсин",)),
    ],
)
def test_an_invalid_guess_is_still_read_as_a_guess(text: str, symbols: str, strange: tuple[str, ...]) -> None:
    assert read_text(text) == Reading(TextKind.GUESS, tuple(symbols), strange)


@pytest.mark.parametrize("text", ["c d", "grapes strawberry", "34", "🍇🍓", "my guess: grapes strawberry"])
def test_with_pins_a_guess_may_name_only_the_unpinned_positions(text: str) -> None:
    assert read_text(text, free=2) == Reading(TextKind.GUESS, ("🍇", "🍓"))


@pytest.mark.parametrize(
    ("text", "theme", "meant"),
    [
        ("appel banana grapes strawberry", "fruit", "🍎🍌🍇🍓"),
        ("aple bananna graeps strawbery", "fruit", "🍎🍌🍇🍓"),
        ("🍎 🍌 🍇 stawberry", "fruit", "🍎🍌🍇🍓"),
        ("яблако банан виногард клубнику", "fruit", "🍎🍌🍇🍓"),
        ("pizza ice craem burger cake", "food", "🍕🍦🍔🎂"),
    ],
)
def test_typos_are_corrected_only_as_a_suggestion(text: str, theme: str, meant: str) -> None:
    reading = read_text(text, chars=keyboard(theme, Level.EXPERT).chars)
    assert (reading.kind, "".join(reading.suggestion)) == (TextKind.GUESS, meant)
    assert reading.unknown_words


def test_an_ambiguous_prefix_is_an_unknown_word() -> None:
    chars = keyboard("fruit", Level.EXPERT).chars  # with a watermelon and a melon
    assert read_text("wat mel app ban", chars=chars).symbols == ("🍉", "🍈", "🍎", "🍌")
    assert read_text("pea pin app ban", chars=chars).unknown_words == ("pea",)  # a peach or a pear


@pytest.mark.parametrize(
    ("text", "named"),
    [
        ("banana", "🍌"),
        ("банан", "🍌"),
        ("bananna", "🍌"),
        ("b", "🍌"),
        ("2", "🍌"),
        ("🍌", "🍌"),
        ("hello", "hello"),
    ],
)
def test_symbol_accepts_a_name_typo_letter_number_or_emoji(text: str, named: str) -> None:
    assert parse_symbol(text, FRUIT, VOCABULARY) == named


def test_name_shared_by_two_emojis_resolves_to_the_one_on_the_keyboard() -> None:
    assert [parse_symbol("melon", chars, VOCABULARY) for chars in (("🍎", "🍉"), ("🍈", "🍉"))] == [
        "🍉",
        "🍈",
    ]


@pytest.mark.slow
@given(
    st.lists(st.sampled_from([*FRUIT, "🐶", "👍🏽", " ", ", ", "\ufe0f"]), min_size=1, max_size=12).map(
        "".join
    )
)
def test_text_that_looks_like_a_guess_is_never_read_as_conversation(text: str) -> None:
    if looks_like_guess(text) and len(text) > 3:
        assert read_text(text).kind is not TextKind.CONVERSATION


@pytest.mark.slow
@given(st.text(max_size=300))
def test_read_classifies_any_text_without_raising(text: str) -> None:
    reading = read_text(text)
    assert reading.kind in TextKind
