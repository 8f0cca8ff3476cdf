"""The kinds of damage that the reconciler repairs, and a harness that inflicts them."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import pytest
from sqlalchemy import delete, select, update

import emq
from codemojex.config.settings import Settings
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import guess_job
from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.process.connections import run_audit
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import deployment, schema
from codemojex.store.engine import Store
from codemojex.testing import queues
from codemojex.upkeep.reconciler import Reconciler
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from emq.keys import Keyspace
from emq.queue.admin import Admin
from tests.play.makers import ADA, BO, FAR, NEAR, SECRET, T0, Table, group
from tests.scoring.parts import running_worker
from tests.support.waiting import until

guesses, notices, games = schema.guesses, schema.notices, schema.games
LATER = T0 + timedelta(hours=3)
_SELECT_EACH_TABLE = [select(table).order_by(*table.primary_key) for table in schema.metadata.sorted_tables]


@dataclass
class Harness:
    """A group game with its database and queues."""

    table: Table
    store: Store
    conn: emq.Connector
    settings: Settings
    woken: list[NoticeRef] = field(default_factory=list)

    @property
    def lanes(self) -> GuessLanes:
        return GuessLanes(self.conn, self.settings.guess_queue, self.settings.guess_shards)

    @property
    def queue(self) -> str:
        """The name of the game's shard."""
        lanes = self.lanes
        return lanes.queues[lanes.shard_of(guess_job("", 0, self.table.game.id))].name

    @property
    def admin(self) -> Admin:
        return self.conn.queue(self.queue).admin

    async def audit(self, now: datetime = LATER) -> set[str]:
        """Return the names of the audit checks that fail."""
        report = await run_audit(self.store, self.settings, now)
        assert report.unasked is None
        return {bad.name for bad in report.violations}

    async def save_checkpoint(self, verified_at: datetime | None) -> None:
        """Set the time up to which the next audit may skip unchanged rows."""
        await self.store.transact(lambda tx: deployment.set_verified(tx, verified_at))

    @property
    def reconciler(self) -> Reconciler:
        wakeups = self.conn.queue(self.settings.notify_queue)
        return Reconciler(self.store, self.lanes, wakeups, self.woken.extend)

    async def sweep(self) -> None:
        """Run one sweep with a new sweeper, so that every step is due."""
        await Sweeper(
            self.store,
            self.lanes,
            self.woken.extend,
            SweepIntervals(tz="UTC"),
            self.reconciler,
            lambda: LATER,
        ).once()

    async def snapshot(self) -> tuple[object, ...]:
        """Return a snapshot of all rows and all queue keys."""
        tables = await self.store.read(lambda tx: [tx.execute(query).all() for query in _SELECT_EACH_TABLE])
        keys = [pair async for pair in queues.contents(self.settings)]
        return str(tables), sorted(keys)

    async def execute(self, *statements: object) -> None:
        """Execute SQL statements in one transaction."""

        def execute(tx):
            for statement in statements:
                tx.execute(statement)

        await self.store.transact(execute)

    async def guess(self, *entries: tuple[str, object], queued: bool = True) -> list[str]:
        """Admit guesses, enqueue them if ``queued`` is set, and return their ids."""
        items = [receipt.item for receipt in await self.table.admit(*entries)]  # type: ignore[arg-type]
        if queued:
            await self.lanes.enqueue_many(items)
            await self.mark_enqueued([job.id for job in items])
        return [job.id for job in items]

    async def mark_enqueued(self, ids: list[str]) -> None:
        await self.store.transact(lambda tx: enqueued.mark_enqueued(tx, ids, self.table.at(1)))

    async def deliver_all(self) -> None:
        """Mark all pending notices as delivered, as a notifier would."""

        def deliver(tx):
            ids = list(tx.execute(select(notices.c.id).where(notices.c.sent_at.is_(None))).scalars())
            outbox.mark_delivered(tx, ids, 5, self.table.at(9))

        await self.store.transact(deliver)

    async def dead_letter(self, id: str) -> None:
        """Claim a job and dead-letter it."""
        lanes = emq.Lanes(self.conn, self.queue)
        [claim] = [claim for claim in await lanes.claim_batch(100) if claim.id == id]
        assert await lanes.retry(claim.id, claim.token, max_attempts=1, error="planted") == "dead"

    async def score(self) -> None:
        """Run a worker until every guess is scored."""

        async def scored() -> bool:
            return all(row.scored_at is not None for row in await self.table.guesses())

        async with running_worker(self.lanes, self.store):
            await until(scored, "every guess has its score")


@pytest.fixture
async def harness(
    store: Store, database_url: str, valkey_url: str, queue: str, short_folder
) -> AsyncIterator[Harness]:
    settings = Settings(
        database_url=database_url,
        redis_url=valkey_url,
        guess_queue=queue,
        guess_shards=3,
        notify_queue=f"{queue}.notify",
        codemojex_home=short_folder,
    )
    async with await emq.connect(valkey_url) as conn:
        yield Harness(await group(store, minutes=1_440), store, conn, settings)


async def lost(harness: Harness) -> None:
    await harness.guess((NEAR, ADA), (FAR, BO))
    assert await harness.admin.drain(lanes=True) == 2


