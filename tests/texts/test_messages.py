"""The wording of results, endings, standings and /verify, which never reveals more than the mode allows."""

from __future__ import annotations

import asyncio
import dataclasses
import re

import pytest

from codemojex.bot.handlers import command_table
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.play.rooms.games import EndReason
from codemojex.play.views.boards import ViewerStanding
from codemojex.texts import Texts
from codemojex.texts.greetings import HelpTab
from codemojex.texts.markup import split_messages
from codemojex.texts.proof import verify_command
from codemojex.texts.results import render_points_bar
from tests.texts import makers
from tests.texts.makers import visible_text

TEXTS = Texts()
# The ways in which a solo game can end.
SOLO_END_REASONS = [cause for cause in EndReason if cause is not EndReason.DAY_OVER]


def test_a_classic_result_shows_points_percent_best_rank_and_a_bar() -> None:
    data = makers.result(total=420, percent=70, best=480, rank=2, of=5, number=4, limit=30)

    assert (
        visible_text(TEXTS.notice("result", data))
        == "🍌🍎🍇🍓🍒🍍  420/600 · 70% · best 480 · 2nd of 5\n▰▰▰▰▰▰▰▱▱▱"
    )


def test_a_first_solo_result_shows_its_points_and_the_guesses_left() -> None:
    text = visible_text(TEXTS.notice("result", makers.result()))

    assert text == "🍌🍎🍇🍓🍒🍍  560/600 · 93%\n▰▰▰▰▰▰▰▰▰▱\n11 guesses left"


def test_a_result_announces_a_new_best_or_shows_the_previous_one() -> None:
    assert "✨ best so far" in TEXTS.notice("result", makers.result(number=2, new_best=True))
    assert "best 560" in TEXTS.notice("result", makers.result(number=3, total=400, percent=67))


@pytest.mark.parametrize(
    ("number", "expected"), [(11, "1 guess left"), (12, "no guesses left"), (7, "5 guesses left")]
)
def test_result_counts_down_the_last_few_remaining_guesses(number: int, expected: str) -> None:
    assert expected in TEXTS.notice("result", makers.result(number=number))


def test_a_multiplayer_result_shows_the_guesses_left_only_when_few_remain() -> None:
    assert "left" not in TEXTS.notice("result", makers.result(of=3, number=24, limit=30))
    assert "5 guesses left" in TEXTS.notice("result", makers.result(of=3, number=25, limit=30))


def test_a_guess_without_points_has_no_rank() -> None:
    text = TEXTS.notice("result", makers.result(total=0, percent=0, best=0, rank=None, of=4, number=3))

    assert visible_text(text).startswith("🍌🍎🍇🍓🍒🍍  0/600 · 0%\n▱▱▱▱▱▱▱▱▱▱")


def test_a_correct_guess_gets_a_full_bar_and_congratulations() -> None:
    text = visible_text(TEXTS.notice("result", makers.result(total=600, percent=100, best=600, number=2)))

    assert text == "🍌🍎🍇🍓🍒🍍  600/600 · 100%\n▰▰▰▰▰▰▰▰▰▰\n🎉 That's the code!"


def test_score_bar_is_full_only_for_a_correct_guess() -> None:
    assert [render_points_bar(total, 6).count("▰") for total in (0, 20, 60, 300, 560, 600)] == [
        0,
        0,
        1,
        5,
        9,
        10,
    ]
    assert [render_points_bar(total, 4).count("▰") for total in (200, 380, 400)] == [5, 9, 10]


def test_a_pegs_result_shows_counts_but_not_positions() -> None:
    assert visible_text(TEXTS.notice("result", makers.pegs())) == "🍌🍎🍇🍓🍒🍍 🟢4 🔶1\n11 guesses left"


def test_a_blind_result_hides_scores_even_if_the_notice_contains_them() -> None:
    text = visible_text(
        TEXTS.notice("result", makers.blind(total=560, percent=93, exact=4, misplaced=2, best=560))
    )

    assert text == "🍌🍎🍇🍓🍒🍍  guess saved · 11 guesses left"


def test_a_late_guess_is_reported_as_too_late() -> None:
    assert "too late" in TEXTS.notice("late", makers.result(late=True))


@pytest.mark.parametrize(("guesses", "expected"), [(1, "your first guess"), (2, "in 2 guesses")])
def test_the_winners_ending_shows_the_number_of_guesses(guesses: int, expected: str) -> None:
    assert expected in TEXTS.notice("ended", makers.ended(guesses=guesses))


@pytest.mark.parametrize(("name", "expected"), [("<3</a>", "<3</a> cracked"), ("\u3164", "Player 5 cracked")])
def test_the_ending_for_other_players_names_the_winner(name: str, expected: str) -> None:
    text = visible_text(TEXTS.notice("ended", makers.ended(you_won=False, winner=name, best=480)))

    assert expected in text
    assert "Your best: 480/600" in text


@pytest.mark.parametrize("cause", SOLO_END_REASONS)
def test_every_ending_shows_the_code_but_not_the_nonce(cause: EndReason) -> None:
    text = visible_text(TEXTS.notice("ended", makers.ended(reason=str(cause), you_won=False, best=None)))

    assert "".join(makers.SECRET) in text
    assert makers.NONCE not in text


def test_each_end_reason_has_its_own_headline() -> None:
    heads = {
        TEXTS.notice("ended", makers.ended(reason=str(c), you_won=False)).split("\n")[0]
        for c in SOLO_END_REASONS
    }
    assert len(heads) == len(SOLO_END_REASONS)


