"""Dead letters: list, requeue and delete the jobs that failed permanently."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime

from ..connection.resp import Reply, ServerError, checked, pack_script, pairs
from ..connection.transport import Transport
from ..ids import EPOCH_MS, MAX_SNOWFLAKE, encode, gate
from ..keys import Keyspace
from ..results import Refused, Requeued
from ..scripts import script
from .admin import Admin
from .batches import Progress, flush_each, read_refusal
from .dead_index import DeadIndex
from .labels import STEP_JOBS
from .lane_names import Lane, lane_id
from .selection import Selection, matching_ids
from .tokens import about, require_row
from .validation import require_positive, to_unix_ms
from .views import DeadLetter, State, dead_letter

PAGE_SIZE = 100
"""The default page size."""

# Each step of a purge examines this many jobs.
_PURGE_BATCH_SIZE = 500


class DeadLetters:
    """The dead letters of one queue, in id order.

    Each dead letter keeps its error and failure history until it is deleted.

    Every method is safe to repeat. The methods raise ``MalformedId`` for an invalid id, ``ServerRefused`` for a server
    error, and ``NotSent`` or ``Uncertain`` if the connection fails.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
    """

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._admin = Admin(conn, queue)
        self._index = DeadIndex(conn, self._keys)

    def __repr__(self) -> str:
        return f"<DeadLetters of {self._keys.queue} on {self._conn.address}>"

    async def count(self, *, lane: Lane | None = None) -> int:
        """Return the number of dead letters, in the whole queue or in one lane."""
        if lane is None:
            return int(await self._conn.command("ZCARD", self._keys.dead))
        return sum([len(page) async for page in self._index.pages(Selection(lane=lane_id(lane)))])

    async def ids(
        self, limit: int = PAGE_SIZE, *, after: str = "", newest: bool = False, lane: Lane | None = None
    ) -> list[str]:
        """Return the ids of the page that :meth:`browse` would return, without fetching any arguments."""
        if lane is None:
            return await self._index.page(limit, after, newest)
        require_positive(limit, "limit")
        selection, found = Selection(lane=lane_id(lane)), list[str]()
        while len(found) < limit and (page := await self._index.page(STEP_JOBS, after, newest)):
            found += await matching_ids(self._conn, self._keys, page, selection)
            after = page[-1]
        return found[:limit]

    async def browse(
        self, limit: int = PAGE_SIZE, *, after: str = "", newest: bool = False, lane: Lane | None = None
    ) -> list[DeadLetter]:
        """Return up to ``limit`` dead letters, oldest first, or newest first if ``newest`` is true.

        To get the next page, pass the last id of the previous page as ``after``. With ``lane``, only that lane's
        dead letters are returned. Finding them reads the queue's other dead letters too, 250 at a time.
        """
        page = await self.ids(limit, after=after, newest=newest, lane=lane)
        if not page:
            return []
        rows = await self._conn.pipeline([("HGETALL", self._keys.job(id)) for id in page])
        return [dead_letter(id, pairs(checked(row))) for id, row in zip(page, rows, strict=True)]

    async def peek(self, id: str) -> DeadLetter | None:
        """Return one dead letter, or ``None`` if the job is not dead."""
        if await self._admin.state(id) is not State.DEAD:
            return None
        return dead_letter(id, await self._admin.job(id) or {})

    async def requeue(self, id: str) -> None:
        """Move a dead job back to its lane, or to ``pending``, and reset its attempt count.

        The job's fencing token is not reset, so a worker that claimed it earlier cannot settle it.

        Raises:
            Gone: there is no such job.
            WrongState: the job is not dead, a child that it requires was cancelled or deleted, or its flow was
                cancelled.

        Source: lua/dead_requeue.lua
        """
        k = self._keys
        with about(id):
            reply = await self._conn.run(script("dead_requeue"), (k.dead, k.job(id), k.base), (id,))
        require_row(reply, id)

    async def requeue_many(self, ids: Iterable[str]) -> list[Requeued | Refused]:
        """Requeue several jobs in one round trip, and return the outcome of each in input order.

        The outcome is ``refused:children`` if a child that the job requires was cancelled or deleted, or if the job's
        flow was cancelled.

        Raises:
            Uncertain: the reply was lost. Call this method again; jobs that the first call requeued are then reported
                as ``NOT_DEAD``.

        Source: lua/dead_requeue.lua
        """
        k, requeue_script = self._keys, script("dead_requeue")
        valid_ids = [gate(id) for id in ids]
        if not valid_ids:
            return []
        outcomes: list[Requeued | Refused | None] = [None] * len(valid_ids)

        def build_frame(index: int) -> bytes:
            id = valid_ids[index]
            return pack_script(requeue_script.sha, (k.dead, k.row + id, k.base), (id,))

        return await flush_each(
            self._conn, requeue_script, k.base, build_frame, outcomes, _read_requeue_reply
        )

    async def requeue_lane(self, lane: Lane) -> int:
        """Requeue the dead letters of one lane, and return the number requeued.

        Each job is requeued at most once, even if it dies again during the call. A job that :meth:`requeue` would
        refuse stays a dead letter.
        """
        requeued_count = 0
        async for page in self._index.pages(Selection(lane=lane_id(lane))):
            requeued_count += (await self.requeue_many(page)).count(Requeued.REQUEUED)
        return requeued_count

    async def remove(self, id: str) -> None:
        """Delete a dead letter.

        If the job is a child in a flow, and its failure dead-lettered its parent, the parent can then never be
        requeued. To be able to requeue the parent, delete the child with :meth:`emq.Admin.remove` instead.

        Raises:
            Gone: there is no such job.
            WrongState: the job is not a dead letter.

        Source: lua/dead_remove.lua
        """
        k = self._keys
        with about(id):
            reply = await self._conn.run(
                script("dead_remove"), (k.dead, k.job(id), k.base), (id, self._conn.link.database)
            )
        require_row(reply, id)

    async def purge(self, *, before: datetime, progress: Progress | None = None) -> int:
        """Delete the jobs that were dead-lettered before a given time, and return the number deleted.

        Each job is deleted as by :meth:`remove`. EchoMQ does not record when it dead-letters a job, so the creation
        time in the job's id is used for those jobs.

        Args:
            before: a datetime with a time zone.
            progress: called after each step with the number deleted so far.

        Source: lua/dead_purge.lua
        """
        before_ms, removed_count, cursor = to_unix_ms(before), 0, b""
        while True:
            cursor, deleted_count = await purge_page(self._conn, self._keys, before_ms, cursor)
            removed_count += deleted_count
            if progress is not None:
                progress(removed_count)
            if not cursor:
                return removed_count


async def purge_page(conn: Transport, keys: Keyspace, before_ms: int, cursor: bytes) -> tuple[bytes, int]:
    """Purge one page of dead letters. Return the next cursor (empty after the last page) and the number deleted."""
    first = encode("JOB", min(max(0, before_ms - EPOCH_MS) << 22, MAX_SNOWFLAKE))[3:]
    args = (max(0, before_ms), first, cursor, _PURGE_BATCH_SIZE, conn.link.database)
    deleted_count, examined_count, last_id = await conn.run(
        script("dead_purge"), (keys.dead, keys.base), args
    )
    return b"" if examined_count < _PURGE_BATCH_SIZE else last_id, int(deleted_count)


def _read_requeue_reply(reply: Reply) -> Requeued | Refused:
    if isinstance(reply, ServerError):
        return Requeued.NOT_DEAD if reply.code == "EMQSTATE" else read_refusal(reply)
    return Requeued.REQUEUED if reply == 1 else Requeued.GONE
