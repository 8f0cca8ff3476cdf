"""Measure game balance: simulate players of different skill on the puzzles of every level.

This takes minutes, and writes docs/contributing/balance.md and codemojex/game/difficulty.py.
"""

from __future__ import annotations

import argparse
import random
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from itertools import permutations
from math import perm
from pathlib import Path

from codemojex.game.candidates import (
    Answer,
    Candidates,
    Code,
    Pegs,
    Total,
    all_codes,
    build_table,
    filter_by_answer,
)
from codemojex.game.consistency import find_contradiction
from codemojex.game.keyboards import Level
from codemojex.game.modes import MODES, Feedback, Mode
from codemojex.game.scoring import distances, points

MAX_GUESSES = 16  # more than any level allows
ANSWER_TYPES: dict[Mode, type[Answer]] = {mode: spec.coach for mode, spec in MODES.items() if spec.coach}


@dataclass(frozen=True, slots=True)
class Puzzle:
    """A code length, a number of symbols, and the mode that determines the feedback on a guess."""

    places: int
    symbols: int
    mode: Mode = Mode.PEGS

    def answer(self, secret: Code, guess: Code) -> Answer:
        """Return the feedback on a guess."""
        offsets = distances(secret, guess)  # type: ignore[arg-type]  # the symbols are only compared
        if ANSWER_TYPES[self.mode] is Total:
            return Total(sum(points(offset) for offset in offsets))
        exact_count = offsets.count(0)
        return Pegs(exact_count, len(offsets) - offsets.count(None) - exact_count)


@dataclass(frozen=True, slots=True)
class Player:
    """A simulated player who guesses any untried code that is consistent with the answers they remember.

    Attributes:
        memory: the number of recent answers remembered. None means all, as for a player who takes notes.
        repair_memory: if set, they use the board's check. When it marks a row, they replace their draft once, with a
            code that fits that row and this many recent answers.
    """

    name: str
    memory: int | None
    repair_memory: int | None = None


PLAYERS = CARELESS, CAREFUL, PERFECT = Player("last 2", 2), Player("last 3", 3), Player("all", None)
HELPED_PLAYERS = (
    Player("Fits the marked row and the last two", 2, repair_memory=2),
    Player("Fits the marked row and the last one", 2, repair_memory=1),
)


class CodePool:
    """The codes that guesses are drawn from: all codes of a keyboard, or a sample if there are too many.

    Sampling does not change the odds: a drawn code is as likely to be the secret as when drawing from all codes.
    """

    MAX_EXHAUSTIVE, SAMPLED_CODES = 700_000, 200_000
    MIN_MATCHES = 20  # with fewer matches, the sample cannot estimate how many of all codes match

    def __init__(self, puzzle: Puzzle, seed: int = 1) -> None:
        self.puzzle, self.rng = puzzle, random.Random(f"{seed} {puzzle}")
        symbols, count = range(puzzle.symbols), perm(puzzle.symbols, puzzle.places)
        if count <= self.MAX_EXHAUSTIVE:
            self.codes = list(permutations(symbols, puzzle.places))
            self.rng.shuffle(self.codes)
        else:
            self.codes = [tuple(self.rng.sample(symbols, puzzle.places)) for _ in range(self.SAMPLED_CODES)]
        self.table, self.codes_per_sample = build_table(self.codes, puzzle.symbols), count / len(self.codes)

    def draw(self, history: Sequence[tuple[Code, Answer]], secret: Code) -> Code:
        """Return a random code that is consistent with these answers. It may be the secret."""
        candidates = self.table.all_codes
        for guess, answer in history:
            candidates = filter_by_answer(self.table, candidates, guess, answer)
        if self.codes_per_sample > 1:
            count = candidates.bit_count()
            if count < self.MIN_MATCHES:
                return _exact_candidates(self.puzzle, history).sample(1, self.rng)[0]
            if self.rng.random() * count * self.codes_per_sample < 1:
                return secret
        bits = f"{candidates:b}"[::-1]
        index = bits.find("1", self.rng.randrange(len(bits)))
        return self.codes[index if index >= 0 else bits.find("1")]


def _exact_candidates(puzzle: Puzzle, history: Sequence[tuple[Code, Answer]]) -> Candidates:
    candidates = all_codes(puzzle.symbols, puzzle.places)
    for guess, answer in history:
        candidates = candidates.after(guess, answer)
    return candidates


