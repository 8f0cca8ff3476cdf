"""The control API: people, groups, faults and the log over HTTP, for tests in other processes.

Requests and responses are JSON. Paths are relative to ``LocalTelegram.control_url``, whose last segment is the access
token. ``chat`` is the id of a group or channel; omit it for the private chat. ``by`` is the id of the acting person and
defaults to the owner.

    POST   people                 {"name", "id"?, "language_code"?, "username"?, "known"?}
    GET    people
    POST   people/<id>/send       {"text", "reply_to"?, "at"?, "chat"?, "topic"?, "send_as"?}
                                  at: unix seconds; topic: thread id; send_as: group or channel id
    POST   people/<id>/say        an alias of send
    POST   people/<id>/start      {"payload"?}
    POST   people/<id>/dice       {"emoji"?, "value"?, "chat"?}
    POST   people/<id>/edit       {"message_id", "text", "chat"?}
    POST   people/<id>/press      {"message_id", "button", "chat"?, "inaccessible"?, "expired"?}
    POST   people/<id>/react      {"message_id", "emojis": [...], "chat"?}
    POST   people/<id>/delete     {"message_id", "chat"?}
    POST   people/<id>/forward    {"message_id", "from": chat id, "chat"?, "topic"?, "hidden"?}
    POST   people/<id>/block      {}
    POST   people/<id>/unblock    {}
    GET    people/<id>/inbox      ?since=N   the bot's actions, from index N
    POST   groups                 {"title", "members"?: [id], "admins"?: [id], "owner"?: id,
                                   "supergroup"?, "forum"?, "privacy"?, "bot"?, "known"?}
    GET    groups
    POST   groups/<id>/topics     {"name", "by"?}   -> {"id", "name"}
    POST   groups/<id>/<change>   {"person", "by"?}   change: promote, demote, join or leave
    POST   groups/<id>/add_bot    {"by"?, "admin"?}
    POST   groups/<id>/<action>   {"by"?}   action: remove_bot, promote_bot or demote_bot
    POST   groups/<id>/upgrade    {"by"?, "new_first"?}   -> {"id": of the supergroup}
    GET    groups/<id>/inbox      ?since=N   the bot's actions in a group or channel, from index N
    POST   channels               {"title", "admins"?: [id], "owner"?: id, "bot"?, "group"?: linked}
    POST   privacy                {"on"}   set privacy mode for groups that the bot joins from now on
    GET    chats/<id>             the chat's current messages
    GET    chats/<id>/history/<message id>   every version of a message
    GET    chats/<id>/reactions/<message id>   {"user id": [emoji, ...]}
    GET    files/<file id>        {"name", "mime", "base64"}
    POST   updates                {"updates": [raw update, ...]}
    GET    pending                unconfirmed updates
    GET    deliveries             webhook delivery attempts
    GET    requests               ?method=M  the request log
    POST   faults                 {"kind", "method"?, "chat_id"?, "times"?, "status"?, ...}
    DELETE faults                 remove all faults and release hanging requests
    GET    events                 ?since=N&wait=S  up to 1,000 of the bot's actions in any chat, from number N;
                                  waits up to S seconds for the first; N = -1 returns only "next"
                                  -> {"next": M, "events": [...]}
    GET    health                 {"url", "bot_id", "pending", "requests"}
"""

from __future__ import annotations

import base64
import json
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from dataclasses import fields as dataclass_fields
from datetime import UTC, datetime
from typing import Any

from aiohttp import web
from aiohttp.web_request import BaseRequest

from codemojex.local.access import Access
from codemojex.local.telegram.bot_api import Request
from codemojex.local.telegram.faults import Fault, FaultKind
from codemojex.local.telegram.files import Upload
from codemojex.local.telegram.groups import Group, SharedChat
from codemojex.local.telegram.model import Event, Message, Raw
from codemojex.local.telegram.people import Person
from codemojex.local.telegram.refusals import CannotDo, Refusal
from codemojex.local.telegram.simulator import Simulator
from codemojex.local.telegram.topics import Topic
from codemojex.local.telegram.updates import Delivery
from codemojex.net.http_server import media_type


