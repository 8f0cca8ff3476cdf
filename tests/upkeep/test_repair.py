"""`codemojex repair` lists damage without touching it, and repairs it with --apply."""

import pytest

import emq
from codemojex.upkeep.repair import repair
from tests.upkeep.test_reconciler import DAMAGE, LATER, bench  # noqa: F401

# ruff: noqa: F811


async def repairs(bench, *, apply):
    return {each.line for each in await repair(bench.store, bench.conn, bench.settings, LATER, apply=apply)}


@pytest.mark.parametrize("damage", DAMAGE)
async def test_repair_lists_damage_and_fixes_it_only_with_apply(bench, damage):
    cause, violations = DAMAGE[damage]
    await cause(bench)
    before = await bench.everything()

    listed = await repairs(bench, apply=False)
    assert listed
    assert listed <= violations
    assert await bench.everything() == before

    assert await repairs(bench, apply=True) == listed
    assert await repairs(bench, apply=False) <= {"not_told_in_time"}  # no notifier is running
    await bench.score()
    await bench.tell()
    assert await bench.audit() == set()


async def test_repair_wakes_the_notifier_for_an_overdue_message(bench):
    cause, _ = DAMAGE["waiting"]
    await cause(bench)

    await repairs(bench, apply=True)

    assert (await bench.conn.queue(bench.settings.notify_queue).counts()).waiting == 1


async def test_repair_handles_more_than_one_batch(bench):
    queue = bench.conn.queue(bench.settings.notify_queue)
    for id in emq.mint_many("JOB", 1_001):
        await queue.enqueue_at(id, b"{}", 1)

    assert await repairs(bench, apply=True) == {"due_job_not_moved"}
    assert (await queue.counts()).scheduled == 0