async def _never_sent(harness: Harness) -> None:
    await harness.guess((NEAR, ADA), queued=False)


async def _unmarked(harness: Harness) -> None:
    await harness.guess((NEAR, ADA))
    await harness.execute(update(guesses).values(enqueued_at=None))


async def _dead_lettered(harness: Harness) -> None:
    [id] = await harness.guess((NEAR, ADA))
    await harness.dead_letter(id)


async def orphaned(harness: Harness) -> None:
    [id] = await harness.guess((NEAR, ADA))
    row = await harness.admin.job(id)
    assert row is not None
    await harness.admin.remove(id)
    key = Keyspace(harness.queue).job(id)
    await harness.conn.command("HSET", key, *[word for pair in row.items() for word in pair])


async def _score_lost(harness: Harness) -> None:
    """Leave what a crash of the database leaves: the job has completed, but its score was not on disk."""
    await harness.guess((NEAR, ADA))
    lanes = emq.Lanes(harness.conn, harness.queue)
    await lanes.complete_many(await lanes.claim_batch(1))


async def _job_without_guess(harness: Harness) -> None:
    job = emq.mint("JOB")
    await emq.Lanes(harness.conn, harness.queue).enqueue(emq.group("PLR", 1), job, b"{}")
    await harness.dead_letter(job)


async def _lease_expired(harness: Harness) -> None:
    [id] = await harness.guess((NEAR, ADA))
    await emq.Lanes(harness.conn, harness.queue).claim_batch(9)
    await harness.conn.command("ZADD", Keyspace(harness.queue).active, "1", id)


async def _overdue(harness: Harness) -> None:
    lane, job = emq.group("CHT", ADA.id), emq.mint("JOB")
    await emq.Lanes(harness.conn, harness.settings.notify_queue).enqueue_at(lane, job, b"{}", 1)


async def _game_timed_out(harness: Harness) -> None:
    await harness.execute(update(games).values(closes_at=LATER - timedelta(hours=25)))


async def _crack_unsettled(harness: Harness) -> None:
    [id] = await harness.guess((SECRET, ADA), queued=False)
    await harness.table.score(id)
    await harness.mark_enqueued([id])


async def _no_notice(harness: Harness) -> None:
    ids = await harness.guess((NEAR, ADA), (FAR, BO), queued=False)
    await harness.table.score(*ids)
    await harness.mark_enqueued(ids)
    await harness.deliver_all()
    await harness.execute(
        delete(notices).where(notices.c.guess_id == ids[0]),
        update(guesses).where(guesses.c.id == ids[0]).values(told_at=None),
    )


async def _not_marked_delivered(harness: Harness) -> None:
    [id] = await harness.guess((NEAR, ADA), queued=False)
    await harness.table.score(id)
    await harness.mark_enqueued([id])
    await harness.deliver_all()
    await harness.execute(update(guesses).values(told_at=None))


async def pending_result(harness: Harness) -> None:
    [id] = await harness.guess((NEAR, ADA), queued=False)
    await harness.table.score(id)
    await harness.mark_enqueued([id])


async def _claimed_in_the_future(harness: Harness) -> None:
    await pending_result(harness)
    await harness.execute(update(notices).values(sends=1, sending_at=LATER + timedelta(days=1)))


async def _for_forgotten_player(harness: Harness) -> None:
    await pending_result(harness)
    await harness.deliver_all()
    notice = {"id": emq.mint("JOB"), "chat_id": -(2**61), "kind": "text", "data": "{}", "created_at": LATER}
    await harness.execute(notices.insert().values(**notice))


# For each kind of damage: the function that causes it, and the audit checks that it fails.
DAMAGE: dict[str, tuple[Callable[[Harness], Awaitable[None]], set[str]]] = {
    "lost": (lost, {"lost_by_the_queue", "not_scored_in_time"}),
    "score lost": (_score_lost, {"lost_by_the_queue", "not_scored_in_time"}),
    "never sent": (_never_sent, {"lost_by_the_queue", "not_queued_in_time", "not_scored_in_time"}),
    "unmarked": (_unmarked, {"not_queued_in_time", "not_scored_in_time"}),
    "dead-lettered": (_dead_lettered, {"set_aside_unscored", "not_scored_in_time"}),
    "orphaned": (orphaned, {"astray_in_the_queue", "not_scored_in_time"}),
    "job without a guess": (_job_without_guess, {"job_without_a_guess"}),
    "lease expired": (_lease_expired, {"lease_not_returned", "not_scored_in_time"}),
    "overdue": (_overdue, {"due_job_not_moved"}),
    "game timed out": (_game_timed_out, {"not_settled_in_time"}),
    "crack unsettled": (_crack_unsettled, {"not_settled_in_time", "scored_without_a_notice"}),
    "no notice": (_no_notice, {"scored_without_a_notice"}),
    "not marked as delivered": (_not_marked_delivered, {"sent_but_not_told"}),
    "waiting": (pending_result, {"not_told_in_time"}),
    "claimed in the future": (_claimed_in_the_future, {"sending_since_the_future", "not_told_in_time"}),
    "for a forgotten player": (_for_forgotten_player, {"waits_for_nobody"}),
}
