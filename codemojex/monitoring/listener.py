"""Serve /live, /ready and /metrics over HTTP."""

from __future__ import annotations

import asyncio
import contextlib
import json
import time
from collections.abc import AsyncIterator, Iterable
from typing import Any

import structlog
from aiohttp import web
from aiohttp.typedefs import Handler
from prometheus_client.exposition import choose_encoder

from codemojex.config.settings import Settings
from codemojex.monitoring import readiness
from codemojex.monitoring.parts import Parts
from codemojex.monitoring.prober import Prober
from codemojex.net.http_listener import Budget, HttpListener
from codemojex.net.open_files import file_shares
from codemojex.telemetry.redaction import collect_secrets, redact_secrets
from emq.prometheus import registry, sanitize_accept_header

log = structlog.get_logger(__name__)

_MAX_IN_FLIGHT = 32
_SHUTDOWN_TIMEOUT_S = 1.0
_NO_STORE = {"Cache-Control": "no-store"}


@contextlib.asynccontextmanager
async def serve_ops_endpoints(
    settings: Settings, address: tuple[str, int], stopping: asyncio.Event
) -> AsyncIterator[Listener]:
    """Serve the health and metrics endpoints on ``address`` (OPS_LISTEN) for the duration of the block.

    Args:
        stopping: set when the process begins to shut down.

    Raises:
        BadSettings: the address is unavailable.
    """
    listener = Listener(stopping, collect_secrets(settings))
    server = HttpListener(listener.app(), Budget(file_shares().ops), _SHUTDOWN_TIMEOUT_S)
    try:
        host, port = await server.listen(*address, "OPS_LISTEN")
        url_host = f"[{host}]" if ":" in host else host
        log.info(
            "health and metrics server listening",
            event_key="ops.listening",
            address=f"http://{url_host}:{port}",
        )
        yield listener
    finally:
        await server.close()


class Listener:
    """Handles requests to /live, /ready and /metrics.

    The endpoints are available before the process connects to its servers, and remain so until after it disconnects.

    Args:
        stopping: set when the process begins to shut down.
        secrets: values to redact from responses.
    """

    def __init__(self, stopping: asyncio.Event, secrets: Iterable[str] = ()) -> None:
        self._stopping = stopping
        self._secrets = tuple(secrets)
        self._prober: Prober | None = None
        self._in_flight = 0

    def app(self) -> web.Application:
        """Return the aiohttp application."""
        app = web.Application(middlewares=[self._limit_concurrency])
        app.router.add_get("/live", self._live)
        app.router.add_get("/ready", self._ready)
        app.router.add_get("/metrics", self._metrics)
        return app

    @contextlib.asynccontextmanager
    async def watch(self, parts: Parts) -> AsyncIterator[None]:
        """Include these components in /ready and /metrics for the duration of the block."""
        self._prober = Prober(parts)
        try:
            yield
        finally:
            prober, self._prober = self._prober, None
            await prober.close()

    @web.middleware
    async def _limit_concurrency(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        """Reject excess concurrent requests with 503, so that they cannot pile up."""
        if self._in_flight >= _MAX_IN_FLIGHT:
            raise web.HTTPServiceUnavailable(text="too many concurrent requests")
        self._in_flight += 1
        try:
            response: web.StreamResponse = await handler(request)
            return response
        finally:
            self._in_flight -= 1

    async def _live(self, _: web.Request) -> web.Response:
        """Return 200, which shows that the event loop is running."""
        return self._json({"live": True}, 200)

    async def _ready(self, _: web.Request) -> web.Response:
        """Return each part's state, with 200 if all are ready and 503 otherwise."""
        states = [] if self._prober is None else await self._prober.states()
        state = self._state()
        is_ready = state == "running" and readiness.ready(states)
        now = time.monotonic()
        parts = {part.name: part.as_dict(now) for part in states}
        return self._json({"ready": is_ready, "state": state, "parts": parts}, 200 if is_ready else 503)

    async def _metrics(self, request: web.Request) -> web.Response:
        prober = self._prober
        collected_metrics = [] if prober is None else await prober.metrics()
        metric_registry = registry(lambda: collected_metrics)
        if prober is not None:
            metric_registry.register(prober.durations)
        encode, content_type = choose_encoder(sanitize_accept_header(request.headers.get("Accept", "")))
        return web.Response(body=encode(metric_registry), headers={"Content-Type": content_type, **_NO_STORE})

    def _state(self) -> str:
        if self._stopping.is_set():
            return "stopping"
        return "starting" if self._prober is None else "running"

    def _json(self, body: dict[str, Any], status: int) -> web.Response:
        text = redact_secrets(json.dumps(body, ensure_ascii=False, indent=1), self._secrets)
        return web.Response(
            text=text + "\n", status=status, content_type="application/json", headers=_NO_STORE
        )
