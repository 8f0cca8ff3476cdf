"""Handles a batch of the rows that are due. It sends the unsent rows, and checks the jobs of the rows already sent."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Sequence
from dataclasses import replace

from ..connection.urls import Kind, parse_url
from ..errors import EmqError, NotSent, ServerRefused, Uncertain
from ..ids import unix_ms
from ..queue.connector import Connector
from ..queue.outgoing import Batch, Outgoing, send_batch
from ..results import Refused, described
from .changes import Changes
from .database import Connection
from .decisions import Action, decide, may_have_been_sent
from .receipts import Fate, Receipts, by_queue
from .rows import BATCH_ROWS, KEPT, KEPT_ID_MS, RESEND_AFTER_MS, Row
from .store import Table

BATCH_LARGE_CHARS = 8 << 20

STALE_MS = 30_000
"""If this much time has passed since a batch was read, the sender does not send it. Another worker may have sent the
same rows in the meantime. If their jobs have since run, and the server has forgotten their ids, a second send would run
the jobs again.
"""

REFUSED_DELAY_MS = 60_000
UNAVAILABLE_DELAY_MS = 2_000
"""A row that its queue has refused is retried after `REFUSED_DELAY_MS`. A row whose cluster node is unavailable is
retried after `UNAVAILABLE_DELAY_MS`.
"""

MAX_RECHECK_MS = 3_600_000

HEAD_START_S = 0.002
"""How long the sender pauses between sending a batch and recording it in the table, if the database driver is async.
Such a driver occupies the event loop on which this process's workers also run, so the pause lets the workers start the
new jobs first. The sender does not pause after a full batch, because more rows are then waiting.
"""

log: logging.Logger = logging.getLogger("emq.outbox")


class Sender:
    """Handles one batch of due rows.

    Args:
        keeps_rows: whether to keep a row until its job has ended. If false, the row is deleted when it is sent.

    Attributes:
        rows: the rows that were due.
        losses: the number of jobs that each queue was found to have lost.
        outage: the connection or server error that kept some rows from being sent, if any.
        refusal: a message that names a row which its queue has refused, if any.
    """

    def __init__(
        self, conn: Connector, receipts: Receipts, database: Connection, *, keeps_rows: bool
    ) -> None:
        self._conn = conn
        self._receipts = receipts
        self._database = database
        self._keeps_rows = keeps_rows
        self._changes = Changes(unix_ms())
        self._large_chars = 0
        self.rows: list[Row] = []
        self.losses: dict[str, int] = {}
        self.outage: EmqError | None = None
        self.refusal: str | None = None

    async def run(self) -> None:
        """Take the rows, handle them, and record the result."""
        self.rows = await self._database.run(self._take)
        if not self.rows:
            return
        for rows in by_queue(self.rows).values():
            try:
                await self._send(await self._check(rows))
            except (NotSent, Uncertain, ServerRefused) as error:
                self.outage = error
                if not _is_cluster(self._conn):
                    # Without a cluster, all queues are on the server that has just failed, so stop here. The remaining
                    # rows are not postponed, so that they are later sent in their original order.
                    break
                sent = {id for ids in self._changes.sent.values() for id in ids}
                # In a cluster, only this queue's node may be down. Postpone this queue's rows, so that they do not fill
                # every batch and hold up the queues on other nodes.
                for row in set(rows) - set(self._changes.lost):
                    if row.id not in sent:
                        reason = KEPT if row.is_restored else type(error).__name__
                        self._postpone(row, UNAVAILABLE_DELAY_MS, reason)
        if self._database.is_async and self._changes.sent and len(self.rows) < BATCH_ROWS:
            await asyncio.sleep(HEAD_START_S)
        self.losses = await self._database.run(lambda table: self._changes.record(table, unix_ms()))
        await self._receipts.forget(self._changes.ended)

    def _take(self, table: Table) -> list[Row]:
        rows = table.take(self._changes.started_ms, BATCH_ROWS)
        table.end_reading()
        return rows

    async def _check(self, rows: Sequence[Row]) -> list[Row]:
        """Ask the server about the jobs that may have been sent before, and return the rows that must be sent now."""
        now_ms = self._changes.started_ms
        asked = [row for row in rows if may_have_been_sent(row, now_ms)]
        fates = await self._receipts.check(asked)
        actions = {row.id: decide(row, fate, now_ms) for row, fate in zip(asked, fates, strict=True)}
        to_send: list[Row] = []
        handlers: dict[Action, Callable[[Row], None]] = {
            Action.SEND: to_send.append,
            Action.KEEP: self._keep,
            Action.RESTORE: self._changes.lost.append,
            Action.DELETE: self._changes.ended.append,
        }
        for row in rows:
            handlers[actions.get(row.id, Action.SEND)](row)
        return to_send

    async def _send(self, rows: Sequence[Row]) -> None:
        if any(row.payload is None for row in rows):
            rows = await self._database.run(lambda table: self._with_large_jobs(table, rows))
        jobs = []
        for row in rows:
            try:
                jobs.append((row, row.job(self._changes.started_ms)))
            except Exception as error:
                # This release of emq cannot parse the row, so a later release must have written it, or a person must
                # have edited it.
                self._refuse(row, described(error))
        if jobs and unix_ms() - self._changes.started_ms < STALE_MS:
            await self._enqueue(jobs)

    def _with_large_jobs(self, table: Table, rows: Sequence[Row]) -> list[Row]:
        """Return the rows with their payloads and options, reading any that were too large to be read with the batch.

        Once the large jobs exceed `BATCH_LARGE_CHARS` in total, the remaining rows are left for the next batch.
        """
        whole_rows = []
        for row in rows:
            if self._large_chars > BATCH_LARGE_CHARS:
                break
            if row.payload is not None:
                whole_rows.append(row)
            elif (whole := table.first("id", row.id)) is not None:
                whole_rows.append(whole)
                self._large_chars += len(whole.payload or "") + len(whole.options or "")
        table.end_reading()
        return whole_rows

    async def _enqueue(self, jobs: Sequence[tuple[Row, Outgoing]]) -> None:
        columns = Batch._make(zip(*(job for _, job in jobs), strict=True))
        try:
            answers = await send_batch(self._conn, columns, max(KEPT_ID_MS, self._conn.remember_ms))
        except (NotSent, Uncertain):
            raise
        except Exception as error:
            # One of the rows is malformed. Send them one at a time to find out which, and refuse only that one.
            if len(jobs) == 1:
                self._refuse(jobs[0][0], described(error))
            for entry in jobs if len(jobs) > 1 else ():
                await self._enqueue([entry])
            return
        accepted, dropped, displaced, outage = [], set(), [], None
        for (row, job), verdict, holder in zip(jobs, *answers, strict=True):
            is_key_taken = holder != job.id and job.options.debounce_ms is None
            if isinstance(verdict, Refused):
                if verdict.transient:
                    outage = ServerRefused(verdict.code, verdict.message)
                else:
                    self._refuse(row, f"{verdict.code}: {verdict.message}")
            elif is_key_taken and row.is_restored:
                # This job held a deduplication key until the server lost the job, and another job has taken the key
                # since. The queue had already accepted the lost job, so that job must still run. It is therefore sent
                # again without the key.
                displaced.append((row, job._replace(options=replace(job.options, key=None, ttl_ms=None))))
            else:
                accepted.append(row)
                if is_key_taken:
                    dropped.add(row.id)
        await self._confirm(accepted, dropped)
        if displaced:
            await self._enqueue(displaced)
        if outage is not None:
            raise outage

    async def _confirm(self, rows: Sequence[Row], dropped: set[int]) -> None:
        """Write the receipts of the rows that were just sent, and decide whether to keep or delete each row.

        If the server has already lost a row's job, the row is left unchanged, so that the next batch sends it again.

        Args:
            dropped: the ids of the rows whose job was not enqueued, because another job holds the same deduplication
                key.
        """
        fates = await self._receipts.check(rows) if self._keeps_rows else [Fate.ENDED] * len(rows)
        for row, fate in zip(rows, fates, strict=True):
            if fate is Fate.UNFINISHED or fate is Fate.AWAITS_CHILDREN:
                self._keep(row)
            elif fate is Fate.ENDED or row.id in dropped:
                self._changes.ended.append(row)
            elif fate is Fate.UNKNOWN and row.sent_ms is None:
                self._changes.sent[None].append(row.id)
            elif fate is Fate.UNKNOWN:
                # The server account is not allowed to use receipts. Each row is then sent twice, in case the server
                # lost the first send, and is deleted afterwards. This was the row's second send.
                self._changes.ended.append(row)

    def _keep(self, row: Row) -> None:
        """Keep a row whose job has not ended, and schedule its next check.

        The interval between checks doubles as the row ages, so that the rows of a long backlog are seldom rewritten.
        """
        if row.is_kept:
            intervals = max(1, (self._changes.started_ms - (row.sent_ms or 0)) // RESEND_AFTER_MS)
            delay_ms = RESEND_AFTER_MS << (intervals.bit_length() - 1)
            self._changes.rechecked[min(delay_ms, MAX_RECHECK_MS)].append(row.id)
        else:
            self._changes.sent[KEPT].append(row.id)

    def _postpone(self, row: Row, delay_ms: int, reason: str) -> None:
        changes = self._changes
        (changes.rechecked[delay_ms] if row.is_kept else changes.postponed[delay_ms, reason]).append(row.id)

    def _refuse(self, row: Row, reason: str) -> None:
        if (REFUSED_DELAY_MS, reason) not in self._changes.postponed:
            log.error(
                "cannot send job %s to queue %.128r; it stays in the outbox, and is retried every %d s: %s",
                row.job_id,
                row.queue,
                REFUSED_DELAY_MS // 1_000,
                reason,
                extra={"event_key": "emq.outbox.refused"},
            )
        self.refusal = f"job {row.job_id} cannot be sent to queue {row.queue:.128}: {reason:.300}"
        self._postpone(row, REFUSED_DELAY_MS, reason)


def _is_cluster(conn: Connector) -> bool:
    return parse_url(conn.url).kind is Kind.CLUSTER
