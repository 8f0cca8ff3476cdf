"""The state of the local Telegram: chats, messages, visibility and counters.

With a state file, counters never repeat a number, even after a restart: the file holds a ceiling for each,
written before any number below it is used.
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

_BLOCK = 1_000
# A state file that was lost must not bring back the numbers it had guarded: a fresh one starts
# at the seconds since this moment (2025-01-01 UTC), above what a chat could have used up.
_EPOCH_S = 1_735_689_600


class Counters:
    """Named counters; ``next(name)`` is greater than every number it gave before.

    Args:
        path: where ceilings are kept; None keeps nothing and starts at 1.

    Raises:
        CannotDo: `next` and `past`, when the file cannot be written (a full disk); no number was used then,
            and the next call tries again.
    """

    def __init__(self, path: Path | None = None) -> None:
        self._path = path
        self._next: dict[str, int] = {}
        self._ceiling: dict[str, int] = {}
        self._start = 1
        if path is not None:
            self._start = max(1, int(time.time()) - _EPOCH_S)
            self._ceiling = _ceilings(path)
            self._next = dict(self._ceiling)

    def next(self, name: str) -> int:
        number = self._next.get(name, self._start)
        self._use(name, number)
        return number

    def begin(self, name: str) -> None:
        """Let a counter whose name was never used start at 1, whatever the others start at."""
        self._next.setdefault(name, 1)

    def past(self, name: str, number: int) -> None:
        """From now on ``name`` gives only numbers above ``number``."""
        if self._next.get(name, self._start) <= number:
            self._use(name, number)

    def _use(self, name: str, number: int) -> None:
        if self._path is not None and number >= self._ceiling.get(name, 0):
            self._reserve(self._path, {**self._ceiling, name: number + _BLOCK})
        self._next[name] = number + 1

    def _reserve(self, path: Path, ceiling: dict[str, int]) -> None:
        fresh = path.with_name(f"{path.name}.{os.getpid()}.new")
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            fresh.write_text(json.dumps(ceiling), "utf-8")
            fresh.replace(path)
        except OSError as error:
            with contextlib.suppress(OSError):
                fresh.unlink(missing_ok=True)
            raise CannotDo(f"{path} cannot be written: {error.strerror or error}") from error
        self._ceiling = ceiling


def _ceilings(path: Path) -> dict[str, int]:
    """What a state file holds; nothing where it is damaged, as if it were lost."""
    try:
        return {str(name): int(ceiling) for name, ceiling in json.loads(path.read_text("utf-8")).items()}
    except (FileNotFoundError, NotADirectoryError, ValueError, TypeError, AttributeError):
        return {}


_FIRST_HIDDEN = 1_000_000_000
_CONTENT = ("text", "dice", "photo", "document")


def is_service(message: Message) -> bool:
    """True for what Telegram itself says: who came, who left, a topic, an upgrade."""
    return not any(name in message.raw for name in _CONTENT)


def sees(chat: Chat, message: Message, bot_id: int, username: str) -> bool:
    """True when Telegram hands this message to the bot.

    With privacy mode on and no admin rights, that is: service messages, replies to the bot, what people sent
    by way of it, and commands that are for nobody else.
    """
    if not chat.bot.present or message.sender_id == bot_id:
        return False
    if chat.kind in ("private", "channel") or chat.bot.admin or chat.sees_all or is_service(message):
        return True
    replied = message.raw.get("reply_to_message") or {}
    if "via_bot" in message.raw:
        return True
    return (replied.get("from") or {}).get("id") == bot_id or _commanded(message, username)


def _commanded(message: Message, username: str) -> bool:
    first = next(iter(message.entities), None)
    if first is None or first["type"] != "bot_command" or first["offset"]:
        return False
    # A command is ASCII and stands first, so its UTF-16 length counts characters.
    _, at, name = message.text[: first["length"]].partition("@")
    return not at or name.lower() == username.lower()


Listener = Callable[[Event], None]


@dataclass(frozen=True, slots=True)
class Options:
    """How the local Telegram behaves beyond the Bot API itself."""

    username: str = "codemojex_bot"
    privacy: bool = True
    """Privacy mode as set with BotFather: in groups it joins, the bot sees only what is meant for it."""
    topics: bool = False
    """Topics in private chats, as switched on with BotFather."""
    inline: bool = True
    """Inline mode, as switched on with BotFather."""
    feedback: bool = False
    """Whether the bot is told which inline results people send, as BotFather's /setinlinefeedback says."""
    budgets: bool = False
    """Enforce the per-chat limits on messages, edits and pins: 1/s in a private chat, 20/min in a group."""
    keep_requests: int = 20_000
    """How many requests the log holds before the oldest goes."""
    keep_messages: int = 5_000
    """How many messages a chat holds before the oldest is forgotten."""
    patience: WebhookRetries = field(default_factory=WebhookRetries)
    """How a webhook that does not take an update is treated."""
    clock: Callable[[], float] = time.time
    """Unix seconds; dates of messages come from it."""
    global_limit: int = 0
    """Messages, edits and pins a second across all chats; 0 means no limit. Callback answers never count."""
    hold_floods: bool = False
    """Wait out up to 8 s of flood waits and then send, as the Bot API server does, instead of returning 429."""
    latency_s: float = 0.0
    """The round trip of each Bot API request, half before it takes effect. Webhook calls are not delayed."""
    sleep: Callable[[float], Awaitable[object]] = asyncio.sleep
    """Waits for latency, delays and held flood waits. Replace it together with ``clock``."""

    history: bool = True
    """Keep each message's earlier states and the log of events. A load test cannot afford the memory."""
    main_web_app: str | None = None
    """The URL of the main Mini App, as set with BotFather. ``t.me/BOT?startapp`` links open it."""

    def __post_init__(self) -> None:
        for name in ("global_limit", "latency_s"):
            if not getattr(self, name) >= 0:
                raise ValueError(f"{name} must be at least 0, not {getattr(self, name)}")


