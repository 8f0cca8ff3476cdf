"""Rate limits cap the claims per period for a queue or a lane, and report when to claim again."""

from __future__ import annotations

import logging
from functools import partial

import pytest

import emq
from emq.errors import MalformedArgument, ServerRefused
from emq.queue import task_jobs
from emq.queue.admin import Admin
from tests.emq.core.makers import Maker, ids, pairs
from tests.emq.lanes.consistency import A, B, fill, keys_of
from tests.support.log_events import records

HOUR_MS = 3_600_000


@pytest.fixture
def admin(conn: emq.Connector, queue: str) -> Admin:
    return conn.queue(queue).admin


async def reset_rate_usage(make: Maker, key: str) -> None:
    """Reset a rate limit's usage, as if its period had passed."""
    await make.conn.command("DEL", key)


async def test_queue_rate_limit_caps_claims_and_reports_the_wait(
    make: Maker, lanes: emq.Lanes, admin: Admin
) -> None:
    await make.jobs.enqueue_many(pairs(6))
    await fill(lanes, A, 6)
    await admin.rate(5, per_ms=HOUR_MS)

    first, first_wait_ms = await lanes.claim_any_and_look(3)
    rest = await make.jobs.claim_batch(9)
    none, wait_ms = await lanes.claim_any_and_look(9)

    assert (len(first), first_wait_ms, len(rest), none) == (3, None, 2, [])
    assert wait_ms is not None
    assert HOUR_MS - 60_000 < wait_ms <= HOUR_MS * 51 / 50
    assert await lanes.claim_batch(9) == []
    await reset_rate_usage(make, make.keys.base + "taken")
    assert len(await lanes.claim_any(9)) == 5

    await admin.rate(0)
    assert len(await lanes.claim_any(9)) == 2
    assert await lanes.claim_any_and_look(9) == ([], None)


async def test_rate_limited_lane_waits_while_other_lanes_are_served(make: Maker, lanes: emq.Lanes) -> None:
    await lanes.rate(A, 2, per_ms=HOUR_MS)
    await fill(lanes, A, 5)
    await fill(lanes, B, 3)

    claims = await lanes.claim_batch(9)
    none, wait_ms = await lanes.claim_any_and_look(9)

    assert [claim.group for claim in claims] == [A, B, A, B, B]
    assert none == []
    assert wait_ms is not None
    assert wait_ms > HOUR_MS - 60_000
    assert (await make.conn.queue(lanes.name).admin.ages()).in_lanes is not None

    # Completions and new jobs do not reset the rate limit.
    await lanes.complete_many(claims)
    await fill(lanes, A, 1)
    assert (await lanes.claim_any_and_look(9))[0] == []

    # Simulate the end of the period.
    await reset_rate_usage(make, make.keys.base + "taken:" + A)
    await make.conn.command("ZADD", make.keys.base + "resting", 1, A)
    assert [claim.group for claim in await lanes.claim_batch(9)] == [A, A]
    await lanes.rate(A, 0)
    assert len(await lanes.claim_batch(9)) == 2


@pytest.mark.parametrize("rated", ["queue", "lane"])
@pytest.mark.parametrize(
    ("later_rates", "claimed"),
    [
        ([(2, HOUR_MS)], 0),
        ([(3, HOUR_MS)], 3),
        ([(2, 2 * HOUR_MS)], 2),
        ([(0, HOUR_MS), (2, HOUR_MS)], 2),
    ],
    ids=["unchanged", "other number", "other period", "removed"],
)
async def test_only_a_changed_rate_starts_a_new_count(
    lanes: emq.Lanes, admin: Admin, rated: str, later_rates: list[tuple[int, int]], claimed: int
) -> None:
    set_rate = admin.rate if rated == "queue" else partial(lanes.rate, A)
    await set_rate(2, per_ms=HOUR_MS)
    await fill(lanes, A, 8)
    assert len(await lanes.claim_any(9)) == 2

    for jobs, per_ms in later_rates:
        await set_rate(jobs, per_ms=per_ms)

    assert len(await lanes.claim_any(9)) == claimed
    assert (await lanes.claim_any_and_look(9))[1] > HOUR_MS / 2


