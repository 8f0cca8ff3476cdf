"""Dead letters: list, requeue and delete the jobs that failed permanently."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime

from ..connection.connector import Connector
from ..connection.resp import Reply, ServerError, checked, pack_script, pairs
from ..ids import EPOCH_MS, encode, gate, is_valid
from ..keys import Keyspace
from ..results import Refused, Requeued
from ..scripts import script
from .admin import Admin, require_row
from .batches import Progress, flush_each
from .validation import moment_ms, positive
from .verbs import about
from .views import DeadLetter, State, dead_letter

PAGE = 100
"""The default page size."""

_STEP = 500  # jobs that one step of a purge looks at


class DeadLetters:
    """The dead letters of one queue, in id order. Each keeps its reason and history until it is deleted.

    Every method is safe to repeat. They raise ``MalformedId`` for an invalid id, ``ServerRefused`` for a server
    error, and ``NotSent`` or ``Uncertain`` if the connection fails.

    Args:
        conn: an open connector.
        queue: 1-128 of ``A-Za-z0-9._-``, not ``emq``.
    """

    def __init__(self, conn: Connector, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._admin = Admin(conn, queue)

    def __repr__(self) -> str:
        return f"<DeadLetters of {self._keys.queue} on {self._conn.address}>"

    async def count(self) -> int:
        """Return the number of dead letters."""
        return int(await self._conn.command("ZCARD", self._keys.dead))

    async def ids(self, limit: int = PAGE, *, after: str = "", newest: bool = False) -> list[str]:
        """Return the ids of the page that :meth:`browse` would return, without reading any payload."""
        k = self._keys
        verb, first, last = ("ZREVRANGEBYLEX", "+", "-") if newest else ("ZRANGEBYLEX", "-", "+")
        start = f"({gate(after)}" if after else first
        ids = await self._conn.command(verb, k.dead, start, last, "LIMIT", 0, positive(limit, "limit"))
        return [id.decode(errors="replace") for id in ids if is_valid(id.decode(errors="replace"))]

    async def browse(self, limit: int = PAGE, *, after: str = "", newest: bool = False) -> list[DeadLetter]:
        """Return up to ``limit`` dead letters, oldest or ``newest`` first; ``after`` is the previous page's last id."""
        named = await self.ids(limit, after=after, newest=newest)
        if not named:
            return []
        rows = await self._conn.pipeline([("HGETALL", self._keys.job(id)) for id in named])
        return [dead_letter(id, pairs(checked(row))) for id, row in zip(named, rows, strict=True)]

    async def peek(self, id: str) -> DeadLetter | None:
        """Return one dead letter, or ``None`` if the job is not dead."""
        if await self._admin.state(id) is not State.DEAD:
            return None
        return dead_letter(id, await self._admin.job(id) or {})

    async def requeue(self, id: str) -> None:
        """Return a dead job to its lane, or to ``pending``, with all its attempts.

        Its fencing token keeps growing, so no earlier holder can settle it.

        Raises:
            Gone: there is no such job.
            WrongState: it is not dead, it lost a required child, or its flow was cancelled.

        Source: lua/dead_requeue.lua
        """
        k = self._keys
        with about(id):
            reply = await self._conn.run(script("dead_requeue"), (k.dead, k.job(id), k.base), (id,))
        require_row(reply, id)

    async def requeue_many(self, ids: Iterable[str]) -> list[Requeued | Refused]:
        """Requeue several jobs in one round trip, and return the outcome of each in input order.

        A job that lost a required child, or whose flow was cancelled, is ``refused:children``.

        Raises:
            EmptyPipeline: ``ids`` is empty.
            Uncertain: call it again. Jobs that were requeued by the first call are then ``NOT_DEAD``.

        Source: lua/dead_requeue.lua
        """
        k, how = self._keys, script("dead_requeue")
        asked = [gate(id) for id in ids]
        outcomes: list[Requeued | Refused | None] = [None] * len(asked)

        def frame(place: int) -> bytes:
            id = asked[place]
            return pack_script(how.sha, (k.dead, k.row + id, k.base), (id,))

        return await flush_each(self._conn, how, k.base, frame, outcomes, _requeued)

    async def remove(self, id: str) -> None:
        """Delete a dead letter. A parent that requires it stays dead; see :meth:`emq.Admin.remove` to avoid that.

        Raises:
            Gone: there is no such job.
            WrongState: it is not dead.

        Source: lua/dead_remove.lua
        """
        k = self._keys
        with about(id):
            reply = await self._conn.run(script("dead_remove"), (k.dead, k.job(id), k.base), (id,))
        require_row(reply, id)

    async def purge(self, *, before: datetime, progress: Progress | None = None) -> int:
        """Delete the jobs that died before a given time, as :meth:`remove` does, and return how many.

        EchoMQ records no time of death, so a job that it dead-lettered is as old as its id.

        Args:
            before: a datetime with a time zone.
            progress: called after each step with the number deleted so far.

        Source: lua/dead_purge.lua
        """
        before_ms = moment_ms(before)
        first = encode("JOB", max(0, before_ms - EPOCH_MS) << 22)[3:]
        k, removed, after = self._keys, 0, ""
        while True:
            args = (max(0, before_ms), first, after, _STEP)
            gone, looked, last = await self._conn.run(script("dead_purge"), (k.dead, k.base), args)
            removed, after = removed + int(gone), last.decode()
            if progress is not None:
                progress(removed)
            if looked < _STEP:
                return removed


def _requeued(reply: Reply) -> Requeued | Refused:
    if isinstance(reply, ServerError):
        if reply.code == "EMQFLOW":
            return Refused("children", reply.message)
        return Requeued.NOT_DEAD if reply.code == "EMQSTATE" else Refused(reply.code, reply.message)
    return Requeued.REQUEUED if checked(reply) == 1 else Requeued.GONE