@dataclass(frozen=True, slots=True)
class ControlRequest:
    """The body of a control request, with methods that resolve the ids in it."""

    telegram: Simulator
    body: Raw

    def person(self, name: str) -> Person | None:
        """Return the person whose id is in the field ``name``, or None if the field is absent."""
        return self.telegram.people[self.body[name]] if self.body.get(name) is not None else None

    def room(self, name: str = "chat") -> SharedChat | None:
        """Return the group or channel whose id is in the field ``name``, or None for the private chat."""
        return self.telegram.rooms[self.body[name]] if self.body.get(name) is not None else None

    def topic(self) -> Topic | None:
        room, number = self.room(), self.body.get("topic")
        if number is None:
            return None
        if not isinstance(room, Group):
            raise CannotDo("topics are in groups")
        return Topic(room, number, "")

    def moment(self) -> datetime | None:
        return datetime.fromtimestamp(self.body["at"], UTC) if "at" in self.body else None

    def message(self, holder: str = "chat") -> Message:
        """Return the message ``message_id`` from the chat whose id is in the given field."""
        return self.telegram.world.chats[self.body[holder]].messages[self.body["message_id"]]


async def _say(person: Person, asked: ControlRequest) -> Raw:
    body = asked.body
    said = await person.say(
        asked.room(),
        body["text"],
        topic=asked.topic(),
        reply_to=body.get("reply_to"),
        send_as=asked.room("send_as"),
        at=asked.moment(),
    )
    return said.raw


async def _start(person: Person, asked: ControlRequest) -> Raw:
    return (await person.start(asked.body.get("payload", ""))).raw


async def _dice(person: Person, asked: ControlRequest) -> Raw:
    emoji, value = asked.body.get("emoji", "🎲"), asked.body.get("value")
    return (await person.dice(emoji, value, where=asked.room())).raw


async def _edit(person: Person, asked: ControlRequest) -> Raw:
    return (await person.edit(asked.body["message_id"], asked.body["text"], where=asked.room())).raw


async def _press(person: Person, asked: ControlRequest) -> Raw:
    body = asked.body
    identity = await person.press(
        body["message_id"],
        body["button"],
        where=asked.room(),
        inaccessible=bool(body.get("inaccessible")),
        expired=bool(body.get("expired")),
    )
    return {"callback_query_id": identity}


async def _react(person: Person, asked: ControlRequest) -> Raw:
    await person.react(asked.body["message_id"], *asked.body["emojis"], where=asked.room())
    return {"ok": True}


async def _delete(person: Person, asked: ControlRequest) -> Raw:
    await person.delete(asked.body["message_id"], where=asked.room())
    return {"ok": True}


async def _forward(person: Person, asked: ControlRequest) -> Raw:
    message, hidden = asked.message("from"), bool(asked.body.get("hidden"))
    return (await person.forward(message, asked.room(), hidden=hidden, topic=asked.topic())).raw


async def _block(person: Person, asked: ControlRequest) -> Raw:
    await person.block()
    return {"ok": True}


async def _unblock(person: Person, asked: ControlRequest) -> Raw:
    await person.unblock()
    return {"ok": True}


OF_PEOPLE: dict[str, Callable[[Person, ControlRequest], Awaitable[Any]]] = {
    "send": _say,
    "say": _say,
    "start": _start,
    "dice": _dice,
    "edit": _edit,
    "press": _press,
    "react": _react,
    "delete": _delete,
    "forward": _forward,
    "block": _block,
    "unblock": _unblock,
}


def _topic(group: Group, asked: ControlRequest) -> Raw:
    topic = group.topic(asked.body["name"], asked.person("by"))
    return {"id": topic.id, "name": topic.name}


def _moved(act: Callable[[Group, Person, Person | None], None]) -> Callable[[Group, ControlRequest], Raw]:
    def move(group: Group, asked: ControlRequest) -> Raw:
        act(group, asked.telegram.people[asked.body["person"]], asked.person("by"))
        return {"ok": True}

    return move


def _bot(act: Callable[[Group, Person | None], None]) -> Callable[[Group, ControlRequest], Raw]:
    def turn(group: Group, asked: ControlRequest) -> Raw:
        act(group, asked.person("by"))
        return {"ok": True}

    return turn


