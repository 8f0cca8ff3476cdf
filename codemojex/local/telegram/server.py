"""`LocalTelegram`: the HTTP server of the simulated Bot API."""

from __future__ import annotations

import asyncio
import secrets
import string
from collections.abc import AsyncIterator, Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

from aiohttp import web
from aiohttp.web_request import BaseRequest

from codemojex.http_server import server_runner
from codemojex.local.access import Access, is_loopback
from codemojex.local.telegram.bot_api import BotApi, Request
from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.control_api import Control
from codemojex.local.telegram.faults import Fault, FaultInjector, Faults
from codemojex.local.telegram.files import MAX_BYTES, Upload
from codemojex.local.telegram.fixtures import Fixtures
from codemojex.local.telegram.history import EventStreams, History
from codemojex.local.telegram.model import Event, Message, Raw, User
from codemojex.local.telegram.updates import Delivery
from codemojex.local.telegram.world import Counters, Options, World

_LETTERS = string.ascii_letters + string.digits


class LocalTelegram(Fixtures, FaultInjector):
    """A Bot API server for one bot, with the people who talk to it.

    Args:
        token: the bot's token, ``<bot id>:<35 letters>``; a fresh one when absent.
        state: a file that keeps update, message and person ids from repeating across restarts.
        faults: trouble for the first requests.
        options: budgets, sizes of the log and of chats, the clock.
        control: answer at ``control_url``, too, for tests in other processes.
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
        self.token = token or fresh_token()
        identity = self.token.partition(":")[0]
        if not identity.isdigit():
            raise ValueError("a token begins with the bot's numeric id and a colon")
        settings = options or Options()
        bot = User(int(identity), "codemojex", username=settings.username, is_bot=True)
        super().__init__(World(bot, Counters(state), settings))
        self.faults = Faults(faults)
        self._api = BotApi(self.world, self.token, self.faults)
        self.chronicle = History()
        """Everything the bot did, by number."""
        self._control = Control(self, Access(secrets.token_urlsafe(18))) if control else None
        self._streams = EventStreams()
        self.world.listen(None, self._notice)
        self._runner: web.ServerRunner | None = None
        self._url = ""

    @property
    def url(self) -> str:
        """The Bot API root, without a trailing slash (``TELEGRAM_API_URL``)."""
        if not self._url:
            raise RuntimeError("the local Telegram has not been started: await start() first")
        return self._url

    @property
    def control_url(self) -> str:
        """The control API's root, without a trailing slash; who knows it may do anything here."""
        if self._control is None:
            raise RuntimeError("this local Telegram has no control API: make it with control=True")
        return f"{self.url}/control/{self._control.access.token}"

    @property
    def requests(self) -> list[Request]:
        """The request log, oldest first, without the token."""
        return list(self._api.requests)

    @property
    def requests_seen(self) -> int:
        """How many requests came in all, also those the log has forgotten."""
        return self._api.seen

    async def start(self, host: str = "127.0.0.1", port: int = 0) -> None:
        """Listen; port 0 takes a free one. Whatever the address, each door asks for its token."""
        if self._runner is not None:
            raise RuntimeError("the local Telegram runs already")
        self._api.closing.clear()
        runner = server_runner(self._handle, _request, 1.0)
        await runner.setup()
        self._runner = runner
        site = web.TCPSite(runner, host, port)
        try:
            await site.start()
        except OSError:
            await self.stop()
            raise
        taken = runner.addresses[0][1]
        self._url = f"http://{host}:{taken}"
        if self._control is not None:
            self._control.access.open(taken, anywhere=not is_loopback(host))
        self.world.courier.resume()

    async def stop(self) -> None:
        """Answer what is held, close every connection; people and updates stay as they are."""
        if self._runner is not None:
            self._api.closing.set()
            self.world.updates.hang_up()
            await self.world.courier.close()
            runner, self._runner = self._runner, None
            await runner.cleanup()

    async def __aenter__(self) -> LocalTelegram:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    # -- chats and files ---------------------------------------------------------------------

    def chat(self, chat_id: int) -> Chat:
        """A chat the bot knows."""
        return self.world.chat(chat_id)

    def document(self, message: Message) -> Upload:
        """The file that a message carries, a picture too."""
        return self.world.files[message.file_id or ""]

    @property
    def deliveries(self) -> list[Delivery]:
        """Every try to hand an update to the webhook, oldest first."""
        return list(self.world.courier.deliveries)

    def set_privacy(self, on: bool) -> None:
        """Switch privacy mode, as BotFather does: groups the bot is in keep theirs until it is added again."""
        self.world.options = replace(self.world.options, privacy=on)

    def events(self) -> AsyncIterator[Event]:
        """Everything that happens in any chat from now on, by people too; never ends by itself."""
        return self._streams.open()

    def allow_topics(self) -> None:
        """Let people have topics in their private chats, as BotFather does."""
        self.world.options = replace(self.world.options, topics=True)

    def rename(self, username: str) -> None:
        """Give the bot another name, as BotFather does."""
        self.world.options = replace(self.world.options, username=username)
        self.world.bot_raw = {**self.world.bot_raw, "username": username}

    # -- updates ---------------------------------------------------------------------------------

    def pending(self) -> list[Raw]:
        """Updates no getUpdates has confirmed yet, oldest first."""
        return self.world.updates.pending()

    @property
    def polling(self) -> bool:
        """True while a getUpdates is held open, waiting for the next update."""
        return self.world.updates.held

    def inject(self, *updates: Raw) -> list[Raw]:
        """Queue raw updates as they are; one without an ``update_id`` gets the next."""
        return [self.world.inject(update) for update in updates]

    def release(self) -> None:
        """Close the connections of every hanging request."""
        self._api.release()

    # -- inside ----------------------------------------------------------------------------------

    def _notice(self, event: Event) -> None:
        self.chronicle.note(event)
        self._streams.put(event)

    async def _handle(self, request: BaseRequest) -> web.StreamResponse:
        if request.path.startswith("/bot"):
            return await self._api.answer(request)
        if self._control is not None and request.path.startswith("/control/"):
            return await self._control.answer(request)
        return web.Response(status=404, text="The Bot API is at /bot<token>/<method>.\n")


def _request(message: Any, payload: Any, protocol: Any, writer: Any, task: Any) -> BaseRequest:
    """A request whose body may be as large as the largest file."""
    loop = asyncio.get_running_loop()
    return BaseRequest(message, payload, protocol, writer, task, loop, client_max_size=MAX_BYTES)


def fresh_token() -> str:
    """A token of the shape Telegram gives, of no bot in the world."""
    tail = "".join(secrets.choice(_LETTERS) for _ in range(35))
    return f"{7_000_000_000 + secrets.randbelow(1_000_000_000)}:{tail}"
