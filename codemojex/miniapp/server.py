"""The Mini App's HTTP server. Every request that is not for a public file is authenticated here, before routing."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from email.utils import formatdate
from functools import partial

import structlog
from aiohttp import web

from codemojex.concurrency.loop_delay import LoopDelay
from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import should_log
from codemojex.config.locales import DEFAULT, LANGUAGES
from codemojex.game.refusals import GameRefused, GuessRefused
from codemojex.miniapp import bodies
from codemojex.miniapp.auth import CHECK_AUTHORIZATION, Authenticator, Launch, LaunchFromFuture
from codemojex.miniapp.bodies import Body, parse_body, read_json
from codemojex.miniapp.call import Call, Services
from codemojex.miniapp.door import Door
from codemojex.miniapp.errors import ApiError, Rejection, error_response
from codemojex.miniapp.router import Route, Router, method_not_allowed
from codemojex.miniapp.routes import ROUTES
from codemojex.miniapp.site import Site
from codemojex.miniapp.stats import NO_ROUTE, STATIC_ROUTE
from codemojex.net.http_listener import Budget, HttpListener, Refusal
from codemojex.play.actions.types import language_for
from codemojex.store.errors import StoreDown
from codemojex.telemetry.outcomes import Cause, Outcome
from codemojex.texts.language import Language, language

log = structlog.get_logger(__name__)

MAX_IN_FLIGHT = 2_000
"""The maximum number of concurrent GET requests, not counting event streams, and of all other requests.

They are counted separately, so that a backlog of reads cannot keep players from guessing.
"""

TIMEOUT_S = 8.0
"""The request timeout. A slower request gets an error that asks the client to retry.

