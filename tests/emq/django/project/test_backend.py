"""The backend against the contract of Django's Tasks framework. tests/emq/django/test_project.py runs this file."""

import json
import os
import sys
import time
from datetime import datetime, timedelta
from http import HTTPStatus

import pytest
import redis
from asgiref.sync import async_to_sync
from demo import tasks
from demo.framework import IMMEDIATE, InvalidTask, default_task_backend, exceptions, signals, task
from django.contrib.contenttypes.models import ContentType
from django.core import checks
from django.core.management import CommandError, call_command
from django.db import connection, transaction
from django.http import QueryDict
from django.template import Context, Engine
from django.utils import timezone
from django.utils.safestring import SafeString
from freezegun import freeze_time

import emq
from emq.app.options import TaskOptions
from emq.django import EmqBackend, options, report_progress
from emq.django.calls import as_sent, as_stored, to_json
from emq.django.project_workload import ProjectWorkload
from emq.django.schedules import schedules_of
from emq.errors import Died, MalformedArgument
from emq.integrations.django.connections import fresh_connections
from emq.limits import ARGUMENT_DEPTH
from emq.monitoring.journal import read_last_runs, read_tasks


@pytest.fixture
def producer(emq_server):
    with emq.sync.Producer(emq_server) as producer:
        yield producer


@pytest.fixture
def sent():
    """The signals sent so far, each with its result's status and the exception being handled."""
    names = {
        signals.task_enqueued: "enqueued",
        signals.task_started: "started",
        signals.task_finished: "finished",
    }
    sent = []

    def receive(signal, sender, task_result, **_):
        assert sender is EmqBackend
        sent.append((names[signal], task_result.status, sys.exc_info()[0]))

    for signal in names:
        signal.connect(receive)
    yield sent
    for signal in names:
        signal.disconnect(receive)


def finish(result, run_tasks):
    run_tasks()
    result.refresh()
    return result


def job_id(result):
    return result.id.split("-")[-2]


@pytest.mark.parametrize("add", [tasks.add, tasks.add_async], ids=["def", "async"])
def test_a_result_follows_its_task_from_ready_to_successful(add, run_tasks, sent):
    before = timezone.now() - timedelta(milliseconds=1)
    result = add.using(queue_name="bulk-mail").enqueue((1,), b=[2])

    assert (result.status, result.attempts, result.started_at) == ("READY", 0, None)
    assert (result.args, result.kwargs, result.backend) == ([[1]], {"b": [2]}, "default")
    assert add.get_result(result.id) == result
    assert len(result.id) < 64

    finish(result, run_tasks)

    assert (result.status, result.return_value, result.errors, result.attempts) == (
        "SUCCESSFUL",
        [1, 2],
        [],
        1,
    )
    assert before <= result.enqueued_at <= result.started_at <= result.finished_at <= timezone.now()
    assert result.last_attempted_at == result.started_at
    assert default_task_backend.get_result(result.id) == result
    assert sent == [
        ("enqueued", "READY", None),
        ("started", "RUNNING", None),
        ("finished", "SUCCESSFUL", None),
    ]


def test_the_async_methods_enqueue_and_refresh(run_tasks):
    result = async_to_sync(tasks.add_async.aenqueue)(1, 2)
    run_tasks()
    async_to_sync(result.arefresh)()

    assert (result.return_value, result.progress) == (3, {"step": 1})
    assert async_to_sync(tasks.add_async.aget_result)(result.id) == result


@pytest.mark.parametrize("fail", [tasks.fail, tasks.fail_async], ids=["def", "async"])
def test_a_task_fails_after_one_attempt_by_default(fail, run_tasks, sent):
    result = finish(fail.enqueue(), run_tasks)

    assert (result.status, result.attempts) == ("FAILED", 1)
    assert result.finished_at >= result.started_at
    assert [error.exception_class for error in result.errors] == [KeyError]
    assert 'raise KeyError("boom")' in result.errors[0].traceback
    assert sent[-1] == ("finished", "FAILED", KeyError)


def test_a_requeued_dead_letter_keeps_its_errors_and_progress(run_tasks, producer):
    result = finish(tasks.fail.enqueue(), run_tasks)
    producer.queue("default").call(lambda queue: queue.dead_letters.requeue(job_id(result)))
    result.refresh()

    assert (result.status, result.finished_at, result.progress) == ("READY", None, "halfway")
    assert (finish(result, run_tasks).attempts, len(result.errors)) == (2, 2)


