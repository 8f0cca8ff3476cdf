"""A batch that raises is run again in parts, so that only the jobs which cause the exception use up an attempt."""

from __future__ import annotations

import asyncio
import contextvars
import decimal
import random
import threading
from datetime import timedelta

import pytest

import emq
from tests.emq.runtime.conftest import TIMEOUT_MS, enqueued
from tests.support.log_events import records
from tests.support.steps import age_calls
from tests.support.waiting import running, until

HOUR = timedelta(hours=1)


class Run:
    """A worker whose handler passes the positions of its jobs to ``act``. A failed job is not retried in the test."""

    def __init__(self, jobs, ids, act, **options):
        self.jobs, self.ids, self.calls, self.held = jobs, ids, [], {}
        positions = {id: position for position, id in enumerate(ids)}

        async def handler(batch):
            self.held |= {positions[job.id]: job for job in batch}
            self.calls.append([positions[job.id] for job in batch])
            return await act(self.calls[-1])

        options = emq.WorkerOptions(**{"batch": len(ids), "backoff": HOUR, **options})
        self.worker = emq.Worker(jobs, batch=handler, options=options)

    async def to_end(self):
        await self.worker.run(until_empty=True)
        return self

    async def positions(self, state):
        states = await self.jobs.admin.states(self.ids)
        return [position for position, each in enumerate(states) if each == state]


def failing_on(bad, error=ValueError):
    async def act(part):
        if not set(bad).isdisjoint(part):
            raise error("a bad job")

    return act


async def test_the_last_job_runs_alone_and_then_the_halves_in_order(jobs, caplog):
    run = await Run(jobs, await enqueued(jobs, 8), failing_on([2])).to_end()

    assert run.calls[1:] == [[7], [0, 1, 2, 3], [0, 1], [2, 3], [2], [3], [4, 5, 6]]
    assert (await run.positions("scheduled"), run.worker.stats.completed) == ([2], 7)
    (failure,) = records(caplog, "emq.worker.handler_failed")
    assert run.ids[2] in failure.getMessage()
    assert failure.exc_info[1].__context__ is None
    assert not records(caplog, "emq.worker.batch_split")


