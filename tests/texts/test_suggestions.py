"""Which command is suggested for a near miss."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.bot.handlers import command_table
from codemojex.game.refusals import BadOption, GameRefused, NoGame, NotASetting, UnknownArgument
from codemojex.texts import Texts
from codemojex.texts.suggestions import Suggestion
from tests.texts.makers import visible_text

TEXTS = Texts()
COMMANDS = command_table().listed()


def button(suggestion: Suggestion | None) -> str | None:
    return None if suggestion is None else suggestion[1]["inline_keyboard"][0][0]["callback_data"]


@pytest.mark.parametrize(
    ("text", "command"),
    [
        ("/stast", "/stats"),
        ("/Setings@codemojex_bot language", "/settings language"),
        ("/quit", "/giveup"),
        ("/give up", "/giveup"),
        ("/give_up", "/giveup"),
        ("/ new", "/new"),
        ("/играть сложный", "/new сложный"),
        ("/статистка", "/stats"),
        ("/nwe " + "x" * 100, "/new"),
        ("/nwe t.me/advert", "/new"),
        ("/dialy remind 20:00", "/daily remind 20:00"),
        ("Help!", "/help"),
        ("play", "/new"),
        ("I give up", "/giveup"),
        ("Сдаюсь", "/giveup"),
        ("/dance", None),
        ("/", None),
        ("hello", None),
        ("help me move the sofa", None),
    ],
)
def test_suggest_command_corrects_typos_and_synonyms(text: str, command: str | None) -> None:
    assert button(TEXTS.suggest_command(text, COMMANDS)) == command


@pytest.mark.parametrize(
    ("refusal", "text", "command"),
    [
        (BadOption("Esay"), "/new@codemojex_bot Esay food", "/new easy food"),
        (BadOption("жевотные"), "/new жевотные", "/new животные"),
        (BadOption("chess"), "/new chess", None),
        (UnknownArgument("/top", "weak", ("today", "week")), "/top Weak", "/top week"),
        (
            UnknownArgument("/daily", "remnid 21:00", ("remind 20:00",)),
            "/daily remnid 21:00",
            "/daily remind 21:00",
        ),
        (UnknownArgument("/board", "all"), "/board all", None),
        (NotASetting("langauge", ("language", "mode")), "/settings langauge ru", "/settings language ru"),
        (NotASetting(), "/settings x", None),
        (NoGame(), "/hint", None),
    ],
)
def test_suggest_fix_corrects_a_misspelled_argument(
    refusal: GameRefused, text: str, command: str | None
) -> None:
    assert button(TEXTS.suggest_fix(refusal, text)) == command


@pytest.mark.slow
@given(st.text(max_size=80))
def test_any_arguments_give_valid_markup_and_a_button_that_fits(arguments: str) -> None:
    suggestion = TEXTS.suggest_command(f"/nwe {arguments}", COMMANDS)
    assert suggestion is not None
    assert (command := button(suggestion))
    assert command in visible_text(suggestion[0])
    assert len(command.encode()) <= 64