def test_retries_record_each_error_and_finish_once(run_tasks, sent):
    result = finish(tasks.succeed_on.enqueue(3), run_tasks)

    assert (result.return_value, result.attempts) == ([result.id, "RUNNING", 2], 3)
    assert [error.traceback.splitlines()[-1] for error in result.errors] == [
        f"OSError: attempt {n}" for n in (1, 2)
    ]
    assert [name for name, *_ in sent] == ["enqueued", "started", "started", "started", "finished"]
    assert finish(tasks.succeed_on.enqueue(4), run_tasks).status == "FAILED"


@pytest.mark.parametrize(
    ("failing", "errors"),
    [(tasks.return_a_set, [TypeError]), (tasks.give_up, [emq.Dead]), (tasks.hang, [TimeoutError] * 2)],
    ids=["return value", "Dead", "timeout"],
)
def test_other_failures_are_reported_as_errors(failing, errors, run_tasks):
    result = finish(failing.enqueue(), run_tasks)

    assert (result.status, result.attempts) == ("FAILED", len(errors))
    assert [error.exception_class for error in result.errors] == errors


def test_a_job_that_dies_without_running_has_the_queues_reason(run_tasks, producer):
    async def dead_letter(queue):
        claim = await queue.claim()
        await queue.retry(claim.id, claim.token, delay_ms=0, max_attempts=1, error="its worker crashed")

    result = tasks.add.enqueue(1)
    producer.queue("default").call(dead_letter)
    result.refresh()

    assert (result.status, result.attempts) == ("FAILED", 0)
    assert [(error.exception_class, error.traceback) for error in result.errors] == [
        (Died, "its worker crashed")
    ]


def test_a_task_that_returns_after_its_timeout_does_not_signal_success(run_tasks, sent):
    assert finish(tasks.overrun.enqueue(), run_tasks).status == "FAILED"
    assert [signal for signal in sent if signal[0] == "finished"] == [("finished", "FAILED", TimeoutError)]


def test_a_receiver_sees_the_tests_transaction_after_a_timeout_and_its_task_runs(db, run_tasks):
    def receive(task_result, **_):
        if task_result.status == "FAILED":
            follow_ups.append(tasks.add.enqueue(ContentType.objects.filter(app_label="uncommitted").count()))

    follow_ups = []
    ContentType.objects.create(app_label="uncommitted", model="row")
    tasks.hang.enqueue()
    signals.task_finished.connect(receive)
    try:
        run_tasks()
    finally:
        signals.task_finished.disconnect(receive)

    assert [tasks.add.get_result(result.id).return_value for result in follow_ups] == [1]


def test_a_cancelled_task_never_runs_and_has_no_result(run_tasks, sent):
    result = tasks.add.using(queue_name="bulk-mail", priority=5).enqueue(1)

    tasks.add.get_result(result.id).cancel()
    result.cancel()
    run_tasks()

    assert sent == [("enqueued", "READY", None)]
    with pytest.raises(exceptions.TaskResultDoesNotExist):
        result.refresh()


@pytest.mark.parametrize(("ended", "error"), [(tasks.nightly, emq.Gone), (tasks.fail, emq.WrongState)])
def test_a_finished_task_cannot_be_cancelled(ended, error, run_tasks):
    result = finish(ended.enqueue(), run_tasks)

    with pytest.raises(error):
        result.cancel()

    assert ended.get_result(result.id).is_finished


def test_a_template_cannot_cancel_a_task(run_tasks):
    result = tasks.add.enqueue(1)

    Engine().from_string("{{ result.cancel }}").render(Context({"result": result}))

    assert finish(result, run_tasks).status == "SUCCESSFUL"


def test_postponing_uses_no_attempt(run_tasks):
    result = finish(tasks.postpone.enqueue(), run_tasks)

    assert (result.status, result.attempts, result.errors) == ("READY", 0, [])


def test_a_running_task_shows_its_latest_progress(run_tasks):
    assert finish(tasks.watch_self.enqueue(), run_tasks).return_value == ["RUNNING", 10_000, None]


def test_a_failing_receiver_does_not_fail_the_task(run_tasks):
    def receive(**_):
        raise RuntimeError

    signals.task_started.connect(receive)
    signals.task_finished.connect(receive)
    try:
        assert finish(tasks.add.enqueue(1), run_tasks).status == "SUCCESSFUL"
    finally:
        signals.task_started.disconnect(receive)
        signals.task_finished.disconnect(receive)


