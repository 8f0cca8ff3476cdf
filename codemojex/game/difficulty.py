"""Puzzle difficulty: the guesses that simulated players needed.

`python -m bench.balance` generates this file, and docs/contributing/balance.md explains the results.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import Final

from codemojex.game.modes import Mode

SAMPLE_SIZE: Final = 1000

GUESS_DISTRIBUTIONS: Mapping[tuple[int, int, Mode], tuple[Sequence[int], Sequence[int]]] = MappingProxyType(
    {
        (4, 6, Mode.PEGS): (
            (4, 27, 180, 454, 199, 80, 32, 14, 7, 2, 0, 1, 0, 0, 0, 0),
            (2, 28, 166, 482, 296, 26, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0),
        ),
        (5, 8, Mode.PEGS): (
            (0, 2, 21, 146, 184, 170, 144, 110, 64, 43, 36, 24, 18, 14, 7, 6),
            (0, 4, 24, 139, 381, 359, 90, 3, 0, 0, 0, 0, 0, 0, 0, 0),
        ),
        (6, 8, Mode.PEGS): (
            (0, 2, 8, 58, 79, 88, 99, 96, 86, 61, 68, 51, 38, 34, 31, 26),
            (0, 0, 10, 49, 174, 384, 296, 79, 6, 0, 0, 0, 0, 0, 0, 0),
        ),
        (6, 12, Mode.PEGS): (
            (0, 0, 0, 3, 30, 23, 50, 97, 60, 57, 50, 40, 77, 43, 40, 33),
            (0, 0, 0, 0, 37, 217, 427, 217, 90, 13, 0, 0, 0, 0, 0, 0),
        ),
        (6, 18, Mode.PEGS): (
            (0, 0, 0, 0, 0, 7, 0, 7, 7, 20, 33, 27, 67, 40, 20, 60),
            (0, 0, 0, 0, 7, 33, 93, 273, 313, 207, 73, 0, 0, 0, 0, 0),
        ),
        (4, 6, Mode.CLASSIC): (
            (2, 36, 316, 551, 79, 12, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0),
            (3, 44, 318, 540, 93, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0),
        ),
        (5, 8, Mode.CLASSIC): (
            (0, 4, 45, 308, 204, 148, 93, 60, 56, 28, 19, 10, 4, 6, 4, 4),
            (0, 4, 44, 303, 540, 108, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0),
        ),
        (6, 8, Mode.CLASSIC): (
            (0, 1, 18, 179, 165, 132, 108, 88, 66, 52, 37, 34, 24, 20, 17, 12),
            (0, 2, 14, 184, 562, 230, 8, 0, 0, 0, 0, 0, 0, 0, 0, 0),
        ),
        (6, 12, Mode.CLASSIC): (
            (0, 0, 3, 13, 23, 30, 43, 40, 40, 40, 47, 43, 43, 50, 17, 43),
            (0, 0, 7, 10, 183, 450, 327, 23, 0, 0, 0, 0, 0, 0, 0, 0),
        ),
        (6, 18, Mode.CLASSIC): (
            (0, 0, 0, 0, 0, 0, 27, 7, 27, 0, 20, 20, 27, 27, 40, 27),
            (0, 0, 0, 0, 33, 87, 353, 393, 67, 33, 20, 13, 0, 0, 0, 0),
        ),
    }
)
"""For each (places, symbols, mode): how many of `SAMPLE_SIZE` codes are cracked on guess 1, 2, and so on.

The first row is for a careful player, who remembers the last three results. The second is for one who remembers all.
"""
