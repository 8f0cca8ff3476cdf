"""The data classes that the Mini App displays to one player. Every value is safe to send to that player.

Names are untrusted text. A `Feedback` has None in the fields that the mode hides, and in all fields until it is scored.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum

from codemojex.game.duels import DuelResult, DuelScore
from codemojex.game.hints import should_offer_hint
from codemojex.game.keyboards import Level
from codemojex.game.modes import Feedback
from codemojex.game.notes import Notes
from codemojex.play.rooms.games import EndReason, GameView


class GameKind(StrEnum):
    """The kind of a game, by who takes part. A rematch counts as a challenge, and a topic as a group."""

    SOLO = "solo"
    DAILY = "daily"
    CHALLENGE = "challenge"
    ROOM = "room"
    GROUP = "group"


@dataclass(frozen=True, slots=True)
class OwnGuess:
    """One of the player's guesses, from the chat or the app.

    Attributes:
        pending: it has no result yet. A crack is pending until its game is settled.
        late: it was admitted after the winning guess, and does not count.
    """

    id: str
    number: int
    symbols: tuple[str, ...]
    pending: bool
    late: bool
    score: Feedback


@dataclass(frozen=True, slots=True)
class FeedGuess:
    """A guess on a group's board."""

    player_id: int
    name: str
    you: bool
    symbols: tuple[str, ...]
    score: Feedback


@dataclass(frozen=True, slots=True)
class PlayerRow:
    """A player's progress in a shared game. ``score`` is that of their best guess."""

    player_id: int
    name: str
    you: bool
    guesses: int
    rank: int | None
    score: Feedback


@dataclass(frozen=True, slots=True)
class VoteCount:
    """The votes to give up a shared game, and whether the player's own is among them."""

    votes: int
    needed: int
    voted: bool


@dataclass(frozen=True, slots=True)
class Rival:
    """The opponent in a challenge or a rematch. In a rematch the opponent plays second, so ``result`` is None."""

    name: str
    result: DuelResult | None


@dataclass(frozen=True, slots=True)
class RatingChange:
    """The player's current rating, and how much this game changed it."""

    value: int
    change: int


@dataclass(frozen=True, slots=True)
class DailyResult:
    """The player's standing in a daily that they have finished.

    Attributes:
        players: how many have finished it so far.
        rank: 1 plus the number of players who did better; None if the code was not cracked.
        next_at: when the next daily opens; None if it already has.
        reminder: the player's reminder is on.
    """

    streak: int
    best_streak: int
    players: int
    rank: int | None
    next_at: datetime | None
    reminder: bool


@dataclass(frozen=True, slots=True)
class Duel:
    """Both results of a challenge, and the player's running score against that rival."""

    mine: DuelResult
    theirs: DuelResult
    score: DuelScore


@dataclass(frozen=True, slots=True)
class Ending:
    """How a game ended for the player. A daily ends for them when they finish it.

    Attributes:
        winner: the name of the player who cracked the code; None in a daily.
        par: see `par_for`; None in a group's game.
        streak: the player's current streak in the daily.
        next_level, easier_level: the level to suggest after a solo game; see `game.par`.
    """

    reason: EndReason
    won: bool
    winner: str | None
    secret: tuple[str, ...]
    rating: RatingChange | None
    daily: DailyResult | None
    duel: Duel | None
    can_review: bool
    can_share: bool
    can_rematch: bool
    par: int | None = None
    streak: int = 0
    next_level: Level | None = None
    easier_level: Level | None = None


@dataclass(frozen=True, slots=True)
class GameSnapshot:
    """A game as one player sees it.

    Attributes:
        day: the day of a daily, as YYYY-MM-DD.
        closes_at: when a game's clock runs out, or a daily's grace period ends.
        playing: the player can still guess.
        feed: the latest guesses of a group's game, oldest first.
        players: the leading players of a shared game, and the player if they take part.
        hint_positions: the 1-based position of each symbol in ``hints``; None if that hint did not reveal it.
        vote: None until a player votes to give up.
    """

    game: GameView
    kind: GameKind
    day: str | None
    closes_at: datetime | None
    playing: bool
    guesses: tuple[OwnGuess, ...]
    feed: tuple[FeedGuess, ...]
    players: tuple[PlayerRow, ...]
    hints: tuple[str, ...]
    hints_left: int
    notes: Notes
    vote: VoteCount | None
    rival: Rival | None
    ending: Ending | None
    hint_positions: tuple[int | None, ...] = ()

    @property
    def offers_hint(self) -> bool:
        """Whether to suggest a first hint; see `should_offer_hint`."""
        return (
            self.playing
            and not self.hints
            and should_offer_hint([(guess.symbols, guess.score) for guess in self.guesses])
        )


@dataclass(frozen=True, slots=True)
class RoomMember:
    """A member of a friends' room."""

    player_id: int
    name: str
    you: bool


@dataclass(frozen=True, slots=True)
class RaceResult:
    """The outcome of a room's game for one member. ``winner`` is a name, or None if nobody won."""

    game_id: int
    winner: str | None
    winner_id: int | None
    won: bool


@dataclass(frozen=True, slots=True)
class RoomSnapshot:
    """A friends' room as one of its members sees it.

    Attributes:
        owner: whether the viewing player owns the room.
        members: the current members, starting with the owner.
        game_id: the id of the room's open game, if any.
        last_race: the room's latest game, if it has ended since the viewing player joined.
    """

    id: int
    code: str
    owner: bool
    members: tuple[RoomMember, ...]
    game_id: int | None
    last_race: RaceResult | None