def test_a_full_server_does_not_fail_a_task(run_tasks, emq_server):
    result = tasks.add_async.enqueue(1)
    with redis.Redis.from_url(emq_server) as client:
        client.config_set("maxmemory", 1)
        try:
            run_tasks()
        finally:
            client.config_set("maxmemory", 0)
    result.refresh()

    assert (result.return_value, result.attempts) == (1, 1)


@pytest.mark.parametrize("use_tz", [True, False])
def test_a_deferred_task_waits_until_run_after(use_tz, run_tasks, settings):
    settings.USE_TZ = use_tz
    run_after = timezone.now() + timedelta(hours=2)
    result = tasks.add.using(run_after=run_after).enqueue(1)

    run_tasks(skip_delays=timedelta(minutes=90))
    assert tasks.add.get_result(result.id).status == "READY"
    run_tasks(skip_delays=timedelta(hours=1))
    result = tasks.add.get_result(result.id)
    assert (result.status, result.task.run_after) == ("SUCCESSFUL", run_after)
    assert result.enqueued_at < run_after


@pytest.mark.parametrize(
    "value",
    ["a", "é", "\ud83d\ude00", 2**64, 1.5, True, None, b"a", (1, 2), {1: 2}, HTTPStatus.OK, SafeString("a")],
    ids=ascii,
)
def test_arguments_and_return_values_are_what_json_makes_of_them(value):
    expected = json.loads(to_json(value))

    (positional,), _ = as_sent("task", [value], {})
    _, keywords = as_sent("task", [], {"a": value})

    for stored in (positional, keywords["a"], as_stored(value)):
        assert (type(stored), stored) == (type(expected), expected)


def test_a_form_with_a_repeated_field_is_refused_and_its_remedy_keeps_every_value():
    form = QueryDict("tag=hunter2&tag=b")

    for args, kwargs, name in (([form], {}, "1"), ([], {"a": {"forms": [form]}}, "'a'")):
        with pytest.raises(
            MalformedArgument, match=rf"argument {name} of .*dict\(form.lists\(\)\)"
        ) as refusal:
            tasks.add.enqueue(*args, **kwargs)
        assert "hunter2" not in str(refusal.value)
    assert tasks.add.enqueue(dict(form.lists())).args == [{"tag": ["hunter2", "b"]}]
    assert tasks.add.enqueue(QueryDict("tag=a")).args == [{"tag": "a"}]


def test_a_number_that_json_refuses_is_not_stored():
    with pytest.raises(ValueError, match="digits"):
        as_stored(10**5_000)


def test_nan_and_infinity_are_passed_and_returned(run_tasks):
    result = finish(tasks.add.enqueue(float("inf"), b=float("-inf")), run_tasks)

    assert (result.status, repr(result.return_value)) == ("SUCCESSFUL", "nan")


def test_an_argument_may_be_nested_only_up_to_the_limit(run_tasks):
    deepest, endless = json.loads("[" * ARGUMENT_DEPTH + "]" * ARGUMENT_DEPTH), []
    endless += [endless, endless]

    assert finish(tasks.add.enqueue(deepest, []), run_tasks).return_value == deepest
    for value in ((deepest,), {"a": deepest}, endless):
        with pytest.raises(MalformedArgument, match=r"argument 'b' of .* levels deep"):
            tasks.add.enqueue([], b=value)


@pytest.mark.parametrize("use_tz", [True, False])
def test_a_result_has_times_in_the_form_of_timezone_now(use_tz, run_tasks, settings):
    settings.USE_TZ, settings.TIME_ZONE = use_tz, "Asia/Tokyo"

    result = finish(tasks.add.enqueue(1), run_tasks)

    for moment in (result.enqueued_at, result.started_at, result.finished_at):
        assert abs(moment - timezone.now()) < timedelta(hours=1)