@pytest.mark.parametrize("seed", range(12))
async def test_only_bad_jobs_fail_and_each_good_one_succeeds_once(jobs, seed):
    pick = random.Random(seed)
    size = pick.choice([2, 3, 5, 17, 40])
    first = pick.randrange(size - 1)
    in_a_row = range(first, min(first + 20, size - 1))
    bad = sorted(in_a_row if seed % 2 else pick.sample(range(size - 1), 1 + size // 10))

    run = await Run(jobs, await enqueued(jobs, size), failing_on(bad, emq.Dead)).to_end()

    succeeded = [position for call in run.calls if set(bad).isdisjoint(call) for position in call]
    assert sorted(succeeded + bad) == [*range(size)]
    assert (await run.positions("dead"), run.worker.stats.retried) == (bad, 0)
    assert len(run.calls) < 2 * size


@pytest.mark.parametrize("bad", [[8], [4, 8], range(1, 9)], ids=str)
async def test_one_probe_that_succeeds_rules_out_an_outage(jobs, bad):
    run = await Run(jobs, await enqueued(jobs, 9), failing_on(bad, emq.Dead)).to_end()

    assert {position for call in run.calls[1:] if len(call) == 1 for position in call} >= {*bad} & {4, 8}
    assert await run.positions("completed") == sorted({*range(9)} - {*bad})


@pytest.mark.parametrize(
    ("error", "dead", "retried", "delayed"),
    [(OSError(), 0, 100, 0), (emq.Dead("no table"), 3, 97, 0), (emq.Later(HOUR), 0, 0, 100)],
    ids=["exception", "Dead", "Later"],
)
async def test_an_outage_costs_three_calls_and_kills_no_untried_job(
    jobs, caplog, error, dead, retried, delayed
):
    run = await Run(jobs, await enqueued(jobs, 100), failing_on(range(100), lambda _: error)).to_end()

    stats = run.worker.stats
    assert run.calls[1:] == [[99], [49], [0]]
    assert (stats.dead, stats.retried, stats.delayed) == (dead, retried, delayed)
    assert len(records(caplog, "emq.worker.batch_outage")) == bool(dead)


async def test_an_outage_that_begins_during_a_split_ends_it(jobs):
    async def act(part):
        if len(run.calls) != 2:
            raise OSError

    run = Run(jobs, await enqueued(jobs, 100), act)
    await run.to_end()

    assert (len(run.calls), run.worker.stats.completed, run.worker.stats.retried) == (2 + 10 + 3, 1, 99)


async def test_jobs_that_have_failed_before_are_not_taken_for_an_outage(jobs):
    ids = await enqueued(jobs, 9)
    claims = await jobs.claim_batch(9)
    await jobs.release_many([claims[1], claims[2]])
    for claim in [claims[0], *claims[3:]]:
        await jobs.retry(claim.id, claim.token, delay_ms=0, max_attempts=9)
    await jobs.promote()

    run = await Run(jobs, ids, failing_on([0, *range(3, 9)])).to_end()

    assert await run.positions("completed") == [1, 2]


async def test_a_failure_that_no_job_causes_is_logged_once(jobs, caplog):
    async def act(part):
        if len(part) > 2:
            raise OverflowError("too many SQL variables")

    run = await Run(jobs, await enqueued(jobs, 9), act).to_end()

    assert run.worker.stats.completed == 9
    assert [type(each.exc_info[1]) for each in records(caplog, "emq.worker.batch_split")] == [OverflowError]


@pytest.mark.parametrize(("reruns", "dead"), [(False, [0, 1, 2, 3]), (True, [1])])
async def test_jobs_that_run_at_most_once_are_not_split(jobs, reruns, dead):
    run = Run(jobs, await enqueued(jobs, 4), failing_on([1]), max_attempts=1, rerun_interrupted=reruns)

    assert await (await run.to_end()).positions("dead") == dead


async def test_a_finished_part_is_settled_while_the_next_one_runs(jobs):
    async def act(part):
        if len(run.calls) == 1:
            raise ValueError
        await until(jobs.counts, holds=lambda counts: counts.completed == {3: 0, 0: 1, 2: 3}[part[0]])

    run = Run(jobs, await enqueued(jobs, 4), act)

    assert (await run.to_end()).calls[1:] == [[3], [0, 1], [2]]


async def test_each_part_starts_with_the_workers_context_variables(jobs):
    tenant, seen = contextvars.ContextVar("tenant", default=None), []

    async def act(part):
        await asyncio.sleep(0)
        thread = await asyncio.to_thread(threading.current_thread)
        seen.append((tenant.get(), decimal.getcontext().prec, thread.name.startswith("emq")))
        tenant.set("acme")
        decimal.getcontext().prec = 3
        assert len(part) == 1

    await Run(jobs, await enqueued(jobs, 3), act).to_end()

    assert seen == [(None, 28, True)] * 4


async def test_each_part_has_the_whole_timeout(jobs):
    async def act(part):
        age_calls(run.worker, 0.6 * TIMEOUT_MS / 1_000)
        await asyncio.sleep(0)
        assert len(part) == 1

    run = Run(jobs, await enqueued(jobs, 4), act, timeout_ms=TIMEOUT_MS)

    assert (await run.to_end()).worker.stats.completed == 4


@pytest.mark.parametrize("reaction", [None, OSError, "returns"])
@pytest.mark.parametrize("slow_call", [1, 3])
async def test_a_timeout_ends_the_splitting(jobs, caplog, slow_call, reaction):
    async def act(part):
        if len(run.calls) < slow_call:
            assert len(part) == 1
            return
        asyncio.get_running_loop().call_soon(age_calls, run.worker, TIMEOUT_MS / 1_000)
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError as error:
            if reaction != "returns":
                raise reaction or error from None

    run = Run(jobs, await enqueued(jobs, 4), act, timeout_ms=TIMEOUT_MS)
    await run.to_end()

    assert (len(run.calls), await run.positions("completed")) == (slow_call, [3] if slow_call == 3 else [])
    assert run.worker.stats.retried == 4 - (slow_call == 3)
    assert "in act\n" in records(caplog, "emq.worker.timeout")[0].getMessage()


async def test_a_job_whose_lease_is_lost_is_in_no_later_part(jobs, caplog):
    async def act(part):
        if 3 in part:
            run.held[3].lease.lose()
            run.held[0].lease.lose()
            run.held[3].lease.check()

    run = Run(jobs, await enqueued(jobs, 4), act)
    await run.to_end()

    assert (run.calls[1:], run.worker.stats.completed, run.worker.stats.lost) == ([[2], [1]], 2, 2)
    assert not records(caplog, "emq.worker.batch_split")


async def test_a_part_whose_leases_are_lost_is_cancelled_and_the_others_keep_their_attempts(jobs):
    async def act(part):
        if len(run.calls) == 2:
            run.held[part[0]].lease.lose()
            await asyncio.Event().wait()
        assert len(run.calls) > 2

    run = Run(jobs, await enqueued(jobs, 4), act)
    async with running(run.worker):
        await until(lambda: run.worker.stats.completed == 3)

    assert [run.held[position].attempt for position in range(3)] == [1, 1, 1]


async def test_a_shutdown_releases_the_parts_that_have_not_finished(jobs):
    async def act(part):
        if len(run.calls) == 3:
            run.worker.stop(grace_ms=0)
            await asyncio.Event().wait()
        assert len(part) == 1

    run = Run(jobs, await enqueued(jobs, 4), act)
    await run.worker.run()

    assert await run.positions("completed") == [3]
    assert [claim.attempt for claim in await jobs.claim_batch(4)] == [1, 1, 1]


async def test_a_handler_that_empties_its_list_loses_no_job(jobs):
    async def handler(batch):
        size = len(batch)
        batch.clear()
        assert size == 1

    await enqueued(jobs, 3)
    worker = emq.Worker(jobs, batch=handler)
    await worker.run(until_empty=True)

    assert worker.stats.completed == 3