def play(player: Player, pool: CodePool, limit: int = MAX_GUESSES) -> int | None:
    """Play one game and return the number of guesses needed, or None if that exceeds ``limit``."""
    puzzle, rng = pool.puzzle, pool.rng
    secret = tuple(rng.sample(range(puzzle.symbols), puzzle.places))
    history: dict[Code, Answer] = {}
    candidates = all_codes(puzzle.symbols, puzzle.places)
    for number in range(1, limit + 1):
        guess = None
        while guess is None or guess in history:
            if player.memory is None:
                guess = candidates.sample(1, rng)[0]
            else:
                guess = pool.draw([*history.items()][-player.memory :], secret)
        if player.repair_memory is not None:
            guess = _repair(guess, history, player.repair_memory, pool, secret)
        if guess == secret:
            return number
        history[guess] = puzzle.answer(secret, guess)
        if player.memory is None:
            candidates = candidates.after(guess, history[guess])
    return None


def _repair(draft: Code, history: Mapping[Code, Answer], memory: int, pool: CodePool, secret: Code) -> Code:
    """Return the draft if the game's own check marks no row, and otherwise an untried code that fits that row too."""
    turns = [*history.items()]
    results = [(guess, Feedback(**asdict(answer))) for guess, answer in turns]
    contradiction = find_contradiction(draft, results)  # type: ignore[arg-type]  # the symbols are only compared
    if contradiction is None:
        return draft
    while (repaired := pool.draw([turns[contradiction.row], *turns[-memory:]], secret)) in history:
        pass
    return repaired


def count_wins_by_guess(player: Player, pool: CodePool, games: int, limit: int = MAX_GUESSES) -> list[int]:
    """Play ``games`` games and count those won on the first guess, the second, and so on up to ``limit``."""
    guess_counts = [play(player, pool, limit) for _ in range(games)]
    return [guess_counts.count(number) for number in range(1, limit + 1)]


@dataclass(frozen=True, slots=True)
class PuzzleResults:
    """The results for one puzzle. For each player, ``wins`` counts the games won on guess 1, guess 2, and so on."""

    puzzle: Puzzle
    games: int
    wins: Mapping[str, Sequence[int]]

    def win_rate(self, player: Player, guesses: int) -> float:
        """Return the share of games that a player cracked within this many guesses."""
        return sum(self.wins[player.name][:guesses]) / self.games


def measure(puzzle: Puzzle, games: int, players: Sequence[Player] = PLAYERS) -> PuzzleResults:
    """Simulate ``games`` games for each player."""
    pool = CodePool(puzzle)
    return PuzzleResults(
        puzzle, games, {player.name: count_wins_by_guess(player, pool, games) for player in players}
    )


SAMPLE_SIZE = 1_000
# Games to simulate, by keyboard size. Large keyboards get fewer games because they are slow to simulate; the precision
# is still sufficient.
_GAMES_BY_KEYBOARD_SIZE = {6: 4_000, 8: 2_000, 12: 300, 18: 150}
_TITLES = {Mode.PEGS: "Marks", Mode.CLASSIC: "Points"}
_ROOT = Path(__file__).parents[1]
_PAGE_TEMPLATE = """# Game balance

These tables show how often a player wins on each level. Each of three simulated players guesses a random untried
code that is consistent with the answers it remembers: the last two, the last three, or all of them. The player that
remembers three answers is the *careful player*, the baseline for ratings. The last column is the median number of
guesses that this player needs.

`python -m bench.balance` simulates 150 to 4,000 games per level, and generates both this page and the table that
ratings and targets use. A level's target is the careful player's mean number of guesses in a win, rounded up.

{tables}

## The daily with the board's check

These simulated players remember their last two answers, and take no hints.
When the board marks a row that their draft contradicts, they replace the draft once.
Ratings and targets assume that players do not use this check.

{helped_table}

`tests/bench/test_balance.py` keeps these rates within bounds.
"""
_MODULE_TEMPLATE = '''"""Puzzle difficulty: the guesses that simulated players needed.

`python -m bench.balance` generates this file, and docs/contributing/balance.md explains the results.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import Final

from codemojex.game.modes import Mode

SAMPLE_SIZE: Final = {of}

GUESS_DISTRIBUTIONS: Mapping[tuple[int, int, Mode], tuple[Sequence[int], Sequence[int]]] = MappingProxyType(
    {{
{rows}
    }}
)
"""For each (places, symbols, mode): how many of `SAMPLE_SIZE` codes are cracked on guess 1, 2, and so on.

The first row is for a careful player, who remembers the last three results. The second is for one who remembers all.
"""
'''


