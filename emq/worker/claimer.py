"""`Claimer`: sends a worker's claims, and passes their jobs to the dispatcher."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Literal

from ..errors import Closed, Uncertain, WrongState
from ..queue.queue import Queue
from ..results import Claim
from ..support.background import start_task
from .claiming.ownership import Ownership
from .options import WorkerOptions
from .retries import Retries
from .running.dispatcher import Dispatcher
from .settling.completer import Completer
from .upkeep.upkeep import Upkeep
from .workload import Workload


class Claimer:
    """Makes one claim at a time.

    Args:
        dispatch: is given the claimed jobs, and ``time.monotonic()`` from before their claim.

    Attributes:
        fill_ms: how long the server may keep a batch back, so that it fills.
        wait_s: the time until a rate limit, or a batch that is filling, allows a claim, if the latest claim said so.
        request: the claim whose jobs have not been dispatched yet, if any.
        answered: set once the server has answered a claim.
    """

    def __init__(
        self,
        queue: Queue,
        workload: Workload,
        options: WorkerOptions,
        retries: Retries,
        dispatcher: Dispatcher,
        completer: Completer,
        upkeep: Upkeep,
        dispatch: Callable[[Sequence[Claim], float], None],
    ) -> None:
        self._jobs = queue.lanes
        self._ranks = workload.ranks
        self._options = options
        self._retries = retries
        self._prefetch = dispatcher.prefetch
        self._completer = completer
        self._upkeep = upkeep
        self._dispatch = dispatch
        self._first_sources: Iterator[Literal["lanes", "pending"]] = itertools.cycle(("lanes", "pending"))
        self._was_reply_lost = False
        self.ownership: Ownership = Ownership(
            queue, workload.project, retries, completer, dispatcher.tally.note_unrunnable
        )
        self.fill_ms = 0
        self.wait_s: float | None = None
        self.request: asyncio.Task[tuple[list[Claim], int | None]] | None = None
        self.answered: asyncio.Event = asyncio.Event()

    async def claim(self, capacity: int) -> bool:
        """Claim up to ``capacity`` jobs and dispatch them. Return false if none were waiting."""
        leased_at = time.monotonic()
        try:
            # If a claim's reply is lost, its jobs are stuck until their leases expire. After a lost reply, therefore,
            # claim one job at a time until a claim succeeds.
            self.request = self._send(1 if self._was_reply_lost else capacity)
            # Shield the claim, so that an interrupted worker can still read the reply and release the claimed jobs.
            claims, wait_ms = await asyncio.shield(self.request)
            own_claims = await self.ownership.own_among(claims)
            self.request = None
        except Closed:
            raise
        except WrongState:
            self._upkeep.declarer.note_loss()
            self.ownership.note_loss()
            return True
        except Exception as error:  # an error here must not stop the worker
            self._was_reply_lost |= isinstance(error, Uncertain)
            await self._retries.pause(self._retries.failed("claiming", error))
            return True
        self.wait_s = None if wait_ms is None else wait_ms / 1000
        self._was_reply_lost = False
        self.answered.set()
        self._upkeep.waiting.answered_at = answered_at = time.monotonic()
        self._prefetch.record_round_trip(answered_at - leased_at)
        self._retries.succeeded("claiming")
        self._dispatch(own_claims, leased_at)
        if len(own_claims) < len(claims):
            # The jobs that were left take no slot, so nothing else would slow down the claims.
            await self._completer.drain(max_flushes=2)
        return bool(claims)

    async def dispatch_interrupted(self) -> None:
        """Dispatch the jobs of a claim whose caller was cancelled, so that a stopping worker releases them."""
        if self.request is not None:
            with contextlib.suppress(Exception):  # `claim` has reported a failure, or nothing was claimed
                claims, _ = await asyncio.shield(self.request)
                self._dispatch(claims, time.monotonic())

    def _send(self, size: int) -> asyncio.Task[tuple[list[Claim], int | None]]:
        # The server fills one batch at a time. A claim of less than a batch has nothing to wait for.
        fill_ms = self.fill_ms if size >= self._options.batch else 0
        return start_task(
            self._jobs.claim_any_and_look(
                self._options.batch if fill_ms else size,
                lease_ms=self._options.lease_ms,
                first=next(self._first_sources),
                max_bytes=self._prefetch.claim_bytes,
                marks=True,
                ranks=self._ranks,
                _generation=self._upkeep.declarer.generation,
                _fill_ms=fill_ms,
            )
        )
