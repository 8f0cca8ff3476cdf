"""The Bot API over HTTP: validate each request, apply injected faults, call the method and log the result.

The request log never contains the token.
"""

from __future__ import annotations

import asyncio
import json
import re
import secrets
from collections import Counter, deque
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any
from urllib.parse import parse_qsl

from aiohttp import web
from aiohttp.web_request import BaseRequest
from pydantic_core import from_json, to_json

from codemojex.local.telegram import (
    account_methods,
    chat_methods,
    inline_methods,
    media_methods,
    message_methods,
    parameters,
)
from codemojex.local.telegram.faults import Fault, FaultKind, Faults
from codemojex.local.telegram.files import Upload, make_upload, resolve_attachments
from codemojex.local.telegram.parameters import Reader, Values, array, integer
from codemojex.local.telegram.rate_limits import MAX_HOLD_S, Budgets
from codemojex.local.telegram.refusals import CannotDo, Refusal, bad_request
from codemojex.local.telegram.versions import as_sent_by
from codemojex.local.telegram.world import World
from codemojex.net.http_server import media_type


@dataclass(frozen=True, slots=True)
class Request:
    """One request to the Bot API."""

    method: str
    """The documented spelling (``sendMessage``), or the requested name if there is no such method."""
    params: Mapping[str, Any]
    """The parameters as received. In a form request, objects and arrays are still JSON text."""
    status: int
    """The HTTP status, or 0 if no response was sent."""
    reply: Mapping[str, Any] | None
    """The response body, even if it was lost. None if the request was dropped, intercepted or left hanging."""
    at: datetime
    fault: str | None = None
    uploads: tuple[Upload, ...] = ()
    """The request's files. In ``params``, each is replaced by its name, type and size."""

    @property
    def chat_id(self) -> int | None:
        value = self.params.get("chat_id")
        try:
            return None if value is None else int(value)
        except ValueError:
            return None

    def without(self, secret: str) -> Request:
        """Return a copy of the request with every occurrence of ``secret`` redacted."""
        return replace(
            self,
            method=self.method.replace(secret, "<token>"),
            params=_redact(secret, self.params),
            reply=_redact(secret, self.reply),
        )


def _redact(secret: str, value: Any) -> Any:
    if isinstance(value, str):
        return value.replace(secret, "<token>")
    if isinstance(value, list):
        return [_redact(secret, item) for item in value]
    if isinstance(value, dict):
        return {_redact(secret, key): _redact(secret, item) for key, item in value.items()}
    return value


POLL_FIELDS = {"offset": integer, "limit": integer, "timeout": integer, "allowed_updates": array}


@dataclass(frozen=True, slots=True)
class Method:
    """A Bot API method: its documented name, its parameters and its synchronous handler."""

    name: str
    fields: Mapping[str, Reader]
    run: Callable[[World, Values], Any] | None
    """None for getUpdates, which may block and is handled by `BotApi` itself."""
    sends: bool = False
    """Whether the method counts against Telegram's message rate limits."""


