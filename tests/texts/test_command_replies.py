"""The replies to /verify, /board and /help, and the errors for an invalid secret."""

from __future__ import annotations

import dataclasses
from datetime import timedelta

import pytest

from codemojex.game.keyboards import THEMES, Level, keyboard
from codemojex.game.parsing import parse_guess
from codemojex.game.refusals import GuessRefused
from codemojex.play.views.boards import ViewerStanding
from codemojex.texts import Texts
from codemojex.texts.greetings import HelpTab
from codemojex.texts.markup import fits_in_message
from tests.texts import makers
from tests.texts.makers import visible_text

TEXTS = Texts()


def test_verify_adds_the_full_commitment_of_the_open_game() -> None:
    finished, running = makers.game(closed=True), makers.game()

    assert TEXTS.verify(finished, running) == f"{TEXTS.verify(finished)}\n\n{TEXTS.verify(None, running)}"
    assert makers.COMMITMENT in TEXTS.verify(None, running)
    assert "/new" not in TEXTS.verify(None, running)
    assert "/new" in TEXTS.verify(None)


def test_board_with_thousands_of_players_fits_three_messages_and_ends_with_the_viewers_rank() -> None:
    # A daily puzzle in progress.
    crowd = [makers.row(f"Player {n} & Co", n, rank=n) for n in range(1, 5_001)]
    mine = ViewerStanding(480, 4_321, 5_000, 1)

    messages = TEXTS.board(makers.board(makers.game(), *crowd, mine=mine), makers.NOON)

    assert len(messages) <= 3
    assert all(fits_in_message(message) for message in messages)
    assert "100. Player 100" in messages[-1]
    assert "…and 4900 more players" in messages[-1]
    assert "4321st of 5000" in messages[-1]


@pytest.mark.parametrize(
    ("seconds", "expected"),
    [
        (0, "⏳ Open until 12:15 UTC."),
        (14 * 60 + 1, "⏳ Open until 12:15 UTC."),
        (15 * 60 - 0.001, "⏳ Open until 12:15 UTC."),
        (15 * 60, "⏰ Time's up!"),
        (16 * 60, "⏰ Time's up!"),
    ],
)
def test_the_board_of_a_timed_game_shows_its_deadline(seconds: float, expected: str) -> None:
    [board] = TEXTS.board(
        makers.board(makers.game(minutes=15), makers.row("Ada")), makers.NOON + timedelta(seconds=seconds)
    )

    assert expected in visible_text(board)


def test_the_board_of_an_untimed_or_closed_game_shows_no_time() -> None:
    closed = dataclasses.replace(makers.game(closed=True), closes_at=makers.NOON + timedelta(minutes=5))
    for game in (makers.game(), closed):
        [board] = TEXTS.board(makers.board(game, makers.row("Ada")), makers.NOON)
        assert "clock" not in board
        assert "minute" not in board


@pytest.mark.parametrize(
    ("secret", "expected"),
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
def test_bad_secret_message_explains_each_invalid_secret_in_plain_text(secret: str, expected: str) -> None:
    board = keyboard("fruit", Level.NORMAL)

    with pytest.raises(GuessRefused) as refusal:
        parse_guess(secret, board)

    assert TEXTS.bad_secret(refusal.value, board).startswith(expected)


def test_help_lists_every_theme_and_the_range_of_time_limits() -> None:
    text = visible_text(TEXTS.help(HelpTab.LEVELS))

    assert f"Themes: {', '.join(THEMES)}\n" in text
    assert "Time limit: 1 to 1440 minutes" in text


@pytest.mark.parametrize(
    ("minutes", "expected"),
    [(1, "⏳ until 12:01 UTC"), (719, "⏳ until 23:59 UTC"), (1_440, "⏳ until November 30, 12:00 UTC")],
)
def test_the_card_of_a_timed_game_shows_its_deadline(minutes: int, expected: str) -> None:
    timed, endless = (makers.card(makers.game(minutes=each)) for each in (minutes, None))
    assert expected in visible_text(TEXTS.card(timed, makers.NOON).text)
    assert "⏳" not in visible_text(TEXTS.card(endless, makers.NOON).text)
