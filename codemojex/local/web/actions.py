"""Handle the requests that the web page posts, such as sending a message or pressing a button."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import asdict
from typing import Annotated

from pydantic import BaseModel, ConfigDict, Field, field_validator

from codemojex.config.locales import DEFAULT, LANGUAGES
from codemojex.local.telegram import CannotDo, Group, Message, Person
from codemojex.local.telegram.model import Raw
from codemojex.local.web import rendering
from codemojex.local.web.feed import Feed
from codemojex.local.web.storage import People

INVALID_SEQUENCE_NUMBER = -1
"""A sequence number that no feed entry has. Resuming from it forces the page to reload its state."""


Text = Annotated[str, Field(max_length=10_000)]
ShortText = Annotated[str, Field(max_length=200)]


class _Request(BaseModel):
    model_config = ConfigDict(extra="forbid", frozen=True)


class NewPerson(_Request):
    name: ShortText = ""
    language: str = DEFAULT

    @field_validator("language")
    @classmethod
    def _require_supported(cls, code: str) -> str:
        if code not in LANGUAGES:
            raise ValueError(f"must be one of {', '.join(LANGUAGES)}")
        return code


class NewGroup(_Request):
    title: ShortText
    owner: int
    members: list[int] = Field(max_length=200)


class NewMessage(_Request):
    person: int
    chat: int
    text: Text
    reply_to: int | None = None


class Link(_Request):
    person: int
    payload: ShortText


class Press(_Request):
    person: int
    chat: int
    message: int
    data: ShortText


class Reaction(_Request):
    person: int
    chat: int
    message: int
    emojis: list[ShortText] = Field(max_length=3)


class InlineRequest(_Request):
    person: int
    chat: int
    text: Text


class InlineSelection(_Request):
    person: int
    chat: int
    query: ShortText
    result: ShortText


class Edit(_Request):
    person: int
    chat: int
    message: int
    text: Text


class Removal(_Request):
    person: int
    chat: int
    message: int


class AppLaunch(_Request):
    """A request to open the Mini App from a `link`, from a message's `button` or, by default, from the menu button."""

    person: int
    chat: int
    link: Text | None = None
    message: int = 0
    button: ShortText | None = None


class Prepared(_Request):
    person: int
    id: ShortText


class PreparedSend(Prepared):
    chat: int


class WriteAccess(_Request):
    person: int


