"""The data of each kind of notice, as this release writes it. It is stored as JSON.

An earlier release may have written the row, so read any field that it lacked with ``get``. Add fields, but never rename
one or change its meaning.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NotRequired, TypedDict

Markup = Mapping[str, Any] | None


class Empty(TypedDict):
    """The payload of a notice that needs no data besides its kind."""


class Replacing(TypedDict):
    """A notice that may replace an earlier message, whose id is in ``edits``."""

    edits: NotRequired[int | None]


class Text(Replacing):
    """A reply that is already rendered as Telegram HTML."""

    text: str
    markup: NotRequired[Markup]
    silent: NotRequired[bool]


class Picture(TypedDict):
    """A shared result, with ``text`` as its caption. `outbound.pictures` draws ``card``."""

    text: str
    card: Mapping[str, Any]
    markup: Markup


class Document(TypedDict):
    """One file of a data export. ``name`` is the file's name, and ``packed`` its gzipped content in base64."""

    name: str
    packed: str
    part: int | None
    more: bool


class CardUpdate(TypedDict, total=False):
    """A request to update a card. Pending notices have these keys, so they must not be renamed.

    Attributes:
        anew: send the card as a new message instead of editing it.
        if_deleted: a member asked for this daily post, so send it again if the edit shows that it was deleted.
        last: the game is over, so this is the final update.
        page: the page of guesses to show.
        gap_s: in a draft edit, the time between the player's last two taps; see `outbound.pacing`.
    """

    anew: bool
    if_deleted: bool
    last: bool
    page: int
    gap_s: float


class GuessResult(TypedDict):
    """The feedback for a guess; see `scores.result_data`."""

    name: str
    player_id: int
    symbols: list[str]
    total: int | None
    percent: int | None
    exact: int | None
    misplaced: int | None
    best: int | None
    new_best: bool | None
    hints: int | None
    rank: int | None
    of: int | None
    number: int
    limit: int
    mode: str
    late: bool


class DelayedGuesses(TypedDict):
    """The number of guesses that are stored but cannot be scored yet."""

    guesses: int


class GameOutcome(TypedDict):
    """The fields of a game-over notice that all recipients share.

    Attributes:
        winner_number: the number that tells the winner from their namesakes in the standings, unless it is 1.
        next: another round follows.
        by_operator: the operator closed the game.
    """

    game: int
    reason: str
    winner: str | None
    winner_id: int | None
    winner_number: NotRequired[int]
    secret: list[str]
    nonce: str
    commitment: str
    mode: str
    level: str
    room: str
    day: str | None
    next: bool
    by_operator: NotRequired[bool]


class RatingChange(TypedDict, total=False):
    """The recipient's new rating and the change in it (``moved``), if the game was rated."""

    rating: int
    moved: int


class OwnResult(RatingChange):
    """The fields of a game-over notice that describe the recipient's own result.

    Attributes:
        streak: their current streak in the daily.
        next_level, easier_level: the level to suggest after a solo game; see `game.par`.
        daily_unplayed: the game was a solo game, and they have not finished today's daily.
        lost_duel: the game was a challenge in which their rival did better.
        silent: they did not finish a daily, so its ending is sent without a sound.
    """

    streak: NotRequired[int]
    next_level: NotRequired[str | None]
    easier_level: NotRequired[str | None]
    daily_unplayed: NotRequired[bool]
    lost_duel: NotRequired[bool]
    silent: NotRequired[bool]
    you_won: bool
    guesses: int
    best: int | None
    exact: int | None
    misplaced: int | None
    hints: int
    rank: int | None
    of: int


class Ending(GameOutcome, OwnResult):
    """The complete payload of a game-over notice."""


class Hint(TypedDict):
    """A hint, and how many the player has left. ``position`` is 1-based.

    ``group`` is the title of the group whose game the hint is for.
    """

    symbol: str
    position: NotRequired[int]
    number: int
    left: int
    mode: str
    in_group: bool
    group: NotRequired[str]


