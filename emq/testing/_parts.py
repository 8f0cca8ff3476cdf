"""The worker of the test helpers, and the parts in which it differs from a production worker.

It waits for no other worker, adds no jobs in the background, and leaves nothing behind for a later test.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any, cast

from ..app.job import HeldJob
from ..outbox.database import Connection, Database
from ..outbox.relay import OutboxRelay
from ..outbox.store import RunBlocking, Store
from ..queue.connector import Connector
from ..queue.declarations import Declarations
from ..queue.queue import Queue
from ..results import Again, Claim, Unrunnable
from ..worker.claimer import Claimer
from ..worker.handlers import Outcomes, Work
from ..worker.upkeep.heartbeat import Heartbeat
from ..worker.worker import GroupedWorker
from ..worker.workload import Workload

MAX_RATE_WAIT_S = 5.5
"""The longest wait for a rate limit. It is a little over five seconds, because the limiter may add 2% to a period."""


class _ImpatientClaimer(Claimer):
    """Treats a job that a rate limit delays for long like one that is due later: it leaves it in the queue."""

    async def claim(self, capacity: int) -> bool:
        has_claimed = await super().claim(capacity)
        if (self.wait_s or 0) > MAX_RATE_WAIT_S:
            self.wait_s = None
        return has_claimed


class LoneWorker(GroupedWorker):
    """A worker that no other runs beside.

    Args:
        owns: returns whether a payload is for this worker. The worker holds the other jobs until it ends, and then
            returns them to their places. Their leases are not extended. They never get a start mark, so an expired
            lease uses none of their attempts.
        in_test_thread: runs a blocking call in the only thread that sees the test's transaction.
    """

    _claimer_class = _ImpatientClaimer

    def __init__(
        self,
        *args: Any,
        owns: Callable[[bytes], bool] = lambda _: True,
        in_test_thread: RunBlocking | None = None,
        **kwargs: Any,
    ) -> None:
        self._owns = owns
        self._in_test_thread = in_test_thread
        self._foreign: list[Claim] = []
        super().__init__(*args, **kwargs)
        self._helpers = [helper for helper in self._helpers if not isinstance(helper, Heartbeat)]

    async def run(self, *, until_empty: bool = False) -> None:
        """Run, and then release the foreign jobs."""
        try:
            await super().run(until_empty=until_empty)
        finally:
            if self._foreign:
                await self._queue.lanes.release_many(self._foreign)

    def _dispatch(self, claims: Sequence[Claim], leased_at: float) -> None:
        self._foreign += [claim for claim in claims if not self._owns(claim.payload)]
        super()._dispatch([claim for claim in claims if self._owns(claim.payload)], leased_at)

    def _read_workload(self, handler: object) -> Workload:
        return cast(Workload, _LoneWorkload(Workload.of(handler), self._in_test_thread))

    def _decide(self, work: Work) -> Work:
        """Fail a job that this worker cannot run, instead of keeping it for another."""

        async def run(jobs: Sequence[HeldJob]) -> Outcomes:
            return {
                id: Again(error=outcome.error) if isinstance(outcome, Unrunnable) else outcome
                for id, outcome in (await work(jobs)).items()
            }

        return run


class _LoneWorkload:
    """A view of a workload that declares no schedules, and neither refuses nor leaves a job in advance."""

    project = None

    def __init__(self, workload: Workload, in_test_thread: RunBlocking | None) -> None:
        self._workload = workload
        self._in_test_thread = in_test_thread

    def __getattr__(self, name: str) -> Any:
        return getattr(self._workload, name)

    def declarations(self, queue: Queue) -> Declarations | None:
        declarations = self._workload.declarations(queue)
        return declarations and declarations.without_schedules()

    def refusal_for(self, claim: Claim) -> None:
        return None

    def relay(self, conn: Connector) -> OutboxRelay | None:
        if (store := self._workload.outbox()) is None:
            return None
        return _DrainingRelay(
            store, conn, self._workload.queues, _PooledDatabase(store, self._in_test_thread)
        )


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
            self._store.relay_table(own_connection=False), self._store.bridge() or self._run_blocking
        )
