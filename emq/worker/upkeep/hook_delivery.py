"""Enqueues the hooks of dead jobs in a separate task, so that an unavailable queue cannot stall the worker."""

from __future__ import annotations

import asyncio
import logging

from ...backoff import Outage
from ...errors import ServerRefused
from ...queue.deaths import enqueue_hooks
from ...queue.jobs import Queue
from ...results import Refused
from ..workload import Workload

_ACTION = "enqueueing the on_dead tasks of dead jobs"

log: logging.Logger = logging.getLogger("emq.worker")


class HookDelivery:
    """Enqueues the hooks of a queue's dead jobs. Maintenance wakes it at each tick that finds records of deaths.

    A record is a copy of a payload, and it names the task to run. A raw payload may be an outsider's text that imitates
    a call, and nothing in the record shows that. Records are therefore delivered only from an app's queue, where every
    payload is a call. In any other queue they are kept, because an app in another process may have written them.

    Attributes:
        has_delivered: whether any record has been delivered.
    """

    def __init__(self, queue: Queue, workload: Workload) -> None:
        self._queue = queue
        self._workload = workload
        self._outage = Outage(f"the worker of {queue.name}", log)
        self._wakeup = asyncio.Event()
        self._lock = asyncio.Lock()
        self._has_warned = False
        self.has_delivered: bool = False

    async def run(self) -> None:
        """Deliver after each :meth:`wake`, until cancelled."""
        while await self._wakeup.wait():
            self._wakeup.clear()
            await self.deliver()

    def wake(self) -> None:
        """Ask :meth:`run` to deliver now, without waiting for the delivery."""
        if self._workload.is_app_queue(self._queue.name):
            self._wakeup.set()
        elif not self._has_warned:
            self._has_warned = True
            log.warning(
                "dead jobs in queue %s name on_dead hooks, which stay pending because this worker has no emq.App for "
                "that queue. If no app uses the queue, delete them as the manual describes under Pending hooks",
                self._queue.name,
                extra={"event_key": "emq.worker.hooks_left"},
            )

    async def deliver(self) -> bool:
        """Enqueue the hooks. Return false if some remain for a reason that may pass, such as an outage."""
        if not self._workload.is_app_queue(self._queue.name):
            return True
        async with self._lock:
            try:
                self.has_delivered |= await enqueue_hooks(self._queue)
            except Exception as error:  # an error here must not stop the worker
                self._outage.failed(_ACTION, error)
                return isinstance(error, ServerRefused) and not Refused(error.code).transient
        self._outage.succeeded(_ACTION)
        return True
