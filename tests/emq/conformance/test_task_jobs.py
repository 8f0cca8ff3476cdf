"""Finding one task's unfinished jobs, removing them, and running their retries now."""

from __future__ import annotations

from functools import partial

import pytest

import emq
from emq.keys import Keyspace
from emq.queue import task_jobs
from emq.queue.search import Search
from tests.emq.control.console import call
from tests.emq.lanes.consistency import find_inconsistencies

pytestmark = pytest.mark.slow

MAIL, OTHER = call("mail"), call("other")
LANE = emq.group("CUS", 7)
WEEK_MS = 7 * 86_400_000


@pytest.fixture(autouse=True)
def small_steps(monkeypatch):
    for name in ("labels.STEP_JOBS", "search.STEP_JOBS", "search.STEP_SETS", "task_jobs.STEP_CHANGES"):
        monkeypatch.setattr(f"emq.queue.{name}", 2)
    monkeypatch.setattr(task_jobs, "RETURN_WAIT_S", 0)


async def start(jobs, payload=MAIL):
    await jobs.enqueue(emq.mint("JOB"), payload)
    return await jobs.claim()


async def retrying(jobs, payload=MAIL):
    claim = await start(jobs, payload)
    await jobs.retry(claim.id, claim.token, max_attempts=9, delay_ms=WEEK_MS, error="line\n1 2 three")
    return claim.id


async def remove_mail(jobs):
    return await task_jobs.remove(jobs, (await task_jobs.find(jobs, "mail")).removable(delayed=True))


async def test_a_retry_that_is_made_due_wakes_a_worker(jobs, keys):
    id = await retrying(jobs)
    await jobs.conn.command("DEL", keys.own_wake)

    await task_jobs.retry_now(jobs, [id])

    assert await jobs.conn.command("LLEN", keys.own_wake) == 1


async def test_only_retries_run_early(jobs):
    postponed = await retrying(jobs)
    await task_jobs.retry_now(jobs, [postponed])
    await jobs.promote()
    await jobs.delay(postponed, (await jobs.claim()).token, delay_ms=WEEK_MS)  # it keeps its last error
    failed, other = await retrying(jobs), await retrying(jobs, OTHER)
    unknown = await start(jobs)
    await jobs.defer(unknown.id, unknown.token, delay_ms=WEEK_MS, wait_ms=WEEK_MS, reason="unknown task")
    reminder, debounced = emq.mint_many("JOB", 2)
    await jobs.enqueue_in(reminder, MAIL, delay_ms=WEEK_MS)
    await jobs.enqueue(debounced, MAIL, key="a", debounce_ms=3_600_000)
    running = (await start(jobs)).id

    found = await task_jobs.find(jobs, "mail")
    assert found == ([], [failed, unknown.id], [postponed, reminder, debounced], [running], [])
    assert await task_jobs.retry_now(jobs, [*found.removable(delayed=True), running]) == 2
    await jobs.promote()

    assert [(claim.id, claim.attempt) for claim in await jobs.claim_batch(9)] == [
        (failed, 2),
        (unknown.id, 1),
    ]
    assert set(await jobs.admin.browse_ids("scheduled")) == {postponed, other, reminder, debounced}


async def test_removal_empties_lanes_and_keeps_other_tasks(jobs):
    mails, others = emq.mint_many("JOB", 200), emq.mint_many("JOB", 2)  # too many for one step of a scan
    await jobs.enqueue_many([(id, MAIL) for id in mails[5:]] + [(others[0], OTHER)])
    await jobs.lanes.enqueue_many([(emq.group("CUS", n), id, MAIL) for n, id in enumerate(mails[:5], 5)])
    await jobs.lanes.enqueue(LANE, others[1], OTHER)

    assert await remove_mail(jobs) == (200, 0)

    assert sorted(await jobs.admin.browse_ids()) == others
    assert await jobs.lanes.groups() == [LANE]
    assert await find_inconsistencies(jobs.conn, jobs.name) == []


async def test_a_job_that_starts_or_ends_after_the_count_is_kept(jobs):
    ids = emq.mint_many("JOB", 5)
    await jobs.enqueue_many([(id, MAIL) for id in ids])
    found = await task_jobs.find(jobs, "mail")
    running, completed, dead = await jobs.claim_batch(3)
    await jobs.complete(completed.id, completed.token)
    await jobs.retry(dead.id, dead.token, max_attempts=1)
    await jobs.conn.command("SET", Keyspace(jobs.name).job(ids[3]) + ":lock", "an EchoMQ worker")

    assert await task_jobs.remove(jobs, found.waiting) == (1, 2)

    assert await jobs.admin.states(ids) == ["active", "completed", "dead", "pending", "cancelled"]
    await jobs.complete(running.id, running.token)


