"""Per-person rate limits, kept in the memory of one process.

A flood must not load the database, so nothing is stored. A restart resets the counts, and each process behind
a load balancer counts separately.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from itertools import islice

from codemojex.game.admission import Pace, Rate, step
from codemojex.game.refusals import GameRefused, GuessRefused, TooFast, TooMuch

Refusal = GuessRefused | GameRefused


class Act(StrEnum):
    """A kind of request with its own rate limit."""

    WORD = "word"
    """A command, or text that gets an answer."""
    TAP = "tap"
    """A tap on a game's keyboard, or an inline query."""
    CODE = "code"
    """An attempt at a room or challenge code, which must not be open to brute force."""
    EXPORT = "export"
    """Exporting or deleting all of a player's data."""
    COUNT = "count"
    """A question to the coach, which can take seconds of CPU time."""
    GUESS = "guess"
    """Anything that looks like a guess. This limit only protects the database; admission has a stricter one."""
    MISTAKE = "mistake"
    """A refused guess."""
    REQUEST = "request"
    """Any request to the Mini App, including a malformed one. A player reaches the limit for its action first."""


_DEFAULT_GUESS_RATE = Rate(1.0, 3)
_MAX_TRACKED = 50_000

_Key = tuple[int, Act]


def rates(per_second: float, guesses: Rate = _DEFAULT_GUESS_RATE) -> Mapping[Act, Rate]:
    """Return the limit for each kind of request. At one command a second, a million codes take almost a year.

    Args:
        per_second: the sustained rate of commands; 0 disables all limits.
        guesses: the rate at which guesses are admitted.
    """
    limits = {
        Act.WORD: Rate(per_second, 10),
        Act.TAP: Rate(per_second * 5, 30),
        Act.CODE: Rate(per_second / 30, 5),
        Act.EXPORT: Rate(per_second / 60, 3),
        Act.COUNT: Rate(per_second / 20, 5),
        Act.GUESS: Rate(guesses.per_second * 5 if per_second else 0.0, guesses.burst * 10),
        Act.MISTAKE: Rate(per_second, 10),
    }
    actions = [limits[kind] for kind in (Act.WORD, Act.TAP, Act.GUESS)]
    sustained = sum(rate.per_second for rate in actions) if all(rate.per_second for rate in actions) else 0.0
    return {**limits, Act.REQUEST: Rate(2 * sustained, 2 * sum(rate.burst for rate in actions))}


@dataclass(slots=True)
class RateCheck:
    """Tentative charges, which count only after `RateLimiter.keep`, so a retried transaction pays once."""

    rates: Mapping[Act, Rate]
    before: Mapping[_Key, Pace]
    after: dict[_Key, Pace] = field(default_factory=dict)

    def charge(self, actor: int, kinds: Iterable[Act], at: datetime) -> None:
        """Count a request that ``actor`` made at the given time.

        Raises:
            TooMuch: a limit is exceeded. Only the first refusal of a flood has ``tell`` set.
        """
        for kind in kinds:
            rate, bucket = self.rates[kind], self.after.get((actor, kind)) or self.before.get((actor, kind))
            charged = step(bucket or Pace(), at, rate.per_second, rate.burst)
            self.after[actor, kind] = charged.pace
            if not charged.allowed:
                raise TooMuch(charged.tell, (1 - (charged.pace.tokens or 0)) / rate.per_second)

    def charge_refusal(self, actor: int, kinds: Sequence[Act], at: datetime, refusal: Refusal) -> Refusal:
        """Count a refused guess as a mistake. Return the refusal to report: `TooMuch` after too many."""
        if Act.GUESS in kinds and not isinstance(refusal, TooFast):
            try:
                self.charge(actor, [Act.MISTAKE], at)
            except TooMuch as error:
                return error
        return refusal


class RateLimiter:
    """The token buckets of recently active people."""

    def __init__(self, rates: Mapping[Act, Rate]) -> None:
        self._rates = rates
        self._buckets: dict[_Key, Pace] = {}

    def begin(self) -> RateCheck:
        """Start a set of tentative charges."""
        return RateCheck(self._rates, self._buckets)

    def keep(self, check: RateCheck) -> None:
        """Apply the charges, and evict the least recently used buckets if there are too many."""
        for key, bucket in check.after.items():
            self._buckets.pop(key, None)
            self._buckets[key] = bucket
        for key in list(islice(self._buckets, max(0, len(self._buckets) - _MAX_TRACKED))):
            del self._buckets[key]
