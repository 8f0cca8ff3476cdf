"""Every message, in every language and with any player name, is valid HTML within Telegram's limits."""

from __future__ import annotations

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from codemojex.bot.handlers import command_table
from codemojex.local.telegram.entities import add_command_entities, parse_html
from codemojex.play.people.languages import LANGUAGES
from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS
from codemojex.texts import Texts, texts_in
from codemojex.texts.greetings import HelpTab
from codemojex.texts.language import language
from codemojex.texts.markup import fits_in_message, to_plain_text
from tests.support.catalogs import inspected, variables
from tests.support.client import half_linked_commands
from tests.texts import makers
from tests.texts.makers import visible_text
from tests.texts.refused import SAMPLE_REFUSALS
from tests.texts.samples import all_samples
from tests.texts.samples.games import PINS

pytestmark = pytest.mark.slow

MARK = "\ue005"
HOSTILE = {
    "markup": "<b>&amp;</a>" * 20,
    "ampersands": "&" * 2_000,
    "bidi": "\u202e\u2066\u2067\u2069" * 500,
    "arabic": "ليلى" * 500,
    "blank": "\u3164\u200b\u2800",
    "links": "@bob/cmd#tag$TON t.me/x a.bc" * 50,
    "fluent": "{ $n } { -brand } {name} \ue000name\ue001 %s",
    "joiners": "👨\u200d" * 1_000,
    "lines": "a\n\r\u2028\u2029b\x00\x1f",
    "nothing": "",
}


@pytest.fixture(params=LANGUAGES)
def texts(request: pytest.FixtureRequest) -> Texts:
    return texts_in(request.param)


@pytest.mark.sampled(8)
@pytest.mark.parametrize("name", HOSTILE.values(), ids=HOSTILE)
def test_every_message_is_valid_html_within_telegrams_limits(texts: Texts, name: str) -> None:
    for message in all_samples(texts, name):
        assert fits_in_message(message), message
        assert visible_text(message).strip() == visible_text(message)


@pytest.mark.thorough
@given(name=st.text(max_size=200))
@settings(max_examples=10, suppress_health_check=[HealthCheck.too_slow], deadline=None)
def test_no_player_name_makes_a_message_invalid_or_too_long(name: str) -> None:
    for code in LANGUAGES:
        for message in all_samples(texts_in(code), name):
            visible_text(message)
            assert fits_in_message(message)


@given(value=st.text(min_size=1, max_size=300), n=st.integers(0, 10**6))
@settings(max_examples=50, deadline=None)
def test_every_catalog_message_shows_its_values_literally(value: str, n: int) -> None:
    for code in LANGUAGES:
        lang = language(code)
        for key, names in variables(code).items():
            numbers = dict.fromkeys(names & inspected(code), n)
            if not (others := names - numbers.keys()):
                continue
            places = lang.say(key, **numbers, **dict.fromkeys(others, MARK)).count(MARK)

            text = visible_text(lang.say(key, **numbers, **dict.fromkeys(others, value)))

            assert text.count(value) >= places, key


def test_no_message_has_an_unfilled_placeholder() -> None:
    for code in LANGUAGES:
        for message in all_samples(texts_in(code), "Ada"):
            assert "{" not in message
            assert "\ue000" not in message


@pytest.mark.parametrize("code", LANGUAGES)
def test_a_command_with_arguments_is_never_a_link(code: str) -> None:
    """Tapping a link sends only the command's first word, so such a command belongs in ``<code>`` or on a button."""
    messages = [
        language(code).say(key, **dict.fromkeys(names, 3))
        for key, names in variables(code).items()
        if not key.startswith("terminal-")
    ]
    found = set()
    for message in [*messages, *all_samples(texts_in(code), "Ada")]:
        if "/" in message:
            text, entities = parse_html(message, lambda _: None)
            found.update(half_linked_commands(text, add_command_entities(text, entities)))

    assert found == set()


# The refusals that a tap can cause. They are shown as toasts, which Telegram limits to 200 characters.
TAP_REFUSALS = (
    "no_game",
    "game_over",
    "out_of_guesses",
    "too_fast",
    "repeated",
    "already_solved",
    "day_over",
)
TAP_REFUSALS += ("not_six", "not_filling", "not_on_keyboard", "stale_draft", "admins_only", "not_a_setting")
TAP_REFUSALS += ("no_such_game", "not_your_game")


def test_toasts_fit_telegrams_limit_of_200_characters(texts: Texts) -> None:
    refused = [texts.refused(refusal) for refusal in SAMPLE_REFUSALS if refusal.reason in TAP_REFUSALS]
    settings = [
        texts.setting_changed(name, word) for name, each in GROUP_CHAT_SETTINGS.items() for word in each.words
    ]
    others = [*(texts.forget_cancelled(is_new_account=each) for each in (False, True)), texts.forgotten()]

    toasts = [to_plain_text(answer) for answer in [*refused, *settings, *others] if answer is not None]
    toasts += [texts.toast("🍇🍓", PINS), texts.guess_accepted(makers.SECRET)]

    assert len(toasts) >= len(TAP_REFUSALS)
    assert [answer for answer in toasts if not 0 < len(answer) <= 200] == []


def test_command_menu_has_the_same_commands_in_each_language_and_fits_telegrams_limits() -> None:
    names = command_table().listed()
    menus = {code: texts_in(code).commands(names) for code in LANGUAGES}
    assert len({tuple(name for name, _ in menu) for menu in menus.values()}) == 1
    for code, menu in menus.items():
        for name, description in menu:
            assert name.isascii()
            assert name.isalpha()
            assert name.islower()
            assert 1 <= len(description) <= 256
            assert f"/{name} – {description}" in visible_text(texts_in(code).help(HelpTab.COMMANDS, names))
