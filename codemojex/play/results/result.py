"""The result of scoring one guess."""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.game.modes import Mode
from codemojex.game.scoring import Score


@dataclass(frozen=True, slots=True)
class Result:
    """A scored guess with what its notice needs.

    Attributes:
        name: the player's, as Telegram tells it, uncut.
        chat_id, thread_id: where it is told.
        message_id: the message that is answered there; None where there is none.
        ordinal: nth of the game, number: nth of the player in it.
        limit: guesses each.
        late: admitted after the winning guess; does not count.
        day: of the puzzle it belongs to, YYYY-MM-DD; None in any other game.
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
