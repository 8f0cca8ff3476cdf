"""The replies to /verify, /board and /help, and the errors for an invalid secret."""

from __future__ import annotations

import dataclasses
from datetime import timedelta

import pytest

from codemojex.game.keyboards import THEMES, Level, keyboard
from codemojex.game.parsing import parse_guess
from codemojex.game.refusals import GuessRefused
from codemojex.play.views.boards import Standing
from codemojex.texts import Texts
from codemojex.texts.greetings import HelpTab
from codemojex.texts.markup import fits
from tests.texts import makers
from tests.texts.test_sentences import seen

TEXTS = Texts()


def test_verify_adds_the_full_commitment_of_the_open_game() -> None:
    finished, running = makers.game(closed=True), makers.game()

    assert TEXTS.verify(finished, running) == f"{TEXTS.verify(finished)}\n\n{TEXTS.verify(None, running)}"
    assert makers.COMMITMENT in TEXTS.verify(None, running)
    assert "/new" not in TEXTS.verify(None, running)
    assert "/new" in TEXTS.verify(None)


def test_a_board_of_thousands_is_a_few_messages_that_end_with_ones_own_place() -> None:
    # A daily puzzle in progress.
    crowd = [makers.row(f"Player {n} & Co", n, rank=n) for n in range(1, 5_001)]
    mine = Standing(480, 4_321, 5_000, 1)

    said = TEXTS.board(makers.board(makers.game(), *crowd, mine=mine), makers.NOON)

    assert len(said) <= 3
    assert all(fits(message) for message in said)
    assert "100. Player 100" in said[-1]
    assert "…and 4900 more players" in said[-1]
    assert "4321st of 5000" in said[-1]


@pytest.mark.parametrize(
    ("seconds", "said"),
    [
        (0, "⏳ 15 minutes left."),
        (1, "⏳ 15 minutes left."),
        (14 * 60, "⏳ 1 minute left."),
        (14 * 60 + 1, "⏳ Less than a minute left!"),
        (15 * 60 - 0.001, "⏳ Less than a minute left!"),
        (15 * 60, "⏰ Time's up!"),
        (16 * 60, "⏰ Time's up!"),
    ],
)
def test_the_board_of_a_game_with_a_clock_says_what_is_left_of_it(seconds: float, said: str) -> None:
    [board] = TEXTS.board(
        makers.board(makers.game(minutes=15), makers.row("Ada")), makers.NOON + timedelta(seconds=seconds)
    )

    assert said in seen(board)


def test_a_board_speaks_of_no_clock_where_none_runs() -> None:
    closed = dataclasses.replace(makers.game(closed=True), closes_at=makers.NOON + timedelta(minutes=5))
    for game in (makers.game(), closed):
        [board] = TEXTS.board(makers.board(game, makers.row("Ada")), makers.NOON)
        assert "clock" not in board
        assert "minute" not in board


@pytest.mark.parametrize(
    ("secret", "said"),
    [
        ("🍎🍌🍇", "the code must have 6 different emojis at this level, but it has 3."),
        ("abcdef<", "the code must have 6 different emojis at this level, but it has 7."),
        (" ", "the code must have 6 different emojis at this level, but it has 0."),
        ("🍎" * 300, "the code is too long"),
        ("🍎🍎🍇🍓🍒🍍", "emojis must not repeat, but 🍎 is in spots 1 and 2."),
        (
            "🐶🍌🍇🍓🍒🍍",
            "🐶 (spot 1) is not in the fruit theme at level normal; choose from 🍎 🍌 🍇 🍓 🍒 🍍 🍋 🍉.",
        ),
        ("🐶🍌🍇🍓🍒&", "🐶 (spot 1), & (spot 6) are not in the fruit theme at level normal; choose from"),
    ],
)
def test_a_secret_that_cannot_be_one_is_refused_in_one_plain_sentence(secret: str, said: str) -> None:
    board = keyboard("fruit", Level.NORMAL)

    with pytest.raises(GuessRefused) as refusal:
        parse_guess(secret, board)

    assert TEXTS.bad_secret(refusal.value, board).startswith(said)


def test_help_names_every_theme_and_the_minutes_a_game_may_take() -> None:
    said = seen(TEXTS.help(HelpTab.LEVELS))

    assert f"Themes: {', '.join(THEMES)}\n" in said
    assert "Time limit: 1 to 1440 minutes" in said


@pytest.mark.parametrize(
    ("minutes", "said"),
    [(1, "⏳ 1 min"), (2, "⏳ 2 min"), (1_440, "⏳ 1440 min")],
)
def test_a_new_game_with_a_clock_names_its_end(minutes: int, said: str) -> None:
    timed, endless = (makers.card(makers.game(minutes=each)) for each in (minutes, None))
    assert said in seen(TEXTS.card(timed, makers.NOON).text)
    assert "⏳" not in seen(TEXTS.card(endless, makers.NOON).text)
