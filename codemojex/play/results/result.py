"""The result of scoring one guess."""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.game.modes import Mode
from codemojex.game.scoring import Score


@dataclass(frozen=True, slots=True)
class Result:
    """A scored guess, with everything that its notice needs.

    Attributes:
        name: the player's full name, untruncated.
        chat_id, thread_id: where the result is sent.
        message_id: the message to reply to, if any.
        ordinal: the guess's position among all guesses of the game.
        number: its position among the player's guesses in the game.
        limit: the number of guesses that each player has.
        late: it was admitted after the winning guess, and does not count.
        day: the day of a daily, as YYYY-MM-DD; None in any other game.
        in_app: the guess was made in the Mini App.
    """

    id: str
    game_id: int
    player_id: int
    name: str
    chat_id: int
    thread_id: int
    message_id: int | None
    ordinal: int
    number: int
    limit: int
    mode: Mode
    symbols: str
    score: Score
    late: bool
    day: str | None
    in_app: bool = False
