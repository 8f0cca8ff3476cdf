"""Refusals of guesses. A refused guess uses no attempt and is not stored."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar


class GuessRefused(Exception):
    """Base class for refusals of a guess.

    Attributes:
        reason: a stable identifier that clients and catalogs may rely on.
        tell: whether to reply. False if the player has already been warned about the same flood.
    """

    reason: ClassVar[str] = "refused"
    tell: bool = True


class WrongLength(GuessRefused):
    """The guess does not have as many symbols as the code.

    Attributes:
        count: the number of symbols sent; None if the message was too long to parse.
        places: the length of the code.
    """

    reason = "not_six"  # a stable identifier from when every code had six symbols

    def __init__(self, count: int | None, places: int) -> None:
        super().__init__(f"{count} of {places} symbols" if count is not None else "too long to parse")
        self.count = count
        self.places = places


class Empty(WrongLength):
    """The guess contains only whitespace and invisible characters."""

    reason = "empty"

    def __init__(self, places: int) -> None:
        super().__init__(0, places)


class TooLong(WrongLength):
    """The message is too long to be a guess, and was not parsed.

    Attributes:
        length: the message's length in code points.
        limit: the maximum length in code points.
    """

    reason = "too_long"

    def __init__(self, length: int, limit: int, places: int) -> None:
        super().__init__(None, places)
        self.length = length
        self.limit = limit


class NotAName(GuessRefused):
    """A guess typed as names contains words that name no symbol.

    Attributes:
        words: the unknown words, truncated. They are player input, so escape them.
        suggestion: the guess that results from correcting the words as typos, if any.
    """

    reason = "not_a_name"

    def __init__(self, words: Sequence[str], suggestion: Sequence[str] = ()) -> None:
        super().__init__(f"{len(words)} unknown words")
        self.suggestion = tuple(suggestion)
        self.words = tuple(word[:32] for word in words[:6])


class Unknown(GuessRefused):
    """The guess contains symbols that are not on the keyboard.

    Attributes:
        found: one or more pairs of a 1-based position and the truncated symbol at that position, in order.
    """

    reason = "unknown"

    def __init__(self, found: tuple[tuple[int, str], ...]) -> None:
        super().__init__(f"unknown symbols at {', '.join(str(position) for position, _ in found)}")
        self.found = found

    @property
    def position(self) -> int:
        """The 1-based position of the first unknown symbol."""
        return self.found[0][0]

    @property
    def shown(self) -> str:
        """The first unknown symbol, truncated. It is player input, so escape it."""
        return self.found[0][1]


class Repeated(GuessRefused):
    """A symbol appears twice in the guess.

    Attributes:
        position: the 1-based position of the repeat.
        first: the 1-based position of the first occurrence.
    """

    reason = "repeated"

    def __init__(self, position: int, first: int, symbol: str) -> None:
        super().__init__(f"position {position} repeats position {first}")
        self.position = position
        self.first = first
        self.symbol = symbol


class NoGame(GuessRefused):
    """The room has no open game.

    Attributes:
        daily_paused: the player has left today's daily unfinished, and can resume it.
    """

    reason = "no_game"

    def __init__(self, *, daily_paused: bool = False) -> None:
        super().__init__()
        self.daily_paused = daily_paused


class Forwarded(GuessRefused):
    """The message was forwarded, so it is another player's guess or an old one."""

    reason = "forwarded"


class GameOver(GuessRefused):
    """The game ended before the guess was admitted."""

    reason = "game_over"


class OutOfGuesses(GuessRefused):
    """The player has used all their guesses in this game.

    Attributes:
        limit: the number of guesses per player.
    """

    reason = "out_of_guesses"

    def __init__(self, limit: int) -> None:
        super().__init__(f"all {limit} used")
        self.limit = limit


class AlreadyTried(GuessRefused):
    """The player has already made the same guess in this game.

    The score fields are None if the mode hides them, or if the earlier guess is not scored yet.

    Attributes:
        number: the 1-based number of the earlier guess.
        total: its points.
        exact, misplaced: its marks.
    """

    reason = "already_tried"

    def __init__(
        self, number: int, total: int | None = None, exact: int | None = None, misplaced: int | None = None
    ) -> None:
        super().__init__(f"same as guess {number}")
        self.number = number
        self.total = total
        self.exact = exact
        self.misplaced = misplaced


class WrongLengthWithPins(WrongLength):
    """With pins, a guess must have one symbol for every position, or one for every unpinned position.

    Attributes:
        free: the number of unpinned positions.
    """

    reason = "not_filling"

    def __init__(self, count: int, places: int, free: int) -> None:
        super().__init__(count, places)
        self.free = free


class AlreadySolved(GuessRefused):
    """The player has already cracked the daily puzzle, which stays open for the others."""

    reason = "already_solved"


class TooFast(GuessRefused):
    """The player has exceeded the rate limit for guesses.

    Attributes:
        per_second: the sustained rate that is allowed.
        tell: whether to reply; true only for the first refusal of a flood.
    """

    reason = "too_fast"

    def __init__(self, per_second: float, tell: bool) -> None:
        super().__init__(f"more than {per_second:g} guesses per second")
        self.per_second = per_second
        self.tell = tell


class NotAPlayer(GuessRefused):
    """The sender cannot play: a bot, an anonymous admin, or a user posting as a channel."""

    reason = "not_a_player"


class DayOver(GuessRefused):
    """The daily puzzle is closed, or the guess was not sent on the puzzle's day.

    Attributes:
        day: the puzzle's date, YYYY-MM-DD.
    """

    reason = "day_over"

    def __init__(self, day: str) -> None:
        super().__init__(f"{day} is over")
        self.day = day


class KeyReused(GuessRefused):
    """The idempotency key already belongs to a guess with other symbols, or in another game."""

    reason = "key_reused"
