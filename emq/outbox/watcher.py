"""Finds ended and lost jobs before their rows are due for a check.

The watcher does not write to the rows whose jobs are unfinished, so watching a large backlog is cheap.
"""

from __future__ import annotations

import contextlib
import logging
import math
from collections import Counter, deque
from collections.abc import Callable, Mapping, Sequence
from operator import methodcaller

from ..errors import NotSent, ServerRefused, Uncertain
from ..ids import unix_ms
from ..queue.connector import Connector
from ..support.clock import now
from .changes import Changes
from .database import Database
from .receipts import Fate, Receipts, by_queue, name_of, receipts_key
from .rows import BATCH_ROWS, RESEND_AFTER_MS, Row
from .store import Table

PATROL_ROWS = 100
ENDS_INTERVAL_S = 60.0
AUDIT_INTERVAL_MS = 10_000
MAX_SETTLED_IDS = 100_000

log: logging.Logger = logging.getLogger("emq.outbox")

# The watcher does not log these errors, because the workers already report an outage.
_UNAVAILABLE = (NotSent, Uncertain, ServerRefused)


class Watcher:
    """Checks the kept rows, which are those whose jobs have been sent and have a receipt.

    It holds no database lock while it waits for the queue server.

    Args:
        queues: the queues in which `sweep` looks for leftover receipts.
        on_loss: called when the watcher has found lost jobs, whose rows must then be sent again.

    Attributes:
        settled: the ids of the jobs that this process has run, and whose rows have not been checked since.
        lost: the number of lost jobs that this process has found.
    """

    def __init__(
        self,
        conn: Connector,
        receipts: Receipts,
        database: Database,
        queues: Sequence[str],
        on_loss: Callable[[], None],
    ) -> None:
        self._conn = conn
        self._receipts = receipts
        self._database = database
        self._queues = queues
        self._on_loss = on_loss
        self._patrolled_id = 0
        self._ends: list[int] = []
        self._ends_read_at = -math.inf
        self._suspect_queue: str | None = None
        self._new_losses: Counter[str] = Counter()
        self.settled: deque[str] = deque(maxlen=MAX_SETTLED_IDS)
        self.lost: int = 0

    async def check_settled(self) -> bool:
        """Check the rows of a batch of settled jobs. Return whether another batch should follow at once."""
        self.settled += self._receipts.followers
        self._receipts.followers.clear()
        batch = again = [self.settled.popleft() for _ in range(min(len(self.settled), BATCH_ROWS))]
        is_full = bool(self.settled)
        try:
            if batch:
                rows = await self._database.read(lambda table: table.heads("job_id", batch))
                # A job can end before the relay that sent it has recorded the send in the table. The job's row then
                # still looks unsent, so it is checked again later.
                unrecorded = [row for row in rows if row.sent_ms is None]
                again = list({row.job_id for row in unrecorded + await self._check(rows)})
        finally:
            self.settled += again
        return bool(self._receipts.followers) or (is_full and len(again) < len(batch))

    async def patrol(self) -> None:
        """Check a sample of the rows. If that reveals a lost job, check all of them.

        Each call samples the next page of `PATROL_ROWS` rows, so successive calls cycle through the table. If the table
        has several pages, the sample also includes each queue's oldest and newest kept row. The oldest row's job is
        missing if the server has lost all the data in the queue's hash slot. The newest row's job is missing even if
        the server has lost only its latest writes. A row that was sent in the last `RESEND_AFTER_MS` is not chosen as
        the oldest or newest, because it is soon due for a check anyway.
        """
        after_id = self._patrolled_id
        rows = await self._database.read(lambda table: table.page(after_id, PATROL_ROWS))
        self._patrolled_id = rows[-1].id if len(rows) == PATROL_ROWS else 0
        if is_sample := bool(after_id or self._patrolled_id):
            rows = sorted({row.id: row for row in rows + await self._database.read(self._read_ends)}.values())
        try:
            await self._check(rows, restores=not is_sample)
            if is_sample and self._suspect_queue and await self._may_audit(self._suspect_queue):
                await self._audit()
            self._suspect_queue = None
        finally:
            self.report_losses()

    async def sweep(self) -> None:
        """Delete the receipts whose rows no longer exist.

        They are left behind if a relay crashes between deleting a row and deleting its receipt.
        """
        for queue in self._queues:
            with contextlib.suppress(*_UNAVAILABLE):
                async for suspects in self._receipts.unchecked(queue):
                    rows = await self._database.read(
                        methodcaller("heads", "id", [row.id for row in suspects])
                    )
                    names = set(map(name_of, rows))
                    await self._receipts.forget(row for row in suspects if name_of(row) not in names)

    def note_losses(self, losses: Mapping[str, int]) -> None:
        """Count lost jobs by queue, and make the next call of `patrol` check every row."""
        if losses:
            self._suspect_queue = min(losses)
            self._new_losses.update(losses)
            self.lost += sum(losses.values())
            self._on_loss()

    def report_losses(self) -> None:
        """Log the losses that have been noted since the last call."""
        if self._new_losses:
            log.warning(
                "the queue server has lost committed jobs, which are sent again (%.500s). Pauses and the settings "
                "of lanes are not restored, so a backlog runs without them. If the server has not restarted or failed "
                "over, the workers of two queue servers share this outbox table, and can run a job twice; give each "
                "server its own",
                ", ".join(f"{queue}: {count:,}" for queue, count in self._new_losses.most_common()),
                extra={"event_key": "emq.outbox.lost"},
            )
            self._new_losses.clear()

    def _read_ends(self, table: Table) -> list[Row]:
        # `_ends` holds the ids of each queue's oldest and newest kept row, and is refreshed periodically. At a refresh,
        # the previous rows are checked once more, together with the new rows. If the server has just lost data, the new
        # rows may have been sent after that loss, so only the previous rows would reveal it.
        ids = self._ends
        if now() - self._ends_read_at >= ENDS_INTERVAL_S:
            self._ends_read_at = now()
            self._ends = table.ends_of_queues(unix_ms() - RESEND_AFTER_MS)
        ids = list({*ids, *self._ends})
        return table.heads("id", ids) if ids else []

    async def _may_audit(self, queue: str) -> bool:
        """Return whether this relay may audit the table, which means checking every row.

        The answer is no if another relay has just begun an audit. When many workers notice the same loss, only one of
        them therefore reads the whole table.
        """
        with contextlib.suppress(*_UNAVAILABLE):
            key = f"{receipts_key(queue)}:audit"
            return bool(await self._conn.command("SET", key, 1, "NX", "PX", AUDIT_INTERVAL_MS))
        return True

    async def _audit(self) -> None:
        after_id, has_more = 0, True
        while has_more and (rows := await self._database.read(methodcaller("page", after_id, BATCH_ROWS))):
            await self._check(rows, restores=True)
            after_id, has_more = rows[-1].id, len(rows) == BATCH_ROWS

    async def _check(self, rows: Sequence[Row], *, restores: bool = False) -> list[Row]:
        """Delete the kept rows of ended jobs, and return the rows that must be checked again later.

        A row is returned if its queue's server was unavailable, or if another relay had locked the row.

        Args:
            restores: also mark the rows of lost jobs as unsent. Only a pass over the whole table does this, so that
                the lost jobs are sent again in their original order.
        """
        changes, skipped = Changes(), []
        for kept in by_queue(row for row in rows if row.is_kept).values():
            try:
                fates = list(zip(kept, await self._receipts.check(kept), strict=True))
            except _UNAVAILABLE:
                skipped += kept
                continue
            changes.ended += [row for row, fate in fates if fate is Fate.ENDED]
            changes.lost += [row for row, fate in fates if fate is Fate.ABSENT]
        if changes.lost and not restores:
            self._suspect_queue, changes.lost = changes.lost[0].queue, []

        def record(table: Table) -> dict[str, int]:
            locked = set(table.lock([row.id for row in changes.ended + changes.lost]))
            for chosen in (changes.ended, changes.lost):
                skipped.extend(row for row in chosen if row.id not in locked)
                chosen[:] = [row for row in chosen if row.id in locked]
            return changes.record(table, unix_ms())

        if changes.ended or changes.lost:
            async with self._database.session() as connection:
                self.note_losses(await connection.run(record))
            await self._receipts.forget(changes.ended)
        return skipped
