"""The worker that answers coach requests.

Counting possible codes can take seconds, so the coach has its own queue and thread and does not delay scoring. If a
worker dies, another receives the job when its lease expires. Only the first answer to be committed is used.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from datetime import datetime
from functools import partial

import structlog
from structlog.contextvars import bound_contextvars

import emq
from codemojex.coach.replies import compute_reply, reply_to
from codemojex.play.aids import coaching
from codemojex.play.aids.coaching import OpenQuestion
from codemojex.play.outbox import kinds, payloads
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.scoring.worker import RestartableWorker
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store, StoreDown
from codemojex.telemetry.logs import id_fields
from emq import mint

log = structlog.get_logger(__name__)


_HEARTBEAT_MS = 15_000  # a long interval, because this queue is usually empty
_OUTAGE_RETRY_MS = 5_000
# If a request keeps crashing its worker, the player gets an apology after this many attempts.
_MAX_ATTEMPTS = 3


class CoachWorker(RestartableWorker):
    """Answers coach requests one at a time, round-robin across players.

    Args:
        announce: wakes the chats of the given notices.
    """

    def __init__(
        self,
        conn: emq.Connector,
        queue: str,
        store: Store,
        announce: Callable[[Sequence[NoticeRef]], None],
        clock: Callable[[], datetime] = machine_time,
    ) -> None:
        self._store = store
        self._announce = announce
        self._clock = clock
        options = emq.WorkerOptions(concurrency=1, batch=1, beat_ms=_HEARTBEAT_MS)
        super().__init__(partial(emq.Worker, conn.queue(queue), self._answer, options=options))

    async def _answer(self, job: emq.HeldJob) -> emq.Outcome:
        with bound_contextvars(**id_fields(job=[job.id])):
            return await self._answer_or_delay(job)

    async def _answer_or_delay(self, job: emq.HeldJob) -> emq.Outcome:
        try:
            request = await self._store.read(lambda tx: coaching.find_question(tx, job.id))
            if request is not None:
                draft = await self._compute_reply(request, job)
                notices = await self._store.transact(
                    lambda tx: coaching.answer(tx, job.id, draft, mint, self._clock())
                )
                self._announce(notices)
        except StoreDown:
            return emq.Later(delay_ms=_OUTAGE_RETRY_MS)
        return emq.DONE

    async def _compute_reply(self, request: OpenQuestion, job: emq.HeldJob) -> NewNotice:
        """Compute the reply. If that fails, return an apology, so that the player is not left waiting."""
        if job.attempt <= _MAX_ATTEMPTS:
            try:
                return await asyncio.to_thread(compute_reply, request, job.id)
            except Exception as error:
                log.exception("coach request failed", event_key="coach.failed", error=type(error).__name__)
        return reply_to(request.question, kinds.COACH_FAILS, payloads.Empty())
