"""Dead letters: their details, requeueing, removal and purging."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

import emq
from emq.errors import MalformedArgument, MalformedId, WrongState
from emq.ids import encode
from emq.queue.admin import Admin
from emq.queue.dead_letters import DeadLetters
from tests.emq.core.makers import Maker, as_strings, ids
from tests.emq.lanes.consistency import A, fill, find_inconsistencies


async def make_dead_letter(lanes: emq.Lanes, group: str, reason: str = "no hope", failures: int = 1) -> str:
    """Enqueue a lane job, fail it ``failures`` times so that it dies, and return its id."""
    await fill(lanes, group, 1)
    for attempt in range(1, failures + 1):
        claim = await lanes.claim()
        assert claim is not None
        await lanes.retry(
            claim.id, claim.token, delay_ms=0, max_attempts=failures, error=f"{reason}, time {attempt}"
        )
        await lanes.promote()
    return claim.id


async def test_a_dead_letter_keeps_its_reason_its_history_and_its_lane(
    lanes: emq.Lanes, letters: DeadLetters, make: Maker
) -> None:
    before = await make.server_ms()
    id = await make_dead_letter(lanes, A, failures=3)

    letter = await letters.peek(id)

    assert letter is not None
    assert (letter.id, letter.payload, letter.group, letter.claims, letter.stalled) == (id, b"x", A, 3, 0)
    assert letter.reason == "no hope, time 3"
    assert [(failure.token, failure.reason) for failure in letter.history] == [
        (1, "no hope, time 1"), (2, "no hope, time 2"), (3, "no hope, time 3")
    ]  # fmt: skip
    assert before <= letter.history[0].at_ms <= (letter.died_ms or 0) <= await make.server_ms()
    assert letter.minted_ms == emq.parse(id).unix_ms
    assert await letters.peek(await make.waiting()) is None


async def test_dead_letter_shows_only_the_traceback_of_its_last_attempt(
    lanes: emq.Lanes, letters: DeadLetters, make: Maker
) -> None:
    one = await make.active()
    await lanes.retry(one.id, one.token, max_attempts=1, error="no", traceback="x" * 9_000 + "the end")
    (letter,) = await letters.browse()
    assert (len(letter.traceback), letter.traceback[-8:]) == (4_000, "xthe end")

    # Another client claims the job and fails it without storing a traceback.
    await make.conn.command("HINCRBY", make.keys.job(one.id), "attempts", 1)

    (letter,) = await letters.browse()
    assert letter.traceback == ""

    # Requeueing deletes the stored traceback.
    await letters.requeue(one.id)
    assert await make.field(one.id, "traceback") is None


async def test_dead_letters_are_paginated_in_id_order(lanes: emq.Lanes, letters: DeadLetters) -> None:
    dead = [await make_dead_letter(lanes, A) for _ in range(5)]

    first = await letters.browse(2)
    second = await letters.browse(2, after=first[-1].id)
    rest = await letters.browse(after=second[-1].id)

    assert [letter.id for letter in (*first, *second, *rest)] == dead
    assert await letters.browse(after=dead[-1]) == []
    assert await letters.count() == 5
    with pytest.raises(MalformedId):
        await letters.browse(after="nobody")


async def test_requeued_job_returns_to_its_lane_with_its_attempts_reset(
    lanes: emq.Lanes, letters: DeadLetters, make: Maker
) -> None:
    id = await make_dead_letter(lanes, A, failures=3)
    await make.clear_wake_tokens()

    await letters.requeue(id)

    assert await make.members(make.keys.lane(A)) == [id]
    assert await make.wakes() == 1
    assert await make.field(id, "last_error") is None
    assert await make.field(id, "dead_at") is None
    assert (await make.field(id, "history") or b"").count(b"\n") == 2
    assert await find_inconsistencies(make.conn, lanes.name) == []

    # It has three attempts again, and its tokens keep increasing.
    for attempt in (1, 2, 3):
        claim = await lanes.claim()
        assert claim is not None
        assert (claim.attempt, claim.token) == (attempt, 3 + attempt)
        await lanes.retry(id, claim.token, delay_ms=0, max_attempts=3)
        await lanes.promote()
    assert await letters.count() == 1


async def test_a_former_holder_of_a_requeued_job_cannot_settle_it(
    lanes: emq.Lanes, letters: DeadLetters
) -> None:
    id = await make_dead_letter(lanes, A)
    await letters.requeue(id)

    for settle in (lanes.complete(id, 1), lanes.retry(id, 1), lanes.delay(id, 1, delay_ms=0)):
        with pytest.raises(emq.Stale):
            await settle


async def test_requeued_job_respects_the_limit_and_pause_of_its_lane(
    lanes: emq.Lanes, letters: DeadLetters, make: Maker
) -> None:
    id = await make_dead_letter(lanes, A)
    await fill(lanes, A, 1)
    await lanes.limit(A, 1)
    held = await lanes.claim()
    assert held is not None

    await letters.requeue(id)
    assert await lanes.claim_any(5) == []
    await lanes.pause(A)
    await lanes.complete(held.id, held.token)
    assert await lanes.claim_any(5) == []

    await lanes.resume(A)
    assert [claim.id for claim in await lanes.claim_any(5)] == [id]
    assert await make.in_flight(A) == 1


async def test_requeued_job_without_a_lane_returns_to_pending(
    jobs: emq.Queue, letters: DeadLetters, make: Maker
) -> None:
    claim = await make.dead()
    await make.clear_wake_tokens()

    await letters.requeue(claim.id)

    assert await make.members(make.keys.pending) == [claim.id]
    assert await make.wakes() == 1
    assert (await jobs.claim() or claim).token == 2


async def test_requeue_many_returns_an_outcome_per_job(
    lanes: emq.Lanes, letters: DeadLetters, make: Maker
) -> None:
    one, two = await make_dead_letter(lanes, A), await make_dead_letter(lanes, A)
    waiting, (unknown,) = await make.waiting(), ids(1)

    outcomes = await letters.requeue_many([one, waiting, unknown, two, one])

    assert as_strings(outcomes) == ["requeued", "not dead", "gone", "requeued", "not dead"]
    assert await lanes.depth(A) == 2
    with pytest.raises(MalformedId):
        await letters.requeue_many([one, "nobody"])


@pytest.mark.parametrize("verb", ["requeue", "remove"])
async def test_requeue_and_remove_accept_only_dead_jobs(letters: DeadLetters, make: Maker, verb: str) -> None:
    live, gone = await make.active(), emq.mint("JOB")

    with pytest.raises(WrongState):
        await getattr(letters, verb)(live.id)
    with pytest.raises(emq.Gone):
        await getattr(letters, verb)(gone)

    assert await make.members(make.keys.active) == [live.id]
    assert await make.conn.command("EXISTS", make.keys.job(gone)) == 0


async def test_a_dead_job_is_removed_with_its_log(
    lanes: emq.Lanes, letters: DeadLetters, admin: Admin, make: Maker
) -> None:
    id = await make_dead_letter(lanes, A)
    await admin.add_log(id, "a line")

    await letters.remove(id)

    assert await letters.count() == 0
    assert await make.conn.command("EXISTS", make.keys.job(id), make.keys.logs(id)) == 0


async def test_purge_deletes_only_jobs_that_died_before_the_cutoff(
    lanes: emq.Lanes, letters: DeadLetters, make: Maker
) -> None:
    # The last two jobs were dead-lettered by another client, which stores no time of death.
    old, older, new = [await make_dead_letter(lanes, A) for _ in range(3)]
    day_ms = 86_400_000
    now = await make.server_ms()
    for id, age_ms in ((old, day_ms), (older, 9 * day_ms)):
        await make.conn.command("HSET", make.keys.job(id), "dead_at", now - age_ms)
    foreign_old = encode("JOB", (now - 3 * day_ms - 1_704_067_200_000) << 22)
    foreign_new = emq.mint("JOB")
    for id in (foreign_old, foreign_new):
        row = ("HSET", make.keys.job(id), "state", "dead", "attempts", "3", "payload", "x")
        await make.conn.command(*row)
        await make.conn.command("ZADD", make.keys.dead, 0, id)

    removed = await letters.purge(before=datetime.now(UTC) - timedelta(days=2))

    # Without a time of death, the id's timestamp is used.
    assert removed == 2
    assert sorted(letter.id for letter in await letters.browse()) == sorted([old, new, foreign_new])
    assert await make.conn.command("EXISTS", make.keys.job(older), make.keys.job(foreign_old)) == 0
    with pytest.raises(MalformedArgument):
        await letters.purge(before=datetime(2030, 1, 1))


async def test_stale_death_time_is_ignored_after_echomq_requeues_and_fails_the_job(
    lanes: emq.Lanes, letters: DeadLetters, make: Maker
) -> None:
    # The job died long ago. EchoMQ then requeued it, claimed it and dead-lettered it as stalled.
    id = await make_dead_letter(lanes, A)
    row = make.keys.job(id)
    await make.conn.command("HSET", row, "dead_at", 1_000)
    assert [letter.died_ms for letter in await letters.browse()] == [1_000]
    await make.conn.command("HINCRBY", row, "attempts", 1)
    await make.conn.command("HSET", row, "stalled", 1, "lapses", 2)

    # The time of death is unknown, so purge uses the id's timestamp.
    (letter,) = await letters.browse()
    assert (letter.died_ms, letter.stalled) == (None, 3)
    assert await letters.purge(before=datetime.now(UTC) - timedelta(days=1)) == 0


async def test_purge_handles_more_jobs_than_fit_in_one_step(letters: DeadLetters, make: Maker) -> None:
    many = ids(1_203)
    await make.conn.command("ZADD", make.keys.dead, *(word for id in many for word in ("0", id)))

    assert await letters.purge(before=datetime.now(UTC) + timedelta(days=1)) == 1_203
    assert await letters.count() == 0


@pytest.mark.parametrize(("year", "deleted_count"), [(1, 0), (2023, 0), (2100, 2), (9999, 2)])
async def test_purge_accepts_a_time_that_no_id_can_hold(lanes, letters, make, year, deleted_count):
    await make_dead_letter(lanes, A)
    await make.conn.command("ZADD", make.keys.dead, 0, emq.mint("JOB"))  # this one is judged by its id

    assert await letters.purge(before=datetime(year, 12, 31, tzinfo=UTC)) == deleted_count


async def test_corrupt_dead_row_is_shown_with_defaults(letters: DeadLetters, make: Maker) -> None:
    id = emq.mint("JOB")
    await make.conn.command("ZADD", make.keys.dead, 0, id)
    await make.conn.command("HSET", make.keys.job(id), "state", "dead", "history", b"\xff nonsense\n5 x y")

    (letter,) = await letters.browse()

    assert (letter.id, letter.payload, letter.claims, letter.died_ms, letter.history) == (
        id,
        b"",
        0,
        None,
        (),
    )
