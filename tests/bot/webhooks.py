"""A webhook listener in front of a fake intake, and requests to it."""

from __future__ import annotations

import asyncio
import json
import socket
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

import httpx

from codemojex.bot.raw_updates import RawUpdate
from codemojex.bot.webhook import SECRET_HEADER, Webhook, WebhookAddress
from codemojex.local.telegram import LocalTelegram
from tests.support.clients import plain_http_bot
from tests.support.ports import free_port
from tests.support.waiting import until

SECRET = "aSecretOfThisTest"
UPDATE = {"update_id": 7, "message": {"text": "🍎"}}


class FakeIntake:
    """A fake intake that records batches, blocks until ``open`` is set, and raises any queued ``errors``."""

    def __init__(self) -> None:
        self.batches: list[list[int]] = []
        self.errors: list[Exception] = []
        self.open = asyncio.Event()
        self.open.set()
        self.begun = 0

    async def handle(self, batch: Sequence[RawUpdate]) -> int:
        self.begun += 1
        await self.open.wait()
        if self.errors:
            raise self.errors.pop(0)
        self.batches.append([raw["update_id"] for raw in batch])
        return 1 + self.batches[-1][-1]

    @property
    def taken(self) -> list[int]:
        return [update_id for batch in self.batches for update_id in batch]


@asynccontextmanager
async def listening(
    telegram: LocalTelegram, intake: FakeIntake, token: str | None = None
) -> AsyncIterator[WebhookAddress]:
    """Run a webhook and yield its address."""
    port = free_port()
    address = WebhookAddress(f"http://127.0.0.1:{port}/hook", "127.0.0.1", port, SECRET)
    async with plain_http_bot(telegram.token, f"{telegram.url}/bot") as bot:
        webhook = Webhook(bot, intake.handle, address)
        task = asyncio.create_task(webhook.run())
        try:
            await until(lambda: _is_listening(address, task), "the webhook listens")
            yield address
        finally:
            webhook.stop()
            await task


async def _is_listening(address: WebhookAddress, task: asyncio.Task[None]) -> bool:
    if task.done():
        await task
    try:
        socket.create_connection((address.host, address.port), 1).close()
    except OSError:
        return False
    return True


async def post(
    address: WebhookAddress, body: bytes | None = None, path: str = "/hook", **headers: str
) -> httpx.Response:
    """Post an update as Telegram does. ``headers`` override the defaults, and an empty value omits the header."""
    sent = {"Content-Type": "application/json", SECRET_HEADER: SECRET}
    sent |= {name.replace("_", "-"): value for name, value in headers.items()}
    async with httpx.AsyncClient(timeout=60, verify=False) as http:
        return await http.post(
            f"http://127.0.0.1:{address.port}{path}",
            content=json.dumps(UPDATE).encode() if body is None else body,
            headers={name: value for name, value in sent.items() if value},
        )
