"""A worker says what it runs, and warns of the mistakes that would otherwise be silent."""

from __future__ import annotations

import contextlib
import importlib
import re
import runpy
import sys
import textwrap
from datetime import timedelta

import pytest

import emq
from emq.app import handles
from emq.cli.runner.config import Config
from emq.console.pages.parts import preview
from emq.monitoring.metrics import of_worker
from emq.queue import repeats
from emq.testing import run_until_empty
from tests.support.log_events import records
from tests.support.requirements import require_cron_seconds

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
        (emq.Again(1_800), 1),
        (emq.Later(86_400), 1),
        (emq.Later(86_401), 0),
        (emq.Later(60_000), 0),
        (emq.Again(timedelta(milliseconds=1_800)), 0),
        (emq.exponential(1_000, 3_600), 1),
        (emq.exponential(1_000, 60_000), 0),
        (lambda attempt: 1_800, 1),
        (lambda attempt: 1.5, 1),
        (lambda attempt: 2_000 * attempt, 0),
        (lambda attempt: timedelta(milliseconds=1_800), 0),
        (lambda attempt: min(emq.doubling(timedelta(seconds=1.8), 9_000)(attempt), 5_000), 0),
        (emq.full_jitter(lambda attempt: 1_800), 1),
        (emq.full_jitter(lambda attempt: 2_000, dice=lambda: 0.9), 0),
        (emq.exponential(timedelta(milliseconds=2), timedelta(milliseconds=3)), 0),
        (0.002, 0),
    ],
    ids=lambda value: re.sub(r"<function.*>", "function", repr(value)),
)
def test_a_plain_number_that_looks_like_seconds_is_reported_once(emq_worker, caplog, queue, delay, warnings):
    app, is_outcome = emq.App(), isinstance(delay, Exception)

    @app.task(name=queue, backoff=None if is_outcome else delay)
    def poll(job: emq.SyncJob) -> None:
        if job.token < 3:
            raise delay if is_outcome else emq.Again

    poll.enqueue()

    assert emq_worker(app, skip_delays=True).completed == 1
    assert len(records(caplog, "emq.tasks.delay_in_ms")) == warnings


@pytest.mark.parametrize(("delay", "warnings"), [(1_800, 1), (2_000, 0), (timedelta(seconds=1.8), 0)])
@pytest.mark.parametrize("place", ["raised", "returned", "batch", "backoff", "fixed", "repeat"])
async def test_a_raw_handler_and_a_repeat_get_the_same_warning(jobs, caplog, place, delay, warnings):
    async def handle(job):
        if place == "raised":
            raise emq.Later(delay)
        return emq.Again(delay if place == "returned" else None)

    async def handle_all(given):
        return {job.id: emq.Again(delay) for job in given}

    backoff = {"backoff": lambda attempt: delay, "fixed": emq.fixed(delay)}.get(place, timedelta(seconds=1.8))
    for name in ("first", "second"):
        await jobs.enqueue(emq.mint("JOB"), name)
        await jobs.repeats.every(name, delay if place == "repeat" else timedelta(hours=1), "")
    handler = {"batch": handle_all} if place == "batch" else {"handler": handle}
    await run_until_empty(jobs, **handler, options=emq.WorkerOptions(backoff=backoff))

    assert len(records(caplog, "emq.tasks.delay_in_ms")) == warnings


async def test_the_durations_that_emq_has_converted_or_computed_are_not_reported(jobs, caplog):
    app = emq.App(jobs.conn.url)
    app.task(queue=jobs.name, name=jobs.name, every=80.5)(lambda: None)
    await jobs.enqueue(*app.task(queue=jobs.name, process=True)(postpone).job())
    flags = Config(*[None] * 7, 30_000, None, 1_000, 2, (1_500, 2_500), (), None, None, None, False)
    jittered = emq.exponential(timedelta(seconds=1.8), 60_000, dice=lambda: 1.0)

    @app.task(queue=jobs.name, name=f"{jobs.name}.failing")
    def fail(own_delay: bool) -> None:
        raise emq.Again(jittered(1) if own_delay else None)

    await jobs.enqueue_many([fail.job(True), fail.job(False)])
    await emq.Worker(jobs, emq.tasks(app), options=flags.options()).run(until_empty=True)

    assert len(await jobs.repeats.browse()) == 1
    assert not records(caplog, "emq.tasks.delay_in_ms")


def postpone() -> None:
    raise emq.Later(timedelta(seconds=80.5))


SHARED = """
import emq

app = emq.App()

def logged(function):
    def wrapper(user: int):
        return function(user)
    return wrapper

def make_task(text):
    @app.task
    def send(user: int):
        return text
    return send
"""


@pytest.fixture
def load(tmp_path, monkeypatch):
    """Write a module that has the names of ``SHARED``, and import it."""

    def load(name: str, source: str):
        (tmp_path / f"{name}.py").write_text("from shared_app import *\n" + textwrap.dedent(source))
        importlib.invalidate_caches()
        return importlib.import_module(name)

    (tmp_path / "shared_app.py").write_text(SHARED)
    monkeypatch.syspath_prepend(tmp_path)
    yield load
    for name in ("shared_app", "first_tasks", "second_tasks"):
        sys.modules.pop(name, None)


DEFINITIONS = {
    "decorator": "@app.task\n@logged\ndef {name}(user): ...\n",
    "factory": "{name} = make_task('{name}')\n",
    "lambda": "{name} = logged(app.task(lambda user: '{name}'))\n",
    "copied function": "@app.task\ndef send(user): return '{name}'\n",
}


