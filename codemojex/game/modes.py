"""The table of game modes. All mode-specific behaviour is derived from it.

To add a mode, add a `Mode` member, its row in `MODES`, and its catalog messages. Its games are unrated until
``python -m bench.balance`` has measured its difficulty.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum
from functools import cached_property
from types import MappingProxyType
from typing import Final, Literal, NamedTuple

from codemojex.game.candidates import Answer, Pegs, Total
from codemojex.game.scoring import EXACT_POINTS, MISPLACED_POINTS

Field = Literal["points", "exact", "misplaced"]
"""A part of a guess's score, named after its column in the ``guesses`` table."""

NOTHING: Final[frozenset[Field]] = frozenset()
POINTS: Final[frozenset[Field]] = frozenset({"points"})
EXACT: Final[frozenset[Field]] = frozenset({"exact"})
MARKS: Final[frozenset[Field]] = frozenset({"exact", "misplaced"})


@dataclass(frozen=True, kw_only=True)
class ModeSpec:
    """The rules of a mode. Cards, boards and notices show only the fields in `reveals` or `final`.

    The shared result of a finished game is the exception: it shows the marks in every mode.

    Attributes:
        rank: the weight of each field when computing a guess's value. Players are ranked by their best guess.
        reveals: the fields shown after each guess: `NOTHING`, `POINTS`, `EXACT` or `MARKS`.
        final: further fields shown once the game is over.
    """

    rank: Mapping[Field, int]
    reveals: frozenset[Field] = NOTHING
    final: frozenset[Field] = NOTHING

    def __post_init__(self) -> None:
        if self.reveals not in (NOTHING, POINTS, EXACT, MARKS):
            raise ValueError(f"reveals must be NOTHING, POINTS, EXACT or MARKS, got {sorted(self.reveals)}")
        if not self.rank or not self.rank.keys() <= self.reveals | self.final:
            raise ValueError(f"rank must use fields that are in reveals or final, got {sorted(self.rank)}")

    @cached_property
    def live_ranking(self) -> bool:
        """Whether an open game shows its ranking. False if the order would reveal a hidden field."""
        return self.rank.keys() <= self.reveals

    @property
    def ranks_by_points(self) -> bool:
        """Whether the value of a guess, and so the cost of a hint, is expressed in points."""
        return "points" in self.rank

    @property
    def coach(self) -> type[Answer] | None:
        """The kind of feedback that the coach reasons from, or None if it cannot help in this mode."""
        return _COACH_FEEDBACK_TYPES.get(self.reveals)


_COACH_FEEDBACK_TYPES: Mapping[frozenset[Field], type[Answer]] = {MARKS: Pegs, POINTS: Total}


class Mode(StrEnum):
    """The name of a mode, as stored in the database: at most 16 characters."""

    PEGS = "pegs"
    CLASSIC = "classic"
    BLIND = "blind"

    @property
    def spec(self) -> ModeSpec:
        """The rules of this mode."""
        return MODES[self]


MODES: Mapping[Mode, ModeSpec] = MappingProxyType(
    {
        Mode.PEGS: ModeSpec(
            reveals=MARKS, final=POINTS, rank={"exact": EXACT_POINTS, "misplaced": MISPLACED_POINTS}
        ),
        Mode.CLASSIC: ModeSpec(reveals=POINTS, rank={"points": 1}),
        Mode.BLIND: ModeSpec(final=POINTS, rank={"points": 1}),
    }
)

DEFAULT_MODE: Final = Mode.PEGS


class Feedback(NamedTuple):
    """The part of a score that a player may see. Hidden fields are None."""

    points: int | None = None
    exact: int | None = None
    misplaced: int | None = None


def feedback(
    mode: Mode, points: int | None, exact: int | None, misplaced: int | None, *, over: bool = False
) -> Feedback:
    """Mask a score according to its mode. Pass ``over=True`` once the game has ended."""
    spec = MODES[mode]
    visible_fields = spec.reveals | spec.final if over else spec.reveals
    return Feedback(
        points if "points" in visible_fields else None,
        exact if "exact" in visible_fields else None,
        misplaced if "misplaced" in visible_fields else None,
    )