def test_unsupported_and_invalid_calls_enqueue_nothing(run_tasks, producer):
    for changes in [
        {"priority": 101},
        {"queue_name": "unlisted"},
        {"run_after": datetime(2030, 1, 1)},
        {"backend": "other", "queue_name": "q" * 33},
        {"backend": "other", "queue_name": "a b"},
    ]:
        with pytest.raises(InvalidTask):
            tasks.add.using(**changes)
    for args in [(), (1, 2, 3), (object(),), (b"\xff",)]:
        with pytest.raises((TypeError, ValueError)):
            tasks.add.enqueue(*args)
    for invalid in [{"attempts": 0}, {"timeout": "1"}, {"cron": "nightly"}, {"cron": 3}]:
        with pytest.raises(MalformedArgument):
            options(**invalid)(tasks.add)
    with pytest.raises(ValueError, match="progress"):
        report_progress("x" * 2**20)

    assert producer.queue("default").counts().pending == 0


def test_only_the_whole_id_finds_a_result(run_tasks, producer):
    result, cancelled, foreign = tasks.add.enqueue(1), tasks.add.enqueue(2), emq.mint("JOB")
    producer.queue("default").cancel(job_id(cancelled))
    producer.queue("default").enqueue(foreign, b"\xff")

    for id in [
        "",
        None,
        "é-é-é",
        job_id(result),
        result.id[:-15] + "x" * 15,
        cancelled.id,
        f"default-{foreign}-{'x' * 15}",
    ]:
        with pytest.raises(exceptions.TaskResultDoesNotExist):
            tasks.add.get_result(id)
    with pytest.raises(exceptions.TaskResultDoesNotExist):
        tasks.add.using(backend="other").get_result(result.id)
    with pytest.raises(exceptions.TaskResultMismatch):
        tasks.fail.get_result(result.id)


def test_an_enqueue_whose_reply_is_lost_creates_one_job(run_tasks, producer, monkeypatch):
    enqueue = emq.Queue.enqueue

    async def lose_reply(queue, *args):
        monkeypatch.undo()
        await enqueue(queue, *args)
        raise emq.Uncertain("the connection failed")

    monkeypatch.setattr(emq.Queue, "enqueue", lose_reply)
    result = tasks.add.enqueue(1)

    assert producer.queue("default").counts().pending == 1
    assert finish(result, run_tasks).return_value == 1


@pytest.mark.parametrize(
    ("path", "changes"),
    [
        ("this.s", {}),
        ("demo.tasks.report_progress", {}),
        ("demo.tasks.add", {"args": [1, 2, 3]}),
        ("demo.tasks.add", {"backend": "newer"}),
    ],
    ids=["import path", "plain function", "changed signature", "unknown backend"],
)
def test_a_job_that_this_worker_cannot_run_waits_uncharged_but_fails_in_run_tasks(
    path, changes, run_tasks, producer, sent
):
    call = {"backend": "default", "args": [1], "secret": "x" * 15, **changes}
    queue, id = producer.queue("default"), emq.mint("JOB")
    payload = json.dumps({"task": path, "arguments": {"call": call}})
    queue.enqueue(id, payload)

    queue.call(lambda queue: emq.Worker(queue, ProjectWorkload()).run(until_empty=True))
    assert (queue.status(id), sent) == ("scheduled", [])

    queue.enqueue(id := emq.mint("JOB"), payload)
    run_tasks()
    assert queue.status(id) == "dead"
    assert "this" not in sys.modules


def test_tasks_start_by_priority_and_then_in_order(run_tasks):
    results = [tasks.add.using(priority=priority).enqueue(1) for priority in (-100, 0, -1, 0, 100, 10)]
    results.append(tasks.urgent.enqueue())
    started = []

    def receive(task_result, **_):
        started.append((task_result.id, task_result.task.priority))

    signals.task_started.connect(receive)
    run_tasks()
    signals.task_started.disconnect(receive)

    expected = sorted(results, key=lambda result: -result.task.priority)
    assert started == [(result.id, result.task.priority) for result in expected]
    assert [default_task_backend.get_result(id).task.priority for id, _ in started] == [
        100,
        10,
        10,
        0,
        0,
        -1,
        -100,
    ]


def test_a_deferred_or_scheduled_task_keeps_its_priority(run_tasks, producer, monkeypatch):
    monkeypatch.setattr(
        tasks.urgent.func, "emq_options", TaskOptions("task", cron="0 4 * * *"), raising=False
    )
    queue = producer.queue("default")
    result = tasks.urgent.using(run_after=timezone.now() + timedelta(hours=1)).enqueue()
    Schedules(queue, "default").sync()

    lane = queue.call(
        lambda queue: queue.conn.command("HGET", f"emq:{{default}}:job:{job_id(result)}", "group")
    )
    assert [repeat.group for repeat in queue.repeats.browse()] == [lane.decode()] == [emq.group("PRI", 10)]


