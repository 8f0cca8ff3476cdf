"""Every player may type the words of every language, so a language must not change the meaning of another's words."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from codemojex.config.locales import LANGUAGES
from codemojex.game import words
from codemojex.game.folding import fold
from codemojex.game.keyboards import THEMES
from codemojex.texts import options, symbols, times, zones
from codemojex.texts.catalog import Catalog
from codemojex.texts.language import Language, language
from codemojex.texts.markup import to_plain_text

SPANISH = """
symbol-lemon = limón
symbol-ice-cream = cono de helado
symbol-dog = apple
fillers = de la y pear
ordinary-words = fecha
option-easy = fácil
option-food = comida
option-animals = clan
daily-word-remind = recordar
daily-word-zone = zona
daily-word-morning = mañana
daily-word-night = noche
daily-word-filler = a, la, las, los, de, hora
zone-places =
    America/Bogota: Medellín, Boston
"""
CACHES = (
    options._options_by_name,
    options._options_by_prefix,
    times._keywords_by_spelling,
    zones._zones_by_place,
)


def listed(code: str, key: str) -> list[str]:
    return to_plain_text(language(code).say(key)).split(", ")


@pytest.mark.parametrize("code", LANGUAGES)
def test_every_emoji_name_is_read_as_its_emoji(code: str) -> None:
    for theme in THEMES.values():
        keyboard = [symbol.char for symbol in theme.symbols]
        for char in keyboard:
            name = to_plain_text(symbols.name(language(code), char))
            assert words.read(name, keyboard, (1,), symbols.vocabulary(code)).symbols == (char,), name


@pytest.mark.parametrize("code", ["en", "ru"])
@pytest.mark.parametrize(
    ("typed", "keyboard", "expected"),
    [
        ("mel дыня", "🍈🍑", "🍈"),
        ("rai", "🌈⚡", "🌈"),
        ("carro", "🥕🍎", "🥕"),
        ("apple e", "🍎🍌🍇🍓🍒", "🍎🍒"),
    ],
)
def test_latin_translations_do_not_change_what_other_players_type(code, typed, keyboard, expected) -> None:
    reading = words.read(typed, list(keyboard), (1, 2), symbols.vocabulary(code))
    assert (set(reading.symbols), reading.unknown_words) == (set(expected), ())


def test_nine_in_the_spanish_afternoon_is_in_the_evening() -> None:
    assert times.read_time(times.translate_keywords(["9", "de", "la", "tarde"])) == (21 * 60, [])


@pytest.mark.parametrize("code", LANGUAGES)
def test_every_option_word_selects_its_option(code: str) -> None:
    for kind, values in options.OPTIONS.items():
        for value in values:
            for word in listed(code, f"option-{value}"):
                assert [options.option(each) for each in word.split()] == [(kind, value)], word


@pytest.mark.parametrize("code", LANGUAGES)
def test_every_daily_word_is_read_as_its_keyword(code: str) -> None:
    for keyword in times.KEYWORDS:
        for word in listed(code, f"daily-word-{keyword}"):
            assert times.translate_keywords(word.split()) == ([] if keyword == "filler" else [keyword]), word


@pytest.mark.parametrize("code", LANGUAGES)
def test_every_listed_place_is_read_as_its_zone(code: str) -> None:
    for line in to_plain_text(language(code).say("zone-places")).splitlines():
        zone, _, places = line.partition(": ")
        for place in places.split(", "):
            _, *place_words = times.translate_keywords(["zone", *place.split()])
            assert zones.find(" ".join(place_words)) == zone, place


@pytest.mark.parametrize(
    ("typed", "folded"),
    [
        ("Maçã", "maca"),
        ("PIÑA", "pina"),
        ("limo\u0301n", "limon"),
        ("Ёжик", "ежик"),
        ("чай", "чай"),
        ("⚡️", "⚡️"),
    ],
)
def test_folding_drops_case_and_latin_accents(typed: str, folded: str) -> None:
    assert fold(typed) == folded


@pytest.fixture(scope="class")
def spanish() -> Iterator[Language]:
    """Replace the translations with a small Spanish one whose words conflict with English words."""
    installed = {
        "en": language("en"),
        "es": Language("es", Catalog("es", {"es.ftl": SPANISH}, language("en").catalog)),
    }
    with pytest.MonkeyPatch.context() as patch:
        for module in (options, times, zones):
            patch.setattr(module, "languages", lambda: list(installed))
            patch.setattr(module, "language", installed.__getitem__)
        for cache in CACHES:
            cache.cache_clear()
        yield installed["es"]
    for cache in CACHES:
        cache.cache_clear()


@pytest.mark.usefixtures("spanish")
class TestWithAnotherLatinLanguage:
    @pytest.mark.parametrize(
        ("typed", "keyboard", "expected"),
        [
            ("cono de helado y la limón", "🍦🍋", "🍦🍋"),
            ("LIMON, cono de helado", "🍦🍋", "🍋🍦"),
            ("apple pear", "🍎🍐🐶", "🍎🍐"),
            ("apple cat", "🐶🐱", "🐶🐱"),
        ],
    )
    def test_emoji_names(self, spanish: Language, typed: str, keyboard: str, expected: str) -> None:
        vocabulary = symbols.build_vocabulary([language("en"), spanish])
        assert words.read(typed, list(keyboard), (2,), vocabulary).symbols == tuple(expected)

    @pytest.mark.parametrize(
        ("typed", "value"), [("fácil", "easy"), ("FACIL", "easy"), ("com", "food"), ("cla", "classic")]
    )
    def test_options(self, typed: str, value: str) -> None:
        assert (options.option(typed) or ())[1:] == (value,)

    @pytest.mark.parametrize(
        ("typed", "keywords"),
        [
            ("recordar a las 8 de la noche", "remind 8 night"),
            ("recordar a la 1 de la manana", "remind 1 morning"),
            ("remind 12 a. m.", "remind 12 am"),
            ("zona La Paz", "zone La Paz"),
            ("zone LA time", "zone LA"),
            ("remind at 8 in Los Angeles", "remind 8 Los Angeles"),
            ("recordar a las 8 hora de Rio de Janeiro", "remind 8 Rio de Janeiro"),
        ],
    )
    def test_daily_words(self, typed: str, keywords: str) -> None:
        assert times.translate_keywords(typed.split()) == keywords.split()

    def test_places(self) -> None:
        assert (zones.find("medellin"), zones.find("Boston")) == ("America/Bogota", "America/New_York")

    def test_an_ordinary_word_is_not_played_as_key_letters(self, spanish: Language) -> None:
        vocabulary = symbols.build_vocabulary([language("en"), spanish])
        assert (
            words.read("fecha", list("🍎🍌🍇🍓🍒🍍🍋🍉"), (5,), vocabulary).kind
            is words.TextKind.POSSIBLE_GUESS
        )
