"""Process data export and deletion requests in the background.

Each page is one short transaction followed by a longer pause, which leaves the database free for the game.
Requests take turns. Progress is stored in the request's row, so any bot process can resume it.
"""

from __future__ import annotations

import asyncio
import base64
import gzip
import time
from collections.abc import Awaitable, Callable, Sequence
from datetime import datetime
from functools import partial
from typing import Any

import structlog
from sqlalchemy import Connection

from codemojex.concurrency.retry import rest
from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import Draft, NoticeRef
from codemojex.play.people import players
from codemojex.play.privacy import requests
from codemojex.play.privacy.export import export
from codemojex.play.privacy.forget import forget, forget_some
from codemojex.play.privacy.requests import Request, RequestKind
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store, StoreDown
from emq import mint

log = structlog.get_logger(__name__)

_EVERY_S = 5.0
_SOON_S = 0.5
_AT_ONCE = 100
# The pause after a page, as a multiple of its duration. Requests thus take at most a fifth of the database's time.
_PAUSES = 4
# This limits each file of an export to a few megabytes.
_ROWS_A_FILE = 10_000
# A failed request probably needs an operator's attention, so it is retried rarely.
_AGAIN_S = 600.0


class PrivacyWorker:
    """Process privacy requests until stopped.

    Args:
        announce: wakes the chats of the given notices.
        mark: computes the mark that remains of a forgotten player; see `pseudonyms`.
        tz: DAILY_TZ.
    """

    def __init__(
        self,
        store: Store,
        announce: Callable[[Sequence[NoticeRef]], None],
        mark: Callable[[int], str],
        tz: str = "UTC",
        clock: Callable[[], datetime] = machine_time,
    ) -> None:
        self._store = store
        self._announce = announce
        self._mark = mark
        self._tz = tz
        self._clock = clock
        self._stop = asyncio.Event()
        self._woken = asyncio.Event()
        self._failed: dict[tuple[int, str], float] = {}

    def wake(self) -> None:
        """Signal that a new request has been committed."""
        self._woken.set()

    def stop(self) -> None:
        """Ask `run` to return after the current page."""
        self._stop.set()
        self._woken.set()

    async def run(self) -> None:
        """Process requests when woken, and poll periodically for those that another process left unfinished."""
        while not self._stop.is_set():
            self._woken.clear()
            try:
                left = await self.once()
            except StoreDown as error:
                log.warning(
                    "privacy requests delayed: database unavailable",
                    event_key="privacy.database_unavailable",
                    error=str(error),
                )
                left = False
            await rest(self._woken, _SOON_S if left else _EVERY_S)

    async def once(self) -> bool:
        """Process requests until each is finished or waiting for a file to be sent. Return whether any remain."""
        while not self._stop.is_set():
            waiting = await self._store.read(partial(requests.pending, limit=_AT_ONCE))
            asked = [request for request in waiting if not self._has_failed(request)]
            for request in asked:
                if not self._stop.is_set():
                    await self._work(request)
            if not asked:
                break
        return await self._store.read(requests.any_left)

    def _has_failed(self, request: Request) -> bool:
        failed_at = self._failed.get((request.player_id, request.kind))
        return failed_at is not None and time.monotonic() - failed_at < _AGAIN_S

    async def _work(self, request: Request) -> None:
        """Process the next page of a request. A failure is logged and does not delay other requests."""
        step = self._export if request.kind is RequestKind.EXPORT else self._forget
        try:
            await step(request)
        except StoreDown:
            raise
        except Exception as error:
            self._failed[request.player_id, request.kind] = time.monotonic()
            log.error(
                "privacy request failed",
                event_key="privacy.request_failed",
                kind=request.kind,
                error=type(error).__name__,
            )

    async def _export(self, request: Request) -> None:
        """Build the next file of an export and write it to the outbox."""
        told: dict[str, list[str]] = {}
        after, rows = request.after, 0
        while rows < _ROWS_A_FILE:
            page = await self._paced(
                self._store.read(partial(export, player_id=request.player_id, after=after), long=True)
            )
            for subject, found in page.rows.items():
                told.setdefault(subject, []).extend(found)
                rows += len(found)
            after = page.after
            if self._stop.is_set():
                return
            if after is None:
                break
        packed = await asyncio.to_thread(_packed, told)
        now = self._clock()

        def hand_over(tx: Connection) -> list[NoticeRef]:
            return requests.hand_over(tx, request, packed, rows, after, now, mint)

        self._announce(await self._store.transact(hand_over))

    async def _forget(self, request: Request) -> None:
        """Delete the next page of a player's data, or finish the deletion if little remains."""
        now = self._clock()

        def take_away(tx: Connection) -> list[NoticeRef]:
            player = players.known_player(tx, request.player_id)
            if player is None:
                return []
            some = forget_some(tx, player, now)
            if some:
                requests.advance(tx, request, some)
                return []
            forgotten = forget(tx, player, self._mark(player.id), now, mint, self._tz)
            said = Draft(player.id, "text", {"text": request.answer})
            return [*forgotten.notices, *outbox.write_many(tx, mint, now, [said])]

        self._announce(await self._paced(self._store.transact(take_away)))

    async def _paced(self, work: Awaitable[Any]) -> Any:
        """Await ``work``, then pause for a multiple of the time that it took."""
        began = time.monotonic()
        done = await work
        await rest(self._stop, _PAUSES * (time.monotonic() - began))
        return done


def _packed(told: dict[str, list[str]]) -> str:
    """Return the rows as a JSON object by subject, one row per line, gzipped and base64-encoded for the outbox."""
    subjects = (f'"{subject}": [\n' + ",\n".join(rows) + "\n]" for subject, rows in told.items())
    return base64.b64encode(gzip.compress(("{\n" + ",\n".join(subjects) + "\n}").encode(), 1)).decode()
