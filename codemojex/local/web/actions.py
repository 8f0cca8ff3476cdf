"""User actions on the web page. The local Telegram validates each one as it would for any client."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import asdict
from typing import Annotated, Literal

from pydantic import BaseModel, ConfigDict, Field

from codemojex.local.telegram import CannotDo, Group, Message, Person
from codemojex.local.telegram.model import Raw
from codemojex.local.web import rendering
from codemojex.local.web.feed import Feed
from codemojex.local.web.storage import People

NEVER = -1
"""A sequence number that no feed entry has. Resuming from it forces the page to reload its state."""


Text = Annotated[str, Field(max_length=10_000)]
Word = Annotated[str, Field(max_length=200)]


class _Asked(BaseModel):
    model_config = ConfigDict(extra="forbid", frozen=True)


class NewPerson(_Asked):
    name: Word = ""
    language: Literal["en", "ru"] = "en"


class NewGroup(_Asked):
    title: Word
    owner: int
    members: list[int] = Field(max_length=200)


class NewMessage(_Asked):
    person: int
    chat: int
    text: Text
    reply_to: int | None = None


class Link(_Asked):
    person: int
    payload: Word


class Press(_Asked):
    person: int
    chat: int
    message: int
    data: Word


class Reaction(_Asked):
    person: int
    chat: int
    message: int
    emojis: list[Word] = Field(max_length=3)


class InlineRequest(_Asked):
    person: int
    chat: int
    text: Text


class InlineSelection(_Asked):
    person: int
    chat: int
    query: Word
    result: Word


class Edit(_Asked):
    person: int
    chat: int
    message: int
    text: Text


class Removal(_Asked):
    person: int
    chat: int
    message: int


class AppLaunch(_Asked):
    """A press of the menu button, unless a `link` or a message's `button` is given."""

    person: int
    chat: int
    link: Text | None = None
    message: int = 0
    button: Word | None = None


class Prepared(_Asked):
    person: int
    id: Word


class PreparedSend(Prepared):
    chat: int


class WriteAccess(_Asked):
    person: int