def _add_bot(group: Group, asked: ControlRequest) -> Raw:
    group.add_bot(asked.person("by"), admin=bool(asked.body.get("admin")))
    return {"ok": True}


def _upgrade(group: Group, asked: ControlRequest) -> Raw:
    return {"id": group.upgrade(asked.person("by"), new_first=bool(asked.body.get("new_first"))).id}


OF_GROUPS: dict[str, Callable[[Group, ControlRequest], Raw]] = {
    "topics": _topic,
    "promote": _moved(Group.promote),
    "demote": _moved(Group.demote),
    "join": _moved(Group.join),
    "leave": _moved(Group.leave),
    "add_bot": _add_bot,
    "remove_bot": _bot(Group.remove_bot),
    "promote_bot": _bot(Group.promote_bot),
    "demote_bot": _bot(Group.demote_bot),
    "upgrade": _upgrade,
}


def shown_event(found: Event) -> Raw:
    return {
        "kind": found.kind.value,
        "at": found.at.timestamp(),
        "chat_id": found.chat_id,
        "text": found.text,
        "flag": found.flag,
        "by": found.by,
        "to": found.to,
        "message": None if found.message is None else found.message.raw,
    }


def shown_request(found: Request) -> Raw:
    return {
        "method": found.method,
        "params": dict(found.params),
        "status": found.status,
        "reply": found.reply,
        "at": found.at.timestamp(),
        "fault": found.fault,
    }


def shown_room(found: SharedChat) -> Raw:
    chat = found.chat
    return {
        **chat.raw,
        "bot": chat.bot.value,
        "members": {str(user): status.value for user, status in chat.members.items()},
        "topics": sorted(chat.topics),
        "migrated_to": chat.migrated_to,
    }


def shown_delivery(found: Delivery) -> Raw:
    return {
        "update_id": found.update_id,
        "status": found.status,
        "wrong": found.wrong,
        "at": found.at.timestamp(),
    }


def shown_file(found: Upload) -> Raw:
    return {"name": found.name, "mime": found.mime, "base64": base64.b64encode(found.content).decode()}


