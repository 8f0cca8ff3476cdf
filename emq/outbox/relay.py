"""Sends the committed rows of an outbox to their queues; see `emq.outbox`."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
from collections import defaultdict
from collections.abc import AsyncIterator, Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from dataclasses import dataclass, field
from typing import Any

from ..backoff import OUTAGE_FIRST_DELAY_MS, OUTAGE_MAX_DELAY_MS, exponential
from ..connection.connector import Connector
from ..connection.urls import Kind, parse_url
from ..errors import EmqError, NotSent, ServerRefused, Uncertain
from ..ids import unix_ms
from ..queue.metrics import Metric, _outbox_metrics
from ..queue.outgoing import Batch, Outgoing, send_batch
from ..results import Refused, described
from ..support.background import start_task
from ..support.clock import now
from .rows import KEPT_ID_MS, RESEND_AFTER_MS, RESEND_UNTIL_MS, Row
from .store import Backlog, RunBlocking, Store, Table, database_errors
from .waker import wake_key

BATCH_ROWS = 1_000
BATCH_LARGE_CHARS = 8 << 20

POLL_INTERVAL_S = 1.0
REPORT_INTERVAL_S = 60.0
STOP_TIMEOUT_S = 1.5

LATE_MS = 10_000
"""A row that is sent this long after it was written makes the relay log its backlog."""

STALE_MS = 30_000
"""Rows that were read this long ago are not sent. Another worker may have sent them, and their ids may have expired."""

REFUSED_DELAY_MS = 60_000
UNAVAILABLE_DELAY_MS = 2_000
"""How long a row waits after the queue has refused it, or while its part of a cluster is unavailable."""

_RETRY_DELAY_MS = exponential(OUTAGE_FIRST_DELAY_MS, OUTAGE_MAX_DELAY_MS)

log: logging.Logger = logging.getLogger("emq.outbox")


@dataclass(slots=True)
class _Changes:
    """What to record about a batch of rows. The rows that are in no list are taken again at once.

    Attributes:
        postponed: the ids of the rows to retry, by their delay and their error.
        outage: why some rows could not be sent.
    """

    started_ms: int
    sent: list[int] = field(default_factory=list)
    finished: list[int] = field(default_factory=list)
    postponed: dict[tuple[int, str], list[int]] = field(default_factory=lambda: defaultdict(list))
    outage: EmqError | None = None

    def record(self, table: Table) -> None:
        if self.sent:
            table.update(self.sent, sent_ms=self.started_ms, due_ms=unix_ms() + RESEND_AFTER_MS, error=None)
        if self.finished:
            table.delete(self.finished)
        for (delay_ms, error), ids in self.postponed.items():
            table.update(ids, due_ms=unix_ms() + delay_ms, error=error)
        table.commit()


class OutboxRelay:
    """The relay that the workers of one process share.

    Args:
        queues: the queues whose commits wake it. It sends the rows of any queue.
        is_test: send only in :meth:`drain`, so that no query runs beside a task on a test's only connection. Send only
            once, so that no job reappears in a later test.
        run_blocking: runs the calls of a blocking database library, by default in a thread of the relay's own.
        turn: a lock to hold while using the database.
    """

    def __init__(
        self,
        store: Store,
        conn: Connector,
        queues: Sequence[str],
        *,
        is_test: bool = False,
        run_blocking: RunBlocking | None = None,
        turn: asyncio.Lock | None = None,
    ) -> None:
        self._store = store
        self.conn = conn
        self._wake_keys = [wake_key(queue) for queue in queues]
        self._is_test = is_test
        self._is_clustered = parse_url(conn.url).kind is Kind.CLUSTER
        self._run_blocking = run_blocking or self._run_in_own_thread
        self._turn = turn or contextlib.nullcontext()
        self._lock = asyncio.Lock()
        self._thread: ThreadPoolExecutor | None = None
        self._loop_task: asyncio.Task[None] | None = None
        self._workers = 0
        self._failures = 0
        self.problem: str | None = None
        self._reported_at = -math.inf

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Relay in the background for as long as any worker is in this block."""
        self._workers += 1
        if self._loop_task is None and not self._is_test:
            self._loop_task = start_task(self._run())
        try:
            yield
        finally:
            self._workers -= 1
            if not self._workers:
                await self._stop()

    async def drain(self) -> bool:
        """Send every row that is due. Return false if the queue server is unavailable.

        Raises:
            OutboxError: the table cannot be read or changed.
        """
        try:
            while await self._step():
                pass
        except (NotSent, Uncertain, ServerRefused):
            return False
        return True

    async def metrics(self) -> list[Metric]:
        """Return the number and the age of the unsent rows, or nothing if the database is unavailable."""
        with contextlib.suppress(Exception):
            async with asyncio.timeout(5), self._lock:
                return _outbox_metrics(*await self._backlog(), unix_ms())
        return []

    async def _run(self) -> None:
        while True:
            try:
                is_busy = await self._step()
            except EmqError as error:
                self._failures += 1
                self.problem = str(error)
                await self._report(error)
                await asyncio.sleep(_RETRY_DELAY_MS(self._failures) / 1_000)
                continue
            if self._failures:
                self._failures, self._reported_at, self.problem = 0, -math.inf, None
                log.info("relaying the outbox again", extra={"event_key": "emq.outbox.recovered"})
            if not is_busy:
                try:
                    await self.conn.block_pop(self._wake_keys[0], POLL_INTERVAL_S, *self._wake_keys[1:])
                except EmqError:  # the workers report an outage
                    await asyncio.sleep(POLL_INTERVAL_S)

    async def _stop(self) -> None:
        """Let the current batch be recorded. Otherwise it would be sent again, perhaps after its ids have expired."""
        task, self._loop_task = self._loop_task, None
        with contextlib.suppress(TimeoutError):
            try:
                async with asyncio.timeout(STOP_TIMEOUT_S), self._lock:
                    pass
            finally:
                if task is not None:
                    task.cancel()
                    await asyncio.wait([task], timeout=STOP_TIMEOUT_S / 3)
        if (thread := self._thread) is not None and not self._workers:
            self._thread = None
            thread.submit(self._store._disconnect)
            thread.shutdown(wait=False)

    async def _step(self) -> bool:
        """Send one batch of rows and record the result. Return whether there were any."""
        changes = _Changes(0)
        with database_errors():
            async with self._turn, self._lock, self._store._session(self._run_blocking) as run:
                changes.started_ms = unix_ms()
                if rows := await run(lambda table: _take(table, changes.started_ms)):
                    await self._send(rows, changes)
                    await run(changes.record)
        if changes.outage is not None:
            raise changes.outage
        if rows and rows[0].sent_ms is None and changes.started_ms - rows[0].created_ms > LATE_MS:
            await self._report(None)
        return bool(rows)

    async def _send(self, rows: Sequence[Row], changes: _Changes) -> None:
        by_queue: dict[str, list[tuple[Row, Outgoing]]] = defaultdict(list)
        for row in rows:
            if row.sent_ms is not None and changes.started_ms - row.sent_ms > RESEND_UNTIL_MS:
                changes.finished.append(row.id)
                continue
            try:
                by_queue[row.queue].append((row, row.job(changes.started_ms)))
            except Exception as error:  # a later release or a person has written it
                self._refuse(row, described(error), changes)
        for batch in by_queue.values():
            if unix_ms() - changes.started_ms < STALE_MS and (self._is_clustered or changes.outage is None):
                await self._send_to_queue(batch, changes)

    async def _send_to_queue(self, batch: Sequence[tuple[Row, Outgoing]], changes: _Changes) -> None:
        columns = Batch._make(zip(*(job for _, job in batch), strict=True))
        try:
            answers = await send_batch(self.conn, columns, max(KEPT_ID_MS, self.conn.remember_ms))
        except (NotSent, Uncertain) as error:
            self._postpone([row for row, _ in batch], error, changes)
            return
        except Exception as error:  # some row is malformed, so find out which
            if len(batch) == 1:
                self._refuse(batch[0][0], described(error), changes)
            for entry in batch if len(batch) > 1 else ():
                await self._send_to_queue([entry], changes)
            return
        for (row, job), verdict, holder in zip(batch, *answers, strict=True):
            if not isinstance(verdict, Refused):
                # If another job holds the key, this id is not remembered, so a second send could create a job.
                is_dropped = holder != job.id and job.options.debounce_ms is None
                is_final = is_dropped or row.sent_ms is not None or self._is_test
                (changes.finished if is_final else changes.sent).append(row.id)
            elif verdict.transient:
                self._postpone([row], ServerRefused(verdict.code, verdict.message), changes)
            else:
                self._refuse(row, f"{verdict.code}: {verdict.message}", changes)

    def _postpone(self, rows: Sequence[Row], error: EmqError, changes: _Changes) -> None:
        """Note an outage. The rows keep their order, unless they would hold up the rest of a cluster."""
        changes.outage = error
        if self._is_clustered:
            changes.postponed[UNAVAILABLE_DELAY_MS, type(error).__name__] += [row.id for row in rows]

    def _refuse(self, row: Row, reason: str, changes: _Changes) -> None:
        if not (ids := changes.postponed[REFUSED_DELAY_MS, reason]):
            log.error(
                "cannot send job %s to queue %.128r; it stays in the outbox, and is retried every %d s: %s",
                row.job_id,
                row.queue,
                REFUSED_DELAY_MS // 1_000,
                reason,
                extra={"event_key": "emq.outbox.refused"},
            )
        ids.append(row.id)

    async def _report(self, error: EmqError | None) -> None:
        """Log a failure or a backlog, at most once in each `REPORT_INTERVAL_S`."""
        if now() - self._reported_at < REPORT_INTERVAL_S:
            return
        self._reported_at, backlog = now(), "unsent rows: unknown"
        with contextlib.suppress(Exception):
            async with self._lock:
                rows, oldest_ms, _ = await self._backlog()
            if not rows and error is None:
                return
            backlog = (
                f"unsent rows: {rows}, the oldest for {(unix_ms() - (oldest_ms or unix_ms())) / 1_000:.0f} s"
            )
        if error is None:
            log.warning("the outbox has a backlog; %s", backlog, extra={"event_key": "emq.outbox.backlog"})
        else:
            log.error(
                "cannot relay the outbox (%s); retrying: %s",
                backlog,
                error,
                extra={"event_key": "emq.outbox.failed"},
            )

    async def _backlog(self) -> Backlog:
        async with self._store._session(self._run_blocking) as run:
            return await run(lambda table: table.backlog())

    def _run_in_own_thread(self, function: Callable[[], Any]) -> asyncio.Future[Any]:
        self._thread = self._thread or ThreadPoolExecutor(1, "emq-outbox")
        # The context may hold the Flask application that knows the engine.
        return asyncio.wrap_future(self._thread.submit(copy_context().run, function))


def _take(table: Table, now_ms: int) -> list[Row]:
    """Return a batch of due rows, which ends early if it has too many large ones."""
    rows, large_chars = [], 0
    for row in table.take(now_ms, BATCH_ROWS):
        if row.payload is not None:
            rows.append(row)
        elif (whole := table.get(row.id)) is not None:
            rows.append(whole)
            large_chars += len(whole.payload or "") + len(whole.options or "")
            if large_chars > BATCH_LARGE_CHARS:
                break
    table.end_reading()
    return rows