@dataclass(slots=True)
class Callback:
    """A pressed button that waits for its answer."""

    chat_id: int
    person_id: int
    expired: bool = False
    answered: bool = False


class World:
    """Users, chats, unconfirmed updates and commands of one bot."""

    def __init__(self, bot: User, counters: Counters, options: Options) -> None:
        self.bot = bot
        self.counters = counters
        self.options = options
        self.updates = UpdateQueue()
        self.courier = WebhookPusher(self.updates, options.patience)
        self.users: dict[int, User] = {}
        self.chats: dict[int, Chat] = {}
        self.commands: dict[tuple[str, str], list[Raw]] = {}
        self.profile: dict[tuple[str, str], str] = {}
        """By name and language, how the bot describes itself."""
        self.menu_buttons: dict[int | None, Raw] = {}
        """By private chat; None: of those that have none of their own."""
        self.callbacks: dict[str, Callback] = {}
        self.files = Files()
        self.inline = InlineQueries(self.now)
        self.prepared: dict[str, PreparedMessage] = {}
        self.app_users: set[int] = set()
        """The users who have opened a Mini App of the bot."""
        self.bot_raw = bot.raw()
        self._listeners: dict[int | None, list[Listener]] = {}

    def now(self) -> int:
        """Unix seconds."""
        return int(self.options.clock())

    # -- chats and messages ---------------------------------------------------------------

    def chat(self, chat_id: int) -> Chat:
        """The chat with this id.

        Raises:
            Refusal: 400 chat not found: nobody there ever wrote to the bot, or it was never a member.
        """
        found = self.chats.get(chat_id)
        if found is None or not found.known:
            raise bad_request("chat not found")
        return found

    def has_met(self, user_id: int) -> bool:
        """Return whether the user has opened the bot's Mini App, or has been in a group that the bot knows."""
        if user_id in self.app_users:
            return True
        return any(chat.known and user_id in chat.members for chat in self.chats.values())

    def menu_button(self, chat_id: int | None) -> Raw:
        """Return the menu button of a private chat, or the default one for None."""
        return self.menu_buttons.get(chat_id) or self.menu_buttons.get(None, {"type": "default"})

    def open_chat(self, raw: Raw) -> Chat:
        """The chat described by ``raw``, known to the bot from now on."""
        found = self.chats.get(int(raw["id"]))
        if found is None:
            found = self.chats[int(raw["id"])] = Chat(raw)
        return found

    def post(self, chat: Chat, sender: Raw | None, content: Raw, at: int | None = None) -> Message:
        """Append a message and give it the next id.

        A supergroup numbers its own messages, so those hidden by privacy mode leave gaps. In a basic group,
        ids count only what the bot receives in any chat, so hidden messages are numbered separately.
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
        if chat.kind == "group" and self._hidden(chat, message):
            raw["message_id"] = _FIRST_HIDDEN + self.counters.next("hidden")
        else:
            raw["message_id"] = self.counters.next(chat.box)
        return self.keep(chat, message)

    def _hidden(self, chat: Chat, message: Message) -> bool:
        """Return whether privacy mode hides a person's message from the bot."""
        if not chat.bot.present or message.sender_id == self.bot.id:
            return False
        return not sees(chat, message, self.bot.id, self.options.username)

    def keep(self, chat: Chat, message: Message) -> Message:
        """Hold a message, or a new state of one."""
        if not self.options.history:
            chat.versions.get(message.message_id, []).clear()
        chat.keep(message, self.options.keep_messages)
        return message

    def publish(self, chat: Chat, message: Message, by: int, *, edited: bool = False) -> Message:
        """Show a message of people, or of Telegram itself, to the chat, and to the bot if it may see it."""
        self.tell(EventKind.EDITED if edited else EventKind.MESSAGE, chat, message, by=by)
        if sees(chat, message, self.bot.id, self.options.username):
            kind = "channel_post" if chat.kind == "channel" else "message"
            self.update(f"edited_{kind}" if edited else kind, message.raw)
        return message

    # -- updates ----------------------------------------------------------------------------

    def update(self, kind: str, payload: Raw) -> Raw:
        """Queue one update for the bot."""
        update: Raw = {"update_id": self.counters.next("update"), kind: payload}
        self.updates.push(update)
        return update

    def inject(self, update: Raw) -> Raw:
        """Queue ``update`` exactly as given (an id is added when it has none).

        Chats and messages it names become known, so that the bot may answer them. An id that was
        used before is delivered all the same, once: that is what Telegram's own repeats look like.
        """
        if "update_id" not in update:
            update = {"update_id": self.counters.next("update"), **update}
        self.counters.past("update", int(update["update_id"]))
        for kind, payload in update.items():
            if isinstance(payload, dict):
                self._learn(payload if "chat" in payload else payload.get("message"), kind)
        self.updates.push(update, sticky=True)
        return update

    def _learn(self, raw: Raw | None, kind: str) -> None:
        if not isinstance(raw, dict) or not isinstance(raw.get("chat"), dict):
            return
        chat = self.open_chat(raw["chat"])
        if "message_id" in raw and "date" in raw and kind != "my_chat_member":
            self.counters.past(chat.box, int(raw["message_id"]))
            self.keep(chat, Message(raw))

    # -- what people see ----------------------------------------------------------------------

    def listen(self, identity: int | None, listener: Listener) -> None:
        """Call ``listener`` with each event of a chat, or for one person; None: with every event."""
        self._listeners.setdefault(identity, []).append(listener)

    def tell(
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
        """Everybody who listens sees the event; the fields are those of `Event`."""
        heard_by = [*self._listeners.get(chat.id if to is None else to, ()), *self._listeners.get(None, ())]
        if heard_by:
            at = datetime.fromtimestamp(self.options.clock(), UTC)
            event = Event(kind, at, chat.id, message, detail, flag, by, to, link)
            for listener in heard_by:
                listener(event)