class _Wrong(Exception):
    """An invalid control request, with the HTTP status and error message to respond with."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(text)
        self.status = status


class Control:
    """Serves ``/control/<token>/...`` for one local Telegram.

    Attributes:
        access: checks each request's token and origin.
    """

    def __init__(self, telegram: Simulator, access: Access) -> None:
        self.access = access
        self._telegram = telegram

    async def answer(self, request: BaseRequest) -> web.Response:
        """Handle one control request. Errors are returned as ``{"error": message}``."""
        try:
            status, found = 200, await self._answer(request)
        except web.HTTPException as refused:
            status, found = refused.status, {"error": refused.text}
        except _Wrong as wrong:
            status, found = wrong.status, {"error": str(wrong)}
        except (CannotDo, KeyError, TypeError, ValueError) as wrong:
            status, found = 400, {"error": f"{type(wrong).__name__}: {wrong}"}
        except Refusal as refusal:
            status, found = refusal.status, {"error": refusal.description}
        return web.json_response(found, status=status)

    async def _answer(self, request: BaseRequest) -> Any:
        _, _, token, *parts = request.path.split("/")
        self.access.check(request, token)
        match request.method:
            case "GET" if parts == ["events"]:
                since, wait = int(request.query.get("since", 0)), float(request.query.get("wait", 0))
                number, events = await self._telegram.chronicle.after(since, wait)
                return {"next": number, "events": [shown_event(event) for event in events]}
            case "GET":
                return self._look(parts, dict(request.query))
            case "DELETE" if parts == ["faults"]:
                self._telegram.faults.heal()
                self._telegram.release()
                return {"ok": True}
            case "POST" if request.body_exists and media_type(request) != "application/json":
                raise _Wrong(415, "a control request is JSON")
            case "POST":
                return await self._act(
                    parts, ControlRequest(self._telegram, json.loads(await request.read() or b"{}"))
                )
        raise _Wrong(404, f"no {request.method} {'/'.join(parts)}")

    async def _act(self, parts: list[str], asked: ControlRequest) -> Any:
        telegram, body = self._telegram, asked.body
        match parts:
            case ["people"]:
                return telegram.person(**body).user.raw()
            case ["people", identity, act] if act in OF_PEOPLE:
                return await OF_PEOPLE[act](self._person(identity), asked)
            case ["groups"]:
                return shown_room(telegram.group(**self._cast(body, "members", "admins")))
            case ["groups", identity, act] if act in OF_GROUPS:
                return OF_GROUPS[act](self._group(identity), asked)
            case ["channels"]:
                return self._channel(body)
            case ["privacy"]:
                telegram.set_privacy(bool(body["on"]))
                return {"ok": True}
            case ["updates"]:
                return telegram.inject(*body["updates"])
            case ["faults"]:
                telegram.faults.add(_fault(body))
                return {"ok": True}
        raise _Wrong(404, f"no POST {'/'.join(parts)}")

    def _look(self, parts: list[str], query: dict[str, str]) -> Any:
        telegram, since = self._telegram, int(query.get("since", 0))
        match parts:
            case ["health"]:
                return {
                    "url": telegram.url,
                    "bot_id": telegram.world.bot.id,
                    "pending": len(telegram.world.updates),
                    "requests": telegram.requests_seen,
                }
            case ["people"]:
                return [person.user.raw() for person in telegram.people.values()]
            case ["people", identity, "inbox"]:
                return [shown_event(event) for event in self._person(identity).inbox[since:]]
            case ["groups"]:
                return [shown_room(group) for group in telegram.groups.values()]
            case ["groups", identity, "inbox"]:
                return [shown_event(event) for event in telegram.rooms[int(identity)].inbox[since:]]
            case ["chats", identity, *more]:
                return self._chat(int(identity), more)
            case ["files", identity]:
                return shown_file(telegram.world.files[identity])
            case ["pending"]:
                return telegram.pending()
            case ["deliveries"]:
                return [shown_delivery(each) for each in telegram.deliveries]
            case ["requests"]:
                wanted = query.get("method")
                return [shown_request(each) for each in telegram.requests if wanted in (None, each.method)]
        raise _Wrong(
            404, "nothing to see there; the docstring of codemojex.local.telegram.control_api lists what is"
        )

    def _chat(self, identity: int, more: list[str]) -> Any:
        chat = self._telegram.chat(identity)
        match more:
            case []:
                return [message.raw for message in chat.messages.values()]
            case ["history", number]:
                return [message.raw for message in chat.versions[int(number)]]
            case ["reactions", number]:
                return {str(user): emojis for user, emojis in chat.reactions.get(int(number), {}).items()}
        raise _Wrong(404, f"a chat has no {more[0]}")

    def _channel(self, body: Raw) -> Raw:
        linked = body.pop("group", None)
        channel = self._telegram.channel(**self._cast(body, "admins"))
        if linked is not None:
            channel.link(self._group(str(linked)))
        return shown_room(channel)

    def _cast(self, body: Raw, *several: str) -> Raw:
        """Return a copy of the body with the ids in ``owner`` and in the given list fields replaced by people."""
        found = dict(body)
        for name in several:
            found[name] = [self._person(str(each)) for each in body.get(name, ())]
        if body.get("owner") is not None:
            found["owner"] = self._person(str(body["owner"]))
        return found

    def _person(self, identity: str) -> Person:
        person = self._telegram.people.get(int(identity))
        if person is None:
            raise _Wrong(404, f"there is no person {identity}: POST people first")
        return person

    def _group(self, identity: str) -> Group:
        group = self._telegram.groups.get(int(identity))
        if group is None:
            raise _Wrong(404, f"there is no group {identity}: POST groups first")
        return group


def _fault(body: Raw) -> Fault:
    known = {each.name for each in dataclass_fields(Fault) if each.init}
    unknown = sorted(set(body) - known)
    if unknown:
        raise _Wrong(400, f"a fault has no {unknown[0]!r}; it has {', '.join(sorted(known))}")
    return Fault(**{**body, "kind": FaultKind(body["kind"])})