class Vote(Replacing):
    """The number of votes to give up, and the player who voted last.

    In a friends' room, ``voted`` says whether the recipient has voted. Nobody is named once that player is forgotten.
    """

    votes: int
    needed: int
    game: int
    name: NotRequired[str]
    player_id: NotRequired[int]
    voted: NotRequired[bool]


class Person(TypedDict):
    """The player whom a notice is about."""

    name: str
    id: int


class Joined(Person):
    """A player who has joined a friends' room.

    ``here`` is the number of members. ``awaits`` is the number at which a game starts automatically, if set.
    ``playing`` is true if the room had an open game when they joined.
    """

    here: int
    awaits: int | None
    playing: NotRequired[bool]


class Rematch(Person):
    """A rival and the result to beat, which has the fields of `DuelResult`."""

    theirs: Mapping[str, Any]


class Duel(Rematch):
    """Both results of a duel. ``score`` has the fields of `DuelScore`."""

    mine: Mapping[str, Any]
    score: Mapping[str, int]


class DailyDone(TypedDict):
    """A player's finished daily; see `puzzles.FinishedDaily`. ``now`` and ``next_at`` are Unix times."""

    day: str
    limit: int
    places: int
    guesses: Sequence[tuple[int, int]]
    cracked: bool
    streak: int
    best_streak: int
    hints: int
    number: NotRequired[int | None]  # early builds of version 0.1.0 wrote this instead of the guesses
    game: int | None
    days: str
    code: str
    players: int
    ahead: int
    kept: bool
    reminded: bool
    today: str
    now: int
    next_at: int | None


class PlaceFact(TypedDict):
    """Whether the code has a symbol at a given position. ``place`` is 1-based."""

    symbol: str
    place: int
    there: bool


class CountFact(TypedDict):
    """How many of these symbols are in the code."""

    symbols: str
    number: int


class CoachTip(Replacing):
    """The number of codes that are still possible, and one fact that is true of all of them.

    ``group`` is the title of the group whose game the tip is for.
    """

    left: int
    fact: PlaceFact | CountFact | None
    group: NotRequired[str]


class CoachAdvice(TypedDict):
    """A guess that the coach recommends; see `coaching.Advice`."""

    symbols: str
    can_win: bool
    leaves: int


class ReviewedHint(TypedDict):
    """A hint in a review. ``place`` is 1-based, or None if the hint revealed only the symbol."""

    symbol: str
    place: int | None


class ReviewedGuess(TypedDict):
    """The coach's review of one guess; see `coaching.GuessReview`."""

    symbols: str
    before: int
    after: int
    skill: int | None
    luck: int | None
    cracked: bool
    best: str | None
    out: str
    misplaced: list[list[str | int]]
    against: int | None
    advice: NotRequired[CoachAdvice]  # absent from reviews written by version 0.2.0
    hints: NotRequired[list[ReviewedHint]]  # taken since the previous guess
    hints_after: NotRequired[list[ReviewedHint]]  # taken after this guess, if it was the last
    against_hint: NotRequired[str]  # the symbol of a hint that rules out this guess


class CoachReview(Replacing):
    """The coach's review of a game."""

    guesses: list[ReviewedGuess]


class ReminderOffer(TypedDict):
    """The Unix time of the suggested reminder."""

    at: int


class Reminder(TypedDict):
    """A reminder to play the daily.

    ``now`` and ``ends_at`` are Unix times. If ``last`` is true, no more reminders are sent until the player plays.
    """

    day: NotRequired[str]
    streak: int
    now: int
    ends_at: int
    last: bool


class FriendReport(Replacing):
    """A report about a player's friends on one day; see `lifecycle.friend_reports`.

    Attributes:
        last: no more reports are sent unless the player answers this one.
        silent: it is night for the player.
        updates: the id of the day's first report, whose message this one edits.
    """

    day: str
    last: bool
    silent: NotRequired[bool]
    updates: NotRequired[str]


class Ranked(TypedDict):
    """The rating with which a player enters the leaderboard."""

    rating: int
