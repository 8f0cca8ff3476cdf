"""A definition that would run another function, or lose an option or a decorator, is refused."""

from __future__ import annotations

import importlib
import runpy
import sys
import textwrap
from datetime import timedelta

import pytest

import emq
from emq.django import options

SHARED = """
import contextlib
import functools
from datetime import timedelta
from unittest import mock

import click

import emq

app = emq.App()

def logged(function):
    def wrapper(user: int):
        return function(user)
    return wrapper

def locked(function):
    @functools.wraps(function)
    def wrapper():
        return function()
    return wrapper

def bare(function):
    return lambda: function()

def relabelled(task):
    return functools.wraps(task.function)(lambda: task())

def repeating(function):
    task = app.task(every=60)(functools.wraps(function)(lambda: task.enqueue()))
    return task

class Locked:
    def __init__(self, function):
        self.function = function
    def __call__(self):
        return self.function()

@contextlib.contextmanager
def lock():
    yield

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
def test_a_task_cannot_take_another_s_name(load, form):
    source = "".join(DEFINITIONS[form].format(name=name) for name in ("welcome", "delete"))

    with pytest.raises(emq.MalformedArgument, match=r"name=.*functools\.wraps"):
        load("first_tasks", source)


@pytest.mark.parametrize("form", ["decorator", "factory"])
def test_two_modules_cannot_get_one_name_from_one_helper(load, form):
    first = load("first_tasks", DEFINITIONS[form].format(name="welcome"))

    for _ in range(2):  # a refused definition must not be remembered
        with pytest.raises(emq.MalformedArgument, match="name="):
            load("second_tasks", DEFINITIONS[form].format(name="delete"))
    assert [*first.app.tasks.values()] == [first.welcome]


def test_wraps_or_a_name_keeps_the_tasks_of_one_helper_apart(load):
    source = "@app.task\n@locked\ndef {0}(): ...\n@app.task(name='{0}.user')\n@logged\ndef _(user): ...\n"

    module = load("first_tasks", source.format("welcome") + source.format("delete"))

    assert sorted(module.app.tasks) == ["delete", "delete.user", "welcome", "welcome.user"]


def test_a_notebook_s_cell_can_run_again_but_a_factory_cannot():
    notebook = {"__name__": "__main__"}

    def run_cell(source: str) -> None:
        exec(source, notebook)  # noqa: S102 - a notebook runs each cell in this way

    run_cell(SHARED)
    for text in ("draft", "final"):
        run_cell(f"@app.task\ndef greet(): return {text!r}")
    run_cell("make_task('welcome')")

    assert notebook["app"].tasks["greet"]() == "final"
    with pytest.raises(emq.MalformedArgument, match="name="):
        run_cell("make_task('delete')")


@pytest.mark.parametrize("form", DEFINITIONS)
def test_a_module_that_is_imported_again_replaces_its_task(load, form):
    module = load("first_tasks", DEFINITIONS[form].format(name="welcome"))
    (first,) = module.app.tasks.values()

    importlib.reload(module)
    del sys.modules["first_tasks"]
    (last,) = importlib.import_module("first_tasks").app.tasks.values()
    module.app.task(name=last.name, attempts=2)(last)

    assert last is not first


@pytest.mark.parametrize("form", DEFINITIONS)
@pytest.mark.parametrize("run_name", ["__main__", "__mp_main__"])
def test_a_script_that_is_also_imported_replaces_its_task(load, tmp_path, form, run_name):
    # `uvicorn.run("main:web")` imports the script that calls it.
    source = "from shared_app import *\n" + DEFINITIONS[form].format(name="welcome") + "import first_tasks\n"
    (tmp_path / "first_tasks.py").write_text(source)

    script = runpy.run_path(f"{tmp_path}/./first_tasks.py", run_name=run_name)

    assert len(script["app"].tasks) == 1


def test_another_function_or_another_file_cannot_take_a_task_s_name(load):
    first = load("first_tasks", "@app.task\ndef send(): ...\ndef post(): ...\n")

    with pytest.raises(emq.errors.MalformedArgument, match="rename one"):
        first.app.task(name="send")(first.post)
    with pytest.raises(emq.errors.MalformedArgument, match="rename one"):
        load("second_tasks", "@app.task\ndef send(): ...\n")


@pytest.mark.parametrize(
    ("inner", "outer", "lost"),
    [
        ({"cron": "0 9 * * *"}, {"cron": "0 17 * * *"}, "cron"),
        ({"cron": "0 9 * * *"}, {"cron": "0 9 * * *", "tz": "Asia/Tokyo"}, "tz"),
        ({"every": 60}, {}, "every"),
        ({"attempts": 3}, {"every": 60}, "attempts"),
        ({"every": 60}, {"every": 60, "queue": "other"}, "queue"),
        ({"backoff": 5}, {"backoff": 6}, "backoff"),
    ],
)
def test_a_second_decorator_cannot_discard_options(inner, outer, lost):
    app = emq.App()
    digest = app.task(name="digest", **inner)(lambda: None)

    with pytest.raises(emq.MalformedArgument, match=rf"\({lost}\).*name="):
        app.task(name="digest", **outer)(digest)
    assert app.tasks["digest"] is digest


@pytest.mark.parametrize("backoff", [5, lambda attempt: timedelta(seconds=attempt)])
def test_a_second_decorator_may_repeat_the_options_and_add_more(backoff):
    app = emq.App()

    @app.task(every=60, backoff=backoff, attempts=3)
    @app.task(every=60, backoff=backoff)
    def digest(): ...

    assert app.tasks["digest"].attempts == 3


def test_stacked_decorators_with_their_own_names_give_two_schedules():
    app = emq.App()

    @app.task(name="evening", cron="0 17 * * *")
    @app.task(cron="0 9 * * *")
    def digest(): ...

    assert {name: task.options.cron for name, task in app.tasks.items()} == {
        "digest": "0 9 * * *",
        "evening": "0 17 * * *",
    }


def test_a_second_django_options_decorator_cannot_discard_options():
    @options(cron="0 9 * * *", attempts=2)
    @options(cron="0 9 * * *")
    def digest(): ...

    with pytest.raises(emq.MalformedArgument, match=r"\(attempts, cron\).*second task"):
        options(cron="0 17 * * *")(digest)
    assert digest.emq_options.cron == "0 9 * * *"


@pytest.mark.parametrize("option", ["process", "strict", "finish", "overlap"])
def test_a_boolean_option_must_be_true_or_false(option):
    for value in ("False", "", 1, None):
        with pytest.raises(emq.MalformedArgument, match=f"{option} must be True or False"):
            emq.App().task(every=60, **{option: value})(lambda: None)
    for value in (True, False):
        assert getattr(emq.App().task(every=60, **{option: value})(lambda: None).options, option) is value


async def test_the_boolean_options_of_workers_repeats_and_lanes_must_be_true_or_false(jobs):
    with pytest.raises(emq.MalformedArgument, match="events must be True or False"):
        emq.WorkerOptions(events="False")
    with pytest.raises(emq.MalformedArgument, match="overlap must be True or False"):
        await jobs.repeats.every("sync", timedelta(hours=1), "", overlap="False")
    with pytest.raises(emq.MalformedArgument, match="overlap must be True or False"):
        await jobs.repeats.cron("sync", "0 9 * * *", "", overlap="False")
    with pytest.raises(emq.MalformedArgument, match="ordered must be True or False"):
        await jobs.lanes.limit(emq.group("USR", 7), 1, ordered="False")


SCHEDULED = "@app.task(cron='0 9 * * *')"


def decorated(*decorators: str) -> str:
    return "\n".join([*decorators, "def digest(): ...\n"])


@pytest.mark.parametrize(
    "decorators",
    [
        ["@locked", SCHEDULED],
        ["@locked", "@app.task(name='sync', every=60)"],
        ["@bare", SCHEDULED],
        ["@relabelled", SCHEDULED],
        ["@bare", "@Locked", "@locked", SCHEDULED],
        ["@lock()", SCHEDULED],
        ["@functools.partial", SCHEDULED],
        ["@locked", SCHEDULED, "@locked"],
        ["@locked", "@app.task(name='manual')", SCHEDULED],
        ["@app.task(name='manual')", "@locked", SCHEDULED],
    ],
    ids=" ".join,
)
def test_a_worker_refuses_a_schedule_that_would_skip_a_decorator(load, decorators):
    module = load("first_tasks", decorated(*decorators))

    with pytest.raises(emq.MalformedArgument, match="swap the two"):
        emq.tasks(module.app)


@pytest.mark.parametrize(
    "source",
    [
        decorated(SCHEDULED, "@locked"),
        decorated(SCHEDULED, "@bare"),
        decorated("@locked", "@app.task"),
        decorated("@app.task(name='evening', cron='0 17 * * *')", SCHEDULED, "@locked"),
        decorated("@app.task(name='evening', cron='0 17 * * *')", "@locked", "@app.task"),
        decorated("@repeating"),
        decorated("@(lambda task: task.function)", "@repeating"),
        decorated("@repeating") + "digest = locked(digest.function)",
        decorated("@(lambda task: task)", SCHEDULED),
        decorated("@click.command(name='digest')", SCHEDULED),
        decorated(SCHEDULED) + "digest = mock.Mock(wraps=digest)",
        decorated(SCHEDULED) + "by_hand = locked(digest)",
        decorated(SCHEDULED) + "del digest",
        decorated(SCHEDULED) + decorated("@locked", "@app.task(name='another')"),
        decorated("@locked") + f"nightly = {SCHEDULED[1:]}(locked(digest))",
        "class Reports:\n" + textwrap.indent(decorated("@staticmethod", SCHEDULED), "    "),
    ],
)
def test_a_worker_accepts_a_schedule_that_skips_nothing(load, source):
    assert emq.tasks(load("first_tasks", source).app).queues == ["default"]
