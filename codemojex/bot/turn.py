"""One update's turn: what a handler may use, and what it leaves behind for after the commit.

The turns of a batch share what they have read, so that a hundred messages do not ask a hundred times.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from sqlalchemy import Connection
from telegram import Chat, Message, Update, User

from codemojex.bot.admins import AdminIds
from codemojex.bot.raw_updates import RawUpdate, is_id, part, text_of
from codemojex.game.pins import Slots, no_pins
from codemojex.game.refusals import DayOver, GameRefused, GuessRefused, NoGame
from codemojex.play.admission import drafts
from codemojex.play.admission.guesses import Source
from codemojex.play.admission.senders import Sender, senders
from codemojex.play.context.effects import Effects
from codemojex.play.context.rules import Rules
from codemojex.play.daily import daily
from codemojex.play.outbox import outbox
from codemojex.play.outbox.buttons import Answer, CallbackAnswer, Removal
from codemojex.play.outbox.outbox import Draft, NoticeRef
from codemojex.play.people import players, pseudonyms
from codemojex.play.people.players import Player
from codemojex.play.rooms import games, rooms
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room
from codemojex.texts import Texts
from codemojex.texts.markup import plain


@dataclass(slots=True)
class BatchCache:
    """What has been read in this transaction and is still so.

    Plain guesses change none of it. Whatever else happens makes it forget everything, and so does an update
    that was set aside, because what it wrote is gone.

    Attributes:
        players: by id, and whether they were met in private.
        guessers: who may guess in this batch, by id.
        senders: those of them who are known; None: not asked yet.
        games: room id -> the open game there, None for none.
        focus: player id -> the room their private guesses go to.
    """

    guessers: frozenset[int]
    senders: dict[int, Sender] | None = None
    players: dict[tuple[int, bool], Player] = field(default_factory=dict)
    rooms: dict[tuple[int, int], Room] = field(default_factory=dict)
    games: dict[int, GameView | None] = field(default_factory=dict)
    focus: dict[int, Room] = field(default_factory=dict)

    def forget(self) -> None:
        """Know nothing any more."""
        self.senders = None
        for known in (self.players, self.rooms, self.games, self.focus):
            known.clear()


def is_plain(raw: RawUpdate) -> bool:
    """A message of words or emojis: it can be a guess, and changes nothing that is remembered."""
    text = text_of(raw)
    return bool(text) and not text.startswith("/")


def guessers(batch: Iterable[RawUpdate]) -> frozenset[int]:
    """Who wrote something in ``batch`` that may be a guess."""
    found = (part(part(raw, "message"), "from").get("id") for raw in batch if text_of(raw))
    return frozenset(id for id in found if is_id(id))


# Telegram shows no more of the answer to a button.
_TOAST = 200


@dataclass(frozen=True, slots=True)
class Press:
    """A button with a command on it was pressed.

    Attributes:
        id: Telegram's id of the press, to be answered.
        message_id: the message with the button.
    """

    id: str
    message_id: int


@dataclass(slots=True)
class Turn:
    """The context python-telegram-bot's handlers pass to their callback, for one update.

    Attributes:
        texts: in the language of the chat.
        private: it comes from somebody's own chat with the bot.
        cache: shared by the turns of a batch.
        admins: of the groups in which this batch holds something that only they may do.
        topic: somebody's own chat and the topic there in which they wrote; what this update has them told goes there.
        pressed: the button whose command this is; None where it was typed.
        quiet: it comes from a group that wants nothing said but what somebody asks for.
    """

    tx: Connection
    now: datetime
    rules: Rules
    texts: Texts
    update_id: int
    private: bool
    cache: BatchCache
    admins: AdminIds = field(default_factory=dict)
    args: list[str] = field(default_factory=list)  # filled in by CommandHandler
    matches: Any = None  # filled in by CallbackQueryHandler
    effects: Effects = field(default_factory=Effects)
    topic: tuple[int, int] = (0, 0)
    pressed: Press | None = None
    quiet: bool = False

    def player(self, user: User) -> players.Player:
        """The sender as a player, met for the first time or again."""
        met = (user.id, self.private)
        known = self.cache.players.get(met)
        person = players.Person(
            id=user.id,
            first_name=user.first_name,
            last_name=user.last_name,
            username=user.username,
            language=user.language_code,
        )
        if known is None or not known.is_told_as(person):
            known = players.seen(self.tx, person, self.now, private=self.private)
            if known.created_at == self.now:  # or perhaps again, after they were forgotten
                pseudonyms.take_back(self.tx, user.id, self.rules.mark(user.id), self.now)
            self.cache.players.pop((user.id, not self.private), None)  # it may have another name
            self.cache.players[met] = known
        return known

    def room(self, chat: Chat, thread_id: int = 0) -> rooms.Room:
        """The room of a chat, or of a topic in it."""
        here = (chat.id, thread_id)
        known = self.cache.rooms.get(here)
        if known is None:
            ref = rooms.ChatRef(chat.id, chat.type, chat.effective_name, thread_id or None)
            known = self.cache.rooms[here] = rooms.enter(self.tx, ref, self.now)
        return known

    def focus(self, message: Message, player: players.Player) -> rooms.Room:
        """The room that a guess in this message goes to.

        Raises:
            DayOver: it was meant for a daily that is closed.
        """
        room = self.room(message.chat, thread_of(message))
        if room.kind is not rooms.RoomKind.PRIVATE:
            return room
        sender = self._sender(player.id)
        if sender is not None and sender.daily is None and not sender.joined:
            return room
        known = self.cache.focus.get(player.id)
        if known is None:
            known = daily.where(self.tx, player.id, room, message.date, self.rules.tz)
            # How far somebody is in their daily changes with each guess.
            if known.kind is not rooms.RoomKind.DAILY:
                self.cache.focus[player.id] = known
        return known

    def playing(self, message: Message, player: players.Player) -> GameView:
        """The open game that this message is about.

        Raises:
            DayOver: there is none, but a daily that the player has not finished in its day.
            NoGame: there is none.
        """
        room = self.focus(message, player)
        game = self.running(room)
        if game is not None:
            return game
        if self.private:
            day = daily.over(self.tx, player.id, message.date, self.rules.tz)
            if day is not None:
                raise DayOver(day)
        raise NoGame

    def running(self, room: rooms.Room) -> GameView | None:
        """The open game of a room."""
        if room.id not in self.cache.games:
            self.cache.games[room.id] = games.running(self.tx, room)
        return self.cache.games[room.id]

    def pinned(self, game: GameView, player: players.Player) -> Slots:
        """What the player has pinned in a game, place by place; None where nothing is."""
        sender = self._sender(player.id)
        if sender is not None and not sender.pinned:
            return no_pins(game.places)
        return drafts.pinned(self.tx, game, player.id)

    def submit(self, game: GameView, player: Player, symbols: Sequence[str], source: Source) -> None:
        """Admit a guess, to be queued once the transaction is committed; see `Guesses.submit` for refusals."""
        receipt = self.rules.admission(self.tx, self.now).submit(game, player, symbols, source)
        if not receipt.duplicate:
            self.effects.guesses.append(receipt.item)

    def is_admin(self, chat: Chat, user_id: int) -> bool:
        """Whether somebody decides for a group; one who writes as the group itself does."""
        return user_id in self.admins.get(chat.id, frozenset())

    def reply(self, message: Message, text: str, markup: Mapping[str, Any] | None = None) -> None:
        """Answer a message where it was written; in a group, as a reply to it."""
        data = {"text": text} if markup is None else {"text": text, "markup": markup}
        self.tell(message, "text", data)

    def show(self, message: Message, text: str, markup: Mapping[str, Any] | None = None) -> None:
        """Answer with a menu: in place of the one whose button was pressed, else as `reply`."""
        if self.pressed is None:
            self.reply(message, text, markup)
        else:
            data = {"text": text, "markup": markup, "edits": self.pressed.message_id}
            self.tell(message, "text", data)

    def tell(self, message: Message, kind: str, data: Mapping[str, Any]) -> None:
        """Answer a message with a notice of any kind; it is committed with everything else this update does."""
        # What a button does has no message of its person to be an answer to.
        alone = message.chat.type == Chat.PRIVATE or self.pressed is not None
        draft = Draft(
            chat_id=message.chat_id,
            kind=kind,
            data=data,
            thread_id=thread_of(message),
            reply_to=None if alone else message.message_id,
        )
        self.write(draft)

    def write(self, *drafts: Draft) -> None:
        """Put notices into the outbox of any chat."""
        placed = [replace(each, thread_id=self.topic_in(each.chat_id) or each.thread_id) for each in drafts]
        self.noted(*outbox.write_many(self.tx, self.rules.mint, self.now, placed))

    def topic_in(self, chat_id: int) -> int:
        """The topic of somebody's own chat to answer in; 0 in every other chat."""
        own, topic = self.topic
        return topic if own == chat_id else 0

    def noted(self, *refs: NoticeRef | None) -> None:
        """Have the chats of these notices told once the transaction is committed; None is passed over."""
        self.effects.notices += [ref for ref in refs if ref is not None]

    def answer(
        self, query_id: str, text: str | None = None, *, alert: bool = False, link: str | None = None
    ) -> None:
        """Answer a tap on a button, once the transaction is committed; for the fields see `CallbackAnswer`."""
        text = None if text is None else self.texts.shown(text)
        shown = None if text is None else text if len(text) <= _TOAST else text[: _TOAST - 1] + "…"
        self.effects.answers.append(CallbackAnswer(query_id, shown, alert, link))

    def _sender(self, player_id: int) -> Sender | None:
        """What decides where a player's guesses go, asked once for all who guess in the batch; None: not asked."""
        if player_id not in self.cache.guessers:
            return None
        if self.cache.senders is None:
            self.cache.senders = senders(self.tx, self.cache.guessers)
        return self.cache.senders.get(player_id, Sender())


def thread_of(message: Message) -> int:
    """The topic of a message; 0 outside of topics and in the General one, which takes no id when answered."""
    return message.message_thread_id or 0 if message.is_topic_message else 0


def answer_refusal(update: Update, turn: Turn, refusal: GuessRefused | GameRefused) -> None:
    """Say why not: under the message, or over the button that was tapped. Some refusals stay silent."""
    said = turn.texts.refused(refusal)
    if said is None:
        return
    buttons = turn.texts.ways_out(refusal)
    if turn.pressed is not None and buttons is None:
        turn.answer(turn.pressed.id, plain(said), alert=True)
    elif update.callback_query is not None:
        turn.answer(update.callback_query.id, plain(said))
    elif update.message is not None and not (turn.quiet and isinstance(refusal, GuessRefused)):
        turn.reply(update.message, said, buttons)


def unanswered(raw: RawUpdate, answers: Sequence[Answer]) -> list[Answer]:
    """The answer to a tap that has none so far; until there is one, a clock turns on the button."""
    query_id = part(raw, "callback_query").get("id")
    given = {answer.id for answer in answers if not isinstance(answer, Removal)}
    if not isinstance(query_id, str) or query_id in given:
        return []
    return [CallbackAnswer(query_id)]
