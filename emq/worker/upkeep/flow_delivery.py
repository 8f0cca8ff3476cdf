"""Delivers flow signals in a separate task, so that an unavailable queue cannot stall the worker."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import time

from ...backoff import Outage
from ...errors import ServerRefused
from ...queue.flow_signals import CancelSignals, FlowSignals
from ...queue.jobs import Queue
from ...results import Refused

BATCH_SIZE = 1_000

DELIVERY_WAIT_S = 0.25
"""How long a pass waits for a parent queue before it leaves that delivery running and moves on."""

_RETRY_DELAY_S = 0.1

log: logging.Logger = logging.getLogger("emq.worker")


class FlowDelivery:
    """Delivers the child results and cancellations in a queue's signal lists. Maintenance wakes it at each tick.

    Args:
        queue: the children's queue.
        outage: records transient failures.
    """

    def __init__(self, queue: Queue, outage: Outage) -> None:
        self._results = FlowSignals(queue.conn, queue.name, DELIVERY_WAIT_S)
        self._cancellations = CancelSignals(queue.conn, queue.name, DELIVERY_WAIT_S)
        self._outage = outage
        self._refusal_outage = Outage(f"the worker of {queue.name}", log)
        self._wakeup = asyncio.Event()
        self._lock = asyncio.Lock()

    @property
    def has_delivered(self) -> bool:
        """Whether any queue has accepted a signal."""
        return bool(self._results.reached or self._cancellations.reached)

    async def run(self) -> None:
        """Deliver at startup and after each :meth:`wake`, until cancelled."""
        async with contextlib.aclosing(self._results), contextlib.aclosing(self._cancellations):
            while True:
                self._wakeup.clear()
                started_at = time.monotonic()
                is_drained = await self.deliver()
                if self._results.blocked or self._cancellations.blocked:
                    # Every pass rereads the blocked signals, so pause longer after a pass that took longer.
                    await asyncio.sleep(_RETRY_DELAY_S + time.monotonic() - started_at)
                    if not is_drained:
                        continue
                await self._wakeup.wait()

    def wake(self) -> None:
        """Ask :meth:`run` to deliver the lists now, without waiting for the delivery."""
        self._wakeup.set()

    async def deliver(self) -> bool:
        """Deliver both lists once. Return whether every signal that this worker is permitted to send was sent."""
        async with self._lock:
            cancels_drained = await self._drain(
                self._cancellations, "cancelling the descendants of cancelled jobs"
            )
            results_drained = await self._drain(self._results, "delivering child results to parent queues")
        return cancels_drained and results_drained

    async def _drain(self, signals: FlowSignals, action: str) -> bool:
        try:
            while await signals.deliver(BATCH_SIZE) >= BATCH_SIZE:
                pass
        except Exception as error:  # the worker must survive any failure here
            if isinstance(error, ServerRefused) and not Refused(error.code).transient:
                # This is not an outage. The signals stay in the list for a worker that is permitted to deliver them.
                self._outage.succeeded(action)
                self._refusal_outage.failed(action, error)
                return True
            self._outage.failed(action, error)
            return False
        if signals.blocked:
            return False
        self._outage.succeeded(action)
        self._refusal_outage.succeeded(action)
        return True
