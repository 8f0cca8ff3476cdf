"""Simulated Telegram users. The bot receives their actions as updates, and its replies arrive in their inboxes."""

from __future__ import annotations

import re
import secrets
from datetime import datetime

from codemojex.local.telegram import entities as text_rules
from codemojex.local.telegram.chat_view import ChatView, SharedChatView
from codemojex.local.telegram.chats import Chat, Status
from codemojex.local.telegram.inline import InlineAnswer, PreparedMessage
from codemojex.local.telegram.members import (
    ANONYMOUS_ADMIN_USER,
    CHANNEL_USER,
    chat_member,
    chat_member_updated,
)
from codemojex.local.telegram.message_methods import (
    build_reaction_update,
    forwarded_content,
    inline_id,
    is_allowed_reaction,
    thread_fields,
)
from codemojex.local.telegram.model import EventKind, Message, Raw, User
from codemojex.local.telegram.refusals import CannotDo
from codemojex.local.telegram.topics import Topic, open_topic
from codemojex.local.telegram.world import Callback, World

_DICE_MAX_VALUES = {"🎲": 6, "🎯": 6, "🎳": 6, "🏀": 5, "⚽": 5, "🎰": 64}


def typed_content(text: str) -> Raw:
    """Return the content of a message that a person types: the trimmed text, with entities for its commands.

    A text that consists of one dice emoji becomes a dice roll.

    Raises:
        CannotDo: the text is empty or too long.
    """
    cleaned_text, _ = text_rules.clean(text, [])
    if text_rules.is_blank(cleaned_text):
        raise CannotDo("an empty message cannot be sent")
    if len(cleaned_text) > text_rules.MAX_TEXT_LENGTH:
        raise CannotDo(f"a message must be at most {text_rules.MAX_TEXT_LENGTH} code points long")
    if cleaned_text.removesuffix("\ufe0f") in _DICE_MAX_VALUES:
        return dice_content(cleaned_text.removesuffix("\ufe0f"))
    content: Raw = {"text": cleaned_text}
    commands = text_rules.add_command_entities(cleaned_text, [])
    if commands:
        content["entities"] = commands
    return content


def dice_content(emoji: str, value: int | None = None) -> Raw:
    """Return the content of a dice message. The value is random unless ``value`` is given."""
    max_value = _DICE_MAX_VALUES.get(emoji)
    if max_value is None:
        raise CannotDo(f"a dice emoji must be one of {' '.join(_DICE_MAX_VALUES)}")
    return {"dice": {"emoji": emoji, "value": secrets.randbelow(max_value) + 1 if value is None else value}}


def edited_content(message: Message, text: str, edit_date: int) -> Message:
    """Return a copy of the message with new text.

    Raises:
        CannotDo: the new text is invalid, or the old or new content is not text.
    """
    content = typed_content(text)
    if "text" not in message.raw or "text" not in content:
        raise CannotDo("only a text message can be edited, and it must remain text")
    raw = {name: value for name, value in message.raw.items() if name != "entities"}
    return Message({**raw, **content, "edit_date": edit_date})


def resolve_sender(chat: Chat, user: User, send_as: Chat | None) -> tuple[Raw | None, Raw]:
    """Return the sender and the ``sender_chat`` field of a message that ``user`` writes in ``chat``.

    Args:
        send_as: the chat itself, for an anonymous admin, or one of the user's channels. None sends as the user.

    Raises:
        CannotDo: the user may not write in this chat, or not as ``send_as``.
    """
    if chat.kind == "channel":
        if not chat.members.get(user.id, Status.LEFT).admin:
            raise CannotDo(f"only admins can post in {chat.raw['title']}")
        return None, {"sender_chat": chat.raw}
    if send_as is None:
        return user.raw(), {}
    if chat.kind != "supergroup" or not send_as.members.get(user.id, Status.LEFT).admin:
        raise CannotDo(f"{user.first_name} cannot write here as {send_as.raw['title']}")
    if send_as.kind != "channel" and send_as.id != chat.id:
        raise CannotDo("an anonymous admin must write as the group itself")
    placeholder = CHANNEL_USER if send_as.kind == "channel" else ANONYMOUS_ADMIN_USER
    return placeholder, {"sender_chat": send_as.raw}


