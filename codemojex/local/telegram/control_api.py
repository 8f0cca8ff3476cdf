"""The control API, through which tests in other processes manage people, groups and faults and read the request log.

Requests and responses are JSON. Paths are relative to ``LocalTelegram.control_url``, whose last segment is the access
token. ``chat`` is the id of a group or channel; omit it for the private chat. ``by`` is the id of the acting person and
defaults to the owner.

    POST   people                 {"name", "id"?, "language_code"?, "username"?, "known"?}
    GET    people
    POST   people/<id>/send       {"text", "reply_to"?, "at"?, "chat"?, "topic"?, "send_as"?}
                                  at: unix seconds; topic: thread id; send_as: group or channel id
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
    POST   groups/<id>/<turn>     {"by"?}   turn: remove_bot, promote_bot or demote_bot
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
            raise CannotDo("a topic requires the id of a group in chat")
        return Topic(room, number, "")

    def timestamp(self) -> datetime | None:
        return datetime.fromtimestamp(self.body["at"], UTC) if "at" in self.body else None

    def message(self, chat_field: str = "chat") -> Message:
        """Return the message ``message_id`` from the chat whose id is in the given field."""
        return self.telegram.world.chats[self.body[chat_field]].messages[self.body["message_id"]]


async def _send(person: Person, request: ControlRequest) -> Raw:
    body = request.body
    message = await person.say(
        request.room(),
        body["text"],
        topic=request.topic(),
        reply_to=body.get("reply_to"),
        send_as=request.room("send_as"),
        at=request.timestamp(),
    )
    return message.raw


async def _start(person: Person, request: ControlRequest) -> Raw:
    return (await person.start(request.body.get("payload", ""))).raw


async def _dice(person: Person, request: ControlRequest) -> Raw:
    emoji, value = request.body.get("emoji", "🎲"), request.body.get("value")
    return (await person.dice(emoji, value, where=request.room())).raw


async def _edit(person: Person, request: ControlRequest) -> Raw:
    return (await person.edit(request.body["message_id"], request.body["text"], where=request.room())).raw


async def _press(person: Person, request: ControlRequest) -> Raw:
    body = request.body
    query_id = await person.press(
        body["message_id"],
        body["button"],
        where=request.room(),
        inaccessible=bool(body.get("inaccessible")),
        expired=bool(body.get("expired")),
    )
    return {"callback_query_id": query_id}


async def _react(person: Person, request: ControlRequest) -> Raw:
    await person.react(request.body["message_id"], *request.body["emojis"], where=request.room())
    return {"ok": True}


async def _delete(person: Person, request: ControlRequest) -> Raw:
    await person.delete(request.body["message_id"], where=request.room())
    return {"ok": True}


async def _forward(person: Person, request: ControlRequest) -> Raw:
    message, hide_sender = request.message("from"), bool(request.body.get("hidden"))
    return (await person.forward(message, request.room(), hidden=hide_sender, topic=request.topic())).raw


async def _block(person: Person, request: ControlRequest) -> Raw:
    await person.block()
    return {"ok": True}


async def _unblock(person: Person, request: ControlRequest) -> Raw:
    await person.unblock()
    return {"ok": True}


PERSON_ACTIONS: dict[str, Callable[[Person, ControlRequest], Awaitable[Any]]] = {
    "send": _send,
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


def _create_topic(group: Group, request: ControlRequest) -> Raw:
    topic = group.topic(request.body["name"], request.person("by"))
    return {"id": topic.id, "name": topic.name}


def _member_action(
    action: Callable[[Group, Person, Person | None], None],
) -> Callable[[Group, ControlRequest], Raw]:
    def handle(group: Group, request: ControlRequest) -> Raw:
        action(group, request.telegram.people[request.body["person"]], request.person("by"))
        return {"ok": True}

    return handle


def _bot_action(action: Callable[[Group, Person | None], None]) -> Callable[[Group, ControlRequest], Raw]:
    def handle(group: Group, request: ControlRequest) -> Raw:
        action(group, request.person("by"))
        return {"ok": True}

    return handle


def _add_bot(group: Group, request: ControlRequest) -> Raw:
    group.add_bot(request.person("by"), admin=bool(request.body.get("admin")))
    return {"ok": True}


def _upgrade(group: Group, request: ControlRequest) -> Raw:
    return {"id": group.upgrade(request.person("by"), new_first=bool(request.body.get("new_first"))).id}


GROUP_ACTIONS: dict[str, Callable[[Group, ControlRequest], Raw]] = {
    "topics": _create_topic,
    "promote": _member_action(Group.promote),
    "demote": _member_action(Group.demote),
    "join": _member_action(Group.join),
    "leave": _member_action(Group.leave),
    "add_bot": _add_bot,
    "remove_bot": _bot_action(Group.remove_bot),
    "promote_bot": _bot_action(Group.promote_bot),
    "demote_bot": _bot_action(Group.demote_bot),
    "upgrade": _upgrade,
}


def event_json(event: Event) -> Raw:
    return {
        "kind": event.kind.value,
        "at": event.at.timestamp(),
        "chat_id": event.chat_id,
        "text": event.text,
        "flag": event.flag,
        "by": event.by,
        "to": event.to,
        "message": None if event.message is None else event.message.raw,
    }


def request_json(request: Request) -> Raw:
    return {
        "method": request.method,
        "params": dict(request.params),
        "status": request.status,
        "reply": request.reply,
        "at": request.at.timestamp(),
        "fault": request.fault,
    }


def room_json(room: SharedChat) -> Raw:
    chat = room.chat
    return {
        **chat.raw,
        "bot": chat.bot.value,
        "members": {str(user): status.value for user, status in chat.members.items()},
        "topics": sorted(chat.topics),
        "migrated_to": chat.migrated_to,
    }


def delivery_json(delivery: Delivery) -> Raw:
    return {
        "update_id": delivery.update_id,
        "status": delivery.status,
        "wrong": delivery.wrong,
        "at": delivery.at.timestamp(),
    }


def file_json(upload: Upload) -> Raw:
    return {"name": upload.name, "mime": upload.mime, "base64": base64.b64encode(upload.content).decode()}


class _ControlError(Exception):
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
            status, body = 200, await self._dispatch(request)
        except web.HTTPException as error:
            status, body = error.status, {"error": error.text}
        except _ControlError as error:
            status, body = error.status, {"error": str(error)}
        except (CannotDo, KeyError, TypeError, ValueError) as error:
            status, body = 400, {"error": f"{type(error).__name__}: {error}"}
        except Refusal as refusal:
            status, body = refusal.status, {"error": refusal.description}
        return web.json_response(body, status=status)

    async def _dispatch(self, request: BaseRequest) -> Any:
        _, _, token, *parts = request.path.split("/")
        self.access.check(request, token)
        match request.method:
            case "GET" if parts == ["events"]:
                since, wait_s = int(request.query.get("since", 0)), float(request.query.get("wait", 0))
                number, events = await self._telegram.chronicle.after(since, wait_s)
                return {"next": number, "events": [event_json(event) for event in events]}
            case "GET":
                return self._get(parts, dict(request.query))
            case "DELETE" if parts == ["faults"]:
                self._telegram.faults.heal()
                self._telegram.release()
                return {"ok": True}
            case "POST" if request.body_exists and media_type(request) != "application/json":
                raise _ControlError(415, "a control request must have a JSON body")
            case "POST":
                return await self._post(
                    parts, ControlRequest(self._telegram, json.loads(await request.read() or b"{}"))
                )
        raise _ControlError(404, f"no {request.method} {'/'.join(parts)}")

    async def _post(self, parts: list[str], request: ControlRequest) -> Any:
        telegram, body = self._telegram, request.body
        match parts:
            case ["people"]:
                return telegram.person(**body).user.raw()
            case ["people", resource_id, action] if action in PERSON_ACTIONS:
                return await PERSON_ACTIONS[action](self._person(resource_id), request)
            case ["groups"]:
                return room_json(telegram.group(**self._resolve_people(body, "members", "admins")))
            case ["groups", resource_id, action] if action in GROUP_ACTIONS:
                return GROUP_ACTIONS[action](self._group(resource_id), request)
            case ["channels"]:
                return self._channel(body)
            case ["privacy"]:
                telegram.set_privacy(bool(body["on"]))
                return {"ok": True}
            case ["updates"]:
                return telegram.inject(*body["updates"])
            case ["faults"]:
                telegram.faults.add(_parse_fault(body))
                return {"ok": True}
        raise _ControlError(404, f"no POST {'/'.join(parts)}")

    def _get(self, parts: list[str], query: dict[str, str]) -> Any:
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
            case ["people", resource_id, "inbox"]:
                return [event_json(event) for event in self._person(resource_id).inbox[since:]]
            case ["groups"]:
                return [room_json(group) for group in telegram.groups.values()]
            case ["groups", resource_id, "inbox"]:
                return [event_json(event) for event in telegram.rooms[int(resource_id)].inbox[since:]]
            case ["chats", resource_id, *more]:
                return self._chat(int(resource_id), more)
            case ["files", resource_id]:
                return file_json(telegram.world.files[resource_id])
            case ["pending"]:
                return telegram.pending()
            case ["deliveries"]:
                return [delivery_json(each) for each in telegram.deliveries]
            case ["requests"]:
                method = query.get("method")
                return [request_json(each) for each in telegram.requests if method in (None, each.method)]
        raise _ControlError(
            404, "unknown path; the docstring of codemojex.local.telegram.control_api lists the routes"
        )

    def _chat(self, chat_id: int, subpath: list[str]) -> Any:
        chat = self._telegram.chat(chat_id)
        match subpath:
            case []:
                return [message.raw for message in chat.messages.values()]
            case ["history", number]:
                return [message.raw for message in chat.versions[int(number)]]
            case ["reactions", number]:
                return {str(user): emojis for user, emojis in chat.reactions.get(int(number), {}).items()}
        raise _ControlError(404, f"unknown chat resource: {subpath[0]}")

    def _channel(self, body: Raw) -> Raw:
        group_id = body.pop("group", None)
        channel = self._telegram.channel(**self._resolve_people(body, "admins"))
        if group_id is not None:
            channel.link(self._group(str(group_id)))
        return room_json(channel)

    def _resolve_people(self, body: Raw, *list_fields: str) -> Raw:
        """Return a copy of the body with the ids in ``owner`` and in the given list fields replaced by people."""
        arguments = dict(body)
        for name in list_fields:
            arguments[name] = [self._person(str(each)) for each in body.get(name, ())]
        if body.get("owner") is not None:
            arguments["owner"] = self._person(str(body["owner"]))
        return arguments

    def _person(self, person_id: str) -> Person:
        person = self._telegram.people.get(int(person_id))
        if person is None:
            raise _ControlError(404, f"there is no person {person_id}: POST people first")
        return person

    def _group(self, group_id: str) -> Group:
        group = self._telegram.groups.get(int(group_id))
        if group is None:
            raise _ControlError(404, f"there is no group {group_id}: POST groups first")
        return group


def _parse_fault(body: Raw) -> Fault:
    known_fields = {each.name for each in dataclass_fields(Fault) if each.init}
    unknown_fields = sorted(set(body) - known_fields)
    if unknown_fields:
        raise _ControlError(
            400,
            f"unknown fault field {unknown_fields[0]!r}; valid fields are {', '.join(sorted(known_fields))}",
        )
    return Fault(**{**body, "kind": FaultKind(body["kind"])})
