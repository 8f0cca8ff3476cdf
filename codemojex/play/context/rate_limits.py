"""Per-person rate limits, kept in the memory of one process."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from itertools import islice

from codemojex.game.admission import Pace, Rate, step
from codemojex.game.refusals import TooMuch


class Act(StrEnum):
    """A kind of act with a pace of its own."""

    WORD = "word"
    """A command, or words that are explained."""
    TAP = "tap"
    """A button, or a letter typed after the bot's name in some chat."""
    CODE = "code"
    """The code of a room, which may be a guess at one."""
    EXPORT = "export"
    """Everything about somebody, read or erased."""
    COUNT = "count"
    """A question to the coach, which takes up to some seconds of work."""
    GUESS = "guess"
    """Whatever looks like a guess. Those that are admitted have the pace of `play.guesses`, which the database keeps;
    this one is far above it, and spares the database who does not stop."""
    MISTAKE = "mistake"
    """A guess that is none, answered with the reason."""


_GUESSES = Rate(1.0, 3)


def rates(per_second: float, guesses: Rate = _GUESSES) -> Mapping[Act, Rate]:
    """How often one person may act; ``per_second`` is for commands, 0 lifts everything.

    A million codes that nobody was given take most of a year.

    Args:
        guesses: how fast they are admitted.
    """
    return {
        Act.WORD: Rate(per_second, 10),
        Act.TAP: Rate(per_second * 5, 30),
        Act.CODE: Rate(per_second / 30, 5),
        Act.EXPORT: Rate(per_second / 60, 3),
        Act.COUNT: Rate(per_second / 20, 5),
        Act.GUESS: Rate(guesses.per_second * 5 if per_second else 0.0, guesses.burst * 10),
        Act.MISTAKE: Rate(per_second, 10),
    }


_MOST = 50_000

_Key = tuple[int, Act]


@dataclass(slots=True)
class RateCheck:
    """What a batch makes of the paces; it counts once `RateLimiter.keep` is told that the batch is committed.

    A batch that is tried again begins with another one, so nobody pays twice for what a database did.
    """

    rates: Mapping[Act, Rate]
    before: Mapping[_Key, Pace]
    after: dict[_Key, Pace] = field(default_factory=dict)

    def weigh(self, actor: int, acts: Iterable[Act], at: datetime) -> None:
        """Count what ``actor`` did ``at``, an aware UTC time.

        Raises:
            TooMuch: more than the pace allows; the first refusal of a flood is told.
        """
        for act in acts:
            rate, known = self.rates[act], self.after.get((actor, act)) or self.before.get((actor, act))
            weighed = step(known or Pace(), at, rate.per_second, rate.burst)
            self.after[actor, act] = weighed.pace
            if not weighed.allowed:
                raise TooMuch(weighed.tell)


class RateLimiter:
    """The paces of everybody who acted lately."""

    def __init__(self, rates: Mapping[Act, Rate]) -> None:
        self._rates = rates
        self._paces: dict[_Key, Pace] = {}

    def weighing(self) -> RateCheck:
        """For one try of one batch."""
        return RateCheck(self._rates, self._paces)

    def keep(self, weighing: RateCheck) -> None:
        """The batch is committed. Who has been quiet longest is forgotten where there are too many."""
        for key, pace in weighing.after.items():
            self._paces.pop(key, None)
            self._paces[key] = pace
        for key in list(islice(self._paces, max(0, len(self._paces) - _MOST))):
            del self._paces[key]
