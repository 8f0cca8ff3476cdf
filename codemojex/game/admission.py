"""Decide whether a guess counts, given the state of its game and its player.

`parsing` and `pins` have already checked its symbols and length.

A player's rate limit is a token bucket driven by message timestamps. After downtime the bot receives a backlog at once,
which must not look like a flood.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta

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

# A remembered time that is further ahead of a request came from a wrong clock, and would block every refill.
_MAX_DISORDER = timedelta(minutes=1)


@dataclass(frozen=True, slots=True)
class Rate:
    """How fast somebody may do something: ``burst`` at once, then ``per_second``; 0 lets everything pass."""

    per_second: float
    burst: int


@dataclass(frozen=True, slots=True)
class Pace:
    """What is remembered of a player's pace.

    Attributes:
        tokens: guesses they may make at once at ``at``; None before their first.
        at: the latest message time seen, aware UTC; None before their first.
        told: this flood was answered already.
    """

    tokens: float | None = None
    at: datetime | None = None
    told: bool = False


@dataclass(frozen=True, slots=True)
class Step:
    """One guess weighed: what to remember, whether it may pass, and if not whether to say so."""

    pace: Pace
    allowed: bool
    tell: bool


def step(pace: Pace, at: datetime, per_second: float, burst: int) -> Step:
    """Weigh a guess sent ``at``: ``burst`` at once, then ``per_second``; 0 lets everything pass.

    A flood lasts until the player has been quiet long enough for a full bucket; only its first refusal is
    told.
    """
    if per_second <= 0:
        return Step(pace, allowed=True, tell=False)
    tokens, latest = float(burst), at
    if pace.tokens is not None and pace.at is not None and pace.at - at <= _MAX_DISORDER:
        latest = max(pace.at, at)
        tokens = min(float(burst), pace.tokens + (latest - pace.at).total_seconds() * per_second)
    told = pace.told and tokens < burst
    if tokens < 1:
        return Step(Pace(tokens, latest, told=True), allowed=False, tell=not told)
    return Step(Pace(tokens - 1, latest, told), allowed=True, tell=False)


@dataclass(frozen=True, slots=True)
class GameFacts:
    """What is known of a game at a moment.

    Attributes:
        open: it takes guesses.
        day: of the puzzle of a day, YYYY-MM-DD; None of any other game.
        guess_limit: guesses each.
    """

    open: bool
    day: str | None
    mode: Mode
    guess_limit: int

    @property
    def over(self) -> GuessRefused | None:
        """Why it takes no guess any more; None while it does."""
        if self.open:
            return None
        return GameOver() if self.day is None else DayOver(self.day)

    def check_open(self) -> None:
        """Refuse where no guess is taken any more.

        Raises:
            DayOver, GameOver: it is closed, or its time is up.
        """
        if self.over is not None:
            raise self.over


@dataclass(frozen=True, slots=True)
class Tried:
    """An earlier guess: which of its player's it was, from 1, and what it earned; None until it is scored."""

    number: int
    points: int | None = None
    exact: int | None = None
    misplaced: int | None = None


@dataclass(frozen=True, slots=True)
class Facts:
    """What is known when a player's guess arrives.

    Attributes:
        guesses: how many they have made in this game.
        tried: the first of them that had the same symbols.
        solved: one of them has cracked the puzzle of the day, scored or not.
        pace: how fast they were so far, in all games.
        rate: how fast they may be.
    """

    game: GameFacts
    guesses: int
    tried: Tried | None
    solved: bool
    pace: Pace
    rate: Rate


@dataclass(frozen=True, slots=True)
class Guess:
    """Symbols that a player has sent.

    Attributes:
        at: the message's own time, aware.
        day: the local date of that time, YYYY-MM-DD.
    """

    at: datetime
    day: str


@dataclass(frozen=True, slots=True)
class Decision:
    """What becomes of a guess.

    Attributes:
        refusal: why it does not count; None when it is admitted.
        pace: what to remember of the player's pace, whether it is or not.
    """

    refusal: GuessRefused | None
    pace: Pace


def judge(facts: Facts, guess: Guess) -> Decision:
    """Admit a guess or refuse it, for the first reason of these.

    The game, or the puzzle's day, is over; the player has cracked the puzzle; they have no guess left; they are too
    fast; they have tried these symbols. Only a guess that reaches the last two counts for the pace.
    """
    game = facts.game
    refusal = game.over
    if refusal is None and game.day is not None:
        if guess.day != game.day:
            refusal = DayOver(game.day)
        elif facts.solved:
            refusal = AlreadySolved()
    if refusal is None and facts.guesses >= game.guess_limit:
        refusal = OutOfGuesses(game.guess_limit)
    if refusal is not None:
        return Decision(refusal, facts.pace)
    paced = step(facts.pace, guess.at, facts.rate.per_second, facts.rate.burst)
    if not paced.allowed:
        refusal = TooFast(facts.rate.per_second, paced.tell)
    elif facts.tried is not None:
        refusal = _repeated(facts.tried, game.mode)
    return Decision(refusal, paced.pace)


def _repeated(tried: Tried, mode: Mode) -> AlreadyTried:
    """Refuse a repeated guess, restating the feedback that it already received."""
    shown = feedback(mode, tried.points, tried.exact, tried.misplaced)
    return AlreadyTried(tried.number, shown.points, shown.exact, shown.misplaced)
