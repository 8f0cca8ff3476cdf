"""`Upkeep`: the helpers that keep a worker's queue in order, apart from running its jobs."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Iterable
from typing import TYPE_CHECKING

from ...integration import integrations
from ...queue.queue import Queue
from ..claiming.waiting import Waiting
from ..helper import Helper
from ..options import WorkerOptions
from ..retries import Retries
from ..running.dispatcher import Dispatcher
from ..settling.death_reporter import DeathReporter
from ..workload import Workload
from .declarer import Declarer
from .delivery import Delivery
from .maintenance import Maintenance
from .permissions import PermissionCheck

if TYPE_CHECKING:
    from ...outbox.relay import OutboxRelay
    from ...queue.repeats import Repeat


class Upkeep:
    """Connects the helpers that declare a queue's settings, and that bring jobs into it or make them claimable.

    Attributes:
        relay: the relay of the workload's outbox, once the worker runs.
    """

    def __init__(
        self,
        queue: Queue,
        workload: Workload,
        options: WorkerOptions,
        retries: Retries,
        dispatcher: Dispatcher,
        deaths: DeathReporter,
    ) -> None:
        self._queue = queue
        self._workload = workload
        self._poll_s = options.beat_ms / 1_000
        self._tally = dispatcher.tally
        self.deaths = deaths
        self.permissions: PermissionCheck = PermissionCheck(queue, dispatcher.changed)
        self.declarer: Declarer = Declarer(queue.name, workload.declarations(queue), retries)
        self.delivery: Delivery = Delivery(queue, workload, retries)
        self.waiting: Waiting = Waiting(queue, retries)
        self.maintenance: Maintenance = Maintenance(
            queue,
            options,
            retries,
            self.delivery,
            self.waiting,
            self._on_repeats,
            workload.task_lanes,
            preconditions=[self.permissions.answered, self.declarer.ready],
        )
        self.relay: OutboxRelay | None = None
        self._tally.watch(self.declarer.schedules)

    @property
    def helpers(self) -> list[Helper]:
        """The parts that the worker must run."""
        return [self.maintenance, self.permissions, self.declarer, self.delivery, self.deaths]

    @contextlib.asynccontextmanager
    async def relaying(self) -> AsyncIterator[None]:
        """Relay the outbox during the block, if there is one. Enter it after the lifespan, which may set the outbox."""
        self.relay = relay = self._workload.relay(self._queue.conn)
        for integration in integrations():
            integration.start_worker(relay and relay.store)
        if relay is None:
            yield
            return
        relay.serve(self._queue.name)
        async with relay.running(self._poll_s):
            yield

    async def catch_up(self) -> bool:
        """Take every step that can add jobs to the queue now. Return whether none has anything left to do."""
        await self.deaths.drain()  # the application may enqueue a job in response
        await self.maintenance.reap_now()
        is_done = await self.delivery.deliver()
        if self.relay is not None:
            is_done &= await self.relay.drain()
        await self.maintenance.promote_now()
        return is_done and not self.maintenance.has_jobs_to_move

    async def promote_due_work(self) -> bool:
        """Promote due jobs after a wake token yielded no job to claim. Return whether any job became ready."""
        self.delivery.wake_flows()
        return await self.maintenance.promote_now()

    async def wait_for_work(self, max_s: float | None) -> bool:
        """Wait for a wake token, a few ticks, ``max_s`` or `interrupt`. Return whether a token arrived."""
        return await self.waiting.wait(self.maintenance.tick_interval_s(), max_s)

    def interrupt(self) -> None:
        """End every wait of the claim loop, because the worker is stopping."""
        self.declarer.ready.set()
        self.waiting.interrupt()

    def _on_repeats(self, stored: Iterable[Repeat]) -> None:
        self.declarer.on_repeats(stored)
        self._tally.watch(
            [*self.declarer.schedules, *((each.name, each.payload, each.group) for each in stored)]
        )
