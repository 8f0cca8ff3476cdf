"""Decide whether a guess counts, given the state of its game and its player.

`parsing` and `pins` have already checked its symbols and length.

A player's rate limit is a token bucket driven by message timestamps. After downtime the bot receives many old messages
together, and using their arrival time would make them look like a flood.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from codemojex.game.deadlines import is_in_time, move_time
from codemojex.game.modes import Mode, feedback
from codemojex.game.refusals import (
    AlreadySolved,
    AlreadyTried,
    DayOver,
    GameOver,
    GuessRefused,
    OutOfGuesses,
    TooFast,
)

# A bucket's stored time is ignored if it is more than this far ahead of the request. Such a time came from a wrong
# clock, and would keep the bucket from refilling.
_MAX_CLOCK_SKEW = timedelta(minutes=1)


@dataclass(frozen=True, slots=True)
class RateLimit:
    """A rate limit: a burst of up to ``burst`` requests, then ``per_second`` requests a second.

    A ``per_second`` of 0 disables it.
    """

    per_second: float
    burst: int


@dataclass(frozen=True, slots=True)
class TokenBucket:
    """The stored state of a player's token bucket.

    Attributes:
        tokens: the tokens that were left at ``at``; None before the first guess.
        at: the latest message time seen, aware UTC; None before the first guess.
        warned: whether the player has been warned about the current flood.
    """

    tokens: float | None = None
    at: datetime | None = None
    warned: bool = False


@dataclass(frozen=True, slots=True)
class RateDecision:
    """The result of a rate limit check: the updated bucket, whether the request is allowed, and whether to warn."""

    bucket: TokenBucket
    allowed: bool
    should_warn: bool


def take_token(bucket: TokenBucket, at: datetime, per_second: float, burst: int) -> RateDecision:
    """Try to take a token for a request sent at ``at``. A ``per_second`` of 0 allows every request.

    A flood lasts until the bucket has refilled completely. Only its first refusal gets a warning.
    """
    if per_second <= 0:
        return RateDecision(bucket, allowed=True, should_warn=False)
    tokens, latest_at = float(burst), at
    if bucket.tokens is not None and bucket.at is not None and bucket.at - at <= _MAX_CLOCK_SKEW:
        latest_at = max(bucket.at, at)
        tokens = min(float(burst), bucket.tokens + (latest_at - bucket.at).total_seconds() * per_second)
    was_warned = bucket.warned and tokens < burst
    if tokens < 1:
        return RateDecision(
            TokenBucket(tokens, latest_at, warned=True), allowed=False, should_warn=not was_warned
        )
    return RateDecision(TokenBucket(tokens - 1, latest_at, was_warned), allowed=True, should_warn=False)


@dataclass(frozen=True, slots=True)
class GameFacts:
    """The facts about a game that are needed to decide whether to admit a guess.

    Attributes:
        open: whether the game accepts guesses.
        day: the date of a daily puzzle, YYYY-MM-DD; None for any other game.
        guess_limit: the number of guesses per player.
        closes_at: the deadline of a timed game.
    """

    open: bool
    day: str | None
    mode: Mode
    guess_limit: int
    closes_at: datetime | None = None

    def as_of(self, at: datetime) -> GameFacts:
        """Return the facts for a move at ``at``, to which the game is closed if its time was up by then."""
        return self if is_in_time(self.closes_at, at) else replace(self, open=False)

    @property
    def closed_refusal(self) -> GuessRefused | None:
        """The refusal for a guess in this game if it is closed; None while it is open."""
        if self.open:
            return None
        return GameOver() if self.day is None else DayOver(self.day)

    def check_open(self) -> None:
        """Check that the game still accepts guesses.

        Raises:
            DayOver, GameOver: the game is closed, or its time is up.
        """
        if self.closed_refusal is not None:
            raise self.closed_refusal


@dataclass(frozen=True, slots=True)
class EarlierGuess:
    """An earlier guess. ``number`` is 1-based per player; the other fields are None until the guess is scored."""

    number: int
    points: int | None = None
    exact: int | None = None
    misplaced: int | None = None


@dataclass(frozen=True, slots=True)
class AdmissionFacts:
    """The state of the game and the player when a guess arrives.

    Attributes:
        guesses: the number of guesses that the player has made in this game.
        tried: the player's first guess with the same symbols, if any.
        solved: whether the player has cracked the daily puzzle, even if that guess is not scored yet.
        bucket: the player's token bucket, which all their games share.
        rate: the rate limit for guesses.
    """

    game: GameFacts
    guesses: int
    tried: EarlierGuess | None
    solved: bool
    bucket: TokenBucket
    rate: RateLimit


@dataclass(frozen=True, slots=True)
class Guess:
    """The times at which a guess was sent and received.

    Attributes:
        at: the message's timestamp, timezone-aware.
        day: the day of the daily that it may count for; see `calendar.day_in_play`.
        received_at: the current time on the game's clock.
    """

    at: datetime
    day: str
    received_at: datetime


@dataclass(frozen=True, slots=True)
class Decision:
    """The decision to admit or refuse a guess, as returned by `judge`.

    Attributes:
        refusal: why the guess is refused; None if it is admitted.
        bucket: the player's updated token bucket, to be stored in either case.
    """

    refusal: GuessRefused | None
    bucket: TokenBucket


def judge(facts: AdmissionFacts, guess: Guess) -> Decision:
    """Decide whether to admit a guess.

    The checks run in this order: the game has ended, or its time or day was over when the guess was sent; the player
    has cracked the daily; the player has no guesses left; the rate limit is exceeded; the guess is a repeat. Only a
    guess that passes the first three checks counts against the rate limit.
    """
    game = facts.game.as_of(move_time(guess.at, guess.received_at))
    refusal = game.closed_refusal
    if refusal is None and game.day is not None:
        if guess.day != game.day:
            refusal = DayOver(game.day)
        elif facts.solved:
            refusal = AlreadySolved()
    if refusal is None and facts.guesses >= game.guess_limit:
        refusal = OutOfGuesses(game.guess_limit)
    if refusal is not None:
        return Decision(refusal, facts.bucket)
    decision = take_token(facts.bucket, guess.at, facts.rate.per_second, facts.rate.burst)
    if not decision.allowed:
        refusal = TooFast(facts.rate.per_second, decision.should_warn)
    elif facts.tried is not None:
        refusal = _refuse_repeat(facts.tried, game.mode)
    return Decision(refusal, decision.bucket)


def _refuse_repeat(earlier_guess: EarlierGuess, mode: Mode) -> AlreadyTried:
    """Refuse a repeated guess, restating the feedback that it already received."""
    visible_score = feedback(mode, earlier_guess.points, earlier_guess.exact, earlier_guess.misplaced)
    return AlreadyTried(
        earlier_guess.number, visible_score.points, visible_score.exact, visible_score.misplaced
    )
