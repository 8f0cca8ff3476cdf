"""The requests that the Mini App's page makes for a newcomer to the daily, with its timeouts and retries.

This follows net/ and actions/ in codemojex/miniapp/static, and must change when their timing does.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import random
import secrets
import time
from collections import Counter
from collections.abc import Callable, Coroutine, Sequence
from itertools import count
from pathlib import Path
from typing import Any

import aiohttp

from bench.records import Raw
from codemojex.local.miniapp_client import ApiError, MiniAppClient, Response

TIMEOUT_S = 10.0
FIRST_DELAY_S, MAX_DELAY_S, MAX_WAIT_S = 0.4, 8.0, 4.0
STALL_TIMEOUT_S, STABLE_AFTER_S, PROBE_AFTER_S, POLL_GAP_S = 35.0, 5.0, 0.6, 0.4
RESULT_WAIT_S, MAX_RESULT_WAIT_S, MAX_PROBE_AFTER_S = 3.0, 15.0, 8.0
PATIENCE, FORGET_AFTER_S = 4, 30.0
SLOW_S = 1.0

_REVIEW_REQUESTS = 10
_UNREACHABLE = Response(599, {}, b'{"error": {"reason": "unreachable", "message": ""}}')


def is_patient(source: Path) -> bool:
    """Return whether the page in this source tree sends less while the server is slow. That of 0.7.0 does not."""
    return (source / "codemojex/miniapp/static/net/load.js").exists()


class Page:
    """One open page. Its background requests run until `close`.

    Args:
        spawn: starts a background task.
        requests: counts the requests of all pages by kind, and the failed ones by reason.
        is_patient: wait longer before optional requests while the server is slow.

    Attributes:
        refused: whether the server has refused the session because it was full.
    """

    def __init__(
        self,
        client: MiniAppClient,
        spawn: Callable[[Coroutine[Any, Any, Any]], asyncio.Task[Any]],
        requests: Counter[str],
        *,
        is_patient: bool,
    ) -> None:
        self.refused = False
        self.game: Raw = {}
        self._client, self._create_task, self._requests = client, spawn, requests
        self._tasks: list[asyncio.Task[Any]] = []
        self._changed = asyncio.Event()
        self._is_online = True
        self._is_buffered, self._is_patient = False, is_patient
        self._response_s = self._responded_at = 0.0

    async def launch(self) -> Raw:
        """Load the session and open the daily, as `launch` does. Return the server's answer to the latter."""
        await self._retry(lambda: self._request("GET", "api/session"))
        opened: Raw = await self._retry(lambda: self._call("POST", "api/daily"))
        self.game = opened["game"]
        self._spawn(self._follow(f"api/events?game={self.game['id']}"))
        self._spawn(self._refresh_session())
        return opened

    async def submit(self, symbols: Sequence[str]) -> None:
        """Send a guess until the server accepts it, as `deliver` does."""
        path, headers = f"api/games/{self.game['id']}/guesses", {"Idempotency-Key": secrets.token_hex(16)}

        def note_outage(error: ApiError, _: int) -> bool:
            self._is_online &= error.reason != "unreachable"
            return True

        await self._retry(lambda: self._request("POST", path, {"symbols": symbols}, headers), note_outage)
        self._is_online = True

    def read_if_late(self, number: int) -> None:
        """Read the game whenever the stream is slow to bring this guess's result, as `awaitResult` does."""

        async def read() -> None:
            for attempt in count(1):
                wait_s = RESULT_WAIT_S * 2 ** (attempt - 1) if self._is_patient else RESULT_WAIT_S
                await _back_off(attempt, min(MAX_RESULT_WAIT_S, max(wait_s, self._patience_s())))
                if _progress(self.game)[1] >= number:
                    return
                with contextlib.suppress(ApiError):
                    self._receive((await self._request("GET", f"api/games/{self.game['id']}"))["game"])

        self._spawn(read())

    async def until(self, *, scored: int = 0, ended: bool = False) -> None:
        """Wait until the game shows this many results, or its ending."""
        while _progress(self.game) < (ended, scored):
            self._changed.clear()
            await self._changed.wait()

    async def command(self, method: str, path: str, body: Raw | None = None) -> None:
        """Send the request of a button, such as Share. If that fails, the player taps it again."""
        await self._retry(lambda: self._call(method, path, body))

    def close(self) -> None:
        """Abort every request."""
        for task in self._tasks:
            task.cancel()

    def _spawn(self, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        self._tasks.append(task := self._create_task(work))
        return task

    def _receive(self, game: Raw) -> None:
        if _progress(game) > _progress(self.game):
            if game["ending"] and not self.game["ending"]:
                self._spawn(self._load("GET", "api/stats"))
                self._spawn(self._load("GET", "api/friends"))
                if game["ending"]["can_review"] and self._patience_s() < PATIENCE * SLOW_S:
                    self._spawn(self._load_review())
                self._spawn(self._refresh_session())
            self.game = game
            self._changed.set()

    async def _load(self, method: str, path: str) -> Any:
        with contextlib.suppress(ApiError):
            return await self._call(method, path)

    async def _load_review(self) -> None:
        for _ in range(_REVIEW_REQUESTS):
            response = await self._load("POST", f"api/games/{self.game['id']}/review")
            if response is None or response["review"]:
                return

    async def _refresh_session(self) -> None:
        with contextlib.suppress(ApiError):
            await self._request("GET", "api/session")

    async def _follow(self, path: str) -> None:
        """Keep the event stream open, as `openStream` does."""
        failures = 0
        while True:
            started_at, retry_after_s = time.monotonic(), 0.0
            try:
                if not self._is_buffered:
                    await self._stream(path)
                if self._is_buffered:
                    await self._poll(path)
            except ApiError as error:
                if error.final:
                    return
                retry_after_s = _minimum_wait_s(error)
            self._is_online = False
            failures = 1 if time.monotonic() - started_at > STABLE_AFTER_S else failures + 1
            await _back_off(failures, retry_after_s)

    async def _stream(self, path: str) -> None:
        """Read one stream. If its first snapshots are late, a long poll races it."""

        async def probe() -> None:
            await asyncio.sleep(min(MAX_PROBE_AFTER_S, max(PROBE_AFTER_S, self._patience_s())))
            with contextlib.suppress(ApiError):
                await self._send("GET", f"{path}&after=")
                self._is_buffered = True
                if not watchdog.expired():
                    watchdog.reschedule(0)

        self._requests["GET events"] += 1
        probing = self._spawn(probe())
        try:
            async with asyncio.timeout(TIMEOUT_S) as watchdog, self._client.stream(self.game["id"]) as events:
                async for event in events:
                    if event.name == "room":  # the last of the first snapshots
                        probing.cancel()
                        if not (self._is_buffered or watchdog.expired()):
                            watchdog.reschedule(None)  # the client has a timeout for a silent stream
                    self._on_event(event.name, event.body)
        except (aiohttp.ClientError, TimeoutError):
            pass
        finally:
            probing.cancel()

    async def _poll(self, path: str) -> None:
        cursor = ""
        while True:
            next_poll_at = time.monotonic() + (POLL_GAP_S if cursor else 0.0)
            timeout_s = STALL_TIMEOUT_S if cursor else TIMEOUT_S
            response = await self._send("GET", f"{path}&after={cursor}", timeout_s=timeout_s)
            cursor, name = "", ""
            for field, _, value in (line.partition(b": ") for line in response.body.splitlines()):
                if field == b"event":
                    name = value.decode()
                elif field == b"data" and name == "cursor":
                    cursor = json.loads(value)
                elif field == b"data":
                    self._on_event(name, value)
            if not cursor:
                return
            await asyncio.sleep(max(0.0, next_poll_at - time.monotonic()))

    def _on_event(self, name: str, data: bytes) -> None:
        if not self._is_online:
            self._is_online = True
            self._spawn(self._refresh_session())
        if name == "game":
            self._receive(json.loads(data))

    async def _call(self, method: str, path: str, body: Raw | None = None) -> Any:
        """Send a request that the player waits for, as `retryBriefly` does."""
        deadline = time.monotonic() + MAX_WAIT_S
        return await self._retry(
            lambda: self._request(method, path, body),
            lambda error, failures: failures < 4 and time.monotonic() + error.retry_after_s < deadline,
        )

    async def _retry(
        self,
        send: Callable[[], Coroutine[Any, Any, Any]],
        should_retry: Callable[[ApiError, int], bool] = lambda *_: True,
    ) -> Any:
        failures = 0
        while True:
            try:
                return await send()
            except ApiError as error:
                failures += 1
                if (error.final and error.status != 408) or not should_retry(error, failures):
                    raise
                self.refused |= error.reason == "server_full" and not self.game
                retry_after_s = _minimum_wait_s(error)
            await _back_off(failures, retry_after_s)

    async def _request(
        self, method: str, path: str, body: Raw | None = None, headers: Raw | None = None
    ) -> Any:
        started_at = time.monotonic()
        try:
            return (await self._send(method, path, body, headers)).data
        finally:
            if self._is_patient and not path.endswith(("/review", "/share")):
                self._responded_at = time.monotonic()
                self._response_s = self._responded_at - started_at

    def _patience_s(self) -> float:
        """Return how long an event may take, judging by the latest request."""
        return PATIENCE * self._response_s if time.monotonic() - self._responded_at < FORGET_AFTER_S else 0.0

    async def _send(
        self,
        method: str,
        path: str,
        body: Raw | None = None,
        headers: Raw | None = None,
        timeout_s: float = TIMEOUT_S,
    ) -> Response:
        name = "long poll" if "after=" in path else "hint" if "/hints/" in path else path.rpartition("/")[2]
        self._requests[f"{method} {'game' if name.isdecimal() else name}"] += 1
        try:
            async with asyncio.timeout(timeout_s):
                response = await self._client.send(method, path, body, headers)
        except (aiohttp.ClientError, TimeoutError):
            response = _UNREACHABLE
        if response.status >= 400:
            error = ApiError(response)
            self._requests[f"failed: {error.reason}"] += 1
            raise error
        return response


def _progress(game: Raw) -> tuple[bool, int]:
    """Return whether a snapshot has an ending, and its number of results. Later snapshots compare as greater."""
    return game["ending"] is not None, sum(not guess["pending"] for guess in game["guesses"])


def _minimum_wait_s(error: ApiError) -> float:
    return error.retry_after_s * (random.uniform(1.0, 2.0) if error.reason == "server_full" else 1.0)


async def _back_off(failures: int, at_least_s: float) -> None:
    jittered_s = min(MAX_DELAY_S, FIRST_DELAY_S * 2 ** (failures - 1)) * random.uniform(0.5, 1.0)
    await asyncio.sleep(max(jittered_s, at_least_s))
