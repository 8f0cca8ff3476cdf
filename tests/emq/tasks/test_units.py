"""A number whose unit the call does not show is refused, because it could mean seconds or milliseconds."""

from __future__ import annotations

from datetime import timedelta
from unittest.mock import Mock

import pytest

import emq
from emq.django import options
from emq.worker.options import JobPolicy
from tests.support.log_events import records

SECOND = timedelta(seconds=1)

# Each call takes one duration, and returns the milliseconds that emq has made of it.
CALLS = {
    "Again": (lambda *given, **named: emq.Again(*given, **named).delay_ms, "delay_ms"),
    "Later": (lambda *given, **named: emq.Later(*given, **named).delay_ms, "delay_ms"),
    "fixed": (lambda *given, **named: emq.fixed(*given, **named)(1), "ms"),
    "doubling, first": (lambda *given, **named: emq.doubling(*given, **named, cap_ms=60_000)(1), "first_ms"),
    "doubling, cap": (lambda *given, **named: emq.doubling(SECOND, *given, **named)(20), "cap_ms"),
    "exponential, first": (
        lambda *given, **named: emq.exponential(*given, **named, cap_ms=60_000, dice=lambda: 1.0)(1),
        "first_ms",
    ),
    "exponential, cap": (
        lambda *given, **named: emq.exponential(SECOND, *given, **named, dice=lambda: 1.0)(20),
        "cap_ms",
    ),
}

# Each place takes a backoff function, and returns the one that a worker calls.
PLACES = {
    "task": lambda backoff: emq.App().task(name="poll", backoff=backoff)(lambda: None).backoff,
    "django": lambda backoff: options(backoff=backoff)(lambda: None).emq_options.backoff,
    "worker": lambda backoff: emq.WorkerOptions(backoff=backoff).backoff,
    "policy": lambda backoff: JobPolicy(backoff=backoff).backoff,
    "jitter": lambda backoff: emq.full_jitter(backoff, dice=lambda: 1.0),
}


@pytest.mark.parametrize("number", [1, 30, 0.5, 30_000, True, False, "30"])
@pytest.mark.parametrize("name", CALLS)
def test_a_positional_number_is_refused_with_both_remedies(name, number):
    call, keyword = CALLS[name]

    with pytest.raises(emq.MalformedArgument, match=rf"timedelta\(seconds=.* {keyword}="):
        call(number)


@pytest.mark.parametrize("name", CALLS)
def test_a_timedelta_or_a_keyword_gives_the_unit_but_not_both(name):
    call, keyword = CALLS[name]

    assert call(30 * SECOND) == call(**{keyword: 30_000}) == call(**{keyword: 30 * SECOND}) == 30_000
    with pytest.raises(emq.MalformedArgument, match="not both"):
        call(0, **{keyword: 30_000})


def test_zero_needs_no_unit():
    assert emq.Again(0).delay_ms == emq.Later(0).delay_ms == emq.Later(delay_ms=0).delay_ms == 0
    assert emq.fixed(0)(1) == emq.exponential(0, 0)(1) == emq.doubling(0, SECOND)(1) == 0


@pytest.mark.parametrize("call", [emq.Later, emq.fixed, emq.doubling, emq.exponential])
def test_only_again_may_omit_its_delay(call):
    assert emq.Again().delay_ms is emq.Again(None).delay_ms is None
    with pytest.raises(emq.MalformedArgument, match="timedelta"):
        call()


def test_a_job_that_passes_a_number_waits_for_its_backoff_and_stores_the_remedy(emq_worker):
    app = emq.App()

    @app.task(backoff=timedelta(hours=1))
    def poll() -> None:
        raise emq.Again(30)

    handle = poll.enqueue()

    assert emq_worker(app).retried == 1
    assert b"timedelta(seconds=" in poll.queue.admin.job(handle.id)["last_error"]


async def test_a_repeat_and_a_delayed_job_need_a_unit_too(jobs):
    lane, started_ms = emq.group("USR", 7), await jobs.conn.clock(emq.Keyspace(jobs.name).base)
    calls = [
        lambda *given, **named: jobs.enqueue_in(emq.mint("JOB"), "", *given, **named),
        lambda *given, **named: jobs.lanes.enqueue_in(lane, emq.mint("JOB"), "", *given, **named),
    ]
    for call in calls:
        with pytest.raises(emq.MalformedArgument, match="delay_ms="):
            await call(3_600)
        await call(delay_ms=3_600_000)
    with pytest.raises(emq.MalformedArgument, match=r"every_ms=.*payload="):
        await jobs.repeats.every("refused", 3_600, "")
    with pytest.raises(emq.errors.MalformedPayload):
        await jobs.repeats.every("refused", SECOND)
    await jobs.repeats.every("keyword", every_ms=3_600_000, payload="")
    await jobs.repeats.every("timedelta", timedelta(hours=1), "")

    assert [(row.due_ms - started_ms) // 3_600_000 for row in await jobs.admin.browse("scheduled")] == [1, 1]
    assert [repeat.every_ms for repeat in await jobs.repeats.browse()] == [3_600_000] * 2


@pytest.mark.parametrize(
    "backoff",
    [lambda n: 2**n, lambda n: 2_000, lambda n: 1.5, lambda n: 10 * (n - 1), lambda n: None, lambda: SECOND],
    ids=["seconds", "milliseconds", "a float", "zero at first", "nothing", "no parameter"],
)
@pytest.mark.parametrize("place", PLACES)
def test_a_backoff_function_that_returns_no_timedelta_is_refused_at_definition(place, backoff):
    with pytest.raises(emq.MalformedArgument, match="timedelta"):
        PLACES[place](backoff)


@pytest.mark.parametrize(
    ("backoff", "delay_ms"),
    [
        (lambda n: n * SECOND, 3_000),
        (lambda n: 0, 0),
        (lambda n: 0 if n == 1 else SECOND, 1_000),
        (lambda n: {3: SECOND}[n], 1_000),
        (lambda n: (n - 2) * SECOND, 1_000),
        (emq.doubling(first_ms=10, cap_ms=300), 40),
    ],
    ids=["a timedelta", "zero", "zero at first", "fails at first", "negative at first", "emq's own"],
)
@pytest.mark.parametrize("place", PLACES)
def test_a_backoff_function_that_gives_its_unit_is_accepted(place, backoff, delay_ms):
    assert PLACES[place](backoff)(3) == delay_ms


def test_a_backoff_function_is_checked_once_and_not_while_jobs_run(emq_worker, caplog):
    app, backoff = emq.App(), Mock(return_value=timedelta(hours=1))
    app.task(name="divide", attempts=3, backoff=backoff)(lambda: 1 // 0).enqueue()
    assert backoff.call_count == 1

    assert emq_worker(app, skip_delays=True).retried == 2
    assert [call.args for call in backoff.call_args_list] == [(1,), (1,), (2,)]
    assert not records(caplog, "emq.worker.backoff_failed")