def test_notice_raises_key_error_for_an_unknown_kind() -> None:
    with pytest.raises(KeyError):
        TEXTS.notice("riddle", {})


@pytest.mark.parametrize("learning", [True, False])
def test_a_new_game_shows_a_new_player_the_emoji_names_and_nobody_the_fingerprint(learning: bool) -> None:
    text = visible_text(TEXTS.card(makers.card(makers.game(minutes=15), learning=learning), makers.NOON).text)

    assert text.startswith("🔐 Hard level · 12 guesses left\n⏳ until 12:15 UTC\n")
    assert ("🍎 apple · 🍌 banana · 🍇 grapes" in text) == learning
    assert makers.COMMITMENT[:16] not in text


@pytest.mark.parametrize("mode", Mode)
@pytest.mark.parametrize("level", Level)
def test_no_message_about_an_open_game_contains_its_secret(mode: Mode, level: Level) -> None:
    game = makers.game(mode, level)
    board = makers.board(game, makers.row("Ada"), mine=ViewerStanding(480, 1, 1, 3))

    cards = [TEXTS.card(makers.card(game, player_id=player), makers.NOON).text for player in (5, None)]
    messages = [*cards, TEXTS.not_a_guess(game), *TEXTS.board(board, makers.NOON), *map(TEXTS.help, HelpTab)]

    text = re.sub(r"[\s·]", "", visible_text("\n".join(messages)))
    assert "".join(makers.SECRET) not in text
    assert makers.NONCE not in text


def test_verify_raises_for_an_open_game() -> None:
    with pytest.raises(ValueError, match="open game"):
        TEXTS.verify(makers.game())


@pytest.mark.slow
async def test_the_verify_command_prints_the_commitment_in_bash_and_sh() -> None:
    for shell in ("bash", "sh"):
        line = verify_command(makers.SECRET, makers.NONCE)

        ran = await asyncio.create_subprocess_exec(
            shell, "-c", line, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.PIPE
        )
        out, err = await ran.communicate()

        assert out.decode().split() == [makers.COMMITMENT, "-"], err


def test_verify_shows_the_shell_command_verbatim() -> None:
    text = visible_text(TEXTS.verify(makers.game(closed=True)))

    assert verify_command(makers.SECRET, makers.NONCE) in text
    assert makers.COMMITMENT in text
    assert "✅" in text


def test_verify_reports_a_commitment_that_does_not_match() -> None:
    forged = dataclasses.replace(makers.game(closed=True), commitment="0" * 64)

    assert "❌" in TEXTS.verify(forged)


def test_board_lists_the_players_and_the_viewers_remaining_guesses() -> None:
    rows = [
        makers.row("Ada"),
        makers.row("<3</a>", 6, rank=2, best=420, guesses=4),
        makers.row("\u3164", 5_000_001_234, rank=None, best=None, guesses=1),
    ]

    [text] = TEXTS.board(makers.board(makers.game(), *rows, mine=ViewerStanding(420, 2, 2, 4)), makers.NOON)

    assert visible_text(text) == (
        "📋 Standings\n"
        "1. Ada · 480/600 · 3 guesses\n"
        "2. <3</a> · 420/600 · 4 guesses\n"
        "– Player 1234 · 1 guess\n"
        "\n"
        "You're 2nd of 2. You have 8 guesses left."
    )


def test_long_board_is_split_between_rows_and_limited_to_100_players() -> None:
    rows = [makers.row(f"Player number {n}", n, rank=n) for n in range(1, 301)]

    parts = TEXTS.board(makers.board(makers.game(), *rows), makers.NOON)

    text = "\n".join(visible_text(part) for part in parts)
    assert len(parts) > 1
    # The standings stop at 100 rows; the reader's own rank is shown below them.
    assert all(f"\n{n}. Player number {n} · 480/600 · 3 guesses" in text for n in range(1, 101))
    assert "Player number 101" not in text
    assert "200 more" in text


def test_the_board_shows_marks_in_pegs_mode_and_no_scores_in_blind_mode() -> None:
    pegs_row = makers.row("Ada", best=None, exact=3, misplaced=2)
    blind_row = makers.row("Ada", rank=None, best=None)

    [pegs_board] = TEXTS.board(makers.board(makers.game(Mode.PEGS), pegs_row), makers.NOON)
    [blind_board] = TEXTS.board(makers.board(makers.game(Mode.BLIND), blind_row), makers.NOON)

    assert "\nAda · 3 in the right spot, 2 in the wrong spot · 3 guesses" in visible_text(pegs_board)
    assert "\nAda · 3 guesses" in visible_text(blind_board)
    assert "revealed at the end" in blind_board


def test_the_board_of_a_closed_game_names_winner_and_code() -> None:
    game = makers.game(closed=True, winner_id=5)
    [text] = TEXTS.board(makers.board(game, makers.row("Ada", best=600)), makers.NOON)

    assert "🏆 Ada · 600/600" in visible_text(text)
    assert "The code was 🍎🍌🍇🍓🍒🍍." in visible_text(text)


def test_the_command_menu_is_plain_text_within_telegrams_limits() -> None:
    names = command_table().listed()
    for name, description in TEXTS.commands(names):
        assert re.fullmatch(r"[a-z]{1,32}", name)
        assert 1 <= len(description) <= 256
        assert f"/{name} – {description}" in visible_text(TEXTS.help(HelpTab.COMMANDS, names))


def test_a_result_and_an_ending_fit_in_one_message() -> None:
    parts = split_messages(
        [TEXTS.notice("result", makers.result()), "", TEXTS.notice("ended", makers.ended())]
    )

    assert len(parts) == 1