METHODS: dict[str, Method] = {
    method.name.lower(): method
    for method in (
        Method("getUpdates", POLL_FIELDS, None),
        Method("getMe", {}, account_methods.get_me),
        Method("sendMessage", message_methods.SEND_FIELDS, message_methods.send_message, sends=True),
        Method("editMessageText", message_methods.EDIT_TEXT_FIELDS, message_methods.edit_text, sends=True),
        Method(
            "editMessageReplyMarkup",
            message_methods.EDIT_MARKUP_FIELDS,
            message_methods.edit_markup,
            sends=True,
        ),
        Method("sendDocument", media_methods.DOCUMENT_FIELDS, media_methods.send_document, sends=True),
        Method("sendPhoto", media_methods.PHOTO_FIELDS, media_methods.send_photo, sends=True),
        Method(
            "editMessageCaption", media_methods.EDIT_CAPTION_FIELDS, media_methods.edit_caption, sends=True
        ),
        Method("editMessageMedia", media_methods.EDIT_MEDIA_FIELDS, media_methods.edit_media, sends=True),
        Method("setMessageReaction", message_methods.REACTION_FIELDS, message_methods.set_reaction),
        Method("deleteMessage", chat_methods.DELETE_FIELDS, chat_methods.delete_message),
        Method("deleteMessages", chat_methods.DELETE_MANY_FIELDS, chat_methods.delete_messages),
        Method("pinChatMessage", chat_methods.PIN_FIELDS, chat_methods.pin_message, sends=True),
        Method("unpinChatMessage", chat_methods.UNPIN_FIELDS, chat_methods.unpin_message),
        Method("sendChatAction", message_methods.ACTION_FIELDS, message_methods.chat_action),
        Method("answerCallbackQuery", account_methods.ANSWER_FIELDS, account_methods.answer_callback),
        Method("answerInlineQuery", inline_methods.ANSWER_FIELDS, inline_methods.answer_inline),
        Method("savePreparedInlineMessage", inline_methods.PREPARE_FIELDS, inline_methods.save_prepared),
        Method("setMyCommands", account_methods.COMMAND_FIELDS, account_methods.set_commands),
        Method("getMyCommands", account_methods.SCOPE_FIELDS, account_methods.get_commands),
        Method("deleteMyCommands", account_methods.SCOPE_FIELDS, account_methods.delete_commands),
        Method("setMyDescription", account_methods.DESCRIPTION_FIELDS, account_methods.set_description),
        Method("getMyDescription", account_methods.LANGUAGE_FIELDS, account_methods.get_description),
        Method(
            "setMyShortDescription",
            account_methods.SHORT_DESCRIPTION_FIELDS,
            account_methods.set_short_description,
        ),
        Method(
            "getMyShortDescription", account_methods.LANGUAGE_FIELDS, account_methods.get_short_description
        ),
        Method("setChatMenuButton", account_methods.MENU_BUTTON_FIELDS, account_methods.set_menu_button),
        Method("getChatMenuButton", account_methods.CHAT_FIELDS, account_methods.get_menu_button),
        Method("getChat", account_methods.CHAT_FIELDS, account_methods.get_chat),
        Method("getChatMember", account_methods.MEMBER_FIELDS, account_methods.get_chat_member),
        Method("getChatAdministrators", account_methods.CHAT_FIELDS, account_methods.get_chat_administrators),
        Method("setWebhook", account_methods.SET_WEBHOOK_FIELDS, account_methods.set_webhook),
        Method("deleteWebhook", account_methods.DELETE_WEBHOOK_FIELDS, account_methods.delete_webhook),
        Method("getWebhookInfo", {}, account_methods.get_webhook_info),
    )
}


Raw = dict[str, Any]
_TOKEN_PATTERN = re.compile(r"\d{1,19}:[A-Za-z0-9_-]{20,}")
_MAX_CONTENT_TYPE_LENGTH = 160
_JSON_CONTENT_TYPE = "application/json"


