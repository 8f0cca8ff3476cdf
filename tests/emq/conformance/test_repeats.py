"""A repeat creates one job each time it is due, regardless of concurrent workers and missed occurrences."""

from __future__ import annotations

import asyncio
import logging
from datetime import timedelta

import pytest

import emq
from emq.errors import MalformedArgument
from emq.keys import Keyspace
from emq.queue.declarations import Declarations, Schedule
from emq.queue.repeats import Repeat, Repeats
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, find_inconsistencies
from tests.emq.lanes.echomq import find_incompatibilities, ignored_keys
from tests.support.log_events import records

NOT_LATER = "EMQARG the next time must be later than the due time, in whole ms"


class Clock:
    """A manually advanced clock."""

    def __init__(self) -> None:
        self.ms = 1_000

    def __call__(self) -> int:
        return self.ms


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def repeats(conn: emq.Connector, queue: str, clock: Clock) -> Repeats:
    return Repeats(conn, queue, clock=clock)


async def test_registering_a_repeat_again_keeps_its_schedule_and_updates_its_payload(
    repeats: Repeats, clock: Clock
) -> None:
    assert await repeats.every("sweep", every_ms=60_000, payload="old")
    clock.ms += 500

    assert not await repeats.every("sweep", every_ms=60_000, payload="new")
    assert await repeats.browse() == [Repeat("sweep", b"new", 61_000, every_ms=60_000)]

    # A different schedule, interval or cron, resets the due time.
    assert await repeats.every("sweep", every_ms=30_000, payload="new")
    assert await repeats.browse() == [Repeat("sweep", b"new", 31_500, every_ms=30_000)]
    assert await repeats.cron("sweep", "*/5  * * * *", "new", tz="Asia/Kolkata")
    assert await repeats.browse() == [Repeat("sweep", b"new", 300_000, cron="*/5 * * * * Asia/Kolkata")]
    assert await repeats.every("sweep", every_ms=30_000, payload="new")
    assert [repeat.cron for repeat in await repeats.browse()] == [""]


async def test_concurrent_fire_calls_create_one_job(repeats: Repeats, clock: Clock, jobs: emq.Queue) -> None:
    await repeats.every("sweep", every_ms=100, payload="broom")
    assert await repeats.fire() == 0
    clock.ms += 130

    await asyncio.gather(*(repeats.fire() for _ in range(8)))

    claim = await jobs.claim()
    assert claim is not None
    assert claim.payload == b"broom"
    assert await jobs.claim() is None
    # The next due time is counted from the previous due time, not from the time of firing.
    assert [repeat.next_ms for repeat in await repeats.browse()] == [1_200]


async def test_missed_occurrences_create_one_job(repeats: Repeats, clock: Clock, jobs: emq.Queue) -> None:
    await repeats.every("sweep", every_ms=100, payload="")
    clock.ms += 12_345

    assert [await repeats.fire(), await repeats.fire()] == [1, 0]

    assert await jobs.pending_size() == 1
    assert [repeat.next_ms for repeat in await repeats.browse()] == [13_400]


async def test_repeat_enqueues_its_jobs_in_its_lane(repeats: Repeats, clock: Clock, jobs: emq.Queue) -> None:
    await repeats.every("sweep", every_ms=100, payload="broom", group=A)
    clock.ms += 100
    await repeats.fire()
    assert await jobs.lanes.depths() == {A: 1}
    assert await find_inconsistencies(jobs.conn, jobs.name) == []

    # Registering it again without a group takes it out of the lane.
    assert not await repeats.every("sweep", every_ms=100, payload="broom")
    clock.ms += 100
    await repeats.fire()
    assert await jobs.pending_size() == 1


async def test_cancelled_repeat_no_longer_fires(
    repeats: Repeats, clock: Clock, jobs: emq.Queue, keys: Keyspace
) -> None:
    await repeats.every("sweep", every_ms=100, payload="")
    await repeats.every("broken off", every_ms=100, payload="")
    assert await repeats.cancel("sweep")
    assert not await repeats.cancel("sweep")
    # A cancellation that races with a registration can leave a name without a record.
    await jobs.conn.command("DEL", keys.record("broken off"))
    clock.ms += 100

    assert await repeats.browse() == []
    await repeats.fire()

    assert await jobs.pending_size() == 0
    assert await jobs.conn.command("EXISTS", keys.repeat) == 0


