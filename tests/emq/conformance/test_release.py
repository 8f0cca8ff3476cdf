"""Releasing jobs without using an attempt, and deciding which expired leases count."""

from __future__ import annotations

import pytest

import emq
from emq.results import Suspect
from emq.scripts import script
from tests.emq.core.makers import Maker, as_strings, pairs
from tests.emq.lanes.consistency import A, B, fill

HOUR_MS = 3_600_000


async def test_released_jobs_keep_their_place_and_attempt_and_get_a_larger_token(make: Maker) -> None:
    jobs = make.jobs
    await jobs.enqueue_many(pairs(4))
    claims = await jobs.claim_batch(2)
    await make.clear_wake_tokens()

    assert as_strings(await jobs.release_many(claims[::-1])) == ["released"] * 2

    assert await make.wakes() == 1
    again = await jobs.claim_batch(2)
    assert [(one.id, one.token, one.attempt) for one in again] == [(one.id, 2, 1) for one in claims]


async def test_token_of_a_released_job_is_rejected_even_before_the_next_claim(make: Maker) -> None:
    claim = await make.active()

    assert as_strings(await make.jobs.release_many([claim, claim])) == ["released", "stale"]

    assert as_strings(await make.jobs.complete_many([claim])) == ["stale"]
    assert await make.jobs.extend_locks([claim], 5_000) == [claim.id]
    assert await make.field(claim.id, "uncounted") == b"1"


async def test_release_many_returns_an_outcome_per_job(make: Maker) -> None:
    held = [
        await make.gone(),
        await make.stale(),
        await make.scheduled(),
        await make.dead(),
        await make.reaped(),
    ]

    answers = await make.jobs.release_many([*held, ("nonsense", 1)])

    assert as_strings(answers) == ["gone", "stale", "stale", "stale", "released", "refused:kind"]
    assert await make.members(make.keys.pending) == [held[-1].id]
    with pytest.raises(emq.EmptyPipeline):
        await make.jobs.release_many([])
    with pytest.raises(emq.ServerRefused) as refusal:
        await make.conn.run(
            script("release"), (make.keys.active, make.keys.pending, make.keys.base), ("yes",)
        )
    assert refusal.value.code == "EMQARG"


@pytest.mark.parametrize("queued", [2, 3])
async def test_release_reopens_a_lane_once(make: Maker, lanes: emq.Lanes, queued: int) -> None:
    await fill(lanes, A, queued)
    await lanes.limit(A, 2)
    claims = await lanes.claim_batch(9)

    await lanes.release_many(claims)

    assert (await make.ring(), await make.in_flight(A)) == ([A], None)
    assert [one.id for one in await lanes.claim_batch(9)] == [one.id for one in claims]


@pytest.mark.parametrize("started", [False, True])
@pytest.mark.parametrize("limited", ["queue", "lane"])
async def test_only_unstarted_jobs_get_their_rate_permits_back(
    make: Maker, lanes: emq.Lanes, limited: str, started: bool
) -> None:
    await fill(lanes, A, 9)
    await (
        make.jobs.admin.rate(3, per_ms=HOUR_MS) if limited == "queue" else lanes.rate(A, 3, per_ms=HOUR_MS)
    )
    claims = await lanes.claim_batch(9)

    await lanes.release_many(claims[:2], started=started)

    assert len(await lanes.claim_batch(9)) == (0 if started else 2)


async def test_a_job_claimed_without_a_permit_refunds_none(make: Maker, lanes: emq.Lanes) -> None:
    await fill(lanes, B, 9)
    early = await lanes.claim_batch(2)
    await make.jobs.admin.rate(3, per_ms=HOUR_MS)
    assert len(await lanes.claim_batch(9)) == 3

    await lanes.release_many(early)

    assert await lanes.claim_batch(9) == []


async def test_isolate_requires_the_current_lease(make: Maker) -> None:
    cases = [
        (emq.Gone, await make.gone()),
        (emq.Stale, await make.stale()),
        (emq.NotActive, await make.reaped()),
    ]

    for error, claim in cases:
        with pytest.raises(error):
            await make.jobs.isolate(claim.id, claim.token)


async def reap_and_claim(make: Maker, marks: bool = False) -> emq.Claim:
    await make.jobs.reap()
    await make.jobs.promote()
    (claim,), _ = await make.jobs.lanes.claim_any_and_look(1, review=True, marks=marks)
    return claim


async def test_expired_leases_count_as_attempts_only_after_the_job_crashes_in_isolation(make: Maker) -> None:
    await make.lapsed()
    await make.expire_lease((await reap_and_claim(make)).id)
    await make.jobs.release_many([await reap_and_claim(make)])
    claim = await reap_and_claim(make)
    assert isinstance(claim, Suspect)
    assert (claim.token, claim.attempt, claim.strikes) == (4, 1, 2)

    await make.jobs.isolate(claim.id, claim.token)
    await make.expire_lease(claim.id)

    claim = await reap_and_claim(make)
    assert isinstance(claim, Suspect)
    assert (claim.token, claim.attempt, claim.strikes, claim.excused) == (5, 4, 3, 0)


async def test_job_that_fails_in_isolation_without_crashing_is_no_longer_a_suspect(make: Maker) -> None:
    await make.lapsed()
    claim = await reap_and_claim(make)
    await make.jobs.isolate(claim.id, claim.token)

    await make.jobs.retry(claim.id, claim.token, delay_ms=0)

    claim = await reap_and_claim(make, marks=True)
    assert (type(claim), claim.attempt) == (emq.Claim, 2)

    await make.expire_lease(claim.id)
    claim = await reap_and_claim(make, marks=True)
    assert isinstance(claim, Suspect)
    assert (claim.strikes, claim.excused, claim.may_have_run) == (1, 1, False)


@pytest.mark.parametrize(
    ("fields", "attempt", "strikes"),
    [
        pytest.param(("last_error", "jam", "lapses", 1), 1, 1, id="reaped by emq"),
        pytest.param(("last_error", "jam", "stalled", 1), 1, 1, id="swept by EchoMQ"),
        pytest.param(("last_error", "jam", "isolated", 1), 2, 1, id="ran alone"),
        pytest.param(("uncounted", 1), 1, 0, id="already uncounted"),
        pytest.param(("uncounted", 1, "lapses", 1), 1, 1, id="already uncounted and reaped"),
    ],
)
async def test_the_row_tells_whether_an_unsettled_claim_expired(
    make: Maker, fields: tuple[str | int, ...], attempt: int, strikes: int
) -> None:
    await make.conn.command("HSET", make.keys.job(await make.waiting()), "attempts", 1, *fields)

    claim = await reap_and_claim(make)

    assert (claim.attempt, getattr(claim, "strikes", 0)) == (attempt, strikes)


async def test_claim_without_crash_review_counts_an_expired_lease_as_an_attempt(make: Maker) -> None:
    await make.reaped()

    (claim,) = await make.jobs.claim_batch(1)

    assert (type(claim), claim.attempt) == (emq.Claim, 2)


async def test_mark_started_marks_only_the_jobs_that_the_claim_still_holds(make: Maker) -> None:
    reaped = await make.reaped()
    await make.jobs.enqueue(emq.mint("JOB"), "")
    stale, held = await make.jobs.claim_batch(2)
    await make.jobs.release_many([stale])
    pairs = [reaped, stale, held, (held.id, held.token + 1), (emq.mint("JOB"), 1)]

    assert await make.jobs.mark_started(pairs) == await make.jobs.mark_started(pairs) == [held.id]
    assert [await make.field(job.id, "started") for job in (stale, held)] == [None, b"1"]
