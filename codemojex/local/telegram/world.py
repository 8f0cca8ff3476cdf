"""The in-memory state of the local Telegram: its chats, messages and id counters, and which messages the bot receives.

With a state file, counters never repeat a number, even after a restart. Each counter reserves a range of numbers by
saving the range's upper limit (its ceiling) before using them, and continues from that ceiling after a restart.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path

from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.files import Files
from codemojex.local.telegram.inline import InlineQueries, PreparedMessage
from codemojex.local.telegram.model import Event, EventKind, Message, Raw, User
from codemojex.local.telegram.refusals import CannotDo, bad_request
from codemojex.local.telegram.updates import UpdateQueue, WebhookPusher, WebhookRetries
from codemojex.local.telegram.versions import ApiVersion, as_sent_by

_RESERVE_BATCH_SIZE = 1_000
# Losing the state file must not cause ids to be reused. New counters therefore start at the number of seconds since
# this time (2025-01-01 UTC), which exceeds any id that an earlier run could have reached.
_EPOCH_S = 1_735_689_600


class Counters:
    """Named counters. ``next(name)`` returns a number greater than any it returned before.

    Args:
        path: the state file. With None, nothing is saved and counters start at 1.

    Raises:
        CannotDo: advancing a counter failed because the file cannot be written, as on a full disk. No number is used
            up, and the next call tries again.
    """

    def __init__(self, path: Path | None = None) -> None:
        self._path = path
        self._next_values: dict[str, int] = {}
        self._ceilings: dict[str, int] = {}
        self._start_value = 1
        if path is not None:
            self._start_value = max(1, int(time.time()) - _EPOCH_S)
            self._ceilings = _read_ceilings(path)
            self._next_values = dict(self._ceilings)

    def next(self, name: str) -> int:
        number = self._next_values.get(name, self._start_value)
        self._mark_used(name, number)
        return number

    def begin(self, name: str) -> None:
        """Start an unused counter at 1 instead of at the default start value."""
        self._next_values.setdefault(name, 1)

    def advance_past(self, name: str, number: int) -> None:
        """Advance a counter so that it returns only numbers above ``number``."""
        if self._next_values.get(name, self._start_value) <= number:
            self._mark_used(name, number)

    def _mark_used(self, name: str, number: int) -> None:
        if self._path is not None and number >= self._ceilings.get(name, 0):
            self._reserve(self._path, {**self._ceilings, name: number + _RESERVE_BATCH_SIZE})
        self._next_values[name] = number + 1

    def _reserve(self, path: Path, ceilings: dict[str, int]) -> None:
        temporary_path = path.with_name(f"{path.name}.{os.getpid()}.new")
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            temporary_path.write_text(json.dumps(ceilings), "utf-8")
            temporary_path.replace(path)
        except OSError as error:
            with contextlib.suppress(OSError):
                temporary_path.unlink(missing_ok=True)
            raise CannotDo(f"{path} cannot be written: {error.strerror or error}") from error
        self._ceilings = ceilings


def _read_ceilings(path: Path) -> dict[str, int]:
    """Read each counter's reserved upper limit from the state file. A damaged file is treated as missing."""
    try:
        return {str(name): int(ceiling) for name, ceiling in json.loads(path.read_text("utf-8")).items()}
    except (FileNotFoundError, NotADirectoryError, ValueError, TypeError, AttributeError):
        return {}


_FIRST_HIDDEN_ID = 1_000_000_000
_CONTENT_FIELDS = ("text", "dice", "photo", "document", "sticker")


def is_service_message(message: Message) -> bool:
    """Return whether this is a service message, such as a member joining, a new topic or an upgrade."""
    return not any(name in message.raw for name in _CONTENT_FIELDS)


def is_delivered_to_bot(chat: Chat, message: Message, bot_id: int, username: str) -> bool:
    """Return whether Telegram delivers this message to the bot.

    In privacy mode, a bot that is not an admin receives only service messages, replies to its own messages, messages
    sent via its inline mode, and commands that are not addressed to another bot.
    """
    if not chat.bot.present or message.sender_id == bot_id:
        return False
    if chat.kind in ("private", "channel") or chat.bot.admin or chat.sees_all or is_service_message(message):
        return True
    reply_target = message.raw.get("reply_to_message") or {}
    if "via_bot" in message.raw:
        return True
    return (reply_target.get("from") or {}).get("id") == bot_id or _is_command_for_bot(message, username)


def _is_command_for_bot(message: Message, username: str) -> bool:
    first_entity = next(iter(message.entities), None)
    if first_entity is None or first_entity["type"] != "bot_command" or first_entity["offset"]:
        return False
    # The command is ASCII and starts the text, so its UTF-16 length equals its length in characters.
    _, at_sign, name = message.text[: first_entity["length"]].partition("@")
    return not at_sign or name.lower() == username.lower()


