"""An `emq.App` under a Django project's tests. tests/emq/django/test_project.py runs this file."""

import os
from datetime import timedelta

import pytest
import redis
from demo import tasks
from demo.jobs import app, count_rows, double, engine, hand_over
from django.contrib.contenttypes.models import ContentType
from django.db import transaction
from django.test import TestCase
from django.test.utils import setup_test_environment, teardown_test_environment
from django.utils import timezone

import emq
from emq.django import RunTasksMixin
from emq.django.framework import task_backends
from emq.django.under_test import private_url


def test_emq_worker_runs_the_apps_jobs(emq_worker):
    handle = double.enqueue(2)

    assert (emq_worker(app).completed, handle.result(60)) == (1, 4)


def test_test_url_selects_the_apps_server_too(settings):
    url = private_url().replace("db=0", "db=3")
    settings.TASKS = {"default": {"BACKEND": "emq.django.EmqBackend", "OPTIONS": {"TEST_URL": url}}}

    handle = double.enqueue(2)

    with redis.Redis.from_url(url) as server:
        assert (url != private_url(), server.exists(f"emq:{{default}}:job:{handle.id}")) == (True, 1)


@pytest.mark.emq_real_server
def test_the_app_uses_its_own_server_outside_tests():
    teardown_test_environment()
    try:
        assert double.queue.call(connected_url) == os.environ["REDIS_URL"]
    finally:
        setup_test_environment()

    assert double.queue.call(connected_url) == private_url()


@pytest.mark.emq_real_server
def test_a_marked_test_reaches_the_real_server_only_through_its_own_connections():
    with emq.sync.Producer(os.environ["REDIS_URL"]) as producer:
        assert producer.queue("default").call(connected_url) == os.environ["REDIS_URL"]

    assert double.queue.call(connected_url) == private_url()
    assert task_backends["default"].active_url == private_url()


async def connected_url(queue):
    return queue.conn.url


def test_run_tasks_leaves_an_apps_jobs_waiting_until_it_is_given_the_app(run_tasks):
    handles = [double.enqueue(1), double.using(priority=5).enqueue(2)]
    result = tasks.add.enqueue(1, 2)

    run_tasks()
    run_tasks()

    assert [handle.status() for handle in handles] == ["pending", "pending"]
    assert tasks.add.get_result(result.id).return_value == 3

    run_tasks(app)

    assert [handle.result(60) for handle in handles] == [2, 4]


def test_run_tasks_leaves_a_job_pending_behind_a_long_rate_limit(run_tasks):
    double.queue.admin.rate(2, per_ms=timedelta(hours=1))
    results = [tasks.add.enqueue(number) for number in range(3)]

    run_tasks()

    statuses = [tasks.add.get_result(result.id).status for result in results]
    assert statuses == ["SUCCESSFUL", "SUCCESSFUL", "READY"]


def test_a_waiting_job_keeps_its_only_attempt_however_long_the_tasks_take(run_tasks):
    handle = double.enqueue(1)
    tasks.age_leases.enqueue()

    run_tasks()
    run_tasks(app)

    assert handle.result(60) == 2


def test_run_tasks_leaves_the_jobs_of_another_app(run_tasks):
    stub = emq.App().task(name="elsewhere")(lambda: None)
    handle = stub.enqueue()

    run_tasks(app)

    assert handle.status() == "pending"


def test_run_tasks_follows_chosen_queues_and_the_apps_outbox(run_tasks):
    with engine.begin() as connection:
        handles = [double.using(queue="large").enqueue(1), double.using(transaction=connection).enqueue(2)]

    run_tasks(app)

    assert [handle.result(60) for handle in handles] == [2, 4]


def test_run_tasks_runs_the_job_that_a_django_task_enqueues_in_its_only_queue(run_tasks, settings):
    settings.TASKS = {"default": {"BACKEND": "emq.django.EmqBackend"}}
    result = tasks.enqueue_app_job.enqueue()

    run_tasks(app)

    result.refresh()
    assert double.handle(result.return_value).status() == "completed"


def test_run_tasks_needs_no_backend_for_an_app(run_tasks, settings):
    settings.TASKS = {}
    handle = double.enqueue(1)

    run_tasks(app)

    assert handle.result(60) == 2
    with pytest.raises(emq.errors.MalformedArgument):
        run_tasks(double)


def test_skip_delays_has_one_clock_for_the_queues_of_both_kinds_of_task(run_tasks):
    def add_in(days, queue):
        return tasks.add.using(queue_name=queue, run_after=timezone.now() + timedelta(days=days)).enqueue(1)

    results = [add_in(1, "default"), add_in(2, "bulk-mail"), add_in(4, "default"), add_in(6, "bulk-mail")]
    early, late = (double.using(queue="other", delay=timedelta(days=days)).enqueue(1) for days in (3, 7))

    run_tasks(app, skip_delays=timedelta(days=5))

    *started, not_started = [tasks.add.get_result(result.id).started_at for result in results]
    assert (started, not_started) == (sorted(started), None)
    assert (early.status(), late.status()) == ("completed", "scheduled")


@pytest.mark.parametrize(
    "in_test_case",
    [
        pytest.param(True, marks=pytest.mark.django_db),
        pytest.param(False, marks=pytest.mark.django_db(transaction=True)),
    ],
)
@pytest.mark.parametrize(
    "enqueue",
    [
        lambda: double.enqueue(1),
        lambda: double.using(delay=timedelta(seconds=5)).enqueue(1),
        lambda: double.prepare(1).after(double.prepare(2)).enqueue(),
        lambda: app.enqueue_many([double.prepare(1)]),
        lambda: app.buffer().__enter__().add(double.prepare(1)),
    ],
    ids=["call", "options", "flow", "batch", "buffer"],
)
def test_an_apps_call_is_refused_inside_atomic(emq_worker, in_test_case, enqueue):
    assert transaction.get_connection().in_atomic_block == in_test_case

    with (
        transaction.atomic(),
        pytest.raises(transaction.TransactionManagementError, match=r"double.*on_commit"),
    ):
        enqueue()

    assert emq_worker(app, skip_delays=True).completed == 0


def test_an_apps_call_can_wait_for_the_commit_or_use_its_own_outbox(transactional_db, emq_worker):
    with transaction.atomic(), engine.begin() as connection:
        transaction.on_commit(double.prepare(1).enqueue)
        double.using(transaction=connection).enqueue(2)

    assert emq_worker(app).completed == 2


class AppTests(RunTasksMixin, TestCase):
    def test_an_apps_task_sees_the_tests_transaction_and_its_lifespan(self):
        ContentType.objects.create(app_label="uncommitted", model="row")
        handle = count_rows.enqueue()

        self.run_tasks(app)

        assert handle.result(60) == (1, "state")

    def test_both_kinds_of_task_share_one_skipped_duration(self):
        handle, too_late = hand_over.enqueue(), double.using(delay=timedelta(minutes=90)).enqueue(1)

        self.run_tasks(app, skip_delays=timedelta(hours=1))

        assert tasks.add.get_result(handle.result(60)).return_value == 3
        assert too_late.status() == "scheduled"
