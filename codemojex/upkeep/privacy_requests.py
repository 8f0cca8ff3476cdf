"""Process data export and deletion requests in the background.

Each page is one short transaction followed by a longer pause, which leaves the database free for the game.
Requests are served round-robin. Progress is stored in the request's row, so any bot process can resume it.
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

from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.play.outbox import kinds, outbox
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.people import players
from codemojex.play.people.players import Player
from codemojex.play.privacy import requests
from codemojex.play.privacy.export import export
from codemojex.play.privacy.forget import forget, forget_batch
from codemojex.play.privacy.requests import PrivacyRequest, RequestKind
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store, StoreDown
from codemojex.upkeep import unregistered
from emq import mint

log = structlog.get_logger(__name__)

_POLL_INTERVAL_S = 5.0
_BUSY_POLL_INTERVAL_S = 0.5
_BATCH_SIZE = 100
# The pause after a page, as a multiple of its duration. Requests thus take at most a fifth of the database's time.
_PAUSE_FACTOR = 4
# This limits each file of an export to a few megabytes.
_MAX_ROWS_PER_FILE = 10_000
# A failed request probably needs an operator's attention, so it is retried rarely.
_RETRY_FAILED_AFTER_S = 600.0


class PrivacyWorker(Part):
    """Process privacy requests until stopped.

    Args:
        announce: tells the notifier that the given notices are ready to send.
        hash_id: computes the keyed hash that identifies a forgotten player; see `pseudonyms`.
        tz: DAILY_TZ.
        on_deletion: receives the player when a deletion begins, and again when it is complete. It must not block.
    """

    def __init__(
        self,
        store: Store,
        announce: Callable[[Sequence[NoticeRef]], None],
        hash_id: Callable[[int], str],
        tz: str,
        clock: Callable[[], datetime] = machine_time,
        on_deletion: Callable[[Player], None] = lambda _: None,
    ) -> None:
        super().__init__()
        self._store = store
        self._announce = announce
        self._hash_id = hash_id
        self._tz = tz
        self._clock = clock
        self._on_deletion = on_deletion
        self._failed_at: dict[tuple[int, str], float] = {}

    def wake(self) -> None:
        """Signal that a new request has been committed."""
        self._wakeup.set()

    async def run(self) -> None:
        """Process requests when woken, and poll periodically for those that another process left unfinished."""
        while not self._stop.is_set():
            self._wakeup.clear()
            try:
                has_more = await self._store.read(requests.any_unfinished) and await self.once()
            except StoreDown as error:
                log.warning(
                    "privacy requests delayed: database unavailable",
                    event_key="privacy.database_unavailable",
                    error=str(error),
                )
                has_more = False
            await sleep_unless_stopped(self._wakeup, _BUSY_POLL_INTERVAL_S if has_more else _POLL_INTERVAL_S)

    async def once(self) -> bool:
        """Process requests until each is finished or is waiting for an export file to be sent.

        Return whether any requests remain.
        """
        while not self._stop.is_set():
            pending = await self._store.read(partial(requests.pending_requests, limit=_BATCH_SIZE))
            due_requests = [request for request in pending if not self._failed_recently(request)]
            for request in due_requests:
                if not self._stop.is_set():
                    await self._process(request)
            if not due_requests:
                break
        return await self._store.read(requests.any_unfinished)

    def _failed_recently(self, request: PrivacyRequest) -> bool:
        failed_at = self._failed_at.get((request.player_id, request.kind))
        return failed_at is not None and time.monotonic() - failed_at < _RETRY_FAILED_AFTER_S

    async def _process(self, request: PrivacyRequest) -> None:
        """Process the next page of a request. A failure is logged and does not delay other requests."""
        step = self._export if request.kind is RequestKind.EXPORT else self._forget
        try:
            await step(request)
        except StoreDown:
            raise
        except Exception as error:
            self._failed_at[request.player_id, request.kind] = time.monotonic()
            log.error(
                "privacy request failed",
                event_key="privacy.request_failed",
                kind=request.kind,
                error=type(error).__name__,
            )

    async def _export(self, request: PrivacyRequest) -> None:
        """Build the next file of an export and write it to the outbox."""
        rows_by_subject: dict[str, list[str]] = {}
        cursor, row_count = request.after, 0
        read_page = partial(export, player_id=request.player_id, id_hash=self._hash_id(request.player_id))
        while row_count < _MAX_ROWS_PER_FILE:
            page = await self._throttle(self._store.read(partial(read_page, after=cursor), long=True))
            for subject, subject_rows in page.rows.items():
                rows_by_subject.setdefault(subject, []).extend(subject_rows)
                row_count += len(subject_rows)
            cursor = page.after
            if self._stop.is_set():
                return
            if cursor is None:
                break
        packed_content = await asyncio.to_thread(_pack, rows_by_subject)
        now = self._clock()

        def write_file_notice(tx: Connection) -> list[NoticeRef]:
            return requests.send_export_file(tx, request, packed_content, row_count, cursor, now, mint)

        self._announce(await self._store.transact(write_file_notice))

    async def _forget(self, request: PrivacyRequest) -> None:
        """Delete the next page of a player's data, or finish the deletion if little remains."""
        now = self._clock()
        account = await self._store.read(partial(players.known_player, player_id=request.player_id))
        if account is None:  # another process has finished the deletion
            return
        if not request.rows:
            self._on_deletion(account)

        def delete_page(tx: Connection) -> list[NoticeRef]:
            player = players.known_player(tx, request.player_id)
            if player is None:
                return []
            deleted_count = forget_batch(tx, player, self._hash_id(player.id), now)
            if deleted_count:
                requests.advance(tx, request, deleted_count)
                return []
            forget_result = forget(tx, player, self._hash_id(player.id), now, mint, self._tz)
            unregistered.erase_later(tx, player.id, now)
            confirmation = kinds.TEXT.to(player.id, {"text": request.answer})
            return [*forget_result.notices, *outbox.write_many(tx, mint, now, [confirmation])]

        if notices := await self._throttle(self._store.transact(delete_page)):  # only the last page has any
            self._announce(notices)
            self._on_deletion(account)

    async def _throttle(self, work: Awaitable[Any]) -> Any:
        """Await ``work``, then pause for a multiple of the time that it took."""
        started_at = time.monotonic()
        result = await work
        await self._sleep(_PAUSE_FACTOR * (time.monotonic() - started_at))
        return result


def _pack(rows_by_subject: dict[str, list[str]]) -> str:
    """Return the rows as a JSON object by subject, one row per line, gzipped and base64-encoded for the outbox."""
    subjects = (f'"{subject}": [\n' + ",\n".join(rows) + "\n]" for subject, rows in rows_by_subject.items())
    return base64.b64encode(gzip.compress(("{\n" + ",\n".join(subjects) + "\n}").encode(), 1)).decode()
