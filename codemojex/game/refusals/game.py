"""Refusals of actions on a game, a room or a setting."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import ClassVar


class GameRefused(Exception):
    """Something about a game that cannot be done now; ``reason`` and ``tell`` as in `GuessRefused`."""

    reason: ClassVar[str] = "refused"
    tell: bool = True


class GameRunning(GameRefused):
    """A game is open in this room already; there is one at a time.

    Attributes:
        opened_at: since when, aware UTC.
        wanted: what to say after `/new` for the game that was not opened; None in a room of friends.
        alone: whoever asks plays alone, and may have it instead; in a group it can be the next one.
    """

    reason = "game_running"

    def __init__(self, opened_at: datetime, wanted: str | None = None, *, alone: bool = True) -> None:
        super().__init__(f"since {opened_at.isoformat()}")
        self.opened_at = opened_at
        self.wanted = wanted
        self.alone = alone


class NoSuchChallenge(GameRefused):
    """Nobody has passed on a code by this name, or they were forgotten.

    Attributes:
        code: what was typed.
    """

    reason = "no_such_challenge"

    def __init__(self, code: str) -> None:
        super().__init__(code)
        self.code = code


class NotRegistered(GameRefused):
    """The person is not a stored player, usually because they were forgotten, and the request starts no game."""

    reason = "forgotten"


class CodeKnown(GameRefused):
    """This player has played the code that a friend has passed on."""

    reason = "code_known"


class NothingToShare(GameRefused):
    """This player has not finished the game that is meant."""

    reason = "nothing_to_share"


class NothingToGiveUp(GameRefused):
    """No game runs in this room."""

    reason = "nothing_to_give_up"


class NotYoursToGiveUp(GameRefused):
    """Only those who have guessed vote on the end of a game; before the first guess, only who opened it."""

    reason = "not_yours_to_give_up"


class DailyNotGivenUp(GameRefused):
    """The puzzle of the day ends by itself."""

    reason = "daily_not_given_up"


class VoteCounted(GameRefused):
    """This player has voted to give up already.

    Attributes:
        votes: how many want to give up.
        needed: how many it takes.
    """

    reason = "vote_counted"

    def __init__(self, votes: int, needed: int) -> None:
        super().__init__(f"{votes} of {needed}")
        self.votes = votes
        self.needed = needed


class NoHintsLeft(GameRefused):
    """The player has had all their hints in this game.

    Attributes:
        limit: how many that is.
    """

    reason = "no_hints_left"

    def __init__(self, limit: int) -> None:
        super().__init__(f"all {limit} used")
        self.limit = limit


class NothingToReview(GameRefused):
    """The coach looks back at games that are over and in which the player has guessed; this is none."""

    reason = "nothing_to_review"


class NotCoached(GameRefused):
    """Nobody is coached in this game while it is played.

    Attributes:
        where: daily, link or group: the kind of place that says so.
    """

    reason = "not_coached"

    def __init__(self, where: str) -> None:
        super().__init__(f"in a {where}")
        self.where = where


class BlindToCoach(GameRefused):
    """The coach does not support the game's mode."""

    reason = "blind_to_coach"


class BadPosition(GameRefused):
    """A pin has a position of the code.

    Attributes:
        position: what stands there, shortened; whatever the player typed, so escape it.
        places: the last position there is; the first is 1.
    """

    reason = "bad_position"

    def __init__(self, position: object, places: int) -> None:
        super().__init__("not a position")
        self.position = str(position)[:32]
        self.places = places


class NotOneSymbol(GameRefused):
    """A pin is one symbol.

    Attributes:
        count: how many the message holds.
    """

    reason = "not_one_symbol"

    def __init__(self, count: int) -> None:
        super().__init__(f"{count} symbols")
        self.count = count


