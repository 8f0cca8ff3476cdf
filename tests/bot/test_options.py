"""The options of `/new`: any order, any language, each kind once, and refusals that name the invalid word."""

from __future__ import annotations

import pytest

from codemojex.bot.handlers.games import read_options
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.refusals import BadMinutes, BadOption, ConflictingOptions
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.texts.language import language, languages
from codemojex.texts.options import OPTIONS, option, option_names


def _read(words: str) -> RequestedOptions:
    return read_options(words.split())


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("", RequestedOptions()),
        ("15 animals PEGS hard", RequestedOptions(Level.HARD, Mode.PEGS, "animals", 15)),
        ("1", RequestedOptions(minutes=1)),
        ("1440", RequestedOptions(minutes=1_440)),
        ("007", RequestedOptions(minutes=7)),
        ("hard Hard сложный", RequestedOptions(level=Level.HARD)),
        ("Лёгкий очки фрукты 5", RequestedOptions(Level.EASY, Mode.CLASSIC, "fruit", 5)),
        ("marks", RequestedOptions(mode=Mode.PEGS)),
        ("фишки", RequestedOptions(mode=Mode.PEGS)),
        ("легкий ВСЛЕПУЮ", RequestedOptions(Level.EASY, Mode.BLIND)),
        ("ex po an", RequestedOptions(Level.EXPERT, Mode.CLASSIC, "animals")),
    ],
)
def test_options_are_parsed_in_any_order_and_language(words: str, expected: RequestedOptions) -> None:
    assert _read(words) == expected


def test_each_translated_name_maps_to_exactly_one_option() -> None:
    for code in languages():
        for kind, values in OPTIONS.items():
            assert [option(name) for name in option_names(language(code), kind)] == [
                (kind, each) for each in values
            ]


@pytest.mark.parametrize(
    ("words", "kind", "first", "option"),
    [
        ("easy hard", "level", "easy", "hard"),
        ("pegs easy blind", "mode", "pegs", "blind"),
        ("fruit 5 Food", "theme", "fruit", "Food"),
        ("10 20", "minutes", "10", "20"),
    ],
)
def test_conflicting_options_are_refused(words: str, kind: str, first: str, option: str) -> None:
    with pytest.raises(ConflictingOptions) as refusal:
        _read(words)
    assert (refusal.value.kind, refusal.value.first, refusal.value.option) == (kind, first, option)


@pytest.mark.parametrize(
    "number", ["0", "000", "1441", "100000", "-5", "+5", "1.5", "0,5", "00001500000", "9" * 5_000]
)
def test_invalid_time_limit_is_refused_with_the_allowed_range(number: str) -> None:
    with pytest.raises(BadMinutes) as refusal:
        _read(number)
    assert (refusal.value.minimum, refusal.value.maximum) == (1, 1_440)


@pytest.mark.parametrize("word", ["foods", "15m", "--", "½", "<b>", "e", "n"])
def test_unknown_or_ambiguous_option_is_refused(word: str) -> None:
    with pytest.raises(BadOption) as refusal:
        _read(word)
    assert type(refusal.value) is BadOption
    assert refusal.value.option == word
