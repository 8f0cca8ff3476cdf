"""The fast path for guesses in plain text messages: finds the players and games of a whole batch in a few statements.

The fast path handles only the common case, in which all of the following hold:

- The sender's name and language match their stored row, or the sender is a new player who writes in a group.
- The sender is not in a friends' room, and has no pins (symbols that they have fixed at a position in every guess).
- The chat's title and type match its stored row.
- The guess goes to the chat's open game or to the daily puzzle.

The regular handler, `actions.guesses`, handles every other guess, one at a time.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum, auto

from sqlalchemy import Connection, bindparam, literal, select, update

from codemojex.game.keyboards import Level, restore_keyboard
from codemojex.game.parsing import check_guess
from codemojex.game.refusals import AlreadySolved, DayOver, GuessRefused, OutOfGuesses
from codemojex.play.admission.guesses import Guesses, Receipt, Source, Submission
from codemojex.play.admission.routing import GuessDestination, Intent, classify_intent, destinations
from codemojex.play.admission.senders import SenderState, senders
from codemojex.play.people.players import Person
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store.predicates import IS_OPEN
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, chats, games, players, rooms
from codemojex.store.statements import in_list


@dataclass(frozen=True, slots=True)
class PlainMessage:
    """A text-only message that is not in a forum topic.

    Attributes:
        at: the message's date, in aware UTC.
        symbols: its emojis; empty if it contains words.
    """

    person: Person
    chat: ChatRef
    message_id: int
    at: datetime
    update_id: int
    symbols: Sequence[str]
    is_reply: bool = False


class Skipped(Enum):
    """Why the fast path neither submits nor refuses a message."""

    CHATTER = auto()
    """The message is not meant for the group's game."""
    NEEDS_HANDLER = auto()
    """The message needs the regular handler."""


Reading = Submission | GuessRefused | Skipped


@dataclass(frozen=True, slots=True)
class BatchSnapshot:
    """The senders and chats of a batch of plain messages.

    Attributes:
        senders: the registered senders, by id.
        rooms: the rooms, each with its open game. The key of a chat's room is the chat id, and the key of a daily
            puzzle's room is the puzzle's date.
        tz: the DAILY_TZ time zone, which determines the day that a message belongs to.
    """

    senders: Mapping[int, SenderState] = field(default_factory=dict)
    rooms: Mapping[int | str, AnyRow] = field(default_factory=dict)
    tz: str = field(kw_only=True)

    @classmethod
    def of(cls, tx: Connection, messages: Collection[PlainMessage], tz: str) -> BatchSnapshot:
        """Read the snapshot in a constant number of statements, and lock the senders' rows."""
        if not messages:
            return cls(tz=tz)
        people = {message.person.id for message in messages}
        known_senders = senders(tx, people, lock=True)
        days = {sender.daily for sender in known_senders.values() if sender.daily is not None}
        rooms = _load_rooms(tx, {message.chat.id for message in messages}, days)
        return cls(known_senders, rooms, tz=tz)

    def read(self, message: PlainMessage) -> Reading:
        """Return the guess that a message submits, or the reason why the fast path refuses or skips it."""
        person, chat = message.person, message.chat
        is_private, sender = chat.id > 0, self.senders.get(person.id, _UNKNOWN_SENDER)
        if is_private if sender is _UNKNOWN_SENDER else not sender.qualifies_for_fast_path(person):
            return Skipped.NEEDS_HANDLER
        room = self.rooms.get(chat.id)
        # `destinations` lists the rooms that the guess could be meant for, and the fast path tries only the first. If
        # that room's game refuses the guess and another game could take it, the message goes to the regular handler,
        # which tries the next room.
        destination = destinations(sender, message.at, self.tz, private=is_private)[0]
        target = self._destination_room(destination, sender, room)
        if room is None or not _matches_stored_chat(room, chat) or target is None or target.game_id is None:
            return Skipped.NEEDS_HANDLER
        keyboard = restore_keyboard(target.theme, Level(target.level), target.keyboard)
        if (
            not is_private
            and (guess_intent := classify_intent(message.symbols, keyboard)) is not Intent.GUESS
        ):
            return Skipped.CHATTER if guess_intent is Intent.CHATTER else Skipped.NEEDS_HANDLER
        try:
            guess = "".join(check_guess(message.symbols, keyboard))
        except GuessRefused as refusal:
            return refusal if destination is GuessDestination.CHAT else Skipped.NEEDS_HANDLER
        source = Source(chat.id, message.message_id, message.at, update_id=message.update_id)
        return Submission(target.game_id, person.id, guess, source)

    def _destination_room(
        self, destination: GuessDestination, sender: SenderState, chat: AnyRow | None
    ) -> AnyRow | None:
        if destination is GuessDestination.DAILY and sender.daily is not None:
            return self.rooms.get(sender.daily)
        return chat if destination is GuessDestination.CHAT else None


