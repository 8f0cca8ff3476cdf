"""Delivers what a queue owes to other queues: the results of children, cancellations, and the hooks of dead jobs.

An idle worker delivers at once, and a busy one within a tick. A worker that runs until its queue is empty finishes its
deliveries first. One that is stopped leaves them to the next worker.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import time
from collections.abc import Awaitable, Callable
from functools import partial

from ...backoff import refuses_one_operation
from ...queue.deaths import enqueue_hooks
from ...queue.flow_signals import CancelSignals, FlowSignals
from ...queue.queue import Queue
from ...support.background import cancel_and_wait, start_task, wait_at_most
from ..helper import Helper
from ..retries import Retries
from ..workload import Workload

BATCH_SIZE = 1_000

DELIVERY_WAIT_S = 0.25
"""How long a pass waits for a parent queue before it leaves that delivery running and moves on."""

_RETRY_DELAY_S = 0.1

log: logging.Logger = logging.getLogger("emq.worker")


class _Courier:
    """Delivers one list in a task of its own, so that an unavailable queue delays neither the worker nor another list.

    Args:
        action: what it does, for the log.
        drain: delivers the list once. It returns false if a slow queue has not answered yet.
        retries: logs failures, and says when to try again.
    """

    def __init__(self, action: str, drain: Callable[[], Awaitable[bool]], retries: Retries) -> None:
        self._action = action
        self._drain = drain
        self._retries = retries
        self._lock = asyncio.Lock()
        self._retry_s: float | None = None
        self.wakeup = asyncio.Event()

    async def run(self) -> None:
        """Deliver whenever ``wakeup`` is set, and again after a failure, until cancelled."""
        while True:
            await wait_at_most(self._retry_s, self.wakeup)
            self.wakeup.clear()
            started_at = time.monotonic()
            await self.deliver()
            if self._retry_s is not None:
                # Every pass rereads the entries that are left, so pause longer after a pass that took longer.
                await asyncio.sleep(_RETRY_DELAY_S + time.monotonic() - started_at)

    async def deliver(self) -> bool:
        """Deliver once. Return false if entries remain for a reason that may pass, such as an outage."""
        async with self._lock:
            try:
                is_drained = await self._drain()
            except Exception as error:  # an error here must not stop the worker
                self._retry_s = self._retries.failed(self._action, error)
                return refuses_one_operation(error)  # the entries stay for a worker that may deliver them
            self._retry_s = None if is_drained else 0
            if is_drained:
                self._retries.succeeded(self._action)
            return is_drained


class Delivery(Helper):
    """Delivers a queue's flow signals and enqueues its hooks. Maintenance wakes it at each tick that finds any.

    The record of a death is a copy of a payload, and it names the task to run. A raw payload may be an outsider's text
    that imitates a call, and nothing in the record shows that. Records are therefore delivered only from an app's
    queue, where every payload is a call. In any other queue they are kept, because an app in another process may have
    written them.
    """

    def __init__(self, queue: Queue, workload: Workload, retries: Retries) -> None:
        self._queue = queue
        self._workload = workload
        self._results = FlowSignals(queue.conn, queue.name, DELIVERY_WAIT_S)
        self._cancellations = CancelSignals(queue.conn, queue.name, DELIVERY_WAIT_S)
        self._flows = [
            _Courier(action, partial(_drain_signals, signals), retries)
            for action, signals in (
                ("cancelling the descendants of cancelled jobs", self._cancellations),
                ("delivering child results to parent queues", self._results),
            )
        ]
        self._hooks = _Courier("enqueueing the on_dead tasks of dead jobs", self._drain_hooks, retries)
        self._has_warned = self._has_enqueued_hooks = False

    @property
    def has_delivered(self) -> bool:
        """Whether any queue has accepted a signal or a hook."""
        return bool(self._results.reached or self._cancellations.reached or self._has_enqueued_hooks)

    async def run(self) -> None:
        """Deliver the signals at startup, and each list whenever it is woken, until cancelled."""
        self.wake_flows()
        async with contextlib.aclosing(self._results), contextlib.aclosing(self._cancellations):
            couriers = [start_task(courier.run()) for courier in (*self._flows, self._hooks)]
            try:
                await asyncio.gather(*couriers)
            finally:
                await cancel_and_wait(*couriers)

    async def deliver(self) -> bool:
        """Deliver every list once. Return false if entries remain for a reason that may pass, such as an outage."""
        are_drained = [await courier.deliver() for courier in (*self._flows, self._hooks)]
        return all(are_drained)

    def wake_flows(self) -> None:
        """Ask :meth:`run` to deliver the signals now, without waiting for the delivery."""
        for courier in self._flows:
            courier.wakeup.set()

    def wake_hooks(self, has_records: bool) -> None:
        """Ask :meth:`run` to enqueue the hooks now. ``has_records`` is false if the caller does not know of any."""
        if self._workload.apps:
            self._hooks.wakeup.set()
        elif has_records and not self._has_warned:
            self._has_warned = True
            log.warning(
                "dead jobs in queue %s name on_dead hooks, which stay pending because this worker does not run an "
                "emq.App. If no app uses the queue, delete them as the manual describes under Pending hooks",
                self._queue.name,
                extra={"event_key": "emq.worker.hooks_left"},
            )

    async def _drain_hooks(self) -> bool:
        if self._workload.apps:
            self._has_enqueued_hooks |= await enqueue_hooks(self._queue)
        return True


async def _drain_signals(signals: FlowSignals) -> bool:
    while await signals.deliver(BATCH_SIZE) >= BATCH_SIZE:
        pass
    return not signals.blocked