class Actions:
    """Dispatches the page's requests by action name. Each handler takes a validated request and returns JSON."""

    def __init__(self, roster: People, feed: Feed) -> None:
        self._roster, self._feed = roster, feed
        self._telegram = roster.telegram
        self.by_name: dict[str, tuple[type[_Request], Callable[..., Awaitable[Raw]]]] = {
            "person": (NewPerson, self._add_person),
            "group": (NewGroup, self._add_group),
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
        model, handler = self.by_name[name]
        return await handler(model.model_validate_json(body))

    # -- people and groups -----------------------------------------------------------------------

    async def _add_person(self, request: NewPerson) -> Raw:
        person = self._roster.add_person(request.name, request.language)
        self._feed.put("person", person=rendering.render_person(person))
        self._feed.put("chat", chat=rendering.render_private_chat(self._telegram, person))
        self._roster.add_to_first_group(person)
        return {"person": person.id}

    async def _add_group(self, request: NewGroup) -> Raw:
        members = [self._person(each) for each in dict.fromkeys(request.members)]
        group = self._roster.add_group(request.title, self._person(request.owner), members)
        return {"chat": group.id}

    # -- in a chat -------------------------------------------------------------------------------

    async def _say(self, request: NewMessage) -> Raw:
        person, room = self._person_and_group(request.person, request.chat)
        message = await person.say(room, request.text, reply_to=request.reply_to)
        return {"message": message.message_id}

    async def _start(self, request: Link) -> Raw:
        return {"message": (await self._person(request.person).start(request.payload)).message_id}

    async def _press(self, request: Press) -> Raw:
        person, room = self._person_and_group(request.person, request.chat)
        message = self._version_with_button(room or person, request.message, request.data)
        query_id = await person.press(message, request.data, where=room)
        self._feed.record_press(query_id, person.id)
        return {"press": query_id}

    async def _ask(self, request: InlineRequest) -> Raw:
        """Send an inline query and return the bot's results."""
        person, room = self._person_and_group(request.person, request.chat)
        try:
            answer = await person.ask(request.text, room)
        except TimeoutError:
            raise CannotDo("the bot did not answer in time") from None
        results = [
            {"id": each.id, "title": each.title, "description": each.description} for each in answer.results
        ]
        button = None if answer.button is None else dict(zip(("text", "start"), answer.button, strict=True))
        return {"query": answer.query_id, "results": results, "button": button}

    async def _choose(self, request: InlineSelection) -> Raw:
        person, room = self._person_and_group(request.person, request.chat)
        return {"message": (await person.choose(request.query, request.result, room)).message_id}

    async def _react(self, request: Reaction) -> Raw:
        person, room = self._person_and_group(request.person, request.chat)
        await person.react(request.message, *request.emojis, where=room)
        return {}

    async def _edit(self, request: Edit) -> Raw:
        person, room = self._person_and_group(request.person, request.chat)
        await person.edit(request.message, request.text, where=room)
        return {}

    async def _delete(self, request: Removal) -> Raw:
        person, room = self._person_and_group(request.person, request.chat)
        await person.delete(request.message, where=room)
        return {}

    # -- in a Mini App ---------------------------------------------------------------------------

    async def _launch(self, request: AppLaunch) -> Raw:
        person, room = self._person_and_group(request.person, request.chat)
        apps = self._telegram.mini_apps
        if request.link is not None:
            launch = apps.from_link(person, request.link, room)
        elif request.button is None:
            launch = apps.from_menu(person)
        elif versions := person.history(request.message):
            launch = apps.from_button(person, versions[-1], request.button)
        else:
            raise CannotDo(f"there is no message {request.message} in this chat")
        return asdict(launch)

    async def _preview(self, request: Prepared) -> Raw:
        """Return the text of a prepared message, and the ids of the chats that it can be sent to."""
        person = self._person(request.person)
        prepared_message = person.prepared(request.id)
        chats = [person.id] if "bot" in prepared_message.chat_types else []
        if "group" in prepared_message.chat_types:
            chats += [group.id for group in self._roster.groups.values() if group.status(person).present]
        return {"text": Message(prepared_message.result.content).text, "chats": chats}

    async def _share(self, request: PreparedSend) -> Raw:
        person, room = self._person_and_group(request.person, request.chat)
        return {"message": (await person.send_prepared(request.id, room)).message_id}

    async def _allow(self, request: WriteAccess) -> Raw:
        await self._person(request.person).allow_messages()
        return {}

    # -- helpers ---------------------------------------------------------------------------------

    def _person(self, person_id: int) -> Person:
        person = self._roster.people.get(person_id)
        if person is None:
            raise CannotDo("no player has this id")
        return person

    def _person_and_group(self, person_id: int, chat_id: int) -> tuple[Person, Group | None]:
        """Return the person and the group, after checking membership. The group is None for the private chat."""
        person = self._person(person_id)
        if chat_id == person.id:
            return person, None
        group = self._roster.groups.get(chat_id)
        if group is None or not group.status(person).present:
            raise CannotDo(f"{person.name} is not in this chat")
        return person, group

    def _version_with_button(self, view: Person | Group, message_id: int, data: str) -> Message | int:
        """Return the latest version of the message that has this button, or the message id if there is none.

        An earlier version is needed if the bot removed the button while the press was on its way.
        """
        versions = reversed(view.history(message_id))
        return next((version for version in versions if version.callback_data(data) == data), message_id)
