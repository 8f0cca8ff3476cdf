"""The audit reports each kind of injected damage, and one sweep repairs it."""

from __future__ import annotations

import asyncio

import pytest
from sqlalchemy import update

import emq
from codemojex.audit import NOTICE_GRACE_PERIOD
from codemojex.outbound.wakeups import NoticeIntake
from codemojex.play.admission.guesses import guess_job
from codemojex.play.outbox.outbox import ANSWER_LOST
from codemojex.process.connections import run_audit
from codemojex.store import schema
from codemojex.upkeep.daily_check.inspection import known_audit
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from emq.keys import Keyspace
from tests.play.makers import ADA, BO, CY, FAR, MISS, NEAR, T0, open_table
from tests.support.statements import rows
from tests.support.waiting import until
from tests.upkeep.damage import DAMAGE, LATER, Harness, lost, notices, orphaned, pending_result

pytestmark = pytest.mark.slow

CHECKPOINT = LATER - NOTICE_GRACE_PERIOD


# -- damage ------------------------------------------------------------------------------------


async def test_audit_without_damage_passes_and_only_saves_a_checkpoint_and_its_result(
    harness: Harness,
) -> None:
    await harness.save_checkpoint(CHECKPOINT)
    expected = await harness.snapshot()
    await harness.save_checkpoint(None)

    assert await harness.audit() == set()

    assert (await harness.store.read(known_audit)).violations == {}
    await harness.execute(schema.monitor_state.delete())
    assert await harness.snapshot() == expected


@pytest.mark.sampled(3)
@pytest.mark.parametrize("damage", DAMAGE)
async def test_audit_reports_damage_and_one_sweep_repairs_it(harness: Harness, damage: str) -> None:
    cause, violations = DAMAGE[damage]
    await harness.save_checkpoint(CHECKPOINT)  # the damage follows a clean audit; see the test above
    await cause(harness)
    assert await harness.audit() == violations

    await harness.sweep()

    # After normal scoring and delivery, the audit passes.
    await harness.score()
    await harness.deliver_all()
    assert await harness.audit() == set()

    # A second sweep changes nothing.
    before = await harness.snapshot()
    await harness.sweep()
    assert await harness.snapshot() == before


async def test_orphaned_job_is_enqueued_again_by_the_next_sweep(harness: Harness) -> None:
    # The first sweep runs the ten-minute steps, so the second skips them.
    sweeper = Sweeper(
        harness.store,
        harness.lanes,
        harness.woken.extend,
        SweepIntervals(tz="UTC"),
        harness.reconciler,
        lambda: LATER,
    )
    await sweeper.once()
    await orphaned(harness)

    await sweeper.once()

    assert sweeper.counts.requeued == 1
    assert await harness.lanes.waiting(ADA.id) == 1


@pytest.mark.parametrize("lost_keys", [["ring"], ["ring", "groups"]], ids=" and ".join)
async def test_sweep_returns_the_lanes_of_overdue_guesses_to_the_ring(
    harness: Harness, lost_keys: list[str]
) -> None:
    await harness.lanes.pause(CY.id)
    ada, bo, _ = await harness.guess((NEAR, ADA), (FAR, BO), (MISS, CY))
    base, lanes = Keyspace(harness.queue).base, emq.Lanes(harness.conn, harness.queue)
    await harness.conn.command("DEL", *(base + key for key in lost_keys))
    assert await lanes.claim_batch(10) == []

    await asyncio.gather(harness.sweep(), harness.sweep())

    assert await harness.conn.command("LLEN", base + "ring") == 2
    assert [claim.id for claim in await lanes.claim_batch(10)] == [ada, bo]


async def test_a_guess_that_is_scored_during_the_sweep_keeps_its_id_taken(harness: Harness) -> None:
    [id] = await harness.guess((NEAR, ADA))
    overdue_jobs = [guess_job(id, ADA.id, harness.table.game.id)]
    await harness.score()

    assert await harness.reconciler.remove_orphans(overdue_jobs) == []
    assert await harness.lanes.enqueue_many(overdue_jobs) == [emq.DUPLICATE]


async def test_reconciler_leaves_healthy_jobs_unchanged(harness: Harness) -> None:
    # Three old guesses: one pending, one claimed, and one from a paused player.
    await harness.lanes.pause(CY.id)
    await harness.guess((NEAR, ADA), (FAR, BO), (MISS, CY))
    await emq.Lanes(harness.conn, harness.queue).claim(lease_ms=3_600_000)
    before = await harness.snapshot()

    await harness.reconciler.repair_notices(LATER)
    await harness.reconciler.repair_jobs(LATER)

    assert await harness.snapshot() == before
    assert harness.woken == []
    report = await run_audit(harness.store, harness.settings, LATER)
    assert (report.counts["in_queue"], report.counts["in_hand"], report.counts["set_aside"]) == (2, 1, 0)


async def test_concurrent_sweeps_make_each_repair_once(harness: Harness) -> None:
    await lost(harness)
    other = await open_table(harness.store, (CY,), minutes=1)

    await asyncio.gather(*(harness.sweep() for _ in range(3)))

    assert (await harness.admin.counts()).in_lanes == 2
    assert (await other.row()).state == "closed"
    ended = await rows(harness.store, notices, game_id=other.game.id, kind="ended")
    assert len(ended) == 1


async def test_chat_is_woken_even_if_its_wakeup_is_a_dead_letter(harness: Harness) -> None:
    # A result is pending, and its wake-up is a dead letter.
    await pending_result(harness)
    [notice] = await rows(harness.store, notices)
    lanes = emq.Lanes(harness.conn, harness.settings.notify_queue)
    await lanes.enqueue(emq.group("CHT", notice.chat_id), notice.id, b'{"v":1,"chat":%d}' % notice.chat_id)
    claim = await lanes.claim()
    assert claim is not None
    await lanes.retry(claim.id, claim.token, max_attempts=1, error="planted")

    await harness.sweep()

    assert [ref.chat_id for ref in harness.woken] == [notice.chat_id]
    woken: list[int] = []
    intake = NoticeIntake(harness.conn, harness.settings.notify_queue, lambda chats, _: woken.extend(chats))
    running = asyncio.create_task(intake.run())

    async def is_woken() -> bool:
        return woken == [notice.chat_id]

    await until(is_woken, "the chat is woken")
    intake.stop()
    await running


async def test_message_sent_twice_without_a_response_is_marked_as_delivered(harness: Harness) -> None:
    await pending_result(harness)
    await harness.execute(update(notices).values(sends=2, sending_at=T0))

    await harness.sweep()

    [notice] = await rows(harness.store, notices)
    assert (notice.failure, notice.sent_at) == (ANSWER_LOST, LATER)
    assert await harness.audit() == set()


async def test_audit_reports_an_unavailable_queue_without_a_violation(harness: Harness) -> None:
    unreachable = harness.settings.model_copy(update={"redis_url": "redis://127.0.0.1:1"})
    report = await run_audit(harness.store, unreachable, LATER)
    assert report.holds
    assert "127.0.0.1:1" in (report.unasked or "")
