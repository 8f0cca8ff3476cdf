"""The worker of the test helpers, and the parts in which it differs from a production worker.

It waits for no other worker, adds no jobs in the background, and leaves nothing behind for a later test.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import fields
from typing import Any

from ..app.job import HeldJob
from ..outbox.database import Connection, Database
from ..outbox.relay import OutboxRelay
from ..outbox.store import RunBlocking, Store
from ..queue.connector import Connector
from ..queue.declarations import Declarations
from ..queue.queue import Queue
from ..results import Again, Claim, Unrunnable
from ..worker.handlers import Outcomes, Work
from ..worker.upkeep.heartbeat import Heartbeat
from ..worker.worker import Worker
from ..worker.workload import Workload

MAX_RATE_WAIT_S = 5.5
"""The longest wait for a rate limit. It is a little over five seconds, because the limiter may add 2% to a period."""


class LoneWorker(Worker):
    """A worker that no other runs beside.

    Args:
        owns: returns whether a payload is for this worker. The worker holds the other jobs until it ends, and then
            returns them to their places. Their leases are not extended. They never get a start mark, so an expired
            lease uses none of their attempts.
    """

    def __init__(self, *args: Any, owns: Callable[[bytes], bool] = lambda _: True, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._owns = owns
        self._foreign: list[Claim] = []

    async def run(self, *, until_empty: bool = False) -> None:
        """Run, and then release the foreign jobs."""
        try:
            await super().run(until_empty=until_empty)
        finally:
            if self._foreign:
                await self._jobs.release_many(self._foreign)

    async def _claim(self, capacity: int) -> bool:
        """Treat a job that a rate limit delays for long like one that is due later: leave it in the queue."""
        has_claimed = await super()._claim(capacity)
        if (self._claim_wait_s or 0) > MAX_RATE_WAIT_S:
            self._claim_wait_s = None
        return has_claimed

    def _dispatch(self, claims: Sequence[Claim], leased_at: float) -> None:
        self._foreign += [claim for claim in claims if not self._owns(claim.payload)]
        super()._dispatch([claim for claim in claims if self._owns(claim.payload)], leased_at)

    def _read_workload(self, handler: object) -> Workload:
        return _LoneWorkload.copy_of(Workload.of(handler))

    def _decide(self, work: Work) -> Work:
        """Fail a job that this worker cannot run, instead of keeping it for another."""

        async def run(jobs: Sequence[HeldJob]) -> Outcomes:
            return {
                id: Again(error=outcome.error) if isinstance(outcome, Unrunnable) else outcome
                for id, outcome in (await work(jobs)).items()
            }

        return run

    def _make_heartbeat(self) -> Heartbeat:
        return _NoHeartbeat(self._dispatcher, self._declarer, self._options.beat_ms, self._health)


class _NoHeartbeat(Heartbeat):
    async def run(self, connect: Callable[[], Awaitable[Queue]]) -> None:
        pass

    async def finish(self, queue: Queue) -> None:
        pass


class _LoneWorkload(Workload):
    @classmethod
    def copy_of(cls, workload: Workload) -> Workload:
        """Return a copy that declares no schedules, and neither refuses nor leaves a job in advance."""

        def limits_of(queue: Queue) -> Declarations | None:
            declarations = workload.declarations(queue)
            return declarations and declarations.without_schedules()

        copy = cls(**{field.name: getattr(workload, field.name) for field in fields(workload)})
        copy.declarations, copy.refusal_for, copy.project = limits_of, lambda _: None, None
        return copy

    def relay(self, conn: Connector) -> OutboxRelay | None:
        if (store := self.outbox()) is None:
            return None
        return _DrainingRelay(store, conn, self.queues, _PooledDatabase(store, self.in_test_thread))


class _DrainingRelay(OutboxRelay):
    """Sends only in `drain`, so that no query runs beside a task on a test's only connection.

    It keeps no rows, so that no job reappears in a later test.
    """

    _keeps_rows = False

    def _start(self, poll_s: float) -> None:
        pass

    def note_settled(self, ids: Iterable[str]) -> None:
        pass

    async def _patrol(self) -> None:
        pass


class _PooledDatabase(Database):
    """Uses the application's connections, because a test's database may have only one.

    Args:
        run_blocking: runs a call in the only thread that sees the test's transaction, if there is such a thread.
    """

    def __init__(self, store: Store, run_blocking: RunBlocking | None) -> None:
        super().__init__(store)
        self._run_blocking = run_blocking
        self._close_timeout_s = None  # the test needs the connection back

    def _connect(self) -> Connection:
        return Connection(
            self._store._relay_table(own_connection=False), self._store._bridge() or self._run_blocking
        )