@pytest.mark.parametrize(
    ("source", "age_s", "runs"),
    [
        ("from demo.framework import task\n@task\ndef export(): return 7", 3_600, True),
        ("from demo.framework import task\n@task\ndef export(): return 7", 0, False),
        ("from demo.framework import task\n@task\ndef other(): ...\ndef export(): ...", 3_600, False),
    ],
    ids=["declared", "deployed later", "not a task"],
)
def test_a_worker_imports_a_module_only_if_it_declares_the_jobs_task(
    source, age_s, runs, run_tasks, producer, tmp_path, monkeypatch
):
    package = f"package_{emq.mint('JOB')}"
    (tmp_path / package).mkdir()
    (tmp_path / package / "__init__.py").touch()
    (file := tmp_path / package / "jobs.py").write_text(source)
    os.utime(file, (time.time() - age_s,) * 2)
    monkeypatch.syspath_prepend(tmp_path)
    queue, id = producer.queue("default"), emq.mint("JOB")
    queue.enqueue(
        id, json.dumps({"task": f"{package}.jobs.export", "arguments": {"call": {"backend": "default"}}})
    )

    run_tasks()

    assert (queue.status(id), package in sys.modules) == ("completed" if runs else "dead", runs)


@pytest.mark.parametrize("fail", [tasks.fail, tasks.fail_async], ids=["def", "async"])
def test_a_failure_is_logged_with_one_traceback(fail, run_tasks, caplog):
    finish(fail.enqueue(), run_tasks)

    assert caplog.text.count("Traceback") == 1
    from_django = [record for record in caplog.records if record.name.startswith("django")]
    assert from_django[-1].exc_info[0] is KeyError


def test_tasks_run_under_a_frozen_clock(run_tasks):
    with freeze_time("2025-03-01"):
        assert finish(tasks.succeed_on.enqueue(2), run_tasks).status == "SUCCESSFUL"


def test_tasks_see_the_tests_transaction_and_leave_it_open(db, run_tasks):
    ContentType.objects.create(app_label="uncommitted", model="row")
    results = [tasks.count_rows.enqueue(), tasks.count_rows_async.enqueue()]
    with fresh_connections():
        run_tasks()

    assert [result.task.get_result(result.id).return_value for result in results] == [1, 1]
    assert connection.in_atomic_block
    assert tasks.count_rows.call() == 1


def test_a_test_that_never_commits_sends_at_once_even_in_nested_blocks(db, run_tasks):
    with transaction.atomic(), transaction.atomic():
        result = tasks.add.enqueue(1)

    assert finish(result, run_tasks).status == "SUCCESSFUL"


def test_run_tasks_also_runs_follow_ups_in_other_queues(run_tasks):
    follow_up = finish(tasks.enqueue_follow_up.enqueue(), run_tasks).return_value

    assert tasks.add.get_result(follow_up).return_value == 2


def double(number):
    report_progress(50)
    return 2 * number


def test_options_and_progress_work_with_another_backend(run_tasks, settings, monkeypatch):
    settings.TASKS = {**settings.TASKS, "immediate": {"BACKEND": IMMEDIATE}}
    declared = task(options(attempts=2)(double), backend="immediate")
    monkeypatch.setitem(globals(), "declared", declared)

    assert declared.enqueue(2).return_value == 4
    assert finish(declared.using(backend="default").enqueue(3), run_tasks).return_value == 6


NIGHTLY = "django:default:demo.tasks.nightly"


class Schedules:
    """The schedules that a worker declares if it starts now."""

    def __init__(self, queue, alias):
        async def build(queue):
            return schedules_of(queue, alias)

        self.queue, self.declarations = queue, queue.call(build)

    def sync(self):
        self.queue.call(lambda _: self.declarations.sync())


def crons(queue):
    return {repeat.name: repeat.cron for repeat in queue.repeats.browse()}


def expire_declarations(queue):
    """Simulate that the workers which declared the schedules have been gone for a while."""
    for key in queue.call(lambda queue: queue.conn.command("KEYS", "*:declared:*")):
        assert queue.call(lambda queue, key=key: queue.conn.command("PTTL", key)) > 0
        queue.call(lambda queue, key=key: queue.conn.command("DEL", key))


