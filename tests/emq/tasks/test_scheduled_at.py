"""`job.scheduled_at`: a job knows when it was first due, however late it runs."""

from __future__ import annotations

import json
import random
from datetime import UTC, date, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

import emq
from emq.app import route
from emq.ids import created_ms, unix_ms
from emq.queue.cron import latest_cron_time, next_cron_time
from emq.queue.repeats import Repeats
from emq.support.facts import read_fact, without_facts
from emq.support.stamps import read_stamp
from emq.support.trace_context import read_carrier
from emq.testing import held_job, run_until_empty
from tests.support.requirements import require_cron_seconds

BERLIN = ZoneInfo("Europe/Berlin")
HOUR = timedelta(hours=1)
HOUR_MS = 3_600_000


def ms(time: str | datetime) -> int:
    return round((datetime.fromisoformat(time) if isinstance(time, str) else time).timestamp() * 1_000)


class Reports:
    """An app whose nightly ``report`` notes each attempt's time, and then raises the next of ``errors``."""

    def __init__(self, jobs: emq.Queue, cron: str = "55 23 * * *") -> None:
        self.jobs, self.app, self.cron = jobs, emq.App(jobs.conn.url), cron
        self.times: list[str] = []
        self.errors: list[Exception] = []

        @self.app.task(queue=jobs.name, cron=cron, tz=BERLIN)
        def report(job: emq.SyncJob) -> None:
            self.times.append(job.scheduled_at.isoformat())
            if self.errors:
                raise self.errors.pop(0)

        self.report = report

    def at(self, time: str) -> Repeats:
        return Repeats(self.jobs.conn, self.jobs.name, clock=lambda: ms(time))

    async def register(self, time: str) -> None:
        await self.at(time).cron("task:report", self.cron, self.report.job()[1], tz=BERLIN.key)

    async def run(self) -> list[str]:
        for repeat in await self.jobs.repeats.browse():  # the worker would fire it by the real clock
            await self.jobs.repeats.cancel(repeat.name)
        await run_until_empty(self.jobs, emq.tasks(self.app), skip_delays=True)
        return self.times


@pytest.mark.parametrize(
    ("cron", "stopped", "restarted", "occurrence"),
    [
        ("55 23 * * *", "2026-01-08T23:00+01", "2026-01-08T23:55+01", "2026-01-08T23:55:00+01:00"),
        ("55 23 * * *", "2026-01-08T23:00+01", "2026-01-09T00:05+01", "2026-01-08T23:55:00+01:00"),
        ("55 23 * * *", "2026-01-01T23:00+01", "2026-01-09T23:54:59+01", "2026-01-08T23:55:00+01:00"),
        ("30 0 * * *", "2026-01-08T23:00+01", "2026-01-09T08:00+01", "2026-01-09T00:30:00+01:00"),
        ("55 23 * * *", "2026-03-28T12:00+01", "2026-03-30T00:05+02", "2026-03-29T23:55:00+02:00"),
        ("30 2 * * *", "2026-03-27T12:00+01", "2026-03-29T12:00+02", "2026-03-29T03:00:00+02:00"),
        ("30 2 * * *", "2026-10-23T12:00+02", "2026-10-25T02:45+01", "2026-10-25T02:30:00+02:00"),
        ("30 * * * *", "2026-10-23T12:00+02", "2026-10-25T02:45+01", "2026-10-25T02:30:00+01:00"),
    ],
    ids=[
        "on time",
        "midnight",
        "week",
        "yesterday in UTC",
        "summer",
        "skipped",
        "repeated",
        "repeated hourly",
    ],
)
async def test_a_cron_job_has_the_latest_occurrence_in_its_zone(jobs, cron, stopped, restarted, occurrence):
    reports = Reports(jobs, cron)
    await reports.register(stopped)

    await reports.at(restarted).fire()

    assert await reports.run() == [occurrence]


@pytest.mark.parametrize("cron", ["30 2 * * *", "*/20 1-3 * * *", "0 9 * * 1-5", "15 30 2 * * *"])
def test_the_latest_occurrence_is_the_last_that_a_running_worker_would_have_fired(cron):
    if len(cron.split()) == 6:
        require_cron_seconds()
    schedule, rng = f"{cron} {BERLIN.key}", random.Random(cron)
    for start in ("2026-03-25T00:00Z", "2026-10-21T00:00Z"):
        times = [next_cron_time(schedule, ms(start))]
        while times[-1] < ms(start) + 200 * HOUR_MS:
            times.append(next_cron_time(schedule, times[-1]))
        for now in (*times, *(time - 1 for time in times[1:]), *rng.sample(range(times[0], times[-1]), 10)):
            assert latest_cron_time(schedule, times[0], now) == max(time for time in times if time <= now)


async def test_retries_postponements_and_requeues_keep_the_time(jobs):
    reports = Reports(jobs)
    reports.errors = [OSError(), emq.Later(HOUR), emq.Dead("no")]
    await reports.register("2026-01-08T23:00+01")
    await reports.at("2026-01-09T00:05+01").fire()

    await reports.run()
    (letter,) = await jobs.dead_letters.browse()
    await jobs.dead_letters.requeue(letter.id)

    assert await reports.run() == ["2026-01-08T23:55:00+01:00"] * 4


