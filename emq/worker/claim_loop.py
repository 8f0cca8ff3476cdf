"""`ClaimLoop`: decides when a worker claims, what it waits for otherwise, and when its queue is empty."""

from __future__ import annotations

import logging
import math
import time

from ..errors import EmqError
from ..queue.queue import Queue
from ..support.background import wait_at_most
from .claimer import Claimer
from .claiming import isolation
from .leasing.lease_gate import LeaseGate
from .retries import SHORT_WAIT_S, Retries
from .running.dispatcher import Dispatcher
from .settling.completer import Completer
from .upkeep.upkeep import Upkeep

_LONG_RATE_WAIT_S = 5.0

log: logging.Logger = logging.getLogger("emq.worker")


class ClaimLoop:
    """Claims jobs whenever the dispatcher has room for them."""

    def __init__(
        self,
        queue: Queue,
        retries: Retries,
        dispatcher: Dispatcher,
        completer: Completer,
        upkeep: Upkeep,
        claimer: Claimer,
    ) -> None:
        self._queue = queue
        self._retries = retries
        self._dispatcher = dispatcher
        self._completer = completer
        self._upkeep = upkeep
        self._claimer = claimer
        self._rate_wait_logged_at_count = -1
        self.gate: LeaseGate = LeaseGate(queue, retries, dispatcher.changed)

    async def run(self, until_empty: bool) -> bool:
        """Claim until the worker stops, or with ``until_empty`` until nothing is left to do.

        Return false if it ended because only stuck handlers remain.
        """
        dispatcher, upkeep, claimer = self._dispatcher, self._upkeep, self._claimer
        await upkeep.declarer.ready.wait()
        was_woken = False
        while not self._retries.stopping.is_set():
            if upkeep.declarer.is_stale:
                await upkeep.declarer.renew()
                continue
            dispatcher.changed.clear()
            if not (self.gate.is_open and upkeep.permissions.answered.is_set()):
                await dispatcher.changed.wait()
                continue
            # Decide whether the worker is idle before claiming. A job that fails while the claim is in flight may be
            # due for retry immediately, so an empty claim alone does not prove that no work remains.
            suspects_due_s = self._completer.postponed_until - time.monotonic()
            is_idle = until_empty and suspects_due_s <= 0 and not dispatcher.count_unfinished()
            is_idle = is_idle and await upkeep.catch_up()
            if until_empty and await self._only_stuck_handlers_remain():
                return False
            if isolation.in_progress():
                await self._retries.pause(isolation.POLL_INTERVAL_S)
            elif not (capacity := dispatcher.capacity):
                # Threads that outlived their jobs may occupy every slot. The worker cannot claim then, so it checks the
                # job counts to find out whether the queue is empty.
                if is_idle and not dispatcher.slots.free and await self._is_empty():
                    break
                await (self._wait_for_settlement() if until_empty else dispatcher.changed.wait())
            elif await claimer.claim(capacity) or (was_woken and await upkeep.promote_due_work()):
                was_woken = False
            elif claimer.wait_s is not None:
                if until_empty:
                    self._log_rate_wait(claimer.wait_s)
                if was_woken:  # the wake token came from a job that must wait, and more may follow
                    await self._retries.pause(min(claimer.wait_s, SHORT_WAIT_S))
                was_woken = await self._wait_for_work(claimer.wait_s)
            elif is_idle and not self._retries.lasts:
                break
            elif until_empty and suspects_due_s > 0:
                was_woken = await self._wait_for_work(max(suspects_due_s, SHORT_WAIT_S))
            elif until_empty:
                await self._wait_for_settlement()
            else:
                was_woken = await self._wait_for_work()
        return True

    async def _wait_for_work(self, max_s: float | None = None) -> bool:
        return not self._retries.stopping.is_set() and await self._upkeep.wait_for_work(max_s)

    async def _wait_for_settlement(self) -> None:
        """Wait until a held job is settled, or for about one tick."""
        await wait_at_most(self._upkeep.maintenance.tick_interval_s(), self._dispatcher.changed)

    async def _only_stuck_handlers_remain(self) -> bool:
        """Return whether the worker is stuck, is running no other job and cannot claim one."""
        dispatcher = self._dispatcher
        if not dispatcher.has_stuck_handler or dispatcher.running:
            return False
        return not (dispatcher.slots.free and await self._claimer.claim(1)) and not dispatcher.running

    async def _is_empty(self) -> bool:
        try:
            return not (await self._queue.counts()).waiting
        except (EmqError, OSError):
            return False

    def _log_rate_wait(self, wait_s: float) -> None:
        """Say why the worker has not exited, once between two claimed jobs."""
        if wait_s >= _LONG_RATE_WAIT_S and self._rate_wait_logged_at_count != self._dispatcher.claimed:
            self._rate_wait_logged_at_count = self._dispatcher.claimed
            log.info(
                "waiting %d s for a rate limit, because queue %s is not empty yet",
                math.ceil(wait_s),
                self._queue.name,
                extra={"event_key": "emq.worker.waiting_for_rate"},
            )