async def test_a_rate_is_set_although_the_queue_or_another_lane_has_the_same(
    lanes: emq.Lanes, admin: Admin
) -> None:
    await lanes.rate(A, 2, per_ms=HOUR_MS)
    await admin.rate(2, per_ms=HOUR_MS)
    await lanes.rate(B, 2, per_ms=HOUR_MS)
    assert (await admin.steering())[1] is not None

    await admin.rate(0)
    await fill(lanes, B, 3)
    assert len(await lanes.claim_any(9)) == 2


async def test_a_lane_with_both_limits_reports_a_wait_only_when_its_rate_holds_it_back(
    make: Maker, lanes: emq.Lanes
) -> None:
    await lanes.rate(A, 2, per_ms=HOUR_MS)
    await lanes.limit(A, 1)
    await fill(lanes, A, 2)
    first = await lanes.claim_batch(9)
    assert await lanes.claim_any_and_look(9) == ([], None)

    await lanes.complete_many(first)
    second = await lanes.claim_batch(9)
    await make.in_lane(A)  # another client puts the full lane in the ring
    assert await lanes.claim_any_and_look(9) == ([], None)

    await lanes.complete_many(second)
    claims, wait_ms = await lanes.claim_any_and_look(9)
    assert (claims, wait_ms > HOUR_MS / 2, await make.wakes()) == ([], True, 0)

    await fill(lanes, A, 1)
    await reset_rate_usage(make, make.keys.base + "taken:" + A)
    await make.conn.command("ZADD", make.keys.resting, 1, A)
    assert len(await lanes.claim_batch(9)) == 1
    assert await lanes.claim_any_and_look(9) == ([], None)


async def test_a_lane_that_reaches_its_rate_wakes_a_worker_to_learn_the_wait(
    make: Maker, lanes: emq.Lanes
) -> None:
    await lanes.rate(A, 1, per_ms=HOUR_MS)
    await fill(lanes, A, 2)
    await make.clear_wake_tokens()

    await lanes.claim()

    assert await make.wakes() == 1


async def test_a_lane_s_wait_does_not_delay_a_job_behind_many_ids_without_rows(
    make: Maker, lanes: emq.Lanes
) -> None:
    await lanes.rate(A, 1, per_ms=HOUR_MS)
    await fill(lanes, A, 2)
    await lanes.claim()
    await make.conn.command("ZADD", make.keys.pending, *(word for id in ids(1_000) for word in (0, id)))
    real = await make.waiting()

    assert [claim.id for claim in await lanes.claim_any(1)] == [real]


async def test_rate_usage_is_stored_only_for_served_jobs_and_expires_after_the_period(
    make: Maker, lanes: emq.Lanes, admin: Admin
) -> None:
    usage = (make.keys.base + "taken", make.keys.base + "taken:" + A)
    await admin.rate(5, per_ms=HOUR_MS)
    await lanes.rate(A, 5, per_ms=HOUR_MS)
    await make.conn.command("RPUSH", make.keys.ring, A)  # another client has emptied the lane
    assert await lanes.claim() is None
    assert await make.conn.command("EXISTS", *usage) == 0

    await fill(lanes, A, 1)
    await lanes.claim()

    for key in usage:
        assert HOUR_MS / 2 < await make.conn.command("PTTL", key) <= HOUR_MS * 51 / 50


async def test_a_rate_in_an_unknown_format_is_ignored(make: Maker) -> None:
    await make.conn.command("HSET", make.keys.meta, "rate", "1/h")
    await make.jobs.enqueue_many(pairs(2))

    assert len(await make.jobs.claim_batch(9)) == 2


@pytest.mark.slow
async def test_claims_never_exceed_the_rate_in_any_window(make: Maker, admin: Admin) -> None:
    await make.jobs.enqueue_many(pairs(200))
    await admin.rate(10, per_ms=200)
    claimed: list[tuple[int, int]] = []  # the server's clock before each claim, and after it

    before = await make.server_ms()
    while len(claimed) <= 30:
        claim, after = await make.jobs.claim(), await make.server_ms()
        if claim is not None:
            claimed.append((before, after))
        before = after

    # Any eleven consecutive claims span at least one period.
    assert all(late[1] - early[0] >= 200 for early, late in zip(claimed, claimed[10:], strict=False))


