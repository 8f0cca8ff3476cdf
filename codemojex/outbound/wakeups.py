"""Use a queue job to wake a notifier in another process when a chat has pending notices.

The job is enqueued after the commit. A notifier in the same process is woken directly. Notifiers also poll the
database, so a queue outage only delays delivery. Each chat has its own lane, so a busy chat delays no other.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial

import structlog

import emq
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.scoring.guess_lanes import lane_or_none
from codemojex.scoring.worker import RestartableWorker

log = structlog.get_logger(__name__)

_CHAT_NAMESPACE = "CHT"
_MAX_BUFFERED = 10_000
_BURST_SIZE = 1_000
_INITIAL_BACKOFF_S = 0.1
_MAX_BACKOFF_S = 5.0


def notice_payload(chat_id: int, priority: Priority = Priority.REPLY) -> bytes:
    """Return the payload of a wake-up job. It names the chat and the priority, but not the message."""
    job = {"v": 1, "chat": chat_id} | ({"priority": priority.value} if priority else {})
    return json.dumps(job, separators=(",", ":")).encode()


async def announce(lanes: emq.Lanes, refs: Sequence[NoticeRef]) -> bool:
    """Enqueue one job for each notice of ``refs`` into its chat's lane, under the notice's own id.

    Call this after the notices are committed. A job that the server refuses is logged and discarded.

    Returns:
        False if some jobs may not have been enqueued. It is then safe to announce the same notices again.
    """
    if not refs:
        return True
    try:
        verdicts = await lanes.enqueue_many(
            [
                (
                    lane_or_none(_CHAT_NAMESPACE, ref.chat_id),
                    ref.id,
                    notice_payload(ref.chat_id, ref.priority),
                )
                for ref in refs
            ]
        )
    except (emq.NotSent, emq.Uncertain):
        return False
    refusals = [verdict for verdict in verdicts if isinstance(verdict, emq.Refused)]
    if refusals:
        log.warning(
            "the queue refused notifier wake-up jobs",
            event_key="notifier.wakeup_refused",
            jobs=len(refusals),
            verdict=str(refusals[0]),
        )
    return True


class Waker(Part):
    """Enqueues wake-up jobs in bursts. Notices that arrive while one burst is in flight go in the next."""

    def __init__(self, lanes: emq.Lanes) -> None:
        super().__init__()
        self._lanes = lanes
        # Only each chat's latest notice is kept. Its job runs after that commit, so it covers the earlier notices too.
        self._pending_refs: dict[int, NoticeRef] = {}

    def announce(self, refs: Iterable[NoticeRef]) -> None:
        """Buffer wake-ups for notices that are committed. Never blocks or raises."""
        for ref in refs:
            earlier_ref = self._pending_refs.get(ref.chat_id)
            if earlier_ref is not None:
                self._pending_refs[ref.chat_id] = replace(
                    ref, priority=min(ref.priority, earlier_ref.priority)
                )
            elif len(self._pending_refs) < _MAX_BUFFERED:
                self._pending_refs[ref.chat_id] = ref
        self._wakeup.set()

    async def run(self) -> None:
        """Enqueue wake-ups until `stop` is called, then try once to enqueue the remaining ones."""
        retry = Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S)
        while not self._stop.is_set():
            await self._wakeup.wait()
            self._wakeup.clear()
            while self._pending_refs and not self._stop.is_set():
                if await self._flush():
                    retry.succeeded()
                else:
                    await retry.pause(self._stop)
        while self._pending_refs and await self._flush():
            pass

    async def _flush(self) -> bool:
        """Enqueue one burst and return whether that succeeded.

        A failed burst returns to the buffer, without replacing a newer notice for the same chat.
        """
        burst = [self._pending_refs.pop(chat_id) for chat_id in list(self._pending_refs)[:_BURST_SIZE]]
        is_enqueued = await announce(self._lanes, burst)
        if not is_enqueued:
            for ref in burst:
                later_ref = self._pending_refs.get(ref.chat_id, ref)
                self._pending_refs[ref.chat_id] = replace(
                    later_ref, priority=min(ref.priority, later_ref.priority)
                )
        return is_enqueued


_BATCH_SIZE = 200
# Ticks can be rare: a wake token wakes the worker immediately, and the notifier's own poll covers a lost token.
_HEARTBEAT_MS = 30_000


class NoticeIntake(RestartableWorker):
    """Claims wake-up jobs from the queue, and tells the notifier which chats have pending notices.

    A job is completed as soon as its chat is woken. The notice itself is in the database, where the notifier finds it
    after a crash.
    """

    def __init__(
        self, conn: emq.Connector, queue: str, wake: Callable[[Sequence[int], Priority], None]
    ) -> None:
        self._wake = wake
        options = emq.WorkerOptions(batch=_BATCH_SIZE, beat_ms=_HEARTBEAT_MS)
        # A notice that is announced again, for example because it is overdue, must wake its chat again.
        wakeups = conn.queue(queue, remember_ms=0)
        super().__init__(partial(emq.Worker, wakeups, batch=self._wake_chats, options=options))

    async def _wake_chats(self, jobs: Sequence[emq.HeldJob]) -> Mapping[str, emq.Outcome]:
        wakeups = {job.id: read_payload(job.payload) for job in jobs}
        for chat_id, priority in filter(None, wakeups.values()):
            self._wake([chat_id], priority)
        return {id: emq.Dead("not a notice job") for id, wakeup in wakeups.items() if wakeup is None}


def read_payload(payload: bytes) -> tuple[int, Priority] | None:
    """Return the chat and priority of a wake-up job, or None for any other payload."""
    try:
        job = json.loads(payload)
    except ValueError:
        return None
    chat_id = job.get("chat") if isinstance(job, dict) else None
    if not isinstance(chat_id, int) or isinstance(chat_id, bool):
        return None
    return chat_id, next(
        (priority for priority in Priority if priority == job.get("priority")), Priority.REPLY
    )