Listener = Callable[[Event], None]


@dataclass(frozen=True, slots=True)
class Options:
    """The local Telegram's configuration: BotFather settings, rate limits, history sizes and the clock."""

    username: str = "codemojex_bot"
    privacy: bool = True
    """BotFather's privacy mode: in groups that it joins, the bot sees only messages addressed to it."""
    topics: bool = False
    """Whether topics in private chats are enabled (a BotFather setting)."""
    inline: bool = True
    """Whether inline mode is enabled (a BotFather setting)."""
    feedback: bool = False
    """Whether the bot learns which inline results people choose (BotFather's /setinlinefeedback)."""
    budgets: bool = False
    """Enforce the per-chat limits on messages, edits and pins: 1/s in a private chat, 20/min in a group."""
    keep_requests: int = 20_000
    """The maximum size of the request log. The oldest entries are dropped first."""
    keep_messages: int = 5_000
    """The maximum number of messages kept per chat. The oldest are dropped first."""
    patience: WebhookRetries = field(default_factory=WebhookRetries)
    """The backoff and timeout for webhook deliveries."""
    clock: Callable[[], float] = time.time
    """Returns the time in Unix seconds. Message dates come from this clock."""
    global_limit: int = 0
    """The limit on messages, edits and pins per second across all chats, or 0 for none. Callback answers are exempt."""
    hold_floods: bool = False
    """Hold a rate-limited request for up to 8 s, as the Bot API server does, instead of returning 429."""
    latency_s: float = 0.0
    """The simulated round-trip time of a Bot API request.

    Half of it passes before the request takes effect, and half afterwards. See also ``webhook_latency_s``.
    """
    sleep: Callable[[float], Awaitable[object]] = asyncio.sleep
    """The sleep function for simulated latency, delays and flood waits. Replace it together with ``clock``."""

    history: bool = True
    """Keep each message's earlier versions and the event log. Load tests turn this off to save memory."""
    main_web_app: str | None = None
    """The URL of the main Mini App, as set with BotFather. ``t.me/BOT?startapp`` links open it."""
    webhook_latency_s: float = 0.0
    """The simulated round-trip time of a webhook delivery, which occupies one connection for all of that time."""
    api_version: ApiVersion | None = None
    """The server's Bot API version, such as ``(9, 0)``. Its objects omit later fields. None is the newest version."""

    def __post_init__(self) -> None:
        for name in ("global_limit", "latency_s", "webhook_latency_s"):
            if not getattr(self, name) >= 0:
                raise ValueError(f"{name} must be at least 0, not {getattr(self, name)}")


@dataclass(slots=True)
class Callback:
    """A callback query from a button press."""

    chat_id: int
    person_id: int
    expired: bool = False
    answered: bool = False


