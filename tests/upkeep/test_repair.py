"""`codemojex repair` lists damage without touching it, and repairs it with --apply."""

import pytest

import emq
from codemojex.upkeep.repair import repair
from tests.upkeep.damage import DAMAGE, LATER

pytestmark = pytest.mark.slow


async def repairs(harness, *, apply):
    return {
        each.line for each in await repair(harness.store, harness.conn, harness.settings, LATER, apply=apply)
    }


@pytest.mark.sampled(3)
@pytest.mark.parametrize("damage", DAMAGE)
async def test_repair_lists_damage_and_fixes_it_only_with_apply(harness, damage):
    cause, violations = DAMAGE[damage]
    await cause(harness)
    before = await harness.snapshot()

    listed = await repairs(harness, apply=False)
    assert listed
    assert listed <= violations
    assert await harness.snapshot() == before

    assert await repairs(harness, apply=True) == listed
    assert await repairs(harness, apply=False) <= {"not_told_in_time"}  # no notifier is running
    await harness.score()
    await harness.deliver_all()
    assert await harness.audit() == set()


async def test_repair_wakes_the_notifier_for_an_overdue_message(harness):
    cause, _ = DAMAGE["waiting"]
    await cause(harness)

    await repairs(harness, apply=True)

    assert (await harness.conn.queue(harness.settings.notify_queue).counts()).waiting == 1


async def test_repair_handles_more_than_one_batch(harness):
    queue = harness.conn.queue(harness.settings.notify_queue)
    for id in emq.mint_many("JOB", 1_001):
        await queue.enqueue_at(id, b"{}", 1)

    assert await repairs(harness, apply=True) == {"due_job_not_moved"}
    assert (await queue.counts()).scheduled == 0
