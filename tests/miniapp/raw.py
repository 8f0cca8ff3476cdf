"""Single requests to the Mini App's server, without the retries of a real client."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Self

import aiohttp

from codemojex.local.telegram.init_data import sign
from codemojex.testing.game import Game
from codemojex.testing.participants import Participant


@dataclass(frozen=True)
class Reply:
    status: int
    headers: Mapping[str, str]
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    @property
    def error(self) -> tuple[int, str]:
        """The status and the reason."""
        return self.status, self.json["error"]["reason"]


class Api:
    """The Mini App of a running game.

    Attributes:
        server: the `MiniAppServer`.
        url: its root, with a trailing slash.
    """

    def __init__(self, game: Game) -> None:
        self.game = game
        self.server = game.app.watched.miniapp
        self.host, self.port = self.server.address
        self.url = f"http://{self.host}:{self.port}/"
        self.http = aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=30))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.http.close()

    def init_data(self, who: Participant, start_param: str | None = None) -> str:
        """Return launch data that is valid now."""
        known = self.game.telegram.world.users[who.id]
        user = {"id": who.id, "first_name": who.name, "language_code": known.language_code}
        now = int(self.game.clock.unix())
        return sign(self.game.telegram.token, user, auth_date=now, start_param=start_param)

    async def request(
        self,
        who: Participant | None,
        method: str,
        path: str,
        body: Any = None,
        *,
        start_param: str | None = None,
        headers: Mapping[str, str] | None = None,
        **options: Any,
    ) -> Reply:
        """Send one request as ``who``, or without credentials."""
        signed = {} if who is None else {"Authorization": f"tma {self.init_data(who, start_param)}"}
        async with self.http.request(
            method, self.url + path, json=body, headers={**signed, **(headers or {})}, **options
        ) as response:
            return Reply(response.status, response.headers, await response.read())

    async def ok(self, who: Participant, method: str, path: str, body: Any = None, **options: Any) -> Any:
        """Send a request that must succeed, and return its JSON."""
        reply = await self.request(who, method, path, body, **options)
        assert reply.status in (200, 202), (method, path, reply.status, reply.body.decode())
        return reply.json
