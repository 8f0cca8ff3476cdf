"""`Queue`: claims and cancels jobs, and gives access to the other parts of a queue."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

from ..durations import Duration, Milliseconds, as_seconds
from ..results import Claim, Counts
from .enqueueing import Enqueueing
from .events import Events
from .lanes import Lanes
from .removal import cancel_job

if TYPE_CHECKING:
    from .admin import Admin
    from .dead_letters import DeadLetters
    from .flows import Flows
    from .repeats import Repeats


class Queue(Enqueueing):
    """One queue, as returned by ``conn.queue("mail")``.

    Further features are available through these attributes: :attr:`lanes`, :attr:`flows`, :attr:`repeats`,
    :attr:`dead_letters`, :attr:`events` and :attr:`admin`.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
        chunk: the number of items per script call, 100 by default and at most 1,000. The chunk size does not affect the
            verdicts.
        remember_ms: how long the id of a completed job stays reserved, in milliseconds. The default is the connector's
            setting.

    Raises:
        MalformedQueue: the name is invalid.
    """

    def __repr__(self) -> str:
        return f"<Queue {self.name} on {self.conn.address}>"

    @cached_property
    def lanes(self) -> Lanes:
        """Fair scheduling, with one lane per group."""
        return Lanes(self._conn, self.name, chunk=self._chunk, remember_ms=self._remember_ms)

    @cached_property
    def flows(self) -> Flows:
        """Jobs that run after other jobs have ended."""
        # This import is deferred, because most programs do not use flows.
        from .flows import Flows

        return Flows(self._conn, self.name)

    @cached_property
    def repeats(self) -> Repeats:
        """Periodic jobs."""
        # This import is deferred, because most producers do not use repeats.
        from .repeats import Repeats

        return Repeats(self._conn, self.name)

    @cached_property
    def dead_letters(self) -> DeadLetters:
        """Jobs that failed permanently, with their reasons."""
        # This import is deferred, because producers and workers do not read dead letters.
        from .dead_letters import DeadLetters

        return DeadLetters(self._conn, self.name)

    @cached_property
    def admin(self) -> Admin:
        """Inspect, pause, drain and repair the queue."""
        from .admin import Admin

        return Admin(self._conn, self.name)

    @cached_property
    def events(self) -> Events:
        """Publish and subscribe to job events."""
        return Events(self._conn, self.name)

    async def claim(self, *, lease_ms: Milliseconds = 30_000) -> Claim | None:
        """Claim the oldest pending job under a lease of ``lease_ms`` milliseconds.

        Return ``None`` if no job is pending or the queue is paused.

        If a pending id has no stored job, the id is dropped, and counted in the queue's ``metrics:dropped`` key.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that were claimed return to the queue when their leases expire.

        Source: lua/claim.lua
        """
        claims = await self._claim("pending", 1, lease_ms)
        return claims[0] if claims else None

    async def claim_batch(self, size: int, *, lease_ms: Milliseconds = 30_000) -> list[Claim]:
        """Claim up to ``size`` pending jobs, oldest first, under leases of ``lease_ms`` milliseconds.

        A paused queue returns no jobs.

        Each script call claims at most 200 jobs. If a later call fails, this method returns the jobs claimed so far.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that were claimed return to the queue when their leases expire.

        Source: lua/claim.lua
        """
        return await self._claim("pending", size, lease_ms)

    async def cancel(self, id: str) -> None:
        """Cancel a job.

        The job leaves the queue immediately, and its id stays reserved for ``remember_ms``. This method is idempotent.

        If the job is running, its worker cancels an ``async def`` handler. A ``def`` handler in a thread runs on until
        it returns. Work that the handler has already done is not undone. In a flow, the job's ``on_death`` policy is
        applied to its parent, and its unfinished descendants in all queues are cancelled before this method returns.

        Raises:
            Gone: there is no such job, it has completed, or debouncing passed its payload to another job.
            WrongState: the job is a dead letter.
            Locked: an EchoMQ worker holds the job's lock.
            ServerRefused, NotSent, Uncertain: the queue of the job or of a descendant is unavailable. Retry the call.

        Source: lua/remove.lua
        """
        await cancel_job(self, id)

    async def result(self, id: str, *, within_s: Duration | None = None) -> bytes:
        """Wait for a job to end, and return its :class:`emq.Result`, or empty bytes if it returned no result.

        The ``remember_ms`` setting of the worker that completed the job determines how long the result is kept. It is
        safe to call this method more than once.

        Args:
            within_s: the maximum time to wait, in seconds. By default there is no limit.

        Raises:
            Died: the job is a dead letter; ``reason`` says why.
            Cancelled: the job was cancelled.
            Gone: the job never existed or was removed, or its result has expired.
            TimeoutError: the job did not end within ``within_s`` seconds.
            Dead: the job is unfinished, and the caller is an app's task that is running in this queue.

        Source: lua/outcome.lua
        """
        # This import is deferred, because most programs wait for no result.
        from .result_waiter import wait_for_result

        return await wait_for_result(self, id, "", as_seconds(within_s))

    async def pending_size(self) -> int:
        """Return the number of pending jobs, excluding those in lanes."""
        return int(await self._conn.command("ZCARD", self._keys.pending))

    async def counts(self) -> Counts:
        """Return the number of jobs in each state, including lanes, and the totals of finished jobs.

        Source: lua/counts.lua
        """
        return await self.admin.counts()
