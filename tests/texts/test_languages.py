"""Each catalog has exactly the messages that the code uses, with the plural forms of its language."""

from __future__ import annotations

import ast
from pathlib import Path

import babel
import pytest
from fluent.syntax import ast as ftl

import codemojex.texts
from codemojex.bot.handlers import command_table
from codemojex.game.keyboards import THEMES
from codemojex.game.modes import Mode
from codemojex.game.tutorial import Lesson
from codemojex.miniapp.errors import STATUS_BY_REASON
from codemojex.play.people.languages import LANGUAGES
from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS, PERSONAL_SETTINGS, Setting
from codemojex.play.rooms.games import EndReason
from codemojex.play.views.leaderboards import Period
from codemojex.texts import Texts, texts_in
from codemojex.texts.contests import OFFERS
from codemojex.texts.endings import _MULTIPLAYER_REASONS
from codemojex.texts.greetings import HelpTab
from codemojex.texts.language import language
from codemojex.texts.options import OPTIONS
from codemojex.texts.refusals import NEXT_STEP_COMMANDS, REFUSAL_RENDERERS
from codemojex.texts.symbols import NAME_KEYS_BY_SYMBOL
from codemojex.texts.times import KEYWORDS
from tests.support.catalogs import nodes, referenced, variables

HERE = Path(codemojex.texts.__file__).parent
LOCALES = "codemojex/texts/locales"
ENGLISH, RUSSIAN = language("en"), language("ru")
NUMBERS = [*range(30), 101, 111, 112, 121, 1_000, 1_440, 10**6]

SETTINGS = [*PERSONAL_SETTINGS.items(), *GROUP_CHAT_SETTINGS.items()]


def value_keys(name: str, setting: Setting) -> list[str]:
    """Return the catalog keys for a setting's values. A value without a key is shown as is."""
    keys = [key for word in setting.words for key in (f"setting-{name}-{word}", f"{name}-{word}")]
    return [key for key in (*keys, f"setting-{name}-n") if ENGLISH.has_message(key)]


# Keys that the code builds at run time from a mode, an end reason, a command and so on.
COMPUTED_KEYS = {
    *(f"new-{mode}" for mode in Mode),
    *(f"card-legend-{mode}" for mode in Mode),
    *(
        f"{prefix}-{'pegs' if 'misplaced' in shown else 'exact'}"
        for prefix in ("result", "card", "board", "ended-best", "refused-already-tried")
        for shown in (mode.spec.reveals | mode.spec.final for mode in Mode)
        if "exact" in shown
    ),
    *(
        f"ended-{cause}".replace("_", "-")
        for cause in set(EndReason) - {EndReason.CRACKED, EndReason.DAY_OVER, EndReason.REPLACED}
    ),
    *(f"ended-{cause}-together".replace("_", "-") for cause in _MULTIPLAYER_REASONS),
    *(f"command-{name}" for name in command_table().listed()),
    *(key for name in command_table().listed() if ENGLISH.has_message(key := f"command-{name}.synonyms")),
    *(f"theme-{theme}" for theme in THEMES),
    *(f"mode-{mode}{part}" for mode in Mode for part in ("", ".about")),
    *(f"setting-{name}" for name, _ in SETTINGS),
    *(f"setting-{name}-about" for name, _ in SETTINGS),
    *(key for name, setting in SETTINGS for key in value_keys(name, setting)),
    *(f"contest-offer-{subject}{part}" for subject in OFFERS for part in ("", ".button")),
    *(f"top-{period}" for period in Period),
    *(f"option-{value}" for values in OPTIONS.values() for value in values),
    *(f"daily-word-{word}" for word in KEYWORDS),
    *NAME_KEYS_BY_SYMBOL.values(),
    *(f"help-tab-{tab}" for tab in HelpTab),
    *(f"step-{step}" for steps in (*NEXT_STEP_COMMANDS.values(), ("new", "daily", "help")) for step in steps),
    *(f"{key}-hinted" for key in ("daily-cracked", "ended-you-won", "ended-you-cracked", "share-cracked")),
    *(f"guide-{lesson}" for lesson in Lesson),
    *(f"refused-not-coached-{where}" for where in ("daily", "link", "group")),
    *(
        key
        for reason in (*STATUS_BY_REASON, *REFUSAL_RENDERERS)
        if ENGLISH.has_message(key := f"api-{reason}".replace("_", "-"))
    ),
    *(key for key in variables("en") if key.startswith("app-")),  # see test_miniapp.py
    *("fillers", "other-names", "ordinary-words"),  # used only to parse input
}


