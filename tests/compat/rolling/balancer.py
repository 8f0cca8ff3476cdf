"""A load balancer in front of the bots, for the webhook and the Mini App."""

from __future__ import annotations

import contextlib
import json
from collections import Counter
from collections.abc import AsyncIterator

import aiohttp
from aiohttp import web

_FORWARDED = ("Content-Type", "Authorization", "Idempotency-Key", "X-Telegram-Bot-Api-Secret-Token")


class Balancer:
    """Passes each request to the next of `ports`, so that both bots take part in every conversation.

    A port stays listed while its bot restarts. Clients then get 502 and must retry, as behind a real proxy.
    """

    def __init__(self, http: aiohttp.ClientSession) -> None:
        self.url = ""
        self.ports: dict[str, int] = {}
        self._http = http
        self._turns: Counter[object] = Counter()

    @contextlib.asynccontextmanager
    async def listening(self) -> AsyncIterator[Balancer]:
        runner = web.ServerRunner(web.Server(self._forward), shutdown_timeout=1)
        await runner.setup()
        try:
            await web.TCPSite(runner, "127.0.0.1", 0).start()
            self.url = f"http://127.0.0.1:{runner.addresses[0][1]}/"
            yield self
        finally:
            await runner.cleanup()

    async def _forward(self, request: web.BaseRequest) -> web.Response:
        headers = {name: request.headers[name] for name in _FORWARDED if name in request.headers}
        headers["Connection"] = "close"  # a bot may close an idle connection just as it is reused
        body = await request.read()
        sender = headers.get("Authorization") or _sender_of(json.loads(body or "{}"))
        self._turns[sender] += 1
        port = list(self.ports.values())[self._turns[sender] % len(self.ports)]
        url = f"http://127.0.0.1:{port}{request.path_qs}"
        try:
            async with self._http.request(request.method, url, data=body, headers=headers) as reply:
                return web.Response(status=reply.status, body=await reply.read())
        except aiohttp.ClientError:
            return web.Response(status=502)


def _sender_of(update: dict) -> int | None:
    return next((part.get("from", {}).get("id") for part in update.values() if isinstance(part, dict)), None)
