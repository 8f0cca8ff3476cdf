"""Refusals of actions on a game, a room or a setting."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import ClassVar


class GameRefused(Exception):
    """Base class for refusals of anything but a guess. See `GuessRefused` for ``reason`` and ``tell``."""

    reason: ClassVar[str] = "refused"
    tell: bool = True


class GameRunning(GameRefused):
    """The room already has an open game, and can have only one at a time.

    Attributes:
        opened_at: when the open game started, aware UTC.
        wanted: the `/new` arguments for the game that was requested; None in a friends' room.
        alone: the open game is solo, so the player may replace it. A group can only queue the request as its next game.
    """

    reason = "game_running"

    def __init__(self, opened_at: datetime, wanted: str | None = None, *, alone: bool = True) -> None:
        super().__init__(f"a game has been open since {opened_at.isoformat()}")
        self.opened_at = opened_at
        self.wanted = wanted
        self.alone = alone


class NoSuchChallenge(GameRefused):
    """No challenge has this code, or its sender's data has been deleted.

    Attributes:
        code: the challenge code as typed.
    """

    reason = "no_such_challenge"

    def __init__(self, code: str) -> None:
        super().__init__(code)
        self.code = code


class NotRegistered(GameRefused):
    """The request needs a registered player and cannot register one. Usually the person has deleted their data."""

    reason = "forgotten"


class CodeKnown(GameRefused):
    """The player has already played the challenge's secret code."""

    reason = "code_known"


class NothingToShare(GameRefused):
    """The player has not finished the game that they want to share."""

    reason = "nothing_to_share"


class NothingToGiveUp(GameRefused):
    """The room has no open game."""

    reason = "nothing_to_give_up"


class NotYoursToGiveUp(GameRefused):
    """Only players who have guessed may vote to give up. Before the first guess, only the game's creator may."""

    reason = "not_yours_to_give_up"


class CannotGiveUpDaily(GameRefused):
    """The daily puzzle cannot be given up; it ends at midnight."""

    reason = "daily_not_given_up"


class VoteCounted(GameRefused):
    """The player has already voted to give up.

    Attributes:
        votes: the number of votes so far.
        needed: the number of votes that end the game.
    """

    reason = "vote_counted"

    def __init__(self, votes: int, needed: int) -> None:
        super().__init__(f"{votes} of {needed} votes")
        self.votes = votes
        self.needed = needed


class NoHintsLeft(GameRefused):
    """The player has used all their hints in this game.

    Attributes:
        limit: the number of hints per game.
    """

    reason = "no_hints_left"

    def __init__(self, limit: int) -> None:
        super().__init__(f"all {limit} used")
        self.limit = limit


class HintJustGiven(GameRefused):
    """A tap on Hint is the second half of a double tap."""

    reason = "hint_just_given"


class NothingToReview(GameRefused):
    """The coach reviews only finished games in which the player has guessed."""

    reason = "nothing_to_review"


class NotCoached(GameRefused):
    """The coach is not available while this game is open.

    Attributes:
        where: the kind of room that forbids it: ``daily``, ``link`` or ``group``.
    """

    reason = "not_coached"

    def __init__(self, where: str) -> None:
        super().__init__(f"no coaching in a {where} game")
        self.where = where


class ModeNotCoached(GameRefused):
    """The coach does not support the game's mode."""

    reason = "blind_to_coach"


class BadPosition(GameRefused):
    """The position is outside the code.

    Attributes:
        position: the position as typed, truncated. It is player input, so escape it.
        places: the last valid position; the first is 1.
    """

    reason = "bad_position"

    def __init__(self, position: object, places: int) -> None:
        super().__init__("not a position")
        self.position = str(position)[:32]
        self.places = places


class NotOneSymbol(GameRefused):
    """A pin must be exactly one symbol.

    Attributes:
        count: the number of symbols in the message.
    """

    reason = "not_one_symbol"

    def __init__(self, count: int) -> None:
        super().__init__(f"{count} symbols")
        self.count = count


class NotOnKeyboard(GameRefused):
    """The pinned or tapped symbol is not on the keyboard.

    Attributes:
        shown: the symbol, truncated. It is player input, so escape it.
    """

    reason = "not_on_keyboard"

    def __init__(self, shown: object) -> None:
        super().__init__("not on the keyboard")
        self.shown = str(shown)[:8]


class PinTaken(GameRefused):
    """The symbol is already pinned to another position.

    Attributes:
        position: the position that it is pinned to (1-based).
    """

    reason = "pin_taken"

    def __init__(self, symbol: str, position: int) -> None:
        super().__init__(f"{symbol} at {position}")
        self.symbol = symbol
        self.position = position


class StaleDraft(GameRefused):
    """The button belongs to a guess that was submitted already."""

    reason = "stale_draft"