A GET request is then dropped, because its retry repeats the work. Any other handler keeps running.
"""

_STOP_TIMEOUT_S = 2.0
_REASON_BY_STATUS = {
    400: "bad_request",
    408: "request_timeout",
    413: "too_large",
    431: "headers_too_large",
    503: "server_full",
}
_ENTRANCE = next(route for route in ROUTES if route.is_entrance)
_SLOW_CLOCK = Cause(
    "their launch data is dated in the future, so the clock is over ten minutes slow",
    "correct the clock of the database's machine, and run NTP there",
)


class MiniAppServer(Part):
    """Serves the page and the API.

    Args:
        connections: the maximum number of open connections.

    Attributes:
        stats: the counters for metrics.
        site: the public files.
        door: admits or refuses newcomers.
        address: the host and port of the listener, with the real port if 0 was configured; None unless listening.
    """

    def __init__(
        self, services: Services, authenticator: Authenticator, site: Site, connections: int
    ) -> None:
        super().__init__()
        self.services = services
        self.stats = services.stats
        self.address: tuple[str, int] | None = None
        self.site = site
        self.door = Door(
            self._waited_s,
            lambda player_id: services.hub.has_stream(player_id),
            lambda: services.hub.free_streams,
        )
        self._loop_delay = LoopDelay()
        self._authenticator = authenticator
        self._router = Router(ROUTES)
        self._budget = Budget(connections, bodies.MAX_BYTES, bodies.TIMEOUT_S)
        self._http = HttpListener(self._respond, self._budget, _STOP_TIMEOUT_S / 2, self._respond_to_refusal)
        self._reads: set[asyncio.Task[web.StreamResponse]] = set()
        self._writes: set[asyncio.Task[web.StreamResponse]] = set()
        self._outages = OutageLog(
            "database unavailable; asking Mini App clients to retry",
            event_key="miniapp.database_unavailable",
            log=log,
            errors=StoreDown,
            count_field="requests",
        )
        self._future_launches = 0

    async def listen(self, host: str, port: int) -> None:
        """Start accepting requests.

        Raises:
            BadSettings: the address is unavailable.
        """
        _, port = await self._http.listen(host, port, "MINIAPP_LISTEN")
        self.address = host, port
        log.info("Mini App listening", event_key="miniapp.listening", host=host, port=port)

    async def run(self) -> None:
        """Serve until `stop`, then `close`."""
        await self._stop.wait()
        await self.close()

    async def close(self) -> None:
        """Stop listening, and give the requests in flight two seconds to finish."""
        self.address = None
        deadline = time.monotonic() + _STOP_TIMEOUT_S
        await self._http.close()
        in_flight = self._reads | self._writes
        if in_flight:  # their connections are closed, but the handlers are still running
            await asyncio.wait(in_flight, timeout=max(0, deadline - time.monotonic()))
        for task in in_flight:
            task.cancel()
        await asyncio.gather(*in_flight, return_exceptions=True)

    async def _respond(self, request: web.BaseRequest) -> web.StreamResponse:
        path = self._relative_path(request.path)
        if path == _ENTRANCE.path and request.headers.get("Authorization") == CHECK_AUTHORIZATION:
            return error_response(ApiError("auth_invalid"), language(DEFAULT))
        route, response = (
            await self._serve_api(request, path)
            if path.startswith("api/")
            else self._serve_file(request, path)
        )
        self.stats.responses[route, response.status] += 1
        return response

    def _serve_file(self, request: web.BaseRequest, path: str) -> tuple[str, web.Response]:
        """Return the route's name for metrics, and the response."""
        if path not in self.site.files:
            return NO_ROUTE, self._error_response(
                ApiError("not_found", "no file has this path"), _response_language(request)
            )
        if request.method not in ("GET", "HEAD"):
            return STATIC_ROUTE, self._error_response(
                method_not_allowed(["GET", "HEAD"]), _response_language(request)
            )
        return STATIC_ROUTE, self.site.files[path].response(request)

    def _relative_path(self, path: str) -> str:
        """Return ``path`` relative to MINIAPP_URL, whether or not the proxy has stripped the URL's own path."""
        path, prefix = path.removeprefix("/"), self.site.prefix
        # If the prefix is /api or /static, a path can start with it even after the proxy has stripped it. A path that
        # already names a file or a route is therefore left unchanged.
        if not prefix or not f"{path}/".startswith(f"{prefix}/"):
            return path
        return path if path in self.site.files or self._router.has_route(path) else path[len(prefix) + 1 :]

    async def _serve_api(self, request: web.BaseRequest, path: str) -> tuple[str, web.StreamResponse]:
        """Return the route's name for metrics, and the response."""
        started_at, launch, route = time.monotonic(), None, None
        is_read = request.method == "GET"
        in_flight = self._reads if is_read else self._writes
        try:
            launch = self._authenticator.authenticate(request.headers.get("Authorization"))
            try:
                route, params = self._router.resolve(request.method, path)
            finally:  # a request without a route counts too, and a refusal replaces its error
                self.services.runner.screen(launch.person.id)
            self._admit(route, launch.person.id)
            content = await read_json(request, self._budget)
            if content and not route.takes_body:
                parse_body(content, Body)
            if len(in_flight) >= MAX_IN_FLIGHT:
                raise ApiError("unavailable", "too many concurrent requests")
        except (ApiError, GameRefused, Refusal) as error:
            if isinstance(error, LaunchFromFuture):
                self._report_slow_clock(error.person_id)
            return NO_ROUTE if route is None else route.name, self._error_response(
                error, _response_language(request, launch)
            )
        response_language = _response_language(request, launch)

        async def handle() -> web.StreamResponse:
            actor = await self.services.groups.actor(launch)
            return await route.handler(
                Call(self.services, request, launch, actor, response_language, params, content)
            )

        respond = partial(self._call_with_error_handling, handle, route, launch.person.id, response_language)
        if route.streams:
            self.door.release(launch.person.id)
            try:
                response = await respond()
            finally:
                self.door.remember(launch.person.id)
            if not response.prepared and request.writer.output_size and request.transport is not None:
                request.transport.close()  # the stream has begun, so it is too late for an error response
            return route.name, response
        # Run the handler in its own task, so that neither a disconnection nor the timeout interrupts a write.
        task = asyncio.create_task(respond())
        in_flight.add(task)
        task.add_done_callback(in_flight.discard)
        await asyncio.wait([task], timeout=TIMEOUT_S)
        self.stats.latency.add(time.monotonic() - started_at)
        if task.done():
            # The page's countdowns follow this header, so it must come from the clock that ends the games.
            task.result().headers["Date"] = formatdate(
                self.services.runner.rules.clock().timestamp(), usegmt=True
            )
            return route.name, task.result()
        if is_read:
            task.cancel()
        return route.name, self._error_response(
            ApiError("unavailable", "the request timed out"), response_language
        )

    def _admit(self, route: Route, player_id: int) -> None:
        """Raise `ApiError` if a newcomer asks for their session while the process is full. This runs no query."""
        self._loop_delay.measure()
        if not route.is_entrance:
            self.door.remember(player_id)
        elif not self.door.admit(player_id):
            raise ApiError("server_full", "this process has no time or no event stream for a new player")

    def _waited_s(self) -> float:
        """Return the longest wait: for the database, or for the event loop if the CPU is the limit."""
        return max(self.services.runner.waited_s, self.services.hub.waited_s, self._loop_delay.waited_s)

    async def _call_with_error_handling(
        self,
        handle: Callable[[], Awaitable[web.StreamResponse]],
        route: Route,
        player_id: int,
        response_language: Language,
    ) -> web.StreamResponse:
        """Call ``handle``, and turn whatever it raises into an error response.

        Only a success or a bug is recorded as an outcome. A visitor can cause a refusal at will, and an outage of the
        database has its own check.
        """
        if route.streams:  # a stream that works does not return
            self._record_outcome(route, player_id)
        try:
            with self._outages:
                response = await handle()
                self._record_outcome(route, player_id)
                return response
        except (ApiError, GuessRefused, GameRefused) as error:
            return self._error_response(error, response_language)
        except Exception as error:
            log.exception("Mini App request failed", event_key="miniapp.request_failed")
            detail = f"the Mini App answers `{route.name}` with HTTP 500, after {type(error).__name__}"
            fix = (
                "read the traceback of `miniapp.request_failed` in the bot's log; after an upgrade, roll back"
            )
            self._record_outcome(route, player_id, Cause(detail, fix))
            return self._error_response(ApiError("internal_error"), response_language)
        return self._error_response(ApiError("unavailable", "the database is unavailable"), response_language)

    def _report_slow_clock(self, player_id: int) -> None:
        self._record_outcome(_ENTRANCE, player_id, _SLOW_CLOCK)
        self._future_launches += 1
        if should_log(self._future_launches):
            log.warning(
                "refused launch data that is dated in the future; check the server's clock",
                event_key="miniapp.clock_slow",
                times=self._future_launches,
            )

    def _record_outcome(self, route: Route, player_id: int, cause: Cause | None = None) -> None:
        self.stats.record_outcome(route.name, Outcome(player_id, self.services.runner.rules.clock(), cause))

    def _error_response(self, error: Rejection | Refusal, response_language: Language) -> web.Response:
        if isinstance(error, Refusal):
            error = ApiError(_REASON_BY_STATUS[error.status], str(error))
        self.stats.errors[error.reason] += 1
        return error_response(error, response_language)

    def _respond_to_refusal(self, refusal: Refusal) -> web.Response:
        response = self._error_response(refusal, language(DEFAULT))
        self.stats.responses[NO_ROUTE, response.status] += 1
        return response


def _response_language(request: web.BaseRequest, launch: Launch | None = None) -> Language:
    """Return the language of the response. This does not read the database, which may be unavailable.

    The page sends the session's language in ``Accept-Language``. If the header is the browser's default list instead,
    the user's Telegram language takes precedence.
    """
    accept_language = request.headers.get("Accept-Language", "")
    if accept_language in LANGUAGES or launch is None:
        return language(language_for(accept_language.partition(",")[0]))
    return language(language_for(launch.person.language))
