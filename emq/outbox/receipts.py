"""Receipts on the queue server, which distinguish a lost job from one that has ended; see lua/receipts.lua.

A receipt is written after its job, and a server loses its newest writes first. If a job is absent but its receipt
exists, the job has therefore ended. If both are absent, the job was lost.
"""

from __future__ import annotations

import contextlib
import enum
import logging
from collections import defaultdict
from collections.abc import AsyncIterator, Iterable, Sequence

from ..errors import EmqError, MalformedQueue, NotSent, ServerRefused
from ..ids import unix_ms
from ..keys import Keyspace
from ..queue.connector import Connector
from ..scripts import script
from .rows import BATCH_ROWS, Row

LEAKED_AFTER_HOURS = 24
"""A receipt that has no row in this outbox table is deleted only if no relay has checked it for this long. Its row may
be in another outbox table that sends to the same queue. In that case, the relay of that table checks the receipt at
least every hour, so the receipt is not deleted.
"""

log: logging.Logger = logging.getLogger("emq.outbox")


class Fate(enum.StrEnum):
    """What has become of a row's job."""

    UNFINISHED = "u"
    AWAITS_CHILDREN = "p"
    ENDED = "e"
    # Neither the job nor its receipt exists.
    ABSENT = "a"
    # The fate cannot be determined, because the server account is not allowed to use receipts.
    UNKNOWN = "?"


_FATES = {ord(fate): fate for fate in Fate}


class Receipts:
    """The receipts of all queues.

    Attributes:
        followers: the ids of debounced calls whose rows should be checked soon. A debounced call hands its payload to a
            job that is already waiting, and the call's row is kept until that job ends. `check` adds the call's id to
            this list when it finds that the job has ended, so the row can probably be deleted.
    """

    def __init__(self, conn: Connector) -> None:
        self._conn = conn
        self._refused_queues: set[str] = set()
        self.followers: list[str] = []

    async def check(self, rows: Sequence[Row]) -> list[Fate]:
        """Return the fate of each row's job, and write a receipt for each job that exists.

        All rows must belong to the same queue. If the server account is not allowed to use receipts, every row's fate
        is `Fate.UNKNOWN`.

        Raises:
            EmqError: the queue's server is unavailable, or fails to write the receipts for a reason other than the
                account's permissions.

        Source: lua/receipts.lua
        """
        fates: list[Fate] = []
        try:
            while batch := rows[len(fates) : len(fates) + BATCH_ROWS]:
                key = receipts_key(queue := batch[0].queue)
                letters, *followers = await self._conn.run(
                    script("receipts"),
                    (key, f"{key}:followers", Keyspace(queue).base),
                    (_hour(), *map(name_of, batch)),
                )
                fates += map(_FATES.__getitem__, letters)
                self.followers += (id.decode() for id in followers)
        except MalformedQueue:
            # The queue's name is invalid, so no job can exist. The error is reported when the rows are sent.
            return [Fate.ABSENT] * len(rows)
        except ServerRefused as error:
            if isinstance(error, NotSent) or error.code != "NOPERM":
                raise
            self._warn_of_refusal(queue, error)
            return [Fate.UNKNOWN] * len(rows)
        return fates

    async def forget(self, rows: Iterable[Row]) -> None:
        """Delete the receipts of rows that have been deleted.

        Errors are ignored, because `Watcher.sweep` later deletes any receipts that are left behind.
        """
        for queue, its_rows in by_queue(rows).items():
            with contextlib.suppress(EmqError):
                await self._conn.command("HDEL", receipts_key(queue), *map(name_of, its_rows))

    async def unchecked(self, queue: str) -> AsyncIterator[list[Row]]:
        """Yield batches of the receipts that no relay has checked for a long time.

        Each receipt is returned as a `Row` that has only its id, its job's id and its queue.
        """
        key, cursor = receipts_key(queue), None
        while cursor != b"0":
            cursor, words = await self._conn.command("HSCAN", key, cursor or 0, "COUNT", BATCH_ROWS)
            last_hour, receipts = _hour() - LEAKED_AFTER_HOURS, zip(words[::2], words[1::2], strict=True)
            names = [
                name.decode().rpartition(":")
                for name, value in receipts
                if int(value.split()[0]) <= last_hour
            ]
            if names:
                yield [Row(int(id), job_id, queue, 0, None, None) for job_id, _, id in names]

    def _warn_of_refusal(self, queue: str, error: ServerRefused) -> None:
        if queue not in self._refused_queues:
            self._refused_queues.add(queue)
            log.warning(
                "the queue server refuses the outbox's receipts, so it can lose the jobs of queue %s: their rows are "
                "kept for only 30 s. Add ~%s* to the account's ACL. The server said: %s",
                queue,
                receipts_key(queue),
                error,
                extra={"event_key": "emq.outbox.no_receipts"},
            )


async def is_lost(conn: Connector, row: Row) -> bool:
    """Return whether the server has lost a sent row's job. If it has, a relay will send the job again."""
    job_key = Keyspace(row.queue).job(row.job_id)
    return 1 not in await conn.pipeline(
        [("EXISTS", job_key), ("HEXISTS", receipts_key(row.queue), name_of(row))]
    )


def by_queue(rows: Iterable[Row]) -> dict[str, list[Row]]:
    """Group rows by their queue, keeping their order."""
    groups = defaultdict(list)
    for row in rows:
        groups[row.queue].append(row)
    return groups


def receipts_key(queue: str) -> str:
    """Return the key of a queue's receipts.

    The key is in the queue's cluster slot, but does not start with the queue's key prefix. ``obliterate`` deletes a
    queue by deleting the keys with that prefix. If it deleted the receipts too, the relay would conclude that the
    server had lost the jobs, and would send them again.
    """
    return f"emq:receipts:{{{queue}}}"


def name_of(row: Row) -> str:
    """Return the name of a row's receipt.

    The name includes the row's id, because a caller may use the same job id again in another row.
    """
    return f"{row.job_id}:{row.id}"


def _hour() -> int:
    return unix_ms() // 3_600_000