class KeyCollector(ast.NodeVisitor):
    """Collects all string literals in the code, and the subset that is passed directly as a catalog key."""

    def __init__(self) -> None:
        self.words: set[str] = set()
        self.keys: set[str] = set()

    def visit_Constant(self, node: ast.Constant) -> None:
        if isinstance(node.value, str):
            self.words.add(node.value)

    def visit_Call(self, node: ast.Call) -> None:
        name = getattr(node.func, "attr", getattr(node.func, "id", ""))
        if name in ("say", "_say", "_fixed_message") and node.args:
            key = node.args[0]
            branches = [key.body, key.orelse] if isinstance(key, ast.IfExp) else [key]
            self.keys |= {each.value for each in branches if isinstance(each, ast.Constant)}
        self.generic_visit(node)


def collect_keys() -> KeyCollector:
    found = KeyCollector()
    for path in (
        *HERE.glob("*.py"),
        *HERE.parent.glob("bot/handlers/*.py"),
        *HERE.parent.glob("miniapp/*.py"),
    ):
        found.visit(ast.parse(path.read_text()))
    return found


def test_every_key_in_the_code_has_an_english_message() -> None:
    keys = collect_keys().keys | COMPUTED_KEYS
    assert len(keys) > 200
    missing = sorted(keys - set(variables("en")))
    assert not missing, f"Add the messages {missing} to a file in {LOCALES}/en/, and to each other language."


@pytest.mark.slow
@pytest.mark.parametrize("code", LANGUAGES)
def test_every_message_is_used(code: str) -> None:
    unused = sorted(set(variables(code)) - collect_keys().words - COMPUTED_KEYS - referenced(code))
    assert not unused, (
        f"No code uses the messages {unused}. Remove them from {LOCALES}/{code}/. If the code builds their keys at "
        "run time, add them to COMPUTED_KEYS in tests/texts/test_languages.py instead."
    )


@pytest.mark.parametrize("code", LANGUAGES[1:])
def test_translation_is_complete(code: str) -> None:
    english, translation = variables("en"), variables(code)
    missing = sorted(english.keys() - translation.keys())
    assert not missing, (
        f"Translate the messages {missing} from {LOCALES}/en/, and add each to the file of the same name in "
        f"{LOCALES}/{code}/. A machine translation is acceptable."
    )
    expected = {key: sorted(names) for key, names in english.items() if translation[key] != names}
    assert not expected, f"In {LOCALES}/{code}/, these messages must use exactly these variables: {expected}"


@pytest.mark.parametrize("code", LANGUAGES)
def test_a_translation_uses_only_the_variables_of_the_english_message(code: str) -> None:
    english = variables("en")
    assert [key for key, names in variables(code).items() if not names <= english.get(key, names)] == []


@pytest.mark.slow
@pytest.mark.parametrize("code", LANGUAGES)
def test_every_message_can_be_formatted_with_every_number(code: str) -> None:
    lang = language(code)
    for key, names in variables(code).items():
        selects = any(nodes(lang.catalog.entries[key.partition(".")[0]], ftl.SelectExpression))
        for n in NUMBERS if selects else [1]:
            assert lang.say(key, **dict.fromkeys(names, n)).strip(), key


@pytest.mark.slow
@pytest.mark.parametrize("code", LANGUAGES)
def test_plural_forms_match_the_rules_of_each_language(code: str) -> None:
    locale = babel.Locale.parse(code)
    for key, entry in language(code).catalog.entries.items():
        for select in nodes(entry, ftl.SelectExpression):
            ordinal = (
                isinstance(select.selector, ftl.FunctionReference) and select.selector.id.name == "ORDINAL"
            )
            rule = locale.ordinal_form if ordinal else locale.plural_form
            forms = {each.key.name for each in select.variants if isinstance(each.key, ftl.Identifier)}
            assert forms & {"zero", "one", "two", "few", "many"} <= rule.tags, key


@pytest.mark.parametrize(
    ("n", "expected"),
    [
        (0, "0 guesses left"),
        (1, "1 guess left"),
        (2, "2 guesses left"),
        (11, "11 guesses left"),
        (21, "21 guesses left"),
        (101, "101 guesses left"),
        (1_440, "1440 guesses left"),
    ],
)
def test_guesses_left_use_english_plurals(n: int, expected: str) -> None:
    assert ENGLISH.say("result-left", n) == expected