async def test_repeats_registered_at_run_time_have_their_own_times_and_zones(jobs):
    reports, before = Reports(jobs), "2026-01-08T10:00Z"
    payload = reports.report.payload()
    await reports.at(before).cron("ada", "0 9 * * *", payload, tz="Asia/Tokyo")
    await reports.at(before).every("hourly", HOUR, payload)

    await reports.at("2026-01-09T03:59Z").fire()

    assert sorted(await reports.run()) == ["2026-01-09T04:00:00+01:00", "2026-01-09T09:00:00+09:00"]


async def test_a_run_by_hand_is_in_the_schedule_s_zone(jobs):
    reports = Reports(jobs)
    await reports.register("2026-07-01T12:00Z")
    repeats = reports.at("2026-07-01T22:30Z")

    await repeats.run("task:report")
    await repeats.run("task:report", at=datetime(2026, 1, 8, 23, 55))
    await repeats.run("task:report", at=date(2026, 3, 29))
    await repeats.run("task:report", at=datetime(2026, 6, 8, 21, 55, tzinfo=UTC))
    await reports.report.using(at=datetime(2026, 2, 1, 23, 30, tzinfo=UTC)).aenqueue()

    assert [repeat.next_ms for repeat in await repeats.browse()] == [ms("2026-07-01T23:55+02")]
    assert sorted(await reports.run()) == [
        "2026-01-08T23:55:00+01:00",
        "2026-02-02T00:30:00+01:00",
        "2026-03-29T23:55:00+02:00",
        "2026-06-08T23:55:00+02:00",
        "2026-07-02T00:30:00+02:00",
    ]


@pytest.mark.parametrize(
    ("name", "at", "problem"),
    [
        ("task:report", datetime(2026, 1, 8, 23, 55, tzinfo=UTC), r"such as 2026-01-08T23:55:00\+01:00"),
        ("task:report", datetime(2026, 1, 8, 23, 50), r"such as 2026-01-08T23:55:00\+01:00"),
        ("task:report", datetime(2026, 7, 1, 13), r"such as 2026-06-30T23:55:00\+02:00"),
        ("task:report", date(2026, 7, 1), "must be a past time"),
        ("twice", date(2026, 1, 8), "exactly one occurrence"),
        ("twice", date(2026, 1, 9), "exactly one occurrence"),
        ("hourly", date(2026, 1, 8), "exactly one occurrence"),
        ("task:report", datetime(2026, 7, 1, 23, 55, tzinfo=BERLIN), "must be a past time"),
        ("task:report", datetime.min, "must be a past time"),
        ("task:report", "2026-01-08T23:55", "must be a datetime"),
        ("raw", datetime(2026, 1, 8, tzinfo=UTC), "calls a task"),
    ],
)
async def test_a_run_by_hand_refuses_a_time_that_was_no_occurrence(jobs, name, at, problem):
    reports = Reports(jobs)
    await reports.register("2026-07-01T12:00Z")
    await jobs.repeats.every("raw", HOUR, "text")
    await jobs.repeats.every("hourly", HOUR, payload := reports.report.job()[1])
    await jobs.repeats.cron("twice", "0 0,12 8 * *", payload)

    with pytest.raises(emq.errors.MalformedArgument, match=problem):
        await reports.at("2026-07-01T12:00Z").run(name, at=at)

    assert (await jobs.counts()).waiting == 0


async def test_a_hook_has_the_time_of_the_job_that_died(jobs):
    app, times = emq.App(jobs.conn.url), []

    @app.task(queue=jobs.name)
    def alert(job: emq.SyncJob) -> None:
        times.append(job.scheduled_at)

    report = app.task(name="report", queue=jobs.name, attempts=1, on_dead=alert)(lambda: 1 / 0)
    repeats = Repeats(jobs.conn, jobs.name)
    await repeats.cron("nightly", "55 23 * * *", report.job()[1], tz=BERLIN.key)
    await repeats.run("nightly", at=date(2026, 1, 8))
    await repeats.cancel("nightly")
    await report.using(id=(old_id := "JOB0KHTOWnGLuA")).aenqueue()
    await run_until_empty(jobs, emq.tasks(app))

    assert sorted(map(ms, times)) == sorted([ms("2026-01-08T23:55+01"), created_ms(old_id)])
    assert {time.tzinfo for time in times} == {BERLIN, UTC}


STAMP, TRACE = ',"project":"shop"', ',"trace":{"traceparent":"00"}'