@pytest.mark.parametrize("form", DEFINITIONS)
def test_a_task_that_takes_another_s_name_is_reported_once(load, caplog, form):
    load("first_tasks", "".join(DEFINITIONS[form].format(name=name) for name in ("welcome", "delete", "ban")))

    (warning,) = records(caplog, "emq.tasks.name_repeated")
    assert "functools.wraps" in warning.getMessage()


@pytest.mark.parametrize("form", ["decorator", "factory"])
def test_a_name_that_two_modules_get_from_one_helper_is_reported(load, caplog, form):
    for name in ("first_tasks", "second_tasks"):
        load(name, DEFINITIONS[form].format(name=name))

    assert len(records(caplog, "emq.tasks.name_repeated")) == 1


@pytest.mark.parametrize("form", DEFINITIONS)
def test_a_module_that_is_imported_again_replaces_its_task_in_silence(load, caplog, form):
    module = load("first_tasks", DEFINITIONS[form].format(name="welcome"))
    (first,) = module.app.tasks.values()

    importlib.reload(module)
    del sys.modules["first_tasks"]
    (last,) = importlib.import_module("first_tasks").app.tasks.values()
    module.app.task(name=last.name, attempts=2)(last)

    assert last is not first
    assert not records(caplog, "emq.tasks.name_repeated")


@pytest.mark.parametrize("form", DEFINITIONS)
@pytest.mark.parametrize("run_name", ["__main__", "__mp_main__"])
def test_a_script_that_is_also_imported_replaces_its_task_in_silence(load, caplog, tmp_path, form, run_name):
    # `uvicorn.run("main:web")` imports the script that calls it.
    source = "from shared_app import *\n" + DEFINITIONS[form].format(name="welcome") + "import first_tasks\n"
    (tmp_path / "first_tasks.py").write_text(source)

    script = runpy.run_path(f"{tmp_path}/./first_tasks.py", run_name=run_name)

    assert len(script["app"].tasks) == 1
    assert not records(caplog, "emq.tasks.name_repeated")


def test_another_function_or_another_file_cannot_take_a_task_s_name(load):
    first = load("first_tasks", "@app.task\ndef send(): ...\ndef post(): ...\n")

    with pytest.raises(emq.errors.MalformedArgument, match="rename one"):
        first.app.task(name="send")(first.post)
    with pytest.raises(emq.errors.MalformedArgument, match="rename one"):
        load("second_tasks", "@app.task\ndef send(): ...\n")


@pytest.mark.parametrize(
    ("expression", "warnings"),
    [
        ("*/90 * * * *", 1),
        ("0,5/61 * * * *", 1),
        ("0 */25 * * *", 1),
        ("0 0 */32 * *", 1),
        ("0 0 1 */13 *", 1),
        ("0 0 * * */8", 1),
        ("*/90 * * * * *", 1),
        ("0 0 */36 * * *", 1),
        ("*/60 */24 */31 */12 */7", 0),
        ("*/60 */60 */24 */31 */12 */7", 0),
        ("0-30/15,45 9 * * MON-FRI", 0),
    ],
)
async def test_a_cron_step_beyond_its_field_is_reported_once(jobs, caplog, expression, warnings):
    if len(expression.split()) == 6:
        require_cron_seconds()
    for declares_task in (True, False):
        repeats._warn_of_long_step.cache_clear()
        caplog.clear()
        if declares_task:
            emq.App().task(name="sync", cron=expression)(lambda: None)
            assert len(records(caplog, "emq.repeats.step_too_long")) == warnings
        await jobs.repeats.cron("sync", expression, "")
        logged = records(caplog, "emq.repeats.step_too_long")
        assert ["every=" in record.getMessage() for record in logged] == [True] * warnings


@pytest.mark.parametrize(
    ("inner", "outer", "lost"),
    [
        ({"cron": "0 9 * * *"}, {"cron": "0 17 * * *"}, "cron"),
        ({"cron": "0 9 * * *"}, {"cron": "0 9 * * *", "tz": "Asia/Tokyo"}, "tz"),
        ({"every": 60}, {}, "every"),
        ({"attempts": 3}, {"every": 60}, "attempts"),
        ({"every": 60}, {"every": 60, "queue": "other"}, "queue"),
        ({"every": 60, "backoff": 5}, {"every": 60, "backoff": 5, "attempts": 3}, None),
    ],
)
def test_a_second_decorator_that_discards_options_is_reported(caplog, inner, outer, lost):
    app = emq.App()

    @app.task(**outer)
    @app.task(**inner)
    def digest(): ...

    messages = [record.getMessage() for record in records(caplog, "emq.tasks.name_repeated")]
    assert [f"({lost})" in message and "name=" in message for message in messages] == [True] * bool(lost)


def test_stacked_decorators_with_their_own_names_give_two_schedules(caplog):
    app = emq.App()

    @app.task(name="evening", cron="0 17 * * *")
    @app.task(cron="0 9 * * *")
    def digest(): ...

    assert {name: task.options.cron for name, task in app.tasks.items()} == {
        "digest": "0 9 * * *",
        "evening": "0 17 * * *",
    }
    assert not records(caplog, "emq.tasks.name_repeated")


def test_a_second_django_options_decorator_that_discards_a_schedule_is_reported(caplog):
    from emq.django import options

    @options(cron="0 9 * * *")
    def digest(): ...

    options(cron="0 9 * * *", attempts=2)(digest)
    assert not records(caplog, "emq.django.options_repeated")
    options(cron="0 17 * * *")(digest)
    (warning,) = records(caplog, "emq.django.options_repeated")
    assert "(attempts, cron)" in warning.getMessage()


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
    payload = emq.App().task(name="<send>")(lambda to: None).payload("Ada").encode()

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