@pytest.mark.parametrize(
    ("n", "expected"),
    [
        (0, "осталось 0 попыток"),
        (1, "осталась 1 попытка"),
        (2, "осталось 2 попытки"),
        (4, "осталось 4 попытки"),
        (5, "осталось 5 попыток"),
        (11, "осталось 11 попыток"),
        (12, "осталось 12 попыток"),
        (14, "осталось 14 попыток"),
        (21, "осталась 21 попытка"),
        (22, "осталось 22 попытки"),
        (25, "осталось 25 попыток"),
        (101, "осталась 101 попытка"),
        (111, "осталось 111 попыток"),
        (112, "осталось 112 попыток"),
        (1_440, "осталось 1440 попыток"),
    ],
)
def test_guesses_left_use_russian_plurals(n: int, expected: str) -> None:
    assert RUSSIAN.say("result-left", n) == expected


@pytest.mark.parametrize(
    ("key", "one", "few", "many"),
    [
        ("result-left", "попытка", "попытки", "попыток"),
        ("ended-you-won", "попытку!</b>", "попытки!</b>", "попыток!</b>"),
        ("board-guesses", "попытка", "попытки", "попыток"),
        ("card-streak", "день", "дня", "дней"),
        ("board-more", "игрок", "игрока", "игроков"),
        ("played-cracked", "попытка", "попытки", "попыток"),
        ("daily-cracked", "попытку!</b>", "попытки!</b>", "попыток!</b>"),
        ("daily-streak", "день подряд.", "дня подряд.", "дней подряд."),
        ("daily-best-streak", "день.", "дня.", "дней."),
        ("hint-left", "подсказка.", "подсказки.", "подсказок."),
    ],
)
def test_russian_nouns_agree_with_their_number(key: str, one: str, few: str, many: str) -> None:
    for n in (21, 31, 101, 121, 1_001):
        assert RUSSIAN.say(key, n).endswith(f"{n} {one}")
    for n in (2, 3, 4, 22, 34, 102):
        assert RUSSIAN.say(key, n).endswith(f"{n} {few}")
    for n in (5, 10, 11, 12, 13, 14, 20, 25, 111, 112):
        assert RUSSIAN.say(key, n).endswith(f"{n} {many}")


@pytest.mark.parametrize(
    ("n", "english", "russian"),
    [
        (1, "1st of 200", "1-е место из 200"),
        (2, "2nd of 200", "2-е место из 200"),
        (3, "3rd of 200", "3-е место из 200"),
        (4, "4th of 200", "4-е место из 200"),
        (11, "11th of 200", "11-е место из 200"),
        (12, "12th of 200", "12-е место из 200"),
        (13, "13th of 200", "13-е место из 200"),
        (21, "21st of 200", "21-е место из 200"),
        (101, "101st of 200", "101-е место из 200"),
        (112, "112th of 200", "112-е место из 200"),
    ],
)
def test_ranks_use_the_ordinals_of_each_language(n: int, english: str, russian: str) -> None:
    assert ENGLISH.say("rank", n, of=200) == english
    assert RUSSIAN.say("rank", n, of=200) == russian


def test_every_emoji_of_every_theme_has_a_name_of_its_own_in_each_language() -> None:
    symbols = [symbol for theme in THEMES.values() for symbol in theme.symbols]
    assert [ENGLISH.say(NAME_KEYS_BY_SYMBOL[symbol.char]) for symbol in symbols] == [
        symbol.name for symbol in symbols
    ]
    assert [ENGLISH.say(f"theme-{name}") for name in THEMES] == [theme.title for theme in THEMES.values()]
    for lang in map(language, LANGUAGES):
        assert len({lang.say(NAME_KEYS_BY_SYMBOL[symbol.char]) for symbol in symbols}) == len(symbols)


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("ru", "ru"),
        ("ru-RU", "ru"),
        ("RU_ru", "ru"),
        ("en-GB", "en"),
        ("uk", "en"),
        ("rup", "en"),
        ("", "en"),
        (None, "en"),
        ("../ru", "en"),
    ],
)
def test_text_lookup_resolves_a_language_tag_and_falls_back_to_english(
    code: str | None, expected: str
) -> None:
    assert texts_in(code).code == expected
    assert texts_in(code) is texts_in(expected)


def test_texts_defaults_to_english() -> None:
    assert Texts().code == "en"


def test_no_two_mixins_of_texts_define_the_same_name() -> None:
    """A mixin would silently shadow another mixin's method of the same name."""
    defined: set[str] = set()
    for topic in Texts.__bases__:
        own = {name for name in vars(topic) if not name.startswith("__")}
        assert own & defined == set()
        defined |= own