def _table(mode: Mode, results_by_puzzle: Mapping[Puzzle, PuzzleResults]) -> Iterator[str]:
    """Yield the lines of the page's table of win rates for one mode."""
    yield f"## {_TITLES[mode]} mode"
    yield ""
    yield ("| Level | Code | Guesses | " + " | ".join(player.name for player in PLAYERS) + " | Median |")
    yield "|---|---|---:|" + "---:|" * (len(PLAYERS) + 1)
    for level in Level:
        results = results_by_puzzle[Puzzle(level.places, level.size, mode)]
        shares = " | ".join(f"{results.win_rate(player, level.guesses):.0%}" for player in PLAYERS)
        median_guesses = next(
            (n for n in range(1, MAX_GUESSES + 1) if results.win_rate(CAREFUL, n) >= 0.5),
            f"over {MAX_GUESSES}",
        )
        yield f"| `{level}` | {level.places} of {level.size} | {level.guesses} | {shares} | {median_guesses} |"
    yield ""


def _helped_table(results_by_puzzle: Mapping[Puzzle, PuzzleResults]) -> Iterator[str]:
    """Simulate the players who use the board's check on the daily's levels, and yield the lines of their table."""
    puzzles = {level: Puzzle(level.places, level.size) for level in (Level.EASY, Level.NORMAL)}
    yield "| Repair | Weekday | Weekend |"
    yield "|---|---:|---:|"
    rates = [results_by_puzzle[puzzle].win_rate(CARELESS, level.guesses) for level, puzzle in puzzles.items()]
    yield "| None | {:.0%} | {:.0%} |".format(*rates)
    for player in HELPED_PLAYERS:
        rates = [
            measure(puzzle, _GAMES_BY_KEYBOARD_SIZE[level.size], [player]).win_rate(player, level.guesses)
            for level, puzzle in puzzles.items()
        ]
        yield "| {} | {:.0%} | {:.0%} |".format(player.name, *rates)


def _row(results: PuzzleResults) -> str:
    """Return a puzzle's line of the `GUESS_DISTRIBUTIONS` table in the generated difficulty.py."""
    puzzle = results.puzzle
    careful_wins, perfect_wins = (
        tuple(round(SAMPLE_SIZE * number / results.games) for number in results.wins[player.name])
        for player in (CAREFUL, PERFECT)
    )
    return f"({puzzle.places}, {puzzle.symbols}, Mode.{puzzle.mode.name}): ({careful_wins}, {perfect_wins}),"


def main() -> None:
    """Simulate every level in every mode, then write balance.md and difficulty.py."""
    argparse.ArgumentParser("python -m bench.balance", description=__doc__).parse_args()
    results_by_puzzle = {}
    for mode in ANSWER_TYPES:
        for level in Level:
            puzzle = Puzzle(level.places, level.size, mode)
            results_by_puzzle[puzzle] = measure(puzzle, _GAMES_BY_KEYBOARD_SIZE[level.size])
            print(_row(results_by_puzzle[puzzle]), flush=True)
    tables = "\n".join(line for mode in ANSWER_TYPES for line in _table(mode, results_by_puzzle)).rstrip()
    (_ROOT / "docs/contributing/balance.md").write_text(
        _PAGE_TEMPLATE.format(tables=tables, helped_table="\n".join(_helped_table(results_by_puzzle))),
        encoding="utf-8",
    )
    rows = "\n".join(map(_row, results_by_puzzle.values()))
    module = _ROOT / "codemojex/game/difficulty.py"
    module.write_text(_MODULE_TEMPLATE.format(of=SAMPLE_SIZE, rows=rows), encoding="utf-8")
    subprocess.run([sys.executable, "-m", "ruff", "format", str(module)], check=True)


if __name__ == "__main__":
    main()
