"""A worker says what it runs, and warns of the mistakes that would otherwise be silent."""

from __future__ import annotations

import contextlib
from datetime import timedelta

import pytest

import emq
from emq.app import handles
from emq.console.pages.parts import preview
from emq.monitoring.metrics import of_worker
from tests.support.log_events import records

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("delay", "warnings"),
    [
        (emq.Later(6), 1),
        (emq.Again(6), 1),
        (emq.exponential(2, 300), 1),
        (emq.full_jitter(emq.doubling(2, 3_000)), 1),
        (emq.fixed(2), 1),
        (emq.Later(timedelta(milliseconds=6)), 0),
        (emq.Later(0), 0),
        (emq.Again(1_000), 0),
        (emq.exponential(timedelta(milliseconds=2), timedelta(milliseconds=3)), 0),
        (0.002, 0),
    ],
    ids=repr,
)
def test_a_small_plain_number_of_milliseconds_is_reported_once(emq_worker, caplog, queue, delay, warnings):
    app, is_outcome = emq.App(), isinstance(delay, Exception)

    @app.task(name=queue, backoff=None if is_outcome else delay)
    def poll(job: emq.HeldJob) -> None:
        if job.token < 3:
            raise delay if is_outcome else emq.Again

    poll.enqueue()

    assert emq_worker(app, skip_delays=True).completed == 1
    assert len(records(caplog, "emq.tasks.delay_in_ms")) == warnings


@pytest.mark.parametrize(("child_queue", "warnings"), [("default", 1), ("other", 0)])
@pytest.mark.parametrize("is_async", [False, True])
def test_waiting_for_a_job_of_the_same_queue_is_reported(emq_worker, caplog, child_queue, warnings, is_async):
    handles._warn_of_deadlock.cache_clear()
    app = emq.App()
    child = app.task(queue=child_queue, name="child")(lambda: None)

    def wait() -> None:
        with contextlib.suppress(TimeoutError):
            child.enqueue().result(0.01)

    async def async_wait() -> None:
        with contextlib.suppress(TimeoutError):
            await (await child.aenqueue()).result(0.01)

    parent = app.task(async_wait if is_async else wait)
    first, _ = parent.enqueue(), parent.enqueue()
    emq_worker(app, raise_errors=True)
    first.result()

    assert len(records(caplog, "emq.tasks.waits_in_own_queue")) == warnings


@pytest.mark.parametrize(("level", "lines"), [("DEBUG", 2), ("INFO", 0)])
def test_each_job_is_logged_at_debug_and_failures_are_counted_by_task(emq_worker, caplog, level, lines):
    caplog.set_level(level, "emq")
    app = emq.App()
    divide = app.task(name="divide", attempts=1)(lambda by: 1 // by)
    calls = app.enqueue_many([divide.prepare(1), divide.prepare(0)])

    stats = emq_worker(app)

    ends = sorted(record.getMessage().partition(" after")[0] for record in records(caplog, "emq.jobs.ended"))
    assert ends == [f"{calls[0].id} (task divide) succeeded", f"{calls[1].id} (task divide) failed"][:lines]
    assert len(records(caplog, "emq.jobs.started")) == lines
    (failures,) = [metric for metric in of_worker("default", stats) if metric.name == "emq_task_failures"]
    assert failures.samples == {("default", "divide"): 1}


def test_the_console_leads_with_the_tasks_name_as_text():
    payload = emq.task(name="<send>")(lambda to: None).payload("Ada").encode()

    assert str(preview(payload)).startswith("<code><b>&lt;send&gt;</b> {")


@pytest.mark.parametrize("option", ["process", "strict", "finish"])
@pytest.mark.parametrize(
    ("value", "warnings"), [("no", 1), (True, 0), (False, 0), (1, 0), (None, 0), ("", 0)]
)
def test_text_for_a_boolean_option_is_reported_and_keeps_its_meaning(caplog, option, value, warnings):
    task = emq.App().task(**{option: value})(do_nothing)

    assert bool(getattr(task.options, option)) is bool(value)
    assert len(records(caplog, "emq.tasks.option_not_boolean")) == warnings


def do_nothing() -> None:
    """A task for a child process must be at the top level."""
