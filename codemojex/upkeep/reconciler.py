"""Find and repair stuck jobs and messages. The sweeper calls this periodically.

These are the faults that the audit reports. Repairs use the normal mechanisms: jobs are enqueued again under
their own ids, chats are woken, and expired leases are requeued. Every step is idempotent, so several processes
may run it at once and any of them may stop halfway.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from datetime import datetime
from functools import partial

import structlog

import emq
from codemojex.audit import GRACE_PERIOD
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.engine import Store
from codemojex.upkeep.queries import sweep
from codemojex.upkeep.queue_audit import scan_dead_letters
from emq import Locked, State

log = structlog.get_logger(__name__)

_BATCH_SIZE = 1_000


class Reconciler:
    """Repair a bounded number of rows and jobs on each call.

    Args:
        lanes: the queues of guesses.
        wakeups: the queue of notifier wake-ups.
        announce: tells the notifier that the given notices are ready to send.
    """

    def __init__(
        self,
        store: Store,
        lanes: GuessLanes,
        wakeups: emq.Queue,
        announce: Callable[[Sequence[NoticeRef]], None],
    ) -> None:
        self._store = store
        self._lanes = lanes
        self._wakeups = wakeups
        self._announce = announce

    async def repair_notices(self, now: datetime) -> None:
        """Repair the delivery state of notices.

        Mark sent results as delivered, clear stale claims and undeliverable notices, and tell the notifier about chats
        that have overdue notices.

        Raises:
            StoreDown: the database is unavailable; earlier repairs are kept.
        """
        marked_count = await self._store.transact(
            lambda tx: sweep.mark_sent_guesses_delivered(tx, _BATCH_SIZE)
        )
        _warn_if_any(
            "marked sent results as delivered", event_key="sweep.marked_delivered", count=marked_count
        )
        dropped_count = await self._store.transact(
            lambda tx: sweep.drop_notices_to_forgotten_players(tx, _BATCH_SIZE, now)
        )
        _warn_if_any(
            "dropped messages to deleted players", event_key="sweep.messages_dropped", count=dropped_count
        )
        released_count = exhausted_count = 0
        async for chats in sweep.pending_chat_ranges(self._store.read):
            released_count += await self._store.transact(
                partial(sweep.expire_future_claims, chats=chats, now=now)
            )
            exhausted_count += await self._store.transact(
                partial(sweep.mark_exhausted_delivered, chats=chats, limit=_BATCH_SIZE, now=now)
            )
        _warn_if_any(
            "resending messages whose send time was in the future",
            event_key="sweep.messages_released",
            count=released_count,
        )
        _warn_if_any(
            "gave up on messages sent twice without a reply; assuming delivery",
            event_key="sweep.messages_given_up",
            count=exhausted_count,
        )
        self._announce(await self._overdue_notices(now))

    async def repair_jobs(self, now: datetime) -> None:
        """Ensure that every unscored guess has a claimable job, and every chat with overdue notices a wake-up job.

        Raises:
            StoreDown, emq.EmqError: a server is unavailable; earlier repairs are kept.
        """
        for queue in (*self._lanes.queues, self._wakeups):
            for move_jobs in (queue.reap, queue.promote):
                while await move_jobs(_BATCH_SIZE) == _BATCH_SIZE:
                    pass
        await self._requeue_dead_letters()
        await self._lanes.drop_unused_shards()
        await self._replace_orphans(now)
        if overdue_refs := await self._overdue_notices(now):
            # Enqueueing a dead-lettered wake-up again would return `duplicate`, so it must be requeued.
            await self._wakeups.dead_letters.requeue_many([ref.id for ref in overdue_refs])

    async def remove_orphans(self, jobs: Sequence[GuessJob]) -> list[GuessJob]:
        """Find the orphans among ``jobs``, remove them from the queue and return them.

        No worker would claim an orphan, and enqueueing it again would only return `duplicate`. Either its data is in
        none of the queue's sets, or it has completed and a crash of the database has lost its score.

        Raises:
            StoreDown, emq.EmqError: a server is unavailable.
        """
        removed_jobs = []
        for queue in self._lanes.queues:
            ids = [job.id for job in jobs]
            states = dict(zip(ids, await queue.admin.states(ids), strict=True))
            # Read the scores after the states, because a job may have completed since the caller found its guess.
            completed_ids = [id for id in ids if states[id] is State.COMPLETED]
            is_scored = await self._store.read(partial(sweep.scored_by_id, ids=completed_ids))
            orphans = [
                job for job in jobs if states[job.id] is State.UNKNOWN or is_scored.get(job.id) is False
            ]
            await _remove(queue, [job.id for job in orphans])
            removed_jobs += orphans
        return removed_jobs

    async def _overdue_notices(self, now: datetime) -> list[NoticeRef]:
        refs: list[NoticeRef] = []
        async for chats in sweep.pending_chat_ranges(self._store.read):
            refs += await self._store.read(
                partial(sweep.overdue_notices, chats=chats, limit=_BATCH_SIZE - len(refs), now=now)
            )
            if len(refs) == _BATCH_SIZE:
                break
        return refs

    async def _requeue_dead_letters(self) -> None:
        """Requeue dead-lettered guesses that have no score, and remove dead letters that match no guess."""
        requeued_count = removed_count = 0
        for queue in self._lanes.queues:
            async for unscored_ids, unknown_ids in scan_dead_letters(self._store, queue.dead_letters):
                if unscored_ids:
                    await queue.dead_letters.requeue_many(unscored_ids)
                await _remove(queue, unknown_ids)
                requeued_count, removed_count = (
                    requeued_count + len(unscored_ids),
                    removed_count + len(unknown_ids),
                )
        _warn_if_any("requeued dead-lettered guesses", event_key="sweep.dead_requeued", count=requeued_count)
        _warn_if_any(
            "removed dead letters whose guesses are not in the database",
            event_key="sweep.dead_removed",
            count=removed_count,
        )

    async def _replace_orphans(self, now: datetime) -> None:
        """Enqueue overdue guesses again if their jobs are orphaned, scanning the whole backlog."""
        last_id, replaced_count = "", 0
        while overdue_jobs := await self._store.read(
            lambda tx, last_id=last_id: sweep.unscored_guesses(tx, now - GRACE_PERIOD, _BATCH_SIZE, last_id)  # type: ignore[misc]
        ):
            if orphans := await self.remove_orphans(overdue_jobs):
                await self._lanes.enqueue_many(orphans)
            last_id, replaced_count = overdue_jobs[-1].id, replaced_count + len(orphans)
        _warn_if_any(
            "enqueued guesses again whose jobs were orphaned",
            event_key="sweep.orphans_enqueued",
            count=replaced_count,
        )


async def _remove(queue: emq.Queue, ids: Sequence[str]) -> None:
    for id in ids:
        with contextlib.suppress(emq.Gone, Locked):
            await queue.admin.remove(id)


def _warn_if_any(message: str, *, event_key: str, count: int) -> None:
    if count:
        log.warning(message, event_key=event_key, count=count)