class Actions:
    """The page's actions, by name. Each takes a validated request and returns the JSON response."""

    def __init__(self, crowd: People, feed: Feed) -> None:
        self._crowd, self._feed = crowd, feed
        self._telegram = crowd.telegram
        self.by_name: dict[str, tuple[type[_Asked], Callable[..., Awaitable[Raw]]]] = {
            "person": (NewPerson, self._person_comes),
            "group": (NewGroup, self._group_opens),
            "say": (NewMessage, self._say),
            "start": (Link, self._start),
            "press": (Press, self._press),
            "ask": (InlineRequest, self._ask),
            "choose": (InlineSelection, self._choose),
            "react": (Reaction, self._react),
            "edit": (Edit, self._edit),
            "delete": (Removal, self._delete),
            "launch": (AppLaunch, self._launch),
            "preview": (Prepared, self._preview),
            "share": (PreparedSend, self._share),
            "allow": (WriteAccess, self._allow),
        }

    async def do(self, name: str, body: bytes) -> Raw:
        """Validate the request body and run the named action.

        Raises:
            KeyError: unknown action.
            ValidationError: the body is invalid for this action.
            CannotDo: a Telegram client would not allow the action. The message says why.
        """
        shape, act = self.by_name[name]
        return await act(shape.model_validate_json(body))

    # -- people and groups -----------------------------------------------------------------------

    async def _person_comes(self, asked: NewPerson) -> Raw:
        person = self._crowd.meet(asked.name, asked.language)
        self._feed.put("person", person=rendering.person(person))
        self._feed.put("chat", chat=rendering.private(self._telegram, person))
        self._crowd.join(person)
        return {"person": person.id}

    async def _group_opens(self, asked: NewGroup) -> Raw:
        members = [self._person(each) for each in dict.fromkeys(asked.members)]
        group = self._crowd.gather(asked.title, self._person(asked.owner), members)
        return {"chat": group.id}

    # -- in a chat -------------------------------------------------------------------------------

    async def _say(self, asked: NewMessage) -> Raw:
        person, room = self._place(asked.person, asked.chat)
        said = await person.say(room, asked.text, reply_to=asked.reply_to)
        return {"message": said.message_id}

    async def _start(self, asked: Link) -> Raw:
        return {"message": (await self._person(asked.person).start(asked.payload)).message_id}

    async def _press(self, asked: Press) -> Raw:
        person, room = self._place(asked.person, asked.chat)
        seen = self._as_seen(room or person, asked.message, asked.data)
        press = await person.press(seen, asked.data, where=room)
        self._feed.pressed(press, person.id)
        return {"press": press}

    async def _ask(self, asked: InlineRequest) -> Raw:
        """Send an inline query and return the bot's results."""
        person, room = self._place(asked.person, asked.chat)
        try:
            offer = await person.ask(asked.text, room)
        except TimeoutError:
            raise CannotDo("the bot did not answer in time") from None
        results = [
            {"id": each.id, "title": each.title, "description": each.description} for each in offer.results
        ]
        button = None if offer.button is None else dict(zip(("text", "start"), offer.button, strict=True))
        return {"query": offer.query_id, "results": results, "button": button}

    async def _choose(self, asked: InlineSelection) -> Raw:
        person, room = self._place(asked.person, asked.chat)
        return {"message": (await person.choose(asked.query, asked.result, room)).message_id}

    async def _react(self, asked: Reaction) -> Raw:
        person, room = self._place(asked.person, asked.chat)
        await person.react(asked.message, *asked.emojis, where=room)
        return {}

    async def _edit(self, asked: Edit) -> Raw:
        person, room = self._place(asked.person, asked.chat)
        await person.edit(asked.message, asked.text, where=room)
        return {}

    async def _delete(self, asked: Removal) -> Raw:
        person, room = self._place(asked.person, asked.chat)
        await person.delete(asked.message, where=room)
        return {}

    # -- in a Mini App ---------------------------------------------------------------------------

    async def _launch(self, asked: AppLaunch) -> Raw:
        person, room = self._place(asked.person, asked.chat)
        apps = self._telegram.mini_apps
        if asked.link is not None:
            launch = apps.from_link(person, asked.link, room)
        elif asked.button is None:
            launch = apps.from_menu(person)
        elif states := person.history(asked.message):
            launch = apps.from_button(person, states[-1], asked.button)
        else:
            raise CannotDo(f"there is no message {asked.message} in this chat")
        return asdict(launch)

    async def _preview(self, asked: Prepared) -> Raw:
        """Return the text of a prepared message, and the ids of the chats that it can be sent to."""
        person = self._person(asked.person)
        prepared = person.prepared(asked.id)
        chats = [person.id] if "bot" in prepared.chat_types else []
        if "group" in prepared.chat_types:
            chats += [group.id for group in self._crowd.groups.values() if group.status(person).present]
        return {"text": Message(prepared.result.content).text, "chats": chats}

    async def _share(self, asked: PreparedSend) -> Raw:
        person, room = self._place(asked.person, asked.chat)
        return {"message": (await person.send_prepared(asked.id, room)).message_id}

    async def _allow(self, asked: WriteAccess) -> Raw:
        await self._person(asked.person).allow_messages()
        return {}

    # -- helpers ---------------------------------------------------------------------------------

    def _person(self, identity: int) -> Person:
        found = self._crowd.people.get(identity)
        if found is None:
            raise CannotDo("no player has this id")
        return found

    def _place(self, person_id: int, chat_id: int) -> tuple[Person, Group | None]:
        """Return the person and the group, which they must be in. The group is None for their private chat."""
        person = self._person(person_id)
        if chat_id == person.id:
            return person, None
        group = self._crowd.groups.get(chat_id)
        if group is None or not group.status(person).present:
            raise CannotDo(f"{person.name} is not in this chat")
        return person, group

    def _as_seen(self, window: Person | Group, number: int, data: str) -> Message | int:
        """Return the latest version of the message that had this button, which a concurrent edit may have removed."""
        states = reversed(window.history(number))
        return next((state for state in states if state.callback_data(data) == data), number)
