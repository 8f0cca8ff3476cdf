"""Define each kind of notice: its payload type, and how the outbox, the audit and privacy deletion treat it.

Create a notice through its kind, so that mypy checks the data: ``kinds.TEXT.to(chat_id, {"text": "Hello"})``.
A stored notice may have a kind that is not listed here, because a newer release wrote it; see `unreadable`.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any, Generic, TypeVar

from codemojex.play.outbox import payloads
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.priority import Priority

Payload = TypeVar("Payload", bound=Mapping[str, object])


class Trait(Enum):
    """A property that affects how notices of a kind are delivered or checked."""

    MENU = auto()  # it only replies to a command or asks a question, so a button may overwrite it
    SENT_ONCE = auto()  # it is never resent, because losing it is better than repeating it
    ON_CARD = auto()  # it is delivered as part of its game's card
    REVEALS_SECRET = auto()  # it reveals the secret, so it must not exist while its game is open
    FILE = auto()  # it is sent as a file, and is not merged with other notices
    EDITED = auto()  # a later notice may replace its message, so it is not merged with other notices


@dataclass(frozen=True)
class Kind(Generic[Payload]):
    """A kind of notice.

    Attributes:
        name: the value of ``notices.kind``.
        name_fields: the fields that hold a player's name. A privacy deletion clears such a field if another field of
            the same object holds that player's id.
    """

    name: str
    payload: type[Payload]
    traits: frozenset[Trait]
    name_fields: tuple[str, ...]

    def to(
        self,
        chat_id: int,
        data: Payload,
        *,
        thread_id: int = 0,
        player_id: int | None = None,
        game_id: int | None = None,
        guess_id: str | None = None,
        reply_to: int | None = None,
        priority: Priority = Priority.REPLY,
        broadcast_id: int | None = None,
        in_app: bool = False,
    ) -> NewNotice:
        """Return a notice of this kind for a chat. See `NewNotice` for the arguments."""
        return NewNotice(
            chat_id,
            self.name,
            data,
            thread_id,
            player_id,
            game_id,
            guess_id,
            reply_to,
            priority,
            broadcast_id,
            in_app,
        )


KINDS: dict[str, Kind[Any]] = {}


def define(
    name: str, payload: type[Payload], *traits: Trait, name_fields: tuple[str, ...] = ()
) -> Kind[Payload]:
    """Add a kind to `KINDS` and return it."""
    kind = KINDS[name] = Kind(name, payload, frozenset(traits), name_fields)
    return kind


def names_with_trait(trait: Trait) -> tuple[str, ...]:
    """Return the names of the kinds that have a trait."""
    return tuple(kind.name for kind in KINDS.values() if trait in kind.traits)


def all_name_fields() -> set[str]:
    """Return the fields that hold a player's name in any kind."""
    return {field for kind in KINDS.values() for field in kind.name_fields}


TEXT = define("text", payloads.Text, Trait.MENU)
PICTURE = define("picture", payloads.Picture, Trait.FILE)
DOCUMENT = define("document", payloads.Document, Trait.FILE)
CARD = define("card", payloads.CardUpdate)

RESULT = define("result", payloads.GuessResult, Trait.ON_CARD, name_fields=("name",))
LATE = define("late", payloads.GuessResult, Trait.ON_CARD, name_fields=("name",))
SAFE = define("safe", payloads.DelayedGuesses)
HINT = define("hint", payloads.Hint)
VOTE = define("vote", payloads.Vote, Trait.MENU, name_fields=("name",))
ENDED = define("ended", payloads.Ending, Trait.REVEALS_SECRET, name_fields=("winner",))
RANKED = define("ranked", payloads.Ranked, Trait.MENU)

JOINED = define("joined", payloads.Joined, name_fields=("name",))
LEFT = define("left", payloads.Person, name_fields=("name",))
PUT_OUT = define("put_out", payloads.Empty)
DUEL = define("duel", payloads.Duel, name_fields=("name",))
REMATCH = define("rematch", payloads.Rematch, Trait.MENU, name_fields=("name",))
REMATCH_SENT = define("rematch_sent", payloads.Person, name_fields=("name",))

IN_DAILY = define("in_daily", payloads.Empty)
DAILY_DONE = define("daily_done", payloads.DailyDone)
REMIND_ASK = define("remind_ask", payloads.ReminderOffer, Trait.MENU)  # only earlier releases write it
REMINDER = define("reminder", payloads.Reminder, Trait.MENU, Trait.SENT_ONCE)
FRIEND_REPORT = define("friend_report", payloads.FriendReport, Trait.SENT_ONCE, Trait.EDITED)

COACH_HELPS = define("coach_helps", payloads.CoachTip)
COACH_REVIEWS = define("coach_reviews", payloads.CoachReview)
COACH_WAITS = define("coach_waits", payloads.Replacing)
COACH_FAILS = define("coach_fails", payloads.Empty)
