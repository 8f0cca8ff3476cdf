"""`using(queue=...)`: every way to send a call follows the queue that it has chosen."""

from __future__ import annotations

from datetime import timedelta

import pytest

import emq

app = emq.App("redis://queue.example")  # the fixture redirects it


@app.task(queue="mail")
def where(job: emq.SyncJob, forward_to: str = "") -> str:
    if forward_to:
        where.using(queue=forward_to).enqueue()
    return job.queue


@app.task(queue="mail")
def gather(job: emq.SyncJob) -> list[str]:
    return [*job.results(where), job.queue]


async def test_a_handle_follows_the_chosen_queue(emq_worker):
    urgent = where.using(queue="urgent")
    blocking, awaited = urgent.enqueue(), await urgent.aenqueue()
    cancelled = where.using(queue="urgent", delay=timedelta(hours=1)).enqueue()
    where.handle(cancelled.id, queue="urgent").cancel()

    assert emq_worker(app, skip_delays=True).completed == 2
    assert (blocking.result(), await awaited.result()) == ("urgent", "urgent")
    assert await where.async_handle(blocking.id, queue="urgent").result() == "urgent"
    assert (where.handle(blocking.id).status(), app.queue_names) == ("absent", ["mail"])


def test_cancelling_through_a_handle_for_the_wrong_queue_names_the_queue_that_it_searched(emq_worker):
    sent = where.using(queue="urgent").enqueue()

    with pytest.raises(emq.Gone, match="queue mail has no such job"):
        where.handle(sent.id).cancel()


def test_a_batch_and_its_keys_follow_each_calls_queue(emq_worker):
    queues = ["urgent", None, "urgent", "bulk"]

    handles = app.enqueue_many(where.using(queue=queue, key="k").prepare() for queue in queues)

    assert [handle.duplicate for handle in handles] == [False, False, True, False]
    assert emq_worker(app).completed == 3
    assert [handle.result() for handle in handles] == ["urgent", "mail", "urgent", "bulk"]


def test_each_step_of_a_flow_follows_its_own_queue(emq_worker):
    children = [where.using(queue="urgent", priority=3).prepare(), where.prepare()]

    handle = gather.using(queue="bulk").prepare().after(*children).enqueue()
    emq_worker(app)

    assert handle.result() == ["urgent", "mail", "bulk"]


def test_the_test_helper_runs_a_queue_that_a_job_chooses(emq_worker):
    where.using(queue="first").enqueue(forward_to="a.second")

    assert emq_worker(app).completed == 2


@pytest.mark.parametrize("name", ["", "no spaces", "emq", "a}b", 7])
def test_an_invalid_name_is_refused(name):
    for choose in (lambda: where.using(queue=name), lambda: where.handle(emq.mint("JOB"), queue=name)):
        with pytest.raises(emq.MalformedQueue):
            choose()


@pytest.mark.parametrize("limits", [{"limit": 1}, {"rate": (1, 60)}], ids=min)
def test_a_limited_task_refuses_every_queue_but_its_own(limits):
    task = emq.App().task(name="limited", **limits)(lambda: None)

    with pytest.raises(emq.MalformedArgument, match=f"its {min(limits)} holds only in queue default"):
        task.using(queue="urgent")
    assert task.using(queue="default").prepare().outgoing().options.lane == task.options.lane