@pytest.mark.parametrize(
    ("odd", "due", "why"),
    [
        (
            ("HSET", "cron", "at noon Nowhere/Else", "template", "x"),
            1,
            "'Nowhere/Else' is not a known time zone: use a name such as Europe/Berlin",
        ),
        (("HSET", "every_ms", "9" * 30, "template", "x"), 1, NOT_LATER),
        (("HSET", "every_ms", "9", "template", "x"), "-inf", NOT_LATER),
        (("SET", "x"), 1, "WRONGTYPE Operation against a key holding the wrong kind of value"),
    ],
    ids=["zone", "interval", "time", "type"],
)  # fmt: skip
async def test_corrupt_repeat_is_logged_once_and_does_not_affect_the_others(
    repeats: Repeats,
    clock: Clock,
    jobs: emq.Queue,
    keys: Keyspace,
    caplog: pytest.LogCaptureFixture,
    odd: tuple[str, ...],
    due: int | str,
    why: str,
) -> None:
    await repeats.every("sweep", timedelta(milliseconds=100), "")
    verb, *words = odd
    await jobs.conn.command(verb, keys.record("odd"), *words)
    await jobs.conn.command("ZADD", keys.cron, due, "odd")
    clock.ms += 100

    with caplog.at_level(logging.WARNING, "emq.repeats"):
        assert [await repeats.fire(), await repeats.fire()] == [1, 0]

    assert await jobs.pending_size() == 1
    (warning,) = caplog.records
    assert records(caplog, "emq.repeats.fire_failed") == [warning]
    assert [str(arg) for arg in warning.args] == [jobs.name, "odd", why]
    assert "sweep" in [repeat.name for repeat in await repeats.browse()]


async def test_stored_repeats_are_readable_by_echomq(jobs: emq.Queue) -> None:
    await jobs.repeats.cron("sweep", "0 9 * * *", "broom")
    await jobs.repeats.cron("digest", "0 9 * * *", "news")
    await jobs.repeats.every("sweep", every_ms=60_000, payload="broom")

    assert await find_incompatibilities(jobs.conn, jobs.name) == []
    assert await ignored_keys(jobs.conn, jobs.name) == {"cron", "wake:emq"}


async def test_promote_reports_when_the_next_repeat_is_due(jobs: emq.Queue, make: Maker) -> None:
    assert await jobs.promote_and_look() == (0, None)
    await jobs.enqueue_in(emq.mint("JOB"), "", delay_ms=80_000_000)
    await jobs.repeats.every("sweep", every_ms=60_000, payload="")

    _, left_ms = await jobs.promote_and_look()
    assert left_ms is not None
    assert 0 < left_ms <= 60_000
    # An idle worker is woken so that it learns the due time.
    assert await make.wakes() == 1

    await make.conn.command("ZADD", make.keys.repeat, 5, "sweep")
    assert await jobs.promote_and_look() == (0, 0)


