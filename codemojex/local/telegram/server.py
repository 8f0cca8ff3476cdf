"""`LocalTelegram`: the HTTP server of the simulated Bot API."""

from __future__ import annotations

import secrets
from collections.abc import Iterable
from pathlib import Path

from aiohttp import web
from aiohttp.web_request import BaseRequest

from codemojex.local.access import Access, is_loopback
from codemojex.local.telegram.control_api import Control
from codemojex.local.telegram.faults import Fault
from codemojex.local.telegram.files import MAX_BYTES
from codemojex.local.telegram.simulator import Simulator
from codemojex.local.telegram.world import Options
from codemojex.net.http_server import handler_runner


class LocalTelegram(Simulator):
    """A Bot API server for one bot, with simulated people who talk to the bot.

    Args:
        token: the bot's token, ``<bot id>:<35 letters>``. By default, a random one.
        state: a file that keeps update, message and person ids from repeating across restarts.
        faults: faults to inject into the first requests.
        options: BotFather settings, rate limits, history sizes and the clock.
        control: also serve the control API at ``control_url``, for tests in other processes.
    """

    def __init__(
        self,
        token: str | None = None,
        state: Path | None = None,
        faults: Iterable[Fault] = (),
        options: Options | None = None,
        *,
        control: bool = False,
    ) -> None:
        super().__init__(token, state, faults, options)
        self._control = Control(self, Access(secrets.token_urlsafe(18))) if control else None
        self._runner: web.ServerRunner | None = None

    @property
    def control_url(self) -> str:
        """The control API's root URL, without a trailing slash. It contains a token that grants full access."""
        if self._control is None:
            raise RuntimeError("this local Telegram has no control API: create it with control=True")
        return f"{self.url}/control/{self._control.access.token}"

    async def start(self, host: str = "127.0.0.1", port: int = 0) -> None:
        """Start listening. Port 0 picks a free port. Both APIs require their tokens, even on loopback."""
        if self._runner is not None:
            raise RuntimeError("the local Telegram is already running")
        self._api.closing.clear()
        runner = handler_runner(self._handle, 1.0, MAX_BYTES)
        await runner.setup()
        self._runner = runner
        site = web.TCPSite(runner, host, port)
        try:
            await site.start()
        except OSError:
            await self.stop()
            raise
        bound_port = runner.addresses[0][1]
        self._url = f"http://{host}:{bound_port}"
        if self._control is not None:
            self._control.access.open(bound_port, anywhere=not is_loopback(host))
        self.world.webhook_pusher.resume()

    async def stop(self) -> None:
        """Finish held requests and close all connections. People and unconfirmed updates are kept."""
        if self._runner is not None:
            self._api.closing.set()
            self.world.updates.release_poll()
            await self.world.webhook_pusher.close()
            runner, self._runner = self._runner, None
            await runner.cleanup()
            await self._api.cancel_in_flight()

    async def __aenter__(self) -> LocalTelegram:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    async def _handle(self, request: BaseRequest) -> web.StreamResponse:
        if request.path.startswith("/bot"):
            return await self._api.answer(request)
        if self._control is not None and request.path.startswith("/control/"):
            return await self._control.answer(request)
        return web.Response(status=404, text="The Bot API is at /bot<token>/<method>.\n")