@pytest.mark.parametrize("end", ["", STAMP, TRACE, STAMP + TRACE], ids=["bare", "stamp", "trace", "both"])
async def test_firing_adds_the_time_and_changes_nothing_else(jobs, end):
    imitations = [{"project": "x"}, {"trace": {"a": "{"}}, {"scheduled": {"ms": 1}}, {"text": '"}}' + STAMP}]
    for arguments in imitations:
        call = json.dumps({"task": "t", "arguments": {"a": 1, **arguments}}, separators=(",", ":"))
        template = f"{call[:-1]}{end}}}".encode()
        await jobs.repeats.every("r", HOUR, template)

        await jobs.repeats.run("r", at=datetime(2026, 1, 8, tzinfo=UTC))

        payload = (await jobs.claim()).payload
        assert json.loads(payload) == json.loads(template) | {"scheduled": {"ms": ms("2026-01-08T00:00Z")}}
        assert (read_stamp(payload), read_carrier(payload)) == (read_stamp(template), read_carrier(template))
        assert (without_facts(payload), without_facts(template)) == (template, template)
        assert read_fact(template, "scheduled") == {}


@pytest.mark.parametrize("payload", [b"", b"\xff}", b'{"task":"mine"}', b'{"scheduled":{"ms":1}}'])
async def test_a_raw_repeat_keeps_its_payload_and_has_the_time_of_its_id(jobs, payload):
    await jobs.repeats.every("raw", HOUR, payload)
    id = await jobs.repeats.run("raw")

    assert (await jobs.claim()).payload == payload
    assert ms(held_job(payload, id=id).scheduled_at) == created_ms(id)


@pytest.fixture
def remind(monkeypatch):
    """A task that returns its time, and whose producer's clock shows ``remind.clock[0]``."""

    @emq.App().task
    async def remind(job: emq.HeldJob, scheduled: object = None) -> datetime:
        return job.scheduled_at

    remind.clock = [unix_ms()]
    monkeypatch.setattr(route, "unix_ms", lambda: remind.clock[0])
    return remind


def test_a_call_has_the_time_that_it_chose_or_else_that_of_its_id(emq_worker, remind):
    now, at = remind.clock[0], datetime.now(BERLIN).replace(microsecond=0) + HOUR
    plain = [remind.enqueue({"ms": 1}), remind.using(delay=-5).enqueue(), remind.using(key="a").enqueue()]
    chosen = [
        remind.using(at=at).enqueue(),
        remind.using(at=at - 48 * HOUR).enqueue(),
        remind.using(delay=HOUR, lane="acme").enqueue(),
        remind.using(delay=2 * HOUR, key="b").enqueue(),
        remind.using(delay=3 * HOUR, key="b").enqueue(),
    ]

    emq_worker(remind.app, skip_delays=True)

    assert [ms(handle.result()) for handle in plain] == [created_ms(handle.id) for handle in plain]
    assert [ms(handle.result()) for handle in chosen] == [
        ms(at),
        ms(at - 48 * HOUR),
        *(now + hours * HOUR_MS for hours in (1, 2, 2)),
    ]
    assert {handle.result().utcoffset() for handle in plain + chosen} == {timedelta()}


def test_a_delay_counts_from_the_enqueue_and_debouncing_from_the_last_call(emq_worker, remind):
    later, debounced = remind.using(delay=HOUR), remind.using(key="a", debounce=HOUR)
    calls, handles = [later.prepare() for _ in range(3)], [debounced.enqueue()]

    remind.clock[0] += 5 * HOUR_MS
    handles += [
        later.enqueue(),
        debounced.enqueue(),
        calls[0].enqueue(),
        *remind.app.enqueue_many(calls[1:2]),
    ]
    with remind.app.buffer() as buffer:
        buffer.add(calls[2])
    emq_worker(remind.app, skip_delays=True)

    times = {ms(handle.result()) for handle in (*handles, remind.handle(calls[2].id))}
    assert times == {remind.clock[0] + HOUR_MS}


def test_each_job_of_a_batch_has_its_own_time(emq_worker):
    app, times = emq.App(), [datetime(2026, 1, day, tzinfo=UTC) for day in (1, 2)]

    @app.batch
    def note(jobs: list[emq.SyncJob], items: list[int]) -> list[datetime]:
        return [job.scheduled_at for job in jobs]

    handles = [note.using(at=at).enqueue(1) for at in times]
    emq_worker(app)

    assert [handle.result() for handle in handles] == times


def test_the_time_survives_a_middleware_that_encodes_the_call_again(emq_worker, remind):
    async def encode_again(job, call_next):
        return await call_next(job._replace(payload=json.dumps(json.loads(job.payload)).encode()))

    remind.app.middleware.append(encode_again)
    handle = remind.using(at=(at := datetime(2026, 1, 8, tzinfo=UTC))).enqueue()
    emq_worker(remind.app)

    assert handle.result() == at


def test_a_test_chooses_the_time_of_its_job():
    at = datetime(2026, 10, 25, 2, 30, tzinfo=BERLIN, fold=1)

    assert held_job(scheduled_at=at, group="acme").scheduled_at.isoformat() == "2026-10-25T02:30:00+01:00"
    with pytest.raises(emq.errors.MalformedArgument, match="a task's call"):
        held_job("raw", scheduled_at=at)