def test_schedules_follow_the_declarations(run_tasks, producer):
    queue = producer.queue("bulk-mail")
    for name in ("django:default:demo.tasks.deleted", "django:other:demo.tasks.kept", "mine"):
        queue.repeats.cron(name, "0 0 1 1 *", "")

    Schedules(queue, "default").sync()

    repeats = {repeat.name: repeat for repeat in queue.repeats.browse()}
    nightly = repeats.pop(NIGHTLY)
    assert set(repeats) == {"django:other:demo.tasks.kept", "mine"}
    assert nightly.cron == "0 3 * * * Asia/Tokyo"
    queue.enqueue(emq.mint("JOB"), nightly.payload)
    run_tasks()
    assert queue.counts().completed == 1


def test_a_schedule_gets_its_last_run_from_a_job_that_another_worker_fired(producer):
    async def work(queue):
        handler = ProjectWorkload()
        handler.declarations = lambda queue: schedules_of(queue, "default")
        await emq.Worker(queue, handler).run(until_empty=True)
        return await read_last_runs(queue, [NIGHTLY]), await read_tasks(queue)

    queue = producer.queue("bulk-mail")
    Schedules(queue, "default").sync()
    id = queue.repeats.run(NIGHTLY)

    last_runs, (task,) = queue.call(work)

    assert (last_runs[NIGHTLY].id, task.name, task.total.runs) == (id, "demo.tasks.nightly", 1)


def test_a_schedule_lasts_while_any_worker_declares_it(producer, monkeypatch, caplog):
    caplog.set_level("INFO", "emq.repeats")
    queue = producer.queue("bulk-mail")
    new = Schedules(queue, "default")
    monkeypatch.setattr(tasks.nightly.func, "emq_options", TaskOptions("task"))
    old = Schedules(queue, "default")

    new.sync()
    registered = [(repeat.name, repeat.next_ms) for repeat in queue.repeats.browse()]
    for worker in (old, new, old):
        worker.sync()
        assert [(repeat.name, repeat.next_ms) for repeat in queue.repeats.browse()] == registered != []

    expire_declarations(queue)
    old.sync()
    assert crons(queue) == {}
    new.sync()
    assert list(crons(queue)) == [NIGHTLY]
    assert [(record.event_key, NIGHTLY in record.getMessage()) for record in caplog.records] == [
        (f"emq.django.schedule_{change}", True) for change in ("registered", "cancelled", "registered")
    ]


def test_a_changed_schedule_follows_the_last_worker_to_start_while_it_runs(producer, monkeypatch):
    queue = producer.queue("bulk-mail")
    new = Schedules(queue, "default")
    monkeypatch.setattr(tasks.nightly.func, "emq_options", TaskOptions("task", cron="0 4 * * *"))
    old = Schedules(queue, "default")

    for worker in (new, old, new):
        worker.sync()
    assert crons(queue) == {NIGHTLY: "0 4 * * * Asia/Tokyo"}

    expire_declarations(queue)
    new.sync()
    assert crons(queue) == {NIGHTLY: "0 3 * * * Asia/Tokyo"}


@pytest.mark.parametrize(
    ("words", "processes"), [([], 1), (["--processes", "2"], 2), (["--until-empty"], None)]
)
def test_the_command_is_supervised_by_default(words, processes, run_tasks, monkeypatch):
    started = []
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "demo.settings")
    monkeypatch.setattr("emq.cli.work.run_process", lambda config: started.append(None))
    monkeypatch.setattr("emq.cli.work._supervise", lambda config, size: (started.append(size), False))

    call_command("emq_worker", *words)

    assert started == [processes]


def test_system_checks_report_invalid_settings(settings):
    assert checks.run_checks() == []

    invalid = {"URL": "http://x", "RESULT_TTL": "1d", "TTL": 1}
    settings.TASKS = {"default": {"BACKEND": "emq.django.EmqBackend", "QUEUES": ["a b"], "OPTIONS": invalid}}

    assert [message.id for message in checks.run_checks()] == [
        f"emq.{id}" for id in ("E001", "E002", "E003", "E004")
    ]


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        (["unlisted"], "must be one of bulk-mail, default"),
        (["--backend", "missing"], "missing"),
        (["--concurrency", "0"], "--concurrency"),
        (["--backoff", "soon"], "--backoff"),
    ],
)
def test_the_command_rejects_invalid_arguments(words, problem, run_tasks):
    with pytest.raises(CommandError, match=problem):
        call_command("emq_worker", *words)