@pytest.mark.parametrize(
    ("expression", "tz", "message"),
    [
        ("* * *", "UTC", "five fields"),
        ("61 * * * *", "UTC", "five fields"),
        ("0 0 31 2 *", "UTC", "five fields"),
        ("0 0 * 2 MON#5,TUE#6", "UTC", "five fields"),
        ("* * * * *", "Europe", "not a known time zone"),
        ("* * * * *", "Mars/Base", "not a known time zone"),
        ("* * * * *", "", "not a known time zone"),
    ],
)
async def test_invalid_schedule_is_refused_with_a_hint(
    repeats: Repeats, expression: str, tz: str, message: str
) -> None:
    with pytest.raises(MalformedArgument, match=message):
        await repeats.cron("digest", expression, "", tz=tz)
    with pytest.raises(MalformedArgument, match="every_ms"):
        await repeats.every("digest", 0, "")
    assert await repeats.browse() == []


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["every", "cron"])
@pytest.mark.parametrize("ending", ["complete", "die", "cancel", "remove"])
async def test_without_overlap_occurrences_are_skipped_until_the_previous_job_ends(
    repeats: Repeats, clock: Clock, jobs: emq.Queue, kind: str, ending: str
) -> None:
    async def jobs_after_a_period() -> int:
        # A program registers its repeats each time it starts.
        if kind == "every":
            await repeats.every("report", every_ms=60_000, payload="x", overlap=False)
        else:
            await repeats.cron("report", "* * * * *", "x", overlap=False)
        clock.ms += 60_000
        assert await repeats.fire() == 1
        (repeat,) = await repeats.browse()
        assert repeat.next_ms > clock.ms
        assert not repeat.overlap
        counts = await jobs.counts()
        return counts.pending + counts.active + counts.scheduled

    assert [await jobs_after_a_period() for _ in range(6)] == [1] * 6
    (claim,) = await jobs.claim_batch(9)
    assert await jobs_after_a_period() == 1
    await jobs.retry(claim.id, claim.token, delay_ms=0)
    assert await jobs_after_a_period() == 1
    await jobs.promote()
    (claim,) = await jobs.claim_batch(9)

    await {
        "complete": lambda: jobs.complete(claim.id, claim.token),
        "die": lambda: jobs.retry(claim.id, claim.token, max_attempts=1),
        "cancel": lambda: jobs.cancel(claim.id),
        "remove": lambda: jobs.admin.remove(claim.id),
    }[ending]()

    assert await jobs_after_a_period() == 1


async def test_rescheduled_repeat_waits_for_its_previous_job_unless_overlap_is_allowed(
    repeats: Repeats, clock: Clock, jobs: emq.Queue
) -> None:
    pending = []
    for every_ms, overlap in ((100, False), (200, False), (200, True)):
        await repeats.every("report", every_ms=every_ms, payload="x", overlap=overlap)
        clock.ms += every_ms
        await repeats.fire()
        pending.append(await jobs.pending_size())

    assert pending == [1, 1, 2]


async def test_every_accepts_a_timedelta(repeats: Repeats) -> None:
    assert await repeats.every("report", timedelta(minutes=1), "x")
    assert not await repeats.every("report", every_ms=60_000, payload="x")

    for too_short in (timedelta(0), timedelta(microseconds=900), timedelta(seconds=-1)):
        with pytest.raises(MalformedArgument, match="at least one millisecond"):
            await repeats.every("report", every_ms=too_short, payload="x")


@pytest.fixture
async def declared_report(jobs: emq.Queue) -> None:
    await Declarations(jobs, [Schedule("report", "x", None, every_ms=1)]).sync()


@pytest.mark.usefixtures("declared_report")
@pytest.mark.parametrize(("overlap", "warnings"), [(True, [0, 0, 0, 1, 1, 2]), (False, [0] * 6)])
async def test_fire_warns_hourly_while_runs_pile_up(
    repeats: Repeats, clock: Clock, caplog: pytest.LogCaptureFixture, overlap: bool, warnings: list[int]
) -> None:
    for expected in warnings:
        await repeats.every("report", every_ms=1_800_000, payload="x", overlap=overlap)
        clock.ms += 1_800_000
        assert await repeats.fire() == 1
        assert len(records(caplog, "emq.repeats.piling_up")) == expected


@pytest.mark.usefixtures("declared_report")
async def test_fire_does_not_warn_about_slow_runs_between_finished_ones(
    repeats: Repeats, clock: Clock, jobs: emq.Queue, caplog: pytest.LogCaptureFixture
) -> None:
    await repeats.every("report", every_ms=100, payload="x")
    for finishes in (False, False, True, False, False, True):
        clock.ms += 100
        await repeats.fire()
        (claim,) = await jobs.claim_batch(9)
        if finishes:
            await jobs.complete(claim.id, claim.token)

    assert not records(caplog, "emq.repeats.piling_up")