def submit_plain(
    admission: Guesses,
    register: Callable[[Collection[Person]], object],
    snapshot: BatchSnapshot,
    readings: Sequence[tuple[PlainMessage, Submission | GuessRefused]],
) -> list[Receipt | GuessRefused | Skipped]:
    """Submit the guesses that `BatchSnapshot.read` returned, and update their senders' ``seen_at``.

    Args:
        register: stores the senders who join a group's game with their guess.

    Returns:
        The result for each message, in order. `Skipped.NEEDS_HANDLER` means that the daily puzzle is over for the
        sender, so the guess may be meant for another of their games.
    """
    tx, now = admission.tx, admission.now
    people = {message.person.id: message.person for message, _ in readings}
    submissions = [each for _, each in readings if isinstance(each, Submission)]
    new_ids = {each.player_id for each in submissions} - snapshot.senders.keys()
    # The new players are written before `submit_many` locks the games. To avoid deadlocks, every transaction must lock
    # players before games.
    register([people[id] for id in new_ids])
    results = admission.submit_many(submissions) if submissions else []
    # `submit_many` sets `seen_at` whenever it saves a player's rate limit state, so those players need no second
    # update.
    marked_ids: set[int] = set()
    if admission.limits.per_second > 0:
        marked_ids = {each.player_id for each in results if isinstance(each, Receipt) and not each.duplicate}
    if people.keys() - marked_ids:
        tx.execute(_MARK_SEEN, {"players": sorted(people.keys() - marked_ids), "now": now})
    outcomes = iter(
        Skipped.NEEDS_HANDLER if isinstance(each, _DAILY_FINISHED_REFUSALS) else each for each in results
    )
    return [next(outcomes) if isinstance(each, Submission) else each for _, each in readings]


_UNKNOWN_SENDER = SenderState()
# These refusals mean that the daily puzzle is over for the player, so the guess may be meant for their other game.
_DAILY_FINISHED_REFUSALS = (OutOfGuesses, AlreadySolved, DayOver)


def _matches_stored_chat(room: AnyRow, chat: ChatRef) -> bool:
    """Return whether the stored chat has the title and type of ``chat``, and is neither migrated nor unreachable."""
    if room.title != (chat.title or ""):
        return False
    if chat.type == "private":
        return True
    is_same_chat = room.chat_kind == chat.type and room.chat_title == room.title
    return is_same_chat and room.moved_to is None and room.unreachable_at is None


def _load_rooms(tx: Connection, chat_ids: Iterable[int], days: Collection[str]) -> dict[int | str, AnyRow]:
    """Return the chat rooms by chat id and the daily rooms by day, each with its open game."""
    rows = fetch(tx, _SELECT_CHAT_ROOMS, {"chats": sorted(chat_ids)})
    if days:
        rows += fetch(tx, _SELECT_DAILY_ROOMS, {"days": sorted(days)})
    return {row.day or row.chat_id: row for row in rows}


def _rooms_with_games_query() -> AnySelect:
    # Use a subquery instead of a join. In a new database PostgreSQL underestimates the number of open games, so for a
    # join it would choose a plan that scans all open games for each room.
    other_games = games.alias("other")
    open_game = select(other_games.c.id).where(
        other_games.c.room_id == rooms.c.id, other_games.c.state == IS_OPEN
    )
    return (
        select(rooms.c.chat_id, rooms.c.day, rooms.c.title)
        .add_columns(games.c.id.label("game_id"), games.c.theme, games.c.level, games.c.keyboard)
        .add_columns(chats.c.kind.label("chat_kind"), chats.c.title.label("chat_title"))
        .add_columns(chats.c.moved_to, chats.c.unreachable_at)
        .select_from(rooms)
        .outerjoin(games, games.c.id == open_game.correlate(rooms).scalar_subquery())
        .outerjoin(chats, chats.c.id == rooms.c.chat_id)
    )


_SELECT_CHAT_ROOMS = _rooms_with_games_query().where(
    in_list(rooms.c.chat_id, "chats"), rooms.c.thread_id == literal(0)
)
_SELECT_DAILY_ROOMS = _rooms_with_games_query().where(in_list(rooms.c.day, "days"))
_MARK_SEEN = update(players).where(in_list(players.c.id, "players")).values(seen_at=bindparam("now"))
