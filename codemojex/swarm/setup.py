"""The players' interface to the local Telegram, either in this process or in another one through its control API."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any, Protocol

import aiohttp

from codemojex.config.errors import CommandError
from codemojex.config.settings import BadSettings
from codemojex.local.telegram import EventKind, Group, LocalTelegram, Message, Person

_SYMBOL_BUTTON_DATA = re.compile(r"g:(\d+):\d+:([^:]+)")
_MESSAGE_EVENT_KINDS = (EventKind.MESSAGE, EventKind.EDITED, EventKind.DELETED)
_LONG_POLL_TIMEOUT_S = 5.0

Raw = dict[str, Any]


@dataclass(frozen=True, slots=True)
class GameButtons:
    """A game's buttons, as a client shows them.

    Attributes:
        version: the version of the draft that the buttons edit, or "-" for a group's shared buttons.
    """

    game_id: int
    symbols: tuple[str, ...]
    version: str = "0"

    def data(self, key: int | str) -> str:
        """Return the callback data for the symbol at index ``key``, or for an action such as "submit"."""
        return f"g:{self.game_id}:{key}:{self.version}"


@dataclass(frozen=True, slots=True)
class BotMessage:
    """A message that the bot sent, edited or deleted. A deleted one has no text and no buttons."""

    chat_id: int
    message: Message
    text: str
    buttons: GameButtons | None


class Setup(Protocol):
    """The interface through which players send messages and receive the bot's."""

    async def person(self, name: str) -> int:
        """Create a person and return their id."""

    async def group(self, title: str, owner: int, members: list[int]) -> int:
        """Create a group with the bot in it and return its id."""

    async def say(self, person_id: int, chat_id: int, text: str, reply_to: Message | None = None) -> int:
        """Send a message and return its id. If ``chat_id`` equals ``person_id``, it goes to the private chat."""

    def receive(self) -> AsyncIterator[BotMessage]:
        """Yield every message that the bot sends, edits or deletes from now on, in any chat."""


class InProcessSetup:
    """A `Setup` for a local Telegram that runs in this process.

    Args:
        admin: make the bot an admin of each group.
        supergroups: create supergroups instead of basic groups.
    """

    def __init__(self, telegram: LocalTelegram, *, admin: bool = False, supergroups: bool = False) -> None:
        self.telegram = telegram
        self._admin = admin
        self._supergroups = supergroups
        self._people: dict[int, Person] = {}
        self._groups: dict[int, Group] = {}

    async def person(self, name: str) -> int:
        new_person = self.telegram.person(name, language_code="en")
        self._people[new_person.id] = new_person
        return new_person.id

    async def group(self, title: str, owner: int, members: list[int]) -> int:
        people = [self._people[id] for id in members]
        new_group = self.telegram.group(
            title, people, owner=self._people[owner], supergroup=self._supergroups, known=True
        )
        if self._admin:
            new_group.promote_bot()
        self._groups[new_group.id] = new_group
        return new_group.id

    async def say(self, person_id: int, chat_id: int, text: str, reply_to: Message | None = None) -> int:
        group = None if chat_id == person_id else self._groups[chat_id]
        return (await self._people[person_id].say(group, text, reply_to=reply_to)).message_id

    async def press(self, person_id: int, message: Message, data: str) -> None:
        """Press the button with this callback data."""
        await self._people[person_id].press(message, data)

    async def receive(self) -> AsyncIterator[BotMessage]:
        async for event in self.telegram.events():
            if event.by is None and event.kind in _MESSAGE_EVENT_KINDS and event.message is not None:
                if (view := self._people.get(event.chat_id) or self._groups.get(event.chat_id)) is not None:
                    view.inbox.clear()  # the inbox is never read, and would grow throughout a long test
                yield read_bot_message(
                    event.chat_id, event.message.raw, deleted=event.kind is EventKind.DELETED
                )


class RemoteSetup:
    """A `Setup` for a local Telegram that runs in another process.

    Args:
        url: the ``control`` URL that it prints at startup.
    """

    def __init__(self, url: str, session: aiohttp.ClientSession) -> None:
        self._root = url.rstrip("/")
        self._session = session

    async def person(self, name: str) -> int:
        return int((await self._request("POST", "people", {"name": name, "language_code": "en"}))["id"])

    async def group(self, title: str, owner: int, members: list[int]) -> int:
        body = {"title": title, "owner": owner, "members": members, "privacy": False, "known": True}
        return int((await self._request("POST", "groups", body))["id"])

    async def say(self, person_id: int, chat_id: int, text: str, reply_to: Message | None = None) -> int:
        body: Raw = {"text": text} if chat_id == person_id else {"text": text, "chat": chat_id}
        if reply_to is not None:
            body["reply_to"] = reply_to.message_id
        return int((await self._request("POST", f"people/{person_id}/send", body))["message_id"])

    async def receive(self) -> AsyncIterator[BotMessage]:
        since = int((await self._request("GET", "events?since=-1"))["next"])
        while True:
            page = await self._request("GET", f"events?since={since}&wait={_LONG_POLL_TIMEOUT_S}")
            since = int(page["next"])
            for event in page["events"]:
                if (
                    event["by"] is None
                    and event["kind"] in _MESSAGE_EVENT_KINDS
                    and event["message"] is not None
                ):
                    yield read_bot_message(
                        event["chat_id"], event["message"], deleted=event["kind"] == EventKind.DELETED
                    )

    async def _request(self, method: str, path: str, body: Raw | None = None) -> Any:
        try:
            async with self._session.request(method, f"{self._root}/{path}", json=body) as answer:
                payload = await answer.json(content_type=None)
                if answer.status != 200:
                    raise CommandError(
                        f"the local Telegram rejected a request: {payload.get('error', answer.status)}"
                    )
                return payload
        except (aiohttp.ClientError, TimeoutError, ValueError) as error:
            raise BadSettings(
                f"--telegram: cannot reach a local Telegram at this URL ({type(error).__name__}). Start one with "
                "`python -m codemojex.local.telegram`, and use the `control` URL that it prints"
            ) from error


def read_bot_message(chat_id: int, raw: Raw, *, deleted: bool = False) -> BotMessage:
    """Parse a raw message from the bot into the text and game buttons that a player sees."""
    message = Message(raw)
    if deleted:
        return BotMessage(chat_id, message, "", None)
    return BotMessage(chat_id, message, message.text, _parse_game_buttons(message))


def _parse_game_buttons(message: Message) -> GameButtons | None:
    keys = [
        (button["text"], match)
        for row in message.keyboard
        for button in row
        if (match := _SYMBOL_BUTTON_DATA.match(button.get("callback_data", "")))
    ]
    if not keys:
        return None
    game_id, version = keys[0][1].groups()
    return GameButtons(int(game_id), tuple(symbol for symbol, _ in keys), version)