async def test_a_job_of_an_unknown_task_is_removed_when_its_worker_returns_it(jobs):
    claim = await start(jobs)
    await jobs.defer(claim.id, claim.token, delay_ms=0, wait_ms=WEEK_MS)
    await jobs.promote()
    claim = await jobs.claim()
    found, run = await task_jobs.find(jobs, "mail"), jobs.conn.run
    held = [claim]

    async def run_and_return_the_job(*args, **options):
        reply = await run(*args, **options)
        if held:
            await jobs.defer(claim.id, held.pop().token, delay_ms=1_000, wait_ms=WEEK_MS)
        return reply

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(type(jobs.conn), "run", staticmethod(run_and_return_the_job))
        assert await task_jobs.remove(jobs, found.removable(delayed=False)) == (1, 0)


@pytest.mark.parametrize("direction", ["into the schedule", "out of the schedule"])
async def test_a_job_that_moves_during_the_search_is_found(jobs, monkeypatch, direction):
    claim, read_waiting = await start(jobs), Search.waiting_ids
    defer = partial(jobs.defer, claim.id, claim.token, delay_ms=0, wait_ms=WEEK_MS)
    if direction == "out of the schedule":
        await defer()

    async def read_and_move(self, lane):
        ids = await read_waiting(self, lane)
        await (defer() if direction == "into the schedule" else jobs.promote())
        return ids

    monkeypatch.setattr(Search, "waiting_ids", read_and_move)

    assert await remove_mail(jobs) == (1, 0)


async def test_removal_frees_keys_but_not_ids(jobs):
    keyed, throttled, debounced, *later = emq.mint_many("JOB", 6)
    await jobs.enqueue(keyed, MAIL, key="a")
    await jobs.enqueue(throttled, MAIL, key="b", ttl_ms=WEEK_MS)
    await jobs.enqueue(debounced, MAIL, key="c", debounce_ms=3_600_000)

    assert await remove_mail(jobs) == (3, 0)

    await jobs.enqueue(keyed, MAIL)
    for id, key in zip(later, "abc", strict=True):
        await jobs.enqueue(id, MAIL, key=key)
    assert sorted(await jobs.admin.browse_ids()) == later


async def test_a_removed_debounced_job_returns_its_key_to_the_running_one(jobs):
    first, second = emq.mint_many("JOB", 2)
    await jobs.enqueue(first, MAIL, key="a", debounce_ms=0)
    await jobs.claim()
    await jobs.enqueue(second, MAIL, key="a", debounce_ms=0)

    assert await remove_mail(jobs) == (1, 0)
    assert await jobs.admin.dedup_owner("a") == first


@pytest.mark.parametrize("removes", [True, False])
async def test_an_ordered_lane_continues_in_order(jobs, removes):
    first, second = emq.mint_many("JOB", 2)
    await jobs.lanes.limit(LANE, 1, ordered=True)
    await jobs.lanes.enqueue_many([(LANE, first, MAIL), (LANE, second, OTHER)])
    await jobs.retry(first, (await jobs.lanes.claim()).token, max_attempts=9, delay_ms=WEEK_MS)
    assert await jobs.lanes.claim() is None

    await (task_jobs.remove if removes else task_jobs.retry_now)(jobs, [first])
    await jobs.promote()

    assert (await jobs.lanes.claim()).id == (second if removes else first)
    assert await find_inconsistencies(jobs.conn, jobs.name) == []


@pytest.mark.parametrize("is_elsewhere", [False, True])
async def test_parents_follow_on_death(here, there, is_elsewhere):
    parents, home = emq.mint_many("JOB", 3), there if is_elsewhere else here
    for parent, on_death in zip(parents, ("fail", "ignore", "remove"), strict=True):
        child = emq.Child((emq.mint("JOB"), MAIL), queue=here.name, on_death=on_death)
        await home.flows.enqueue(emq.Flow((parent, OTHER), [child]))

    assert await remove_mail(here) == (3, 0)
    assert await home.admin.states(parents) == ["dead", "pending", "pending"]


async def test_a_parent_is_removed_only_once_its_children_have_ended(jobs):
    parent, child = emq.mint_many("JOB", 2)
    await jobs.flows.enqueue(emq.Flow((parent, MAIL), [(child, OTHER)]))
    assert await task_jobs.remove(jobs, [parent]) == (0, 0)

    await jobs.complete(child, (await jobs.claim()).token)

    assert await remove_mail(jobs) == (1, 0)


async def test_a_repeat_without_overlap_fires_again(jobs):
    await jobs.repeats.every("mail", every_ms=WEEK_MS, payload=MAIL, overlap=False)
    assert await jobs.repeats.run("mail")
    assert not await jobs.repeats.run("mail")

    await remove_mail(jobs)

    assert await jobs.repeats.run("mail")