class World:
    """The simulated state for one bot: users, chats, unconfirmed updates and commands."""

    def __init__(self, bot: User, counters: Counters, options: Options) -> None:
        self.bot = bot
        self.counters = counters
        self.options = options
        self.updates = UpdateQueue()
        self.webhook_pusher = WebhookPusher(self.updates, options.patience, self._travel_to_webhook)
        self.users: dict[int, User] = {}
        self.chats: dict[int, Chat] = {}
        self.commands: dict[tuple[str, str], list[Raw]] = {}
        self.profile: dict[tuple[str, str], str] = {}
        """The bot's descriptions, by field name and language."""
        self.menu_buttons: dict[int | None, Raw] = {}
        """Menu buttons by private chat id. The key None holds the default."""
        self.callbacks: dict[str, Callback] = {}
        self.files = Files()
        self.inline = InlineQueries(self.now)
        self.prepared: dict[str, PreparedMessage] = {}
        self.app_users: set[int] = set()
        """The users who have opened a Mini App of the bot."""
        self.bot_raw = bot.raw()
        self._listeners: dict[int | None, list[Listener]] = {}

    def now(self) -> int:
        """Return the time in Unix seconds."""
        return int(self.options.clock())

    async def _travel_to_webhook(self) -> None:
        if self.options.webhook_latency_s:
            await self.options.sleep(self.options.webhook_latency_s / 2)

    # -- chats and messages ---------------------------------------------------------------

    def chat(self, chat_id: int) -> Chat:
        """Return the chat with this id.

        Raises:
            Refusal: 400 chat not found: the user has never messaged the bot, or the bot has never been a member.
        """
        chat = self.chats.get(chat_id)
        if chat is None or not chat.known:
            raise bad_request("chat not found")
        return chat

    def knows_user(self, user_id: int) -> bool:
        """Return whether the user has opened the bot's Mini App, or has been in a group that the bot knows."""
        if user_id in self.app_users:
            return True
        return any(chat.known and user_id in chat.members for chat in self.chats.values())

    def menu_button(self, chat_id: int | None) -> Raw:
        """Return the menu button of a private chat, or the default one for None."""
        return self.menu_buttons.get(chat_id) or self.menu_buttons.get(None, {"type": "default"})

    def open_chat(self, raw: Raw) -> Chat:
        """Return the chat that ``raw`` describes, creating it if necessary."""
        chat = self.chats.get(int(raw["id"]))
        if chat is None:
            chat = self.chats[int(raw["id"])] = Chat(raw)
        return chat

    def post(self, chat: Chat, sender: Raw | None, content: Raw, at: int | None = None) -> Message:
        """Append a message and give it the next id.

        A supergroup has its own id sequence, so messages that privacy mode hides leave gaps in the ids that the bot
        sees. Basic groups and private chats share one sequence without such gaps, so a hidden message in a basic group
        takes its id from a separate counter.
        """
        raw: Raw = {
            "message_id": 0,
            "chat": chat.raw,
            "date": self.now() if at is None else at,
            **content,
        }
        if sender is not None:
            raw["from"] = sender
        message = Message(raw)
        if chat.kind == "group" and self._is_hidden(chat, message):
            raw["message_id"] = _FIRST_HIDDEN_ID + self.counters.next("hidden")
        else:
            raw["message_id"] = self.counters.next(chat.box)
        return self.keep(chat, message)

    def _is_hidden(self, chat: Chat, message: Message) -> bool:
        """Return whether privacy mode hides a person's message from the bot."""
        if not chat.bot.present or message.sender_id == self.bot.id:
            return False
        return not is_delivered_to_bot(chat, message, self.bot.id, self.options.username)

    def keep(self, chat: Chat, message: Message) -> Message:
        """Store a new or edited message and return it."""
        if not self.options.history:
            chat.versions.get(message.message_id, []).clear()
        chat.keep(message, self.options.keep_messages)
        return message

    def publish(self, chat: Chat, message: Message, by: int, *, edited: bool = False) -> Message:
        """Emit the event for a person's message or a service message, and queue an update if the bot may see it."""
        self.emit(EventKind.EDITED if edited else EventKind.MESSAGE, chat, message, by=by)
        self.report(chat, message, edited=edited)
        return message

    def report(self, chat: Chat, message: Message, *, edited: bool) -> None:
        """Queue an update about a new or edited message, if the bot may see it."""
        if is_delivered_to_bot(chat, message, self.bot.id, self.options.username):
            kind = "channel_post" if chat.kind == "channel" else "message"
            self.update(f"edited_{kind}" if edited else kind, message.raw)

    # -- updates ----------------------------------------------------------------------------

    def update(self, kind: str, payload: Raw) -> Raw:
        """Queue one update for the bot."""
        payload = as_sent_by(self.options.api_version, payload)
        update: Raw = {"update_id": self.counters.next("update"), kind: payload}
        self.updates.push(update)
        return update

    def inject(self, update: Raw) -> Raw:
        """Queue ``update`` unchanged, except that an id is added if it has none.

        The chats and messages in it are registered, so that the bot can reply to them. An update with an id that was
        used before is still delivered once, which simulates a redelivery by Telegram.
        """
        if "update_id" not in update:
            update = {"update_id": self.counters.next("update"), **update}
        self.counters.advance_past("update", int(update["update_id"]))
        for kind, payload in update.items():
            if isinstance(payload, dict):
                self._register(payload if "chat" in payload else payload.get("message"), kind)
        self.updates.push(update, sticky=True)
        return update

    def _register(self, raw: Raw | None, kind: str) -> None:
        if not isinstance(raw, dict) or not isinstance(raw.get("chat"), dict):
            return
        chat = self.open_chat(raw["chat"])
        if "message_id" in raw and "date" in raw and kind != "my_chat_member":
            self.counters.advance_past(chat.box, int(raw["message_id"]))
            self.keep(chat, Message(raw))

    # -- events -------------------------------------------------------------------------------

    def listen(self, recipient_id: int | None, listener: Listener) -> None:
        """Call ``listener`` with each event for this chat or person, or with every event if the id is None."""
        self._listeners.setdefault(recipient_id, []).append(listener)

    def emit(
        self,
        kind: EventKind,
        chat: Chat,
        message: Message | None = None,
        detail: str = "",
        *,
        flag: bool = False,
        by: int | None = None,
        to: int | None = None,
        link: str = "",
    ) -> None:
        """Send an event to the listeners. The arguments are the fields of `Event`."""
        if kind is EventKind.EDITED and message is not None and message.message_id in chat.hidden:
            return
        listeners = [*self._listeners.get(chat.id if to is None else to, ()), *self._listeners.get(None, ())]
        if listeners:
            at = datetime.fromtimestamp(self.options.clock(), UTC)
            event = Event(kind, at, chat.id, message, detail, flag, by, to, link)
            for listener in listeners:
                listener(event)
