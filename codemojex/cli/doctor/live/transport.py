"""A Bot API transport that records Telegram's responses and stays within one chat's rate limit."""

from __future__ import annotations

import asyncio
import time
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

from telegram.request import BaseRequest

from codemojex.config.proxy import Proxy
from codemojex.net.bot_api import AiohttpRequest

MAX_FLOOD_WAIT_S = 30
_MAX_DESCRIPTION_LENGTH = 200


@dataclass(frozen=True, slots=True)
class Exchange:
    """Telegram's response to one request. Its text form omits the result, which can name people."""

    method: str
    status: int
    description: str
    result: Any

    @property
    def succeeded(self) -> bool:
        """Whether Telegram accepted the request."""
        return self.status == HTTPStatus.OK

    def __str__(self) -> str:
        return f"{self.method} {self.status} {self.description[:_MAX_DESCRIPTION_LENGTH]}".rstrip()


class RecordingRequest(AiohttpRequest):
    """Spaces out messages and edits by ``interval_s``, and repeats a request once after a short flood wait.

    Attributes:
        exchanges: the responses, oldest first, without those that were followed by a flood wait.
        sent_ids: the ids of all messages that Telegram has confirmed sending.
    """

    def __init__(self, proxy: Proxy | None, interval_s: float) -> None:
        super().__init__(read_s=20.0, proxy=proxy)
        self.exchanges: list[Exchange] = []
        self.sent_ids: list[int] = []
        self._interval_s = interval_s
        self._next_message_at = 0.0

    async def do_request(self, url: str, *args: Any, **options: Any) -> tuple[int, bytes]:
        """Send a request and record its response."""
        method = url.rpartition("/")[2]
        if method.startswith(("send", "edit")):
            await asyncio.sleep(self._next_message_at - time.monotonic())
            self._next_message_at = time.monotonic() + self._interval_s
        status, payload = await super().do_request(url, *args, **options)
        flood_wait_s = self.parse_json_payload(payload).get("parameters", {}).get("retry_after")
        if flood_wait_s is not None and flood_wait_s <= MAX_FLOOD_WAIT_S:
            await asyncio.sleep(flood_wait_s)
            status, payload = await super().do_request(url, *args, **options)
        body = BaseRequest.parse_json_payload(payload)  # the checks read fields that the game does not
        exchange = Exchange(method, status, body.get("description", ""), body.get("result"))
        self.exchanges.append(exchange)
        if (
            method.startswith("send")
            and isinstance(exchange.result, dict)
            and "message_id" in exchange.result
        ):
            self.sent_ids.append(exchange.result["message_id"])
        return status, payload
