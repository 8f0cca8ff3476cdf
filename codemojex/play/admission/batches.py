"""Plain guesses: messages of emojis alone, whose players and games are found by a few statements for a whole batch.

That goes for the ordinary ones: from a player under the name they had, or somebody new in a group, who has pinned
nothing and joined no room of friends; in a chat under the title it had, where a game runs, or for the puzzle of the day
that they have begun. Any other is left to the bot's handlers, and so is every answer to a player.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum, auto
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, literal, select, update

from codemojex.game.calendar import local_day
from codemojex.game.keyboards import Level, keyboard_of
from codemojex.game.parsing import check_guess
from codemojex.game.refusals import AlreadySolved, DayOver, GuessRefused, OutOfGuesses
from codemojex.play.admission.guesses import Guesses, Receipt, Source, Submission
from codemojex.play.admission.senders import Sender, senders
from codemojex.play.people import pseudonyms
from codemojex.play.people.players import Person, told_of
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import AnyRow, AnySelect, chats, games, players, rooms
from codemojex.store.statements import listed, upsert


@dataclass(frozen=True, slots=True)
class PlainMessage:
    """A message of words or emojis and nothing else, outside of topics.

    Attributes:
        at: the message's own time, aware UTC.
        symbols: its emojis; none where there are words.
    """

    person: Person
    chat: ChatRef
    message_id: int
    at: datetime
    update_id: int
    symbols: Sequence[str]


class Left(Enum):
    """A plain message that is neither submitted nor refused, but left to others."""

    CHATTER = auto()
    """Emojis in a group that are none of its game's: nobody's business here."""
    UNUSUAL = auto()
    """Its sender or its chat is out of the ordinary."""


Reading = Submission | GuessRefused | Left


@dataclass(frozen=True, slots=True)
class Context:
    """The people and the chats of plain messages, as they are now.

    Attributes:
        senders: by id, those who are known.
        rooms: by chat, and those of the puzzles of the day by day, with the games that run there.
        tz: DAILY_TZ.
        returning: somebody who is not known may have been forgotten, and come back to a game.
    """

    senders: Mapping[int, Sender] = field(default_factory=dict)
    rooms: Mapping[int | str, AnyRow] = field(default_factory=dict)
    tz: str = "UTC"
    returning: bool = False

    @classmethod
    def of(cls, tx: Connection, messages: Collection[PlainMessage], tz: str) -> Context:
        """What the database knows, by as many statements for a hundred messages as for one; the senders are locked."""
        if not messages:
            return cls()
        people = {message.person.id for message in messages}
        known = senders(tx, people, lock=True)
        days = {sender.daily for sender in known.values() if sender.daily is not None}
        rooms = _rooms(tx, {message.chat.id for message in messages}, days)
        return cls(known, rooms, tz, len(known) < len(people) and pseudonyms.any_left(tx))

    def read(self, message: PlainMessage) -> Reading:
        """What a message submits, or why it is no guess."""
        person, chat = message.person, message.chat
        sender = self.senders.get(person.id)
        if sender is None and (chat.id > 0 or self.returning):
            return Left.UNUSUAL
        if sender is not None and not sender.is_ordinary(person):
            return Left.UNUSUAL
        room = target = self.rooms.get(chat.id)
        daily = None if sender is None or chat.id < 0 else sender.daily
        if daily is not None and daily == local_day(message.at, self.tz):
            target = self.rooms.get(daily)
        if room is None or not _is_unchanged(room, chat) or target is None or target.game_id is None:
            return Left.UNUSUAL
        symbols = message.symbols
        keyboard = keyboard_of(target.theme, Level(target.level), target.keyboard)
        if chat.id < 0 and not set(symbols) & set(keyboard.chars):
            return Left.CHATTER
        if chat.id < 0 and len(symbols) != keyboard.places:
            return Left.UNUSUAL
        try:
            guess = "".join(check_guess(symbols, keyboard))
        except GuessRefused as refusal:
            # By then the puzzle of the day may have had their last guess.
            return refusal if target is room else Left.UNUSUAL
        source = Source(chat.id, message.message_id, message.at, update_id=message.update_id)
        return Submission(target.game_id, person.id, guess, source)


def admit_plain(
    admission: Guesses, context: Context, shots: Sequence[tuple[PlainMessage, Submission | GuessRefused]]
) -> list[Receipt | GuessRefused | Left]:
    """Admit or refuse the guesses of plain messages, in their order, by a few statements for all.

    Args:
        context: it has read these messages.

    Returns:
        What became of each; `Left.UNUSUAL` of one that may be for another game.
    """
    tx, now = admission.tx, admission.now
    people = {message.person.id: message.person for message, _ in shots}
    # Before the games are locked, which is the order of all locks.
    _meet(tx, [person for id, person in sorted(people.items()) if id not in context.senders], now)
    submissions = [each for _, each in shots if isinstance(each, Submission)]
    results = admission.admit(submissions) if submissions else []
    noted: set[int] = set()  # with their pace
    if admission.limits.per_second > 0:
        noted = {each.player_id for each in results if isinstance(each, Receipt) and not each.duplicate}
    if people.keys() - noted:
        tx.execute(_SEEN, {"players": sorted(people.keys() - noted), "now": now})
    found = iter(Left.UNUSUAL if isinstance(each, _DONE) else each for each in results)
    return [next(found) if isinstance(each, Submission) else each for _, each in shots]


# Who is done with the puzzle of the day guesses in their own game again.
_DONE = (OutOfGuesses, AlreadySolved, DayOver)


def _is_unchanged(room: AnyRow, chat: ChatRef) -> bool:
    """The chat is what it was called, and where it was."""
    if room.title != (chat.title or ""):
        return False
    if chat.type == "private":
        return True
    met = room.chat_kind == chat.type and room.chat_title == room.title
    return met and room.moved_to is None and room.unreachable_at is None


def _rooms(tx: Connection, chat_ids: Iterable[int], days: Collection[str]) -> dict[int | str, AnyRow]:
    """The rooms of these chats, by chat, and of the puzzles of these days, by day; with the games that run there."""
    found = list(tx.execute(_OF_CHATS, {"chats": sorted(chat_ids)}))
    if days:
        found += tx.execute(_OF_DAYS, {"days": sorted(days)})
    return {row.day or row.chat_id: row for row in found}


def _meet(tx: Connection, people: Collection[Person], now: datetime) -> None:
    """Store those whom nobody here has met: their first guess makes them players."""
    if people:
        met = {"created_at": now, "seen_at": now}
        tx.execute(
            _meeting(tx.dialect.name), [{"id": person.id, **told_of(person), **met} for person in people]
        )


@cache
def _meeting(dialect: str) -> Any:
    """Another transaction may meet them at the same time."""
    return upsert(dialect, players).on_conflict_do_nothing()


def _with_games() -> AnySelect:
    return (
        select(rooms.c.chat_id, rooms.c.day, rooms.c.title)
        .add_columns(games.c.id.label("game_id"), games.c.theme, games.c.level, games.c.keyboard)
        .add_columns(chats.c.kind.label("chat_kind"), chats.c.title.label("chat_title"))
        .add_columns(chats.c.moved_to, chats.c.unreachable_at)
        .select_from(rooms)
        .outerjoin(games, (games.c.room_id == rooms.c.id) & (games.c.state == IS_OPEN))
        .outerjoin(chats, chats.c.id == rooms.c.chat_id)
    )


_OF_CHATS = _with_games().where(listed(rooms.c.chat_id, "chats"), rooms.c.thread_id == literal(0))
_OF_DAYS = _with_games().where(listed(rooms.c.day, "days"))
_SEEN = update(players).where(listed(players.c.id, "players")).values(seen_at=bindparam("now"))
