"""The audit reports each kind of injected damage, and one sweep repairs it."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import pytest
from sqlalchemy import delete, select, update

import emq
from codemojex.config.settings import Settings
from codemojex.outbound.wakeups import NoticeIntake
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import guess_job
from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import ANSWER_LOST, NoticeRef
from codemojex.process.connections import examine
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import schema
from codemojex.store.engine import Store
from codemojex.testing import queues
from codemojex.upkeep.reconciler import Reconciler
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from emq.keys import Keyspace
from emq.queue.admin import Admin
from tests.play.makers import ADA, BO, CY, FAR, MISS, NEAR, SECRET, T0, Table, group, rows, seat
from tests.system.deployment import until
from tests.system.test_pausing import working

guesses, notices, games = schema.guesses, schema.notices, schema.games
LATER = T0 + timedelta(hours=3)


@dataclass
class Bench:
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
        report = await examine(self.store, self.settings, now)
        assert report.unasked is None
        return {bad.name for bad in report.violations}

    @property
    def reconciler(self) -> Reconciler:
        wakeups = self.conn.queue(self.settings.notify_queue)
        return Reconciler(self.store, self.lanes, wakeups, self.woken.extend)

    async def sweep(self) -> None:
        """Run one sweep with a new sweeper, so that every step is due."""
        await Sweeper(
            self.store, self.lanes, self.woken.extend, SweepIntervals(), self.reconciler, lambda: LATER
        ).once()

    async def everything(self) -> tuple[object, ...]:
        """Return a snapshot of all rows and all queue keys."""
        tables = [await rows(self.store, table) for table in schema.metadata.sorted_tables]
        held = [pair async for pair in queues.contents(self.settings)]
        return str(tables), sorted(held)

    async def do(self, *statements: object) -> None:
        """Execute SQL statements in one transaction."""

        def do(tx):
            for statement in statements:
                tx.execute(statement)

        await self.store.transact(do)

    async def guess(self, *entries: tuple[str, object], queued: bool = True) -> list[str]:
        """Admit guesses, enqueue them if ``queued`` is set, and return their ids."""
        items = [receipt.item for receipt in await self.table.admit(*entries)]  # type: ignore[arg-type]
        if queued:
            await self.lanes.enqueue_many(items)
            await self.mark([job.id for job in items])
        return [job.id for job in items]

    async def mark(self, ids: list[str]) -> None:
        await self.store.transact(lambda tx: enqueued.mark_enqueued(tx, ids, self.table.at(1)))

    async def tell(self) -> None:
        """Mark all pending notices as delivered, as a notifier would."""

        def tell(tx):
            ids = list(tx.execute(select(notices.c.id).where(notices.c.sent_at.is_(None))).scalars())
            outbox.sent(tx, ids, 5, self.table.at(9))

        await self.store.transact(tell)

    async def bury(self, id: str) -> None:
        """Claim a job and dead-letter it."""
        lanes = emq.Lanes(self.conn, self.queue)
        [claim] = [claim for claim in await lanes.claim_batch(100) if claim.id == id]
        assert await lanes.retry(claim.id, claim.token, max_attempts=1, error="planted") == "dead"

    async def score(self) -> None:
        """Run a worker until every guess is scored."""

        async def scored() -> bool:
            return all(row.scored_at is not None for row in await self.table.guesses())

        async with working(self.lanes, self.store):
            await until(scored, "every guess has its score")


@pytest.fixture
async def bench(
    store: Store, database_url: str, valkey_url: str, queue: str, short_folder
) -> AsyncIterator[Bench]:
    settings = Settings(
        database_url=database_url,
        redis_url=valkey_url,
        guess_queue=queue,
        guess_shards=3,
        notify_queue=f"{queue}.notify",
        codemojex_home=short_folder,
    )
    async with await emq.connect(valkey_url) as conn:
        yield Bench(await group(store, minutes=1_440), store, conn, settings)


# -- damage ------------------------------------------------------------------------------------


async def _lost(bench: Bench) -> None:
    await bench.guess((NEAR, ADA), (FAR, BO))
    assert await bench.admin.drain(lanes=True) == 2


async def _never_sent(bench: Bench) -> None:
    await bench.guess((NEAR, ADA), queued=False)


async def _unmarked(bench: Bench) -> None:
    await bench.guess((NEAR, ADA))
    await bench.do(update(guesses).values(enqueued_at=None))


async def _set_aside(bench: Bench) -> None:
    [id] = await bench.guess((NEAR, ADA))
    await bench.bury(id)


async def _astray(bench: Bench) -> None:
    [id] = await bench.guess((NEAR, ADA))
    row = await bench.admin.job(id)
    assert row is not None
    await bench.admin.remove(id)
    key = Keyspace(bench.queue).job(id)
    await bench.conn.command("HSET", key, *[word for pair in row.items() for word in pair])


async def _stranger(bench: Bench) -> None:
    job = emq.mint("JOB")
    await emq.Lanes(bench.conn, bench.queue).enqueue(emq.group("PLR", 1), job, b"{}")
    await bench.bury(job)


async def _lapsed(bench: Bench) -> None:
    [id] = await bench.guess((NEAR, ADA))
    await emq.Lanes(bench.conn, bench.queue).claim_batch(9)
    await bench.conn.command("ZADD", Keyspace(bench.queue).active, "1", id)


async def _overdue(bench: Bench) -> None:
    lane, job = emq.group("CHT", ADA.id), emq.mint("JOB")
    await emq.Lanes(bench.conn, bench.settings.notify_queue).enqueue_at(lane, job, b"{}", 1)


async def _game_of_the_past(bench: Bench) -> None:
    await bench.do(update(games).values(closes_at=bench.table.at(60)))


async def _crack_unsettled(bench: Bench) -> None:
    [id] = await bench.guess((SECRET, ADA), queued=False)
    await bench.table.score(id)
    await bench.mark([id])


async def _no_notice(bench: Bench) -> None:
    ids = await bench.guess((NEAR, ADA), (FAR, BO), queued=False)
    await bench.table.score(*ids)
    await bench.mark(ids)
    await bench.tell()
    await bench.do(
        delete(notices).where(notices.c.guess_id == ids[0]),
        update(guesses).where(guesses.c.id == ids[0]).values(told_at=None),
    )


async def _not_counted(bench: Bench) -> None:
    [id] = await bench.guess((NEAR, ADA), queued=False)
    await bench.table.score(id)
    await bench.mark([id])
    await bench.tell()
    await bench.do(update(guesses).values(told_at=None))


async def _waiting(bench: Bench) -> None:
    [id] = await bench.guess((NEAR, ADA), queued=False)
    await bench.table.score(id)
    await bench.mark([id])


async def _from_the_future(bench: Bench) -> None:
    await _waiting(bench)
    await bench.do(update(notices).values(sends=1, sending_at=LATER + timedelta(days=1)))


async def _for_nobody(bench: Bench) -> None:
    await _waiting(bench)
    await bench.tell()
    nobody = {"id": emq.mint("JOB"), "chat_id": -(2**61), "kind": "text", "data": "{}", "created_at": LATER}
    await bench.do(notices.insert().values(**nobody))


# For each kind of damage: the function that causes it, and the audit checks that it fails.
DAMAGE: dict[str, tuple[Callable[[Bench], Awaitable[None]], set[str]]] = {
    "lost": (_lost, {"lost_by_the_queue", "not_scored_in_time"}),
    "never sent": (_never_sent, {"lost_by_the_queue", "not_queued_in_time", "not_scored_in_time"}),
    "unmarked": (_unmarked, {"not_queued_in_time", "not_scored_in_time"}),
    "set aside": (_set_aside, {"set_aside_unscored", "not_scored_in_time"}),
    "astray": (_astray, {"astray_in_the_queue", "not_scored_in_time"}),
    "stranger": (_stranger, {"job_without_a_guess"}),
    "lapsed": (_lapsed, {"lease_not_returned", "not_scored_in_time"}),
    "overdue": (_overdue, {"due_job_not_moved"}),
    "game of the past": (_game_of_the_past, {"not_settled_in_time"}),
    "crack unsettled": (_crack_unsettled, {"not_settled_in_time", "scored_without_a_notice"}),
    "no notice": (_no_notice, {"scored_without_a_notice"}),
    "not counted": (_not_counted, {"sent_but_not_told"}),
    "waiting": (_waiting, {"not_told_in_time"}),
    "from the future": (_from_the_future, {"sending_since_the_future", "not_told_in_time"}),
    "for nobody": (_for_nobody, {"waits_for_nobody"}),
}


@pytest.mark.parametrize("damage", DAMAGE)
async def test_damage_is_named_put_right_by_one_round_and_gone(bench: Bench, damage: str) -> None:
    do, named = DAMAGE[damage]
    assert await bench.audit() == set()
    await do(bench)
    assert await bench.audit() == named

    await bench.sweep()

    # After normal scoring and delivery, the audit passes.
    await bench.score()
    await bench.tell()
    assert await bench.audit() == set()

    # A second sweep changes nothing.
    before = await bench.everything()
    await bench.sweep()
    assert await bench.everything() == before


async def test_a_guess_whose_job_is_in_no_set_is_sent_again_by_the_next_beat(bench: Bench) -> None:
    # The first sweep runs the ten-minute steps, so the second skips them.
    sweeper = Sweeper(
        bench.store, bench.lanes, bench.woken.extend, SweepIntervals(), bench.reconciler, lambda: LATER
    )
    await sweeper.once()
    await _astray(bench)

    await sweeper.once()

    assert sweeper.counts.requeued == 1
    assert await bench.lanes.waiting(ADA.id) == 1


async def test_who_is_in_order_is_left_alone(bench: Bench) -> None:
    # Three old guesses: one pending, one claimed, and one from a paused player.
    await bench.lanes.pause(CY.id)
    await bench.guess((NEAR, ADA), (FAR, BO), (MISS, CY))
    await emq.Lanes(bench.conn, bench.queue).claim(lease_ms=3_600_000)
    before = await bench.everything()

    await bench.reconciler.repair_notices(LATER)
    await bench.reconciler.repair_jobs(LATER)

    assert await bench.everything() == before
    assert bench.woken == []
    report = await examine(bench.store, bench.settings, LATER)
    assert (report.counts["in_queue"], report.counts["in_hand"], report.counts["set_aside"]) == (2, 1, 0)


async def test_sweeps_of_several_processes_at_once_are_one(bench: Bench) -> None:
    await _lost(bench)
    other = await seat(bench.store, (CY,), minutes=1)

    await asyncio.gather(*(bench.sweep() for _ in range(3)))

    assert (await bench.admin.counts()).in_lanes == 2
    assert (await other.row()).state == "closed"
    ended = await rows(bench.store, notices, game_id=other.game.id, kind="ended")
    assert len(ended) == 1


async def test_a_chat_is_woken_even_where_its_wake_up_was_set_aside(bench: Bench) -> None:
    # A result is pending, and its wake-up is a dead letter.
    await _waiting(bench)
    [notice] = await rows(bench.store, notices)
    lanes = emq.Lanes(bench.conn, bench.settings.notify_queue)
    await lanes.enqueue(emq.group("CHT", notice.chat_id), notice.id, b'{"v":1,"chat":%d}' % notice.chat_id)
    claim = await lanes.claim()
    assert claim is not None
    await lanes.retry(claim.id, claim.token, max_attempts=1, error="planted")

    await bench.sweep()

    assert [ref.chat_id for ref in bench.woken] == [notice.chat_id]
    woken: list[int] = []
    intake = NoticeIntake(bench.conn, bench.settings.notify_queue, lambda chats, _: woken.extend(chats))
    running = asyncio.create_task(intake.run())

    async def heard() -> bool:
        return woken == [notice.chat_id]

    await until(heard, "the chat is woken")
    intake.stop()
    await running


async def test_a_message_sent_twice_and_never_answered_counts_as_told(bench: Bench) -> None:
    await _waiting(bench)
    await bench.do(update(notices).values(sends=2, sending_at=T0))

    await bench.sweep()

    [notice] = await rows(bench.store, notices)
    assert (notice.failure, notice.sent_at) == (ANSWER_LOST, LATER)
    assert await bench.audit() == set()


async def test_a_queue_that_is_away_breaks_no_promise_and_is_told(bench: Bench) -> None:
    nowhere = bench.settings.model_copy(update={"redis_url": "redis://127.0.0.1:1"})
    report = await examine(bench.store, nowhere, LATER)
    assert report.holds
    assert "127.0.0.1:1" in (report.unasked or "")
