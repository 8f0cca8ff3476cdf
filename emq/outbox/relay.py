"""Runs the outbox's background work in a worker process, and reports its failures; see `emq.outbox`."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Sequence

from ..backoff import OUTAGE_FIRST_DELAY_MS, OUTAGE_MAX_DELAY_MS, exponential
from ..errors import EmqError, NotSent, OutboxError, ServerRefused, Uncertain
from ..ids import unix_ms
from ..keys import wake_key
from ..monitoring.metrics import Metric, _outbox_metrics
from ..queue.connector import Connector
from ..support.background import cancel_and_wait, start_task, wait_at_most
from ..support.clock import now
from .database import Database
from .receipts import Receipts
from .rows import BATCH_ROWS
from .sender import REFUSED_DELAY_MS, Sender
from .store import Backlog, Store
from .watcher import Watcher

POLL_INTERVAL_S = 1.0
PATROL_INTERVAL_S = 5.0
SWEEP_INTERVAL_S = 3_600.0

SETTLED_DELAY_S = 1.0
"""After a worker has settled (completed, retried or delayed) a job, the relay waits this long before it checks the
job's row. It can then delete the rows of several ended jobs together.
"""

LISTEN_S = 30.0
REPORT_INTERVAL_S = 60.0
STOP_TIMEOUT_S = 1.5

LATE_MS = 10_000
"""If a row is sent more than this long after it was written, the relay logs a warning about its backlog."""

_RETRY_DELAY_MS = exponential(first_ms=OUTAGE_FIRST_DELAY_MS, cap_ms=OUTAGE_MAX_DELAY_MS)

log: logging.Logger = logging.getLogger("emq.outbox")


class OutboxRelay:
    """The relay that the workers of one process share.

    Args:
        queues: the relay is woken when a transaction commits rows for one of these queues. It sends the rows of every
            queue, whether or not it is listed.
        database: the connection to use. By default, the relay opens its own.
    """

    _keeps_rows = True

    def __init__(
        self, store: Store, conn: Connector, queues: Sequence[str], database: Database | None = None
    ) -> None:
        self.store = store
        self.conn = conn
        self._queues = list(queues)
        self._wake_keys = [wake_key(queue) for queue in queues]
        self._woken, self._is_idle, self._has_settled, self._has_batch = (asyncio.Event() for _ in range(4))
        self._database = database or Database(store)
        self._receipts = Receipts(conn)
        self._watcher = Watcher(conn, self._receipts, self._database, self._queues, self._woken.set)
        self._sending, self._deleting, self._patrolling = (asyncio.Lock() for _ in range(3))
        self._tasks: list[asyncio.Task[None]] = []
        self._workers = 0
        self._failures: dict[object, str] = {}
        self._refusal: tuple[str | None, float] = (None, 0)
        self._reported_at: dict[bool, float] = {}

    def serve(self, queue: str) -> None:
        """Also wake the relay for commits to ``queue``.

        This is needed because a worker may serve a queue that none of its tasks names, and that was therefore not
        passed to the constructor.
        """
        if queue not in self._queues:
            self._queues.append(queue)
            self._wake_keys.append(wake_key(queue))

    @property
    def problem(self) -> str | None:
        """Why committed jobs may not be reaching their queues, or ``None``. Any thread may read this."""
        refusal, until = self._refusal
        return next(iter(self._failures.copy().values()), refusal if now() < until else None)

    @contextlib.asynccontextmanager
    async def running(self, poll_s: float = 0) -> AsyncIterator[None]:
        """Run the relay in the background for as long as any worker is in this block.

        An idle relay queries the table for due rows every `POLL_INTERVAL_S`, and for lost jobs every
        `PATROL_INTERVAL_S`. If ``poll_s`` is longer than either interval, it replaces that interval.
        """
        self._workers += 1
        if not self._tasks:
            self._start(poll_s)
        try:
            yield
        finally:
            self._workers -= 1
            if not self._workers:
                await self._stop()

    def _start(self, poll_s: float) -> None:
        loops = (
            self._repeat(self._send, lambda: self._wait_for_rows(max(poll_s, POLL_INTERVAL_S))),
            self._repeat(self._delete_ended, self._wait_for_settled),
            self._repeat(self._patrol, lambda: asyncio.sleep(max(poll_s, PATROL_INTERVAL_S))),
            self._repeat(self._watcher.sweep, lambda: asyncio.sleep(SWEEP_INTERVAL_S)),
            self._listen(),
        )
        self._tasks = [start_task(loop) for loop in loops]

    def note_settled(self, ids: Iterable[str]) -> None:
        """Note that a worker has settled these jobs, so that the rows of those that ended are soon deleted."""
        self._watcher.settled += ids
        self._has_settled.set()
        if len(self._watcher.settled) >= BATCH_ROWS:
            self._has_batch.set()

    async def drain(self) -> bool:
        """Check for lost jobs, and send every row that is due. Return false if the queue server is unavailable.

        Raises:
            OutboxError: the table cannot be read or changed.
        """
        await self._patrol()
        # Remove the wake tokens, which producers push after a commit to tell a relay about new rows. If a token
        # remained after the worker has exited, the health checks would take it as a sign that rows are waiting.
        with contextlib.suppress(EmqError):
            await self.conn.command("DEL", *self._wake_keys)
        try:
            while await self._send():
                pass
        except (NotSent, Uncertain, ServerRefused) as error:
            if self.conn.link.eviction.refusal() is None:
                return False
            # Unlike an outage, this does not pass by itself. The rows stay in the table, and the worker may exit.
            await self._report(error)
        return True

    async def metrics(self) -> list[Metric]:
        """Return the outbox's metrics, or nothing if the database is unavailable."""
        with contextlib.suppress(OutboxError, TimeoutError):
            # The timeout lets the worker's other metrics be served in time even if the database is slow.
            async with asyncio.timeout(2):
                return _outbox_metrics(*await self._backlog(), self._watcher.lost, unix_ms())
        return []

    async def _repeat(
        self, step: Callable[[], Awaitable[object]], wait: Callable[[], Awaitable[None]]
    ) -> None:
        """Run a step repeatedly until cancelled.

        The next run starts at once if the step returned true, after a backoff if it failed, and otherwise when
        ``wait`` returns.
        """
        failures = 0
        while True:
            try:
                is_busy = await step()
            except Exception as error:
                failures, self._failures[step] = failures + 1, str(error)
                await self._report(error)
                await asyncio.sleep(_RETRY_DELAY_MS(failures) / 1_000)
                continue
            failures = 0
            if self._failures.pop(step, None) is not None and not self._failures:
                self._reported_at.clear()
                log.info("relaying the outbox again", extra={"event_key": "emq.outbox.recovered"})
            if not is_busy:
                await wait()

    async def _send(self) -> bool:
        """Handle one batch of due rows, and return whether there were any."""
        self._woken.clear()
        await self.conn.link.require_no_eviction()
        async with self._sending, self._database.session() as connection:
            # A test keeps no row, because a real relay on the same table would take its job for lost and send it.
            keeps_rows = self._keeps_rows and not self.store.first_due_ms()
            sender = Sender(self.conn, self._receipts, connection, keeps_rows=keeps_rows)
            await sender.run()
        self._watcher.note_losses(sender.losses)
        if sender.refusal is not None:
            self._refusal = (sender.refusal, now() + 1.5 * REFUSED_DELAY_MS / 1_000)
        if sender.outage is not None:
            raise sender.outage
        # This relay does not wait for the tokens of other queues, and their workers may have no relay. If such a token
        # remained, the health checks would take it as a sign that its rows are still waiting.
        if others := {row.queue for row in sender.rows}.difference(self._queues):
            with contextlib.suppress(EmqError):
                await self.conn.command("DEL", *map(wake_key, others))
        if any(row.sent_ms is None and unix_ms() - row.created_ms > LATE_MS for row in sender.rows[:1]):
            await self._report(None)
        return bool(sender.rows)

    async def _delete_ended(self) -> None:
        async with self._deleting:
            while await self._watcher.check_settled():
                pass

    async def _patrol(self) -> None:
        async with self._patrolling:
            await self._watcher.patrol()
        if self._receipts.followers:
            self._has_settled.set()

    async def _wait_for_rows(self, seconds: float) -> None:
        self._is_idle.set()
        await wait_at_most(seconds, self._woken)
        self._is_idle.clear()

    async def _wait_for_settled(self) -> None:
        self._has_settled.clear()
        self._has_batch.clear()
        if not self._watcher.settled:
            await self._has_settled.wait()
        await wait_at_most(SETTLED_DELAY_S, self._has_batch)

    async def _listen(self) -> None:
        """Wait for the wake tokens that producers push after a commit, and wake the sending loop for each token.

        A relay takes tokens only while it is idle. A relay that is busy or failing leaves the tokens to other relays.
        """
        while await self._is_idle.wait():
            try:
                if await self.conn.block_pop(self._wake_keys[0], LISTEN_S, *self._wake_keys[1:]):
                    self._is_idle.clear()
                    self._woken.set()
            except EmqError:
                # The error is not logged, because the workers already report an outage.
                await asyncio.sleep(POLL_INTERVAL_S)

    async def _stop(self) -> None:
        """Stop the relay, after it has recorded its current batch and deleted the rows of the last jobs that ended.

        If the batch's sends were not recorded, or the rows of ended jobs stayed in the table, another relay might send
        those jobs again, and they could run twice.
        """
        tasks, self._tasks = self._tasks, []
        try:
            with contextlib.suppress(TimeoutError, EmqError):
                async with asyncio.timeout(STOP_TIMEOUT_S), self._sending:
                    await self._delete_ended()
                    async with self._patrolling:
                        pass
        finally:
            await cancel_and_wait(*tasks)
            self._watcher.report_losses()
            if not self._workers:
                await self._database.disconnect()

    async def _report(self, error: Exception | None) -> None:
        """Log a failure, or a backlog if ``error`` is None. Each kind is logged at most once in `REPORT_INTERVAL_S`."""
        if now() - self._reported_at.get(error is None, -math.inf) < REPORT_INTERVAL_S:
            return
        self._reported_at[error is None], backlog = now(), "unsent rows: unknown"
        if not isinstance(error, OutboxError):
            try:
                rows, oldest_ms, _ = await self._backlog()
            except OutboxError as failure:
                error = error or failure
            else:
                age_ms = unix_ms() - (oldest_ms or unix_ms())
                if error is None and age_ms <= LATE_MS:
                    return
                backlog = f"unsent rows: {rows}, the oldest for {age_ms / 1_000:.0f} s"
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
        # An unsent row is postponed by at most `REFUSED_DELAY_MS`, so every unsent row is due within twice that time.
        # Passing this bound lets the query use the index on `due_ms`, and so skip most of the kept rows, whose next
        # checks are due later.
        return await self._database.read(lambda table: table.backlog(unix_ms() + 2 * REFUSED_DELAY_MS))