class NotOnKeyboard(GameRefused):
    """What is not on the keyboard can be neither pinned nor tapped.

    Attributes:
        shown: it, shortened; whatever the player typed, so escape it.
    """

    reason = "not_on_keyboard"

    def __init__(self, shown: object) -> None:
        super().__init__("not on the keyboard")
        self.shown = str(shown)[:8]


class PinTaken(GameRefused):
    """The symbol is pinned to another position.

    Attributes:
        symbol: the symbol.
        position: where it is, from 1.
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
    """A word after ``/new`` that means nothing here.

    Attributes:
        option: the word, shortened; whatever the player typed, so escape it.
    """

    reason = "bad_option"

    def __init__(self, option: str) -> None:
        super().__init__("not an option")
        self.option = option[:32]


class OneOfAKind(BadOption):
    """Two words of which only one fits a game: two levels, two modes, two themes or two times.

    Attributes:
        kind: level, mode, theme or minutes.
        first: the one that came first, shortened.
    """

    reason = "one_of_a_kind"

    def __init__(self, kind: str, first: str, option: str) -> None:
        super().__init__(option)
        self.kind = kind
        self.first = first[:32]


class BadMinutes(BadOption):
    """A number that is no time a game can have.

    Attributes:
        least, most: the minutes a game may have.
    """

    reason = "bad_minutes"

    def __init__(self, option: str, least: int, most: int) -> None:
        super().__init__(option)
        self.least = least
        self.most = most


class NoSuchRoom(GameRefused):
    """No room has the code after `/join`.

    Attributes:
        code: what stands there, shortened; whatever the player typed, so escape it. Empty: nothing stands there.
    """

    reason = "no_such_room"

    def __init__(self, code: str) -> None:
        super().__init__("no room has this code")
        self.code = code[:32]


class UnknownArgument(GameRefused):
    """A word after a command that takes none, or not this one.

    Attributes:
        command: as it was typed, like ``/top``, without the bot's name.
        argument: the word, shortened; whatever the player typed, so escape it.
        known: the words that the command takes.
    """

    reason = "unknown_argument"

    def __init__(self, command: str, argument: str, known: Sequence[str] = ()) -> None:
        super().__init__("not an argument")
        self.command = command
        self.argument = argument[:32]
        self.known = tuple(known)


class Banned(GameRefused):
    """An operator wants them not to play here.

    Attributes:
        tell: True the first time only.
    """

    reason = "banned"

    def __init__(self, tell: bool) -> None:
        super().__init__("banned by an operator")
        self.tell = tell


class TooMuch(GameRefused):
    """More commands, taps, codes or mistakes than one person's pace allows.

    Attributes:
        tell: True for the first refusal of a flood only; the others stay silent.
        wait_s: the time until the limit allows another request.
    """

    reason = "too_much"

    def __init__(self, tell: bool, wait_s: float = 0.0) -> None:
        super().__init__("more than one person's pace allows")
        self.wait_s = wait_s
        self.tell = tell


class AdminsOnly(GameRefused):
    """Only an admin decides for a group."""

    reason = "admins_only"


class OpenedByAdmins(GameRefused):
    """In this group only admins begin games; it has chosen so."""

    reason = "opened_by_admins"


class RoomNotYours(GameRefused):
    """Somebody else decides who is in the room, or there is none."""

    reason = "room_not_yours"


class NotASetting(GameRefused):
    """The words after ``/settings`` name no setting, or no value of it.

    Attributes:
        word: the unknown word, shortened; typed by the player, so escape it.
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


class UnderMaintenance(GameRefused):
    """Maintenance mode is on."""

    reason = "under_maintenance"


class HintOutOfOrder(GameRefused):
    """A hint was requested by a number that skips an earlier hint."""

    reason = "hint_out_of_order"


class NotInRoom(GameRefused):
    """The player is not in a friends' room."""

    reason = "not_in_room"


class ReviewFailed(GameRefused):
    """The coach could not compute the review."""

    reason = "review_failed"