class BotApi:
    """Serves ``/bot<token>/<method>`` for one bot."""

    def __init__(self, world: World, token: str, faults: Faults) -> None:
        self.world = world
        self.token = token
        self.faults = faults
        self.requests: deque[Request] = deque(maxlen=world.options.keep_requests)
        self.request_count = 0
        """The total number of requests, including those that have dropped out of the log."""
        self.responses: Counter[tuple[str, int]] = Counter()
        self.closing = asyncio.Event()
        options = world.options
        self.budgets = Budgets(options.clock, per_chat=options.budgets, global_limit=options.global_limit)
        self._released = asyncio.Event()
        self._in_flight: set[asyncio.Task[web.StreamResponse]] = set()

    def release(self) -> None:
        """Close the connection of every hanging request without a response."""
        self._released.set()
        self._released = asyncio.Event()

    async def answer(self, request: BaseRequest) -> web.StreamResponse:
        """Handle one Bot API request."""
        token, _, name = request.path.removeprefix("/bot").partition("/")
        method = METHODS.get(name.lower())
        if not secrets.compare_digest(token.encode("utf-8", "replace"), self.token.encode()):
            rejection = (
                Refusal(401, "Unauthorized") if _TOKEN_PATTERN.fullmatch(token) else Refusal(404, "Not Found")
            )
            return self._respond(name, {}, _error_reply(rejection))
        try:
            params = await _read_parameters(request)
        except Refusal as refusal:
            return self._respond(name, {}, _error_reply(refusal))
        if method is None:
            return self._respond(name, params, _error_reply(Refusal(404, "Not Found: method not found")))
        fault = self.faults.next(method.name, params.get("chat_id"))
        serve_coroutine = self._serve(request, method, params, fault)
        options = self.world.options
        is_delayed = options.latency_s or options.hold_floods or (fault and fault.kind is FaultKind.HOLD)
        if method.run is None or not is_delayed:
            return await serve_coroutine
        # Shield the task: as in Telegram, a delayed request takes effect even if the client disconnects meanwhile.
        task = asyncio.create_task(serve_coroutine)
        self._in_flight.add(task)
        task.add_done_callback(self._in_flight.discard)
        return await asyncio.shield(task)

    async def cancel_in_flight(self) -> None:
        """Cancel the delayed requests that are still running after their clients have disconnected."""
        for task in self._in_flight:
            task.cancel()
        await asyncio.gather(*self._in_flight, return_exceptions=True)

    async def _serve(
        self, request: BaseRequest, method: Method, params: Raw, fault: Fault | None
    ) -> web.StreamResponse:
        await self._simulate_latency()
        response: web.StreamResponse
        if fault is None:
            response = self._respond(method.name, params, await self._execute(method, params))
        else:
            response = await self._serve_with_fault(request, method, params, fault)
        await self._simulate_latency()
        return response

    async def _simulate_latency(self) -> None:
        """Sleep for the one-way latency, which is half of the round trip."""
        options = self.world.options
        if options.latency_s:
            await options.sleep(options.latency_s / 2)

    async def _execute(self, method: Method, params: Raw) -> tuple[int, Raw]:
        try:
            values = parameters.parse_parameters(method.name, method.fields, params)
            if method.run is None:
                return 200, {"ok": True, "result": await self._poll(values)}
            if method.sends and "chat_id" in values:
                await self._apply_rate_limits(values["chat_id"])
            result = as_sent_by(self.world.options.api_version, method.run(self.world, values))
            return 200, {"ok": True, "result": result}
        except Refusal as refusal:
            return _error_reply(refusal)
        except CannotDo as error:
            return _error_reply(Refusal(500, f"Internal Server Error: {error}"))

    async def _apply_rate_limits(self, chat_id: int) -> None:
        """Count a request against the rate limits. With ``hold_floods``, wait briefly instead of refusing it."""
        options, held_s = self.world.options, 0
        while True:
            try:
                return self.budgets.spend(chat_id)
            except Refusal as refusal:
                wait_s = (refusal.parameters or {})["retry_after"]
                held_s += wait_s
                if not options.hold_floods or held_s > MAX_HOLD_S or self.closing.is_set():
                    raise
            await self._wait_unless_closing(options.sleep(wait_s))

    async def _poll(self, values: parameters.Values) -> list[Raw]:
        updates = self.world.updates
        if "allowed_updates" in values:
            updates.allow(str(kind) for kind in values["allowed_updates"])
        return await updates.take(
            values.get("offset", 0), values.get("limit", 100), float(values.get("timeout", 0))
        )

    async def _serve_with_fault(
        self, request: BaseRequest, method: Method, params: Raw, fault: Fault
    ) -> web.StreamResponse:
        match fault.kind:
            case FaultKind.REFUSE:
                return self._respond(method.name, params, _error_reply(fault.refusal()), fault)
            case FaultKind.FAIL_AFTER:
                await self._execute(method, params)
                return self._respond(method.name, params, _error_reply(fault.refusal()), fault)
            case FaultKind.DELAY | FaultKind.HOLD:
                await self._wait_unless_closing(self.world.options.sleep(fault.seconds))
                return self._respond(method.name, params, await self._execute(method, params), fault)
            case FaultKind.INTERCEPT:
                self._log(method.name, params, fault.status, None, fault)
                return web.Response(status=fault.status, text=fault.body, content_type="text/html")
            case FaultKind.LOSE:
                _, reply = await self._execute(method, params)
                return self._disconnect(request, method.name, params, reply, fault)
            case FaultKind.HANG:
                await self._wait_unless_closing(self._released.wait())
        return self._disconnect(request, method.name, params, None, fault)

    async def _wait_unless_closing(self, awaitable: Any) -> None:
        """Await ``awaitable``, but return early if the server is stopping."""
        waiters = [asyncio.ensure_future(awaitable), asyncio.ensure_future(self.closing.wait())]
        try:
            await asyncio.wait(waiters, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for waiter in waiters:
                waiter.cancel()

    def _respond(
        self, name: str, params: Raw, answer: tuple[int, Raw], fault: Fault | None = None
    ) -> web.Response:
        status, reply = answer
        self._log(name, params, status, reply, fault)
        return web.Response(status=status, body=_to_json(reply), content_type=_JSON_CONTENT_TYPE)

    def _disconnect(
        self, request: BaseRequest, name: str, params: Raw, reply: Raw | None, fault: Fault
    ) -> web.StreamResponse:
        self._log(name, params, 0, reply, fault)
        if request.transport is not None:
            request.transport.close()
        return web.Response(status=500)

    def _log(self, name: str, params: Raw, status: int, reply: Raw | None, fault: Fault | None) -> None:
        self.request_count += 1
        if name.lower() in METHODS:
            self.responses[name, status] += 1
        if not self.requests.maxlen:
            return
        kind = None if fault is None else fault.kind.value
        uploads: list[Upload] = []
        params = _summarize_uploads(params, uploads)
        request = Request(name, params, status, reply, datetime.now(UTC), kind, tuple(uploads))
        if self.token.encode() in _to_json((name, params, reply)):
            request = request.without(self.token)
        self.requests.append(request)


def _to_json(value: Any) -> bytes:
    """Serialize to JSON. A lone surrogate, which UTF-8 cannot hold, is escaped."""
    try:
        return to_json(value)
    except ValueError:
        return json.dumps(value).encode()


def _summarize_uploads(value: Any, uploads: list[Upload]) -> Any:
    """Return ``value`` with each upload replaced by its name, type and size, and append the uploads to ``uploads``."""
    if isinstance(value, dict):
        return {key: _summarize_uploads(each, uploads) for key, each in value.items()}
    if isinstance(value, Upload):
        uploads.append(value)
        return repr(value)
    return value


def _error_reply(refusal: Refusal) -> tuple[int, Raw]:
    reply: Raw = {"ok": False, "error_code": refusal.status, "description": refusal.description}
    if refusal.parameters:
        reply["parameters"] = refusal.parameters
    return refusal.status, reply


async def _read_parameters(request: BaseRequest) -> Raw:
    """Collect a request's parameters from the query string and from a form, multipart or JSON body."""
    params: Raw = dict(request.query) if request.query_string else {}
    if not request.body_exists:
        return params
    content_type = media_type(request)
    try:
        if content_type == "multipart/form-data":
            if len(request.headers["Content-Type"]) > _MAX_CONTENT_TYPE_LENGTH:  # slow to parse if long
                raise bad_request("can't parse the form")
            for name, value in (await request.post()).items():
                params[name] = value if isinstance(value, str) else _parse_upload(value)
            return resolve_attachments(params)
        body = await request.read()
    except web.HTTPRequestEntityTooLarge:
        raise Refusal(413, "Request Entity Too Large") from None
    if content_type == _JSON_CONTENT_TYPE:
        params.update(_parse_json_object(body))
    elif body:
        try:
            params.update(parse_qsl(body.decode(), keep_blank_values=True, strict_parsing=True))
        except ValueError:
            raise Refusal(400, "Bad Request: can't parse the form") from None
    return resolve_attachments(params)


def _parse_upload(value: web.FileField | bytearray | bytes) -> Upload:
    if not isinstance(value, web.FileField):
        raise bad_request("can't parse the form")
    return make_upload(value.filename, value.content_type, value.file.read())


def _parse_json_object(body: bytes) -> Raw:
    try:
        payload = from_json(body or b"{}", allow_inf_nan=False)
    except ValueError:
        payload = None
    if not isinstance(payload, dict):
        raise Refusal(400, "Bad Request: can't parse JSON object")
    return payload