@pytest.mark.slow
@pytest.mark.parametrize("rated", ["queue", "lane"])
async def test_worker_processes_rate_limited_jobs_without_busy_polling(
    rated: str, make: Maker, admin: Admin, lanes: emq.Lanes, monkeypatch: pytest.MonkeyPatch
) -> None:
    await fill(lanes, A, 12)
    await (admin.rate(4, per_ms=100) if rated == "queue" else lanes.rate(A, 4, per_ms=100))
    done: list[str] = []
    claim_calls = 0
    claim_any = emq.Lanes.claim_any_and_look

    async def counted(lanes: emq.Lanes, *args: int, **options: object) -> object:
        nonlocal claim_calls
        claim_calls += 1
        return await claim_any(lanes, *args, **options)  # type: ignore[arg-type]

    monkeypatch.setattr(emq.Lanes, "claim_any_and_look", counted)

    async def work(job: emq.HeldJob) -> None:
        done.append(job.id)

    await emq.Worker(make.jobs, work).run(until_empty=True)

    assert len(set(done)) == len(done) == 12
    assert claim_calls < 30


@pytest.mark.parametrize(
    ("until_empty", "per_ms", "lines"), [(True, HOUR_MS, 2), (True, 4_000, 0), (False, HOUR_MS, 0)]
)
async def test_a_run_until_empty_logs_each_long_wait_for_a_rate_once(
    make: Maker,
    admin: Admin,
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
    until_empty: bool,
    per_ms: int,
    lines: int,
) -> None:
    caplog.set_level(logging.INFO, "emq.worker")
    await make.jobs.enqueue_many(pairs(9))
    await admin.rate(1, per_ms=per_ms)
    waits = 0

    async def work(job: emq.HeldJob) -> None: ...

    async def wake_at_once(max_s: float | None = None) -> bool:
        nonlocal waits
        waits += 1
        if waits == 3:
            await reset_rate_usage(make, make.keys.base + "taken")  # one more job runs
        elif waits == 6:
            worker.stop()
        return False

    worker = emq.Worker(make.jobs, work)
    monkeypatch.setattr(worker._claim_loop, "_wait_for_work", wake_at_once)
    await worker.run(until_empty=until_empty)

    assert len(records(caplog, "emq.worker.waiting_for_rate")) == lines


@pytest.mark.parametrize("has_queue_rate", [False, True])
@pytest.mark.parametrize("action", ["remove", "cancel", "drain", "pause"])
async def test_a_claim_does_not_wait_for_the_rate_of_a_lane_without_due_jobs(
    jobs: emq.Queue, action: str, has_queue_rate: bool
) -> None:
    first, second = emq.mint_many("JOB", 2)
    await jobs.lanes.rate(A, 1, per_ms=HOUR_MS)
    await jobs.admin.rate(int(has_queue_rate), per_ms=HOUR_MS)
    await jobs.lanes.enqueue_many([(A, first, b""), (A, second, b"")])
    await jobs.complete_many(await jobs.lanes.claim_any(9))
    assert (await jobs.lanes.claim_any_and_look(9))[1] > HOUR_MS / 2

    if action in ("drain", "pause"):
        await getattr(jobs.lanes, action)(A)
    else:
        await (jobs.cancel(second) if action == "cancel" else task_jobs.remove(jobs, [second]))
    assert await jobs.lanes.claim_any_and_look(9) == ([], None)

    await jobs.admin.rate(0)
    await jobs.lanes.resume(A)
    await jobs.lanes.enqueue(A, emq.mint("JOB"), b"")
    claims, wait_ms = await jobs.lanes.claim_any_and_look(9)
    assert (claims, wait_ms > HOUR_MS / 2) == ([], True)


async def test_invalid_rates_are_refused(admin: Admin, lanes: emq.Lanes) -> None:
    with pytest.raises(MalformedArgument):
        await admin.rate(-1)
    with pytest.raises(MalformedArgument):
        await lanes.rate(A, 1, per_ms=0)
    with pytest.raises(ServerRefused, match="to one day"):
        await admin.rate(1, per_ms=100_000_000)


async def test_removing_a_rate_limit_deletes_its_keys(make: Maker, admin: Admin, lanes: emq.Lanes) -> None:
    await lanes.rate(A, 1)
    await admin.rate(1)
    await make.jobs.enqueue(ids(1)[0], b"")
    claim = await make.jobs.claim()
    assert claim is not None
    await make.conn.queue(lanes.name, remember_ms=0).complete(claim.id, claim.token)

    await lanes.rate(A, 0)
    await admin.rate(0)

    assert {key for key in await keys_of(make.conn, lanes.name) if "wake" not in key} == {"metrics:completed"}
