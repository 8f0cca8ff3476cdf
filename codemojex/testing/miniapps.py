"""`MiniApps`: opens the Mini App for a test's players, and checks everything that its API sends them."""

from __future__ import annotations

import time
from collections.abc import Iterator
from functools import partial
from http import HTTPStatus
from typing import Any
from urllib.parse import parse_qs

import aiohttp

from codemojex.game.refusals import GameRefused
from codemojex.local.miniapp_client import MiniAppClient, Response, open_http
from codemojex.local.telegram import Person
from codemojex.miniapp import serializers
from codemojex.miniapp.auth import Authenticator
from codemojex.miniapp.errors import ApiError
from codemojex.miniapp.push import reads
from codemojex.miniapp.responses import dumps
from codemojex.miniapp.server import MiniAppServer
from codemojex.play.actions.types import language_for
from codemojex.testing.api_leaks import ApiLeakScan
from codemojex.testing.api_traffic import Received, RecordingClient
from codemojex.testing.chats import Chat
from codemojex.testing.host import Host
from codemojex.testing.miniapp import MiniApp
from codemojex.testing.secret_search import Leak
from codemojex.testing.snapshots import Board, Room
from codemojex.testing.waiting import until_none
from codemojex.texts.language import language

# The server does not push every change immediately: it detects a ban or an expiry on a timer, and sends a new rating
# or name only with the next game update.
# After this timeout, a test stops waiting for the server and forces the streams to reload their state.
_PUSH_TIMEOUT_S = 0.1


class MiniApps:
    """Manages the Mini App clients of one test, and records what they receive.

    Attributes:
        received: every response and stream event so far.
        leaks: the leaks in them, as of the last `scan`.
    """

    def __init__(self, game: Host) -> None:
        self.received: list[Received] = []
        self.leaks: list[Leak] = []
        self._game = game
        self._apps: list[MiniApp] = []
        self._init_data_hashes: set[str] = set()
        self._scan, self._scanned_count = ApiLeakScan(), 0
        self._http: aiohttp.ClientSession | None = None

    @property
    def url(self) -> str:
        """The page's address on loopback.

        Raises:
            RuntimeError: the Mini App is off.
        """
        address = self._server().address
        assert address is not None, "the Mini App's server has stopped"
        return f"http://127.0.0.1:{address[1]}/"

    def client(self, player_id: int, init_data: str | None) -> MiniAppClient:
        """Return a client that sends the given ``init_data``, if any. The leak scan treats it as ``player_id``."""
        url = self.url
        self._http = self._http or open_http()
        self._init_data_hashes.update(each for each in parse_qs(init_data).get("hash", ()) if len(each) == 64)

        def record(request: str, request_body: Any, response: Response) -> None:
            self.received.append(Received(self._game.app.clock(), player_id, request, request_body, response))

        return RecordingClient(self._http, url, init_data, record)

    async def open(self, person: Person, chat: Chat, link: str | None) -> MiniApp:
        """Launch the app from a chat and load it; see `Participant.open_app`."""
        self._server()  # if the Mini App is off, fail here with a clearer error than the local Telegram's
        telegram = self._game.telegram
        if link is None:
            link = chat.app_link if chat.group else f"https://t.me/{telegram.world.bot.username}?startapp"
        launch = telegram.mini_apps.from_link(person, link, chat.group)
        client = self.client(person.id, launch.init_data)
        app = MiniApp(self._game, person.name, client, partial(self._read_stored_state, launch.init_data))
        self._apps.append(app)
        await app.reload()
        return app

    async def catch_up(self) -> None:
        """Wait until every open app shows the stored state, then scan the new responses and events for leaks."""
        if self._apps:
            await until_none(partial(self._describe_lag, time.monotonic()))
        await self.scan()

    async def scan(self) -> None:
        """Add the leaks in new responses and events to `leaks`."""
        new_responses, self._scanned_count = self.received[self._scanned_count :], len(self.received)
        if new_responses:
            await self._game.app.store.read(self._scan.refresh)
            self.leaks += [leak for each in new_responses for leak in self._scan.check(each)]

    def init_data_in(self, where: str, text: str) -> Iterator[Leak]:
        """Yield a leak for each initData whose hash appears in ``text``. The hash is what authenticates a player."""
        return (Leak(0, where, "initData") for each in self._init_data_hashes if each in text)

    async def ends_well(self, log: str) -> None:
        """Check that the API leaked nothing and never failed, and that ``log`` has no initData.

        Raises:
            AssertionError: a check failed.
        """
        await self.scan()
        leaks = [*self.leaks, *self.init_data_in("log", log)]
        assert not leaks, f"the Mini App leaked: {leaks}"
        server_errors = [
            each for each in self.received if each.response.status == HTTPStatus.INTERNAL_SERVER_ERROR
        ]
        assert not server_errors, f"the Mini App's API failed on {[each.request for each in server_errors]}"

    async def aclose(self) -> None:
        """Close every app and connection."""
        try:
            for app in self._apps:
                await app.close()
        finally:
            if self._http is not None:
                await self._http.close()

    async def _describe_lag(self, started_at: float) -> str | None:
        for app in self._apps:
            if lag := await app.lag():
                if time.monotonic() - started_at > _PUSH_TIMEOUT_S:
                    self._server().services.hub.wake_all()
                return lag
        return None

    def _server(self) -> MiniAppServer:
        server = self._game.app.watched.miniapp
        if server is None:
            raise RuntimeError("the Mini App is off; mark the test with @pytest.mark.game(miniapp=True)")
        return server

    async def _read_stored_state(
        self, init_data: str, game_id: int | None
    ) -> tuple[Board | None, Room | None] | None:
        """Read the board and room that this player's app should show, or return None if they have no access.

        This reads the database directly, because an API request would count against the player's rate limits.
        """
        services = self._server().services
        authenticator = Authenticator(self._game.telegram.token, self._game.app.clock)
        try:
            launch = authenticator.authenticate(f"tma {init_data}")
            watch = reads.Watch(await services.groups.actor(launch), game_id)
        except (ApiError, GameRefused):
            return None
        [snapshot] = await services.runner.read(lambda session: reads.snapshots(session, [watch]))
        if isinstance(snapshot, GameRefused):
            return None
        player_language, game, room = (
            language(language_for(launch.person.language)),
            snapshot.game,
            snapshot.outline.room,
        )
        return (
            None
            if game is None
            else Board.model_validate_json(dumps(serializers.game(game, player_language))),
            None
            if room is None
            else Room.model_validate_json(dumps(serializers.room(room, player_language, services.bot))),
        )