_START_PAYLOAD_PATTERN = re.compile(r"[A-Za-z0-9_-]{0,64}")


class Person(ChatView):
    """A Telegram user who talks to the bot in a private chat and in groups.

    As a `ChatView`, it shows the private chat, plus the answers to buttons that the person pressed in any chat.
    """

    def __init__(self, world: World, user: User) -> None:
        super().__init__(world, user.id, user.first_name)
        self.user = user
        world.users[user.id] = user

    # -- actions -------------------------------------------------------------------------------

    async def send(
        self, text: str, *, reply_to: Message | int | None = None, at: datetime | None = None
    ) -> Message:
        """Send a message to the bot in the private chat. See `say`."""
        return await self.say(None, text, reply_to=reply_to, at=at)

    async def say(
        self,
        where: SharedChatView | None,
        text: str,
        *,
        topic: Topic | None = None,
        reply_to: Message | int | None = None,
        send_as: SharedChatView | None = None,
        at: datetime | None = None,
    ) -> Message:
        """Send a message to a group, to a channel (as its admin) or, if ``where`` is None, to the private chat.

        As in real clients, a lone dice emoji becomes a dice roll without text.

        Args:
            text: 1 to 4,096 code points; trimmed as Telegram trims it.
            topic: a forum topic. By default, the topic of ``reply_to``, or else General.
            reply_to: a message of the same chat. A reply to a deleted message is sent as a plain message.
            send_as: the group itself, for an anonymous admin, or one of the person's channels. An anonymous admin is
                missing from the list of admins until they write as themselves, but their taps carry their own id.
            at: the message's date. By default, now.

        Raises:
            CannotDo: the text is empty or too long, the person has blocked the bot, or they may not write in this chat.
        """
        reply_target = None if reply_to is None else self._reply_target(reply_to, where)
        return self._post(
            where, {**typed_content(text), **self._thread_fields(where, topic, reply_target)}, send_as, at
        )

    def topic(self, name: str) -> Topic:
        """Create a topic in the private chat and post the service message that opens it.

        Raises:
            CannotDo: topics in private chats are not enabled for the bot.
        """
        if not self._world.options.topics:
            raise CannotDo("the bot has no topics in private chats: allow_topics() first")
        return open_topic(self._world, self, name, self.user)

    async def start(self, payload: str = "") -> Message:
        """Press Start, with a deep-link payload (up to 64 of ``A-Za-z0-9_-``)."""
        if not _START_PAYLOAD_PATTERN.fullmatch(payload):
            raise CannotDo("a start payload must be at most 64 characters from A-Z a-z 0-9 _ -")
        return await self.send(f"/start {payload}")

    async def dice(
        self,
        emoji: str = "🎲",
        value: int | None = None,
        at: datetime | None = None,
        *,
        where: SharedChatView | None = None,
    ) -> Message:
        """Roll a dice emoji. The bot receives a ``dice`` message without text."""
        return self._post(where, dice_content(emoji, value), None, at)

    async def sticker(self, emoji: str, where: SharedChatView | None = None) -> Message:
        """Send a sticker that stands for ``emoji``. The bot receives a message without text."""
        file = {"file_id": "sticker", "file_unique_id": "sticker", "width": 512, "height": 512}
        sticker = file | {"type": "regular", "is_animated": False, "is_video": False, "emoji": emoji}
        return self._post(where, {"sticker": sticker}, None, None)

    async def forward(
        self,
        message: Message,
        where: SharedChatView | None = None,
        *,
        hidden: bool = False,
        topic: Topic | None = None,
    ) -> Message:
        """Forward a message to a chat. With ``hidden``, the copy names the author but omits their account."""
        content = {**forwarded_content(message, hidden=hidden), **self._thread_fields(where, topic, None)}
        return self._post(where, content, None, None)

    async def edit(
        self, message: Message | int, text: str, *, where: SharedChatView | None = None
    ) -> Message:
        """Edit the text of one of this person's messages. If ``message`` is an id, ``where`` is its chat."""
        old_message, chat = self._message(message, where), self._chat_containing(message, where)
        is_channel_admin = chat.kind == "channel" and chat.members.get(self.id, Status.LEFT).admin
        if old_message.sender_id != self.id and not is_channel_admin:
            raise CannotDo("a person can edit only their own messages")
        edited_message = self._world.keep(chat, edited_content(old_message, text, self._world.now()))
        return self._world.publish(chat, edited_message, self.id, edited=True)

    async def press(
        self,
        message: Message | int,
        button: str,
        *,
        where: SharedChatView | None = None,
        inaccessible: bool = False,
        expired: bool = False,
    ) -> str:
        """Press an inline button, found by its callback data or else its label.

        Args:
            message: a `Message` is used as given, so a button that an edit has since removed can still be pressed. An
                id refers to the current version, in ``where`` or the private chat.
            inaccessible: the message is too old for the bot to see: no text, no keyboard, date 0.
            expired: simulate an expired callback query, so that the bot's answer is refused.

        Returns:
            The id of the callback query.
        """
        chat = self._chat_containing(message, where)
        pressed_message = message if isinstance(message, Message) else self._message(message, where)
        data = pressed_message.callback_data(button)
        if data is None:
            raise CannotDo(f"message {pressed_message.message_id} has no button {button!r}")
        raw_message = self._message(message, where).raw
        if inaccessible:
            raw_message = {"chat": chat.raw, "message_id": pressed_message.message_id, "date": 0}
        query_id = str(self._world.counters.next("callback"))
        self._world.callbacks[query_id] = Callback(chat.id, self.id, expired=expired)
        query = {"id": query_id, "from": self.user.raw(), "chat_instance": chat.instance, "data": data}
        # For a message sent via inline mode, Telegram gives the bot only an inline message id, not the chat.
        query |= (
            {"inline_message_id": inline_id(pressed_message)}
            if "via_bot" in pressed_message.raw
            else {"message": raw_message}
        )
        self._world.update("callback_query", query)
        return query_id

    async def ask(
        self, text: str = "", where: SharedChatView | None = None, *, offset: str = "", within_s: float = 10.0
    ) -> InlineAnswer:
        """Send an inline query and return the bot's answer.

        If an earlier answer is still cached, it is returned without asking the bot.

        Args:
            where: a chat that the person is in, with or without the bot. None is the private chat with the bot.

        Raises:
            CannotDo: the bot has no inline mode.
            TimeoutError: the bot did not answer in time.
        """
        if not self._world.options.inline:
            raise CannotDo("the bot has no inline mode")
        cached_answer = self._world.inline.cached_answer(self.id, text, offset)
        if cached_answer is not None:
            return cached_answer
        query_id = str(self._world.counters.next("inline"))
        kind = "sender" if where is None else self._require_member(where.chat).kind
        query = {"id": query_id, "from": self.user.raw(), "query": text, "offset": offset, "chat_type": kind}
        pending_answer = self._world.inline.ask(query_id, self.id, text, offset, within_s)
        self._world.update("inline_query", query)
        return await pending_answer

    async def choose(self, query_id: str, result_id: str, where: SharedChatView | None = None) -> Message:
        """Send an inline result to a chat, as this person's own message via the bot.

        Raises:
            CannotDo: there is no such query or result.
        """
        answer = self._world.inline.answers.get(query_id)
        result = None if answer is None else answer.result(result_id)
        if answer is None or result is None:
            raise CannotDo("there is no such inline result")
        message = self._post(where, {**result.content, "via_bot": self._world.bot_raw}, None, None)
        if self._world.options.feedback:
            chosen_result: Raw = {"result_id": result.id, "from": self.user.raw(), "query": answer.text}
            if message.keyboard:
                chosen_result["inline_message_id"] = inline_id(message)
            self._world.update("chosen_inline_result", chosen_result)
        return message

    def prepared(self, prepared_id: str) -> PreparedMessage:
        """Return a message that the bot has prepared for this person.

        Raises:
            CannotDo: it does not exist, has expired or is for another user.
        """
        prepared_message = self._world.prepared.get(prepared_id)
        if (
            prepared_message is None
            or prepared_message.user_id != self.id
            or prepared_message.expires_at <= self._world.now()
        ):
            raise CannotDo("this prepared message has expired or is for another user")
        return prepared_message

    async def send_prepared(self, prepared_id: str, where: SharedChatView | None = None) -> Message:
        """Send a prepared message to a chat, as a Mini App's `shareMessage` does.

        Raises:
            CannotDo: the message is unavailable, or the bot did not allow this type of chat.
        """
        prepared_message = self.prepared(prepared_id)
        chat_type = "bot" if where is None else where.chat.kind.removeprefix("super")
        if chat_type not in prepared_message.chat_types:
            raise CannotDo(f"this prepared message cannot be sent to {chat_type} chats")
        return self._post(
            where, {**prepared_message.result.content, "via_bot": self._world.bot_raw}, None, None
        )

    async def allow_messages(self) -> None:
        """Accept a Mini App's `requestWriteAccess`. The bot gets a service message and may then send messages."""
        if self.id in self._world.chats and self._chat().bot.present:
            return
        if not self._chat().bot.present:
            await self.unblock()
        self._post(None, {"write_access_allowed": {"from_request": True}}, None, None)

    async def react(self, message: Message | int, *emojis: str, where: SharedChatView | None = None) -> None:
        """Replace this person's reactions to a message. Passing no emojis removes them.

        As Telegram may do, the first person's reaction to a message is also reported as an edit that changes nothing.
        """
        invalid_emojis = [emoji for emoji in emojis if not is_allowed_reaction(emoji)]
        if invalid_emojis:
            raise CannotDo(f"{invalid_emojis[0]} is not a valid reaction")
        chat, message_id = self._chat_containing(message, where), self._message(message, where).message_id
        reactions = chat.reactions.setdefault(message_id, {})
        if emojis and not any(each for user, each in reactions.items() if user != self._world.bot.id):
            unchanged_message = Message({"edit_date": self._world.now(), **chat.messages[message_id].raw})
            self._world.report(chat, unchanged_message, edited=True)
        old_emojis, reactions[self.id] = reactions.get(self.id, []), list(emojis)
        self._world.emit(EventKind.REACTION, chat, chat.messages[message_id], " ".join(emojis), by=self.id)
        if chat.kind == "private" or chat.bot.admin:
            actor, date = self.user.raw(), self._world.now()
            update = build_reaction_update(chat, message_id, actor, date, (old_emojis, list(emojis)))
            self._world.update("message_reaction", update)

    async def delete(self, message: Message | int, *, where: SharedChatView | None = None) -> None:
        """Delete a message for everyone, without notifying the bot.

        In a group or channel, only admins can delete other people's messages.
        """
        chat, stored_message = self._chat_containing(message, where), self._message(message, where)
        status = chat.members.get(self.id, Status.LEFT)
        if chat.kind != "private" and stored_message.sender_id != self.id and not status.admin:
            raise CannotDo("only admins can delete other people's messages")
        chat.remove(stored_message.message_id)
        self._world.emit(EventKind.DELETED, chat, stored_message, by=self.id)

    async def clear_history(self, *messages: Message) -> None:
        """Delete messages of the private chat only for this person. The default is all of them.

        The bot is not notified, and its edits of these messages still succeed.
        """
        for message in messages or self.messages:
            self.chat.hidden.add(message.message_id)
            self._world.emit(EventKind.DELETED, self.chat, message, by=self.id)

    async def block(self) -> None:
        """Block the bot. It receives an update, and later sends are refused with 403."""
        self._set_bot_status(Status.MEMBER, Status.KICKED)

    async def unblock(self) -> None:
        """Unblock the bot, so that it can send messages again."""
        self._set_bot_status(Status.KICKED, Status.MEMBER)

    @property
    def commands(self) -> list[tuple[str, str]]:
        """The bot's command menu as this person's client shows it: (name, description)."""
        for scope in ("all_private_chats", "default"):
            for language in (self._language, ""):
                menu = self._world.commands.get((f'{{"type": "{scope}"}}', language))
                if menu:
                    return [(each["command"], each["description"]) for each in menu]
        return []

    @property
    def description(self) -> str:
        """The bot's description in this person's language, or else the default description."""
        profile = self._world.profile
        return profile.get(("description", self._language)) or profile.get(("description", ""), "")

    @property
    def _language(self) -> str:
        """The two-letter code that selects the bot's menu and description: ``pt`` for a client set to ``pt-br``."""
        return (self.user.language_code or "").partition("-")[0]

    def _chat(self) -> Chat:
        return self._world.open_chat(self.user.private_chat())

    def _chat_containing(self, message: Message | int, where: SharedChatView | None) -> Chat:
        if isinstance(message, Message) and message.chat_id in self._world.chats:
            chat = self._world.chats[message.chat_id]
        else:
            chat = self._chat() if where is None else where.chat
        return self._require_member(chat)

    def _message(self, message: Message | int, where: SharedChatView | None) -> Message:
        message_id = message if isinstance(message, int) else message.message_id
        stored_message = self._chat_containing(message, where).messages.get(message_id)
        if stored_message is None and isinstance(message, Message):
            return message
        if stored_message is None:
            raise CannotDo(f"there is no message {message_id} in this chat")
        return stored_message

    def _reply_target(self, message: Message | int, where: SharedChatView | None) -> Message | None:
        """Return the message to reply to. If it was deleted, return the root of its topic or comment thread, if any."""
        chat = self._chat_containing(message, where)
        message_id = message if isinstance(message, int) else message.message_id
        if message_id in chat.messages or message_id not in chat.versions:
            return self._message(message, where)
        root = chat.messages.get(chat.versions[message_id][-1].raw.get("message_thread_id", 0))
        keeps_thread = root is not None and (root.thread_id is not None or "is_automatic_forward" in root.raw)
        return root if keeps_thread else None

    def _joined_chat(self, where: SharedChatView | None) -> Chat:
        return self._require_member(self._chat() if where is None else where.chat)

    def _thread_fields(
        self, where: SharedChatView | None, topic: Topic | None, reply_target: Message | None
    ) -> Raw:
        chat = self._joined_chat(where)
        if topic is not None and topic.id not in chat.topics:
            raise CannotDo(f"the topic {topic.name} was deleted")
        fields = thread_fields(chat, None if topic is None else topic.id, reply_target)
        state = chat.topics.get(fields.get("message_thread_id", 0))
        if state is not None and state.closed and not chat.members[self.id].admin:
            raise CannotDo("the topic is closed")
        return fields

    def _require_member(self, chat: Chat) -> Chat:
        if chat.kind != "private" and not chat.members.get(self.id, Status.LEFT).present:
            raise CannotDo(f"{self.name} is not in {chat.raw['title']}")
        return chat

    def _post(
        self, where: SharedChatView | None, content: Raw, send_as: SharedChatView | None, at: datetime | None
    ) -> Message:
        chat = self._joined_chat(where)
        if chat.kind == "private" and not chat.bot.present:
            raise CannotDo("the bot is blocked; unblock it before writing")
        if chat.migrated_to is not None:
            raise CannotDo(f"{chat.raw['title']} became a supergroup; write there")
        sender, sender_fields = resolve_sender(chat, self.user, None if send_as is None else send_as.chat)
        # An anonymous admin cannot write under their own name, so a person who does has stopped being one.
        if send_as is None:
            chat.anonymous.discard(self.id)
        elif send_as.id == chat.id:
            chat.anonymous.add(self.id)
        date = None if at is None else int(at.timestamp())
        message = self._world.post(chat, sender, {**sender_fields, **content}, date)
        self._world.publish(chat, message, self.id)
        if where is not None:
            where.forward(message, self.id)
        return message

    def _set_bot_status(self, old_status: Status, new_status: Status) -> None:
        chat, bot = self._chat(), self._world.bot_raw
        chat.bot = new_status
        old_member, new_member = chat_member(chat, bot, old_status), chat_member(chat, bot, new_status)
        self._world.update(
            "my_chat_member",
            chat_member_updated(chat, self.user.raw(), self._world.now(), old_member, new_member),
        )