class BadOption(GameRefused):
    """A word after ``/new`` is not a known option.

    Attributes:
        option: the word, truncated. It is player input, so escape it.
    """

    reason = "bad_option"

    def __init__(self, option: str) -> None:
        super().__init__("not an option")
        self.option = option[:32]


class ConflictingOptions(BadOption):
    """Two options of the same kind were given, such as two levels.

    Attributes:
        kind: ``level``, ``mode``, ``theme`` or ``minutes``.
        first: the earlier of the two options, truncated.
    """

    reason = "one_of_a_kind"

    def __init__(self, kind: str, first: str, option: str) -> None:
        super().__init__(option)
        self.kind = kind
        self.first = first[:32]


class BadMinutes(BadOption):
    """The time limit is out of range.

    Attributes:
        minimum, maximum: the allowed range, in minutes.
    """

    reason = "bad_minutes"

    def __init__(self, option: str, minimum: int, maximum: int) -> None:
        super().__init__(option)
        self.minimum = minimum
        self.maximum = maximum


class NoSuchRoom(GameRefused):
    """No room has the code given to `/join`.

    Attributes:
        code: the code, truncated, or empty if none was given. It is player input, so escape it.
    """

    reason = "no_such_room"

    def __init__(self, code: str) -> None:
        super().__init__("no room has this code")
        self.code = code[:32]


class LeavesRace(GameRefused):
    """The request would take the player out of a race in which they have guessed, and they have not confirmed that.

    Attributes:
        game_id: the race. A confirmation names it, so that an old one cannot apply to a later race.
    """

    reason = "leaves_race"

    def __init__(self, game_id: int) -> None:
        super().__init__(f"game {game_id} is open")
        self.game_id = game_id


class UnknownArgument(GameRefused):
    """The command does not accept this argument.

    Attributes:
        command: the command as typed, such as ``/top``, without the bot's name.
        argument: the argument, truncated. It is player input, so escape it.
        known: the arguments that the command accepts.
    """

    reason = "unknown_argument"

    def __init__(self, command: str, argument: str, known: Sequence[str] = ()) -> None:
        super().__init__("not an argument")
        self.command = command
        self.argument = argument[:32]
        self.known = tuple(known)


class Banned(GameRefused):
    """An operator has banned the player.

    Attributes:
        tell: whether to reply; true only the first time.
    """

    reason = "banned"

    def __init__(self, tell: bool) -> None:
        super().__init__("banned by an operator")
        self.tell = tell


class TooManyRequests(GameRefused):
    """The player has exceeded the rate limit for commands, taps, join codes or invalid input.

    Attributes:
        tell: whether to reply; true only for the first refusal of a flood.
        wait_s: the time until the limit allows another request.
    """

    reason = "too_much"

    def __init__(self, tell: bool, wait_s: float = 0.0) -> None:
        super().__init__("rate limit exceeded")
        self.wait_s = wait_s
        self.tell = tell


class AdminsOnly(GameRefused):
    """Only a group's admins may do this."""

    reason = "admins_only"


class OnlyAdminsStartGames(GameRefused):
    """The group's settings allow only admins to start games."""

    reason = "opened_by_admins"


class RoomNotYours(GameRefused):
    """The player does not own a friends' room, so they cannot manage its members."""

    reason = "room_not_yours"


class NotASetting(GameRefused):
    """The words after ``/settings`` are not a known setting, or not a valid value for the setting.

    Attributes:
        word: the unknown word, truncated. It is player input, so escape it.
        known: the words that are valid in its place.
    """

    reason = "not_a_setting"

    def __init__(self, word: str = "", known: Sequence[str] = ()) -> None:
        super().__init__("not a setting")
        self.word = word[:32]
        self.known = tuple(known)


class NoSuchGame(GameRefused):
    """No game has the given id."""

    reason = "no_such_game"


class NotYourGame(GameRefused):
    """The game belongs to another chat, or to a room that the player is not in."""

    reason = "not_your_game"


class PrivateOnly(GameRefused):
    """The action is not available in groups."""

    reason = "private_only"


class TopicUnknown(GameRefused):
    """A button in a forum is so old that Telegram no longer says which topic it is in.

    Attributes:
        command: the button's command, which works if it is typed. It is untrusted input, so escape it.
    """

    reason = "topic_unknown"

    def __init__(self, command: str) -> None:
        super().__init__("the button's message is inaccessible")
        self.command = command


class UnderMaintenance(GameRefused):
    """Maintenance mode is on."""

    reason = "under_maintenance"


class HintOutOfOrder(GameRefused):
    """The requested hint number skips a hint that the player has not taken yet."""

    reason = "hint_out_of_order"


class NotInRoom(GameRefused):
    """The player is not in a friends' room."""

    reason = "not_in_room"


class ReviewFailed(GameRefused):
    """The coach could not compute the review."""

    reason = "review_failed"
