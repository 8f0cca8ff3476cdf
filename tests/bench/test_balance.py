"""Seeded simulated players win each level as often as intended; see docs/contributing/balance.md."""

from __future__ import annotations

import runpy
from dataclasses import replace
from itertools import pairwise

import pytest

from bench import balance
from bench.balance import CAREFUL, CARELESS, HELPED_PLAYERS, CodePool, Puzzle, count_wins_by_guess
from codemojex.game.difficulty import GUESS_DISTRIBUTIONS, SAMPLE_SIZE
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode


def win_rate(player, level, games: int) -> float:
    """Return the share of games at this level that a player wins."""
    return (
        sum(count_wins_by_guess(player, CodePool(Puzzle(level.places, level.size)), games, level.guesses))
        / games
    )


def test_careless_players_win_most_first_level_games():
    assert win_rate(CARELESS, Level.FIRST, 300) >= 0.85


def test_careful_players_win_80_to_92_percent_of_easy_games():
    assert 0.8 <= win_rate(CAREFUL, Level.EASY, 300) <= 0.92


@pytest.mark.parametrize("player", HELPED_PLAYERS, ids=lambda player: player.name)
def test_the_boards_check_lets_careless_players_win_most_easy_games(player):
    assert win_rate(player, Level.EASY, 300) > 0.5 > win_rate(CARELESS, Level.EASY, 300)


@pytest.mark.parametrize(("mode", "margin"), [(Mode.PEGS, 0.08), (Mode.CLASSIC, 0.02)])
def test_each_level_is_harder_than_the_previous_one(mode, margin):
    careful = [
        sum(GUESS_DISTRIBUTIONS[each.places, each.size, mode][0][: each.guesses]) / SAMPLE_SIZE
        for each in Level
    ]
    assert all(harder < easier - margin for easier, harder in pairwise(careful)), careful


def test_stored_difficulty_table_matches_the_simulation():
    careful, _ = GUESS_DISTRIBUTIONS[4, 6, Mode.PEGS]

    simulated = count_wins_by_guess(CAREFUL, CodePool(Puzzle(4, 6)), 400)

    assert sum(simulated[:5]) / 400 == pytest.approx(sum(careful[:5]) / SAMPLE_SIZE, abs=0.06)


def test_the_command_writes_both_files_without_an_activated_environment(tmp_path, monkeypatch):
    page, module = tmp_path / "docs/contributing/balance.md", tmp_path / "codemojex/game/difficulty.py"
    page.parent.mkdir(parents=True)
    module.parent.mkdir(parents=True)
    easiest = balance.measure(Puzzle(4, 6), 2, [*balance.PLAYERS, *HELPED_PLAYERS])
    monkeypatch.setattr(balance, "measure", lambda puzzle, *_: replace(easiest, puzzle=puzzle))
    monkeypatch.setattr(balance, "_ROOT", tmp_path)
    monkeypatch.setattr("sys.argv", ["balance"])
    monkeypatch.setenv("PATH", str(tmp_path))

    balance.main()

    assert all(f"| `{level}` |" in page.read_text("utf-8") for level in Level)
    assert runpy.run_path(module)["GUESS_DISTRIBUTIONS"].keys() == GUESS_DISTRIBUTIONS.keys()
    assert "    (4, 6, Mode.PEGS)" in module.read_text("utf-8")  # the formatter indents the rows
