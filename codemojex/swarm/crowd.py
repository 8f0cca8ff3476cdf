"""Track the guesses that a load test has sent, and their latencies as the players saw them."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import Counter
from dataclasses import dataclass
from enum import StrEnum

from codemojex.swarm.setup import BotMessage, GameButtons


class GameKind(StrEnum):
    """The kind of game that a simulated player is in."""

    PRIVATE = "private"
    GROUP = "group"
    DAILY = "daily"


GuessKey = tuple[int, int] | tuple[int, int, str]
"""(chat id, message id) for a typed guess; (player id, game id, symbols) for a button or Mini App guess."""


@dataclass(slots=True)
class Guess:
    """A guess that was sent. Times are Unix seconds.

    Attributes:
        draft: the buttons that the guess was composed with. None for a typed guess or a group's shared buttons.
        answered_at: when the bot showed the result, or None if it has not yet.
        given_up: whether the guess timed out, and the player continued without its result.
    """

    symbols: str
    kind: GameKind
    sent_at: float
    draft: GameButtons | None = None
    answered_at: float | None = None
    given_up: bool = False

    def is_shown_by(self, bot_message: BotMessage) -> bool:
        """Return whether this message shows the guess as played, not merely as a draft."""
        return self.symbols in bot_message.text and (self.draft is None or bot_message.buttons != self.draft)


class Crowd(ABC):
    """The base class for a load test's simulated players. It records their guesses and latencies.

    Attributes:
        guesses: every guess sent.
        waiting: the number of guesses that have no answer yet.
        latencies: the seconds from sending each guess to seeing its result, in the order the results arrived.
    """

    def __init__(self) -> None:
        self.guesses: dict[GuessKey, Guess] = {}
        self.latencies: list[float] = []
        self.waiting = 0

    @abstractmethod
    async def follow(self) -> None:
        """Receive the bot's answers until this is cancelled."""

    @property
    def answered(self) -> int:
        """The number of guesses whose result the bot has shown."""
        return len(self.latencies)

    def by_kind(self) -> Counter[GameKind]:
        """Count the guesses sent in each kind of game."""
        return Counter(guess.kind for guess in self.guesses.values())

    def waits(self, kind: GameKind) -> list[float]:
        """Return the latencies in one kind of game, in seconds."""
        guess_times = [
            (guess.sent_at, guess.answered_at) for guess in self.guesses.values() if guess.kind is kind
        ]
        return [shown_at - sent_at for sent_at, shown_at in guess_times if shown_at is not None]
