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

from codemojex.game.admission import RateLimit, TokenBucket, take_token
from codemojex.game.refusals import GameRefused, GuessRefused, TooFast, TooManyRequests

Refusal = GuessRefused | GameRefused


class RateLimitKind(StrEnum):
    """A kind of request with its own rate limit."""

    COMMAND = "word"
    """A command, or text that gets an answer."""
    TAP = "tap"
    """A tap on a game's keyboard, or an inline query."""
    JOIN_CODE = "code"
    """An attempt at a room or challenge code, limited to prevent brute-force guessing."""
    EXPORT = "export"
    """Exporting or deleting all of a player's data."""
    COACH = "count"
    """A question to the coach, which can take seconds of CPU time."""
    HINT = "hint"
    """A hint, whose search takes up to a tenth of a second of CPU time."""
    GUESS = "guess"
    """Anything that looks like a guess. This limit only protects the database; admission has a stricter one."""
    MISTAKE = "mistake"
    """A refused guess."""
    REQUEST = "request"
    """Any request to the Mini App, including a malformed one. Normal use hits a per-action limit first."""


_DEFAULT_GUESS_RATE = RateLimit(1.0, 3)
_MAX_TRACKED_BUCKETS = 50_000

_Key = tuple[int, RateLimitKind]


def rates(per_second: float, guesses: RateLimit = _DEFAULT_GUESS_RATE) -> Mapping[RateLimitKind, RateLimit]:
    """Return the limit for each kind of request.

    At one command a second, the join code limit makes trying a million codes take almost a year.

    Args:
        per_second: the sustained rate of commands; 0 disables all limits.
        guesses: the rate at which guesses are admitted.
    """
    limits = {
        RateLimitKind.COMMAND: RateLimit(per_second, 10),
        RateLimitKind.TAP: RateLimit(per_second * 5, 30),
        RateLimitKind.JOIN_CODE: RateLimit(per_second / 30, 5),
        RateLimitKind.EXPORT: RateLimit(per_second / 60, 3),
        RateLimitKind.COACH: RateLimit(per_second / 20, 5),
        RateLimitKind.HINT: RateLimit(per_second / 20, 6),
        RateLimitKind.GUESS: RateLimit(guesses.per_second * 5 if per_second else 0.0, guesses.burst * 10),
        RateLimitKind.MISTAKE: RateLimit(per_second, 10),
    }
    actions = [limits[kind] for kind in (RateLimitKind.COMMAND, RateLimitKind.TAP, RateLimitKind.GUESS)]
    total_per_second = (
        sum(rate.per_second for rate in actions) if all(rate.per_second for rate in actions) else 0.0
    )
    return {
        **limits,
        RateLimitKind.REQUEST: RateLimit(2 * total_per_second, 2 * sum(rate.burst for rate in actions)),
    }


@dataclass(slots=True)
class RateCheck:
    """Rate limit charges that are not yet applied.

    They count only after `RateLimiter.commit`, so a retried transaction is charged once.
    """

    rates: Mapping[RateLimitKind, RateLimit]
    committed_buckets: Mapping[_Key, TokenBucket]
    pending_buckets: dict[_Key, TokenBucket] = field(default_factory=dict)

    def charge(self, actor: int, kinds: Iterable[RateLimitKind], at: datetime) -> None:
        """Count a request that ``actor`` made at the given time.

        Raises:
            TooManyRequests: a limit is exceeded. Only the first refusal of a flood has ``tell`` set.
        """
        for kind in kinds:
            rate, bucket = (
                self.rates[kind],
                self.pending_buckets.get((actor, kind)) or self.committed_buckets.get((actor, kind)),
            )
            result = take_token(bucket or TokenBucket(), at, rate.per_second, rate.burst)
            self.pending_buckets[actor, kind] = result.bucket
            if not result.allowed:
                raise TooManyRequests(result.should_warn, (1 - (result.bucket.tokens or 0)) / rate.per_second)

    def charge_refusal(
        self, actor: int, kinds: Sequence[RateLimitKind], at: datetime, refusal: Refusal
    ) -> Refusal:
        """Charge a refused guess to the `MISTAKE` limit. Return ``refusal``, or `TooManyRequests` if over the limit."""
        if RateLimitKind.GUESS in kinds and not isinstance(refusal, TooFast):
            try:
                self.charge(actor, [RateLimitKind.MISTAKE], at)
            except TooManyRequests as error:
                return error
        return refusal


class RateLimiter:
    """Keeps a token bucket for each recently active person and kind of request."""

    def __init__(self, rates: Mapping[RateLimitKind, RateLimit]) -> None:
        self._rates = rates
        self._buckets: dict[_Key, TokenBucket] = {}

    def begin(self) -> RateCheck:
        """Start a set of tentative charges."""
        return RateCheck(self._rates, self._buckets)

    def commit(self, check: RateCheck) -> None:
        """Apply the charges, and evict the least recently used buckets if there are too many."""
        for key, bucket in check.pending_buckets.items():
            self._buckets.pop(key, None)
            self._buckets[key] = bucket
        for key in list(islice(self._buckets, max(0, len(self._buckets) - _MAX_TRACKED_BUCKETS))):
            del self._buckets[key]
