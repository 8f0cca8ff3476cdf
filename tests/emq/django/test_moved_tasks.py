"""The waiting jobs of a task that has moved still run, if it keeps its name or its old module imports it."""

from __future__ import annotations

import importlib
import json
import os
import sys

import pytest
from asgiref.sync import sync_to_async

import emq
from emq.testing import run_until_empty
from tests.emq.django.in_process import django_handler, django_project

TASK = """
from tests.emq.django.project.demo.framework import task

@task
def {}(): return "sent"
"""
OWN_CLASS = "\nimport sys\nsys.modules[__name__].__class__ = type('Module', (type(sys),), {})"
TRAP = "\nraise SystemExit('a job has made the worker import this module')"


@pytest.fixture
def deploy(tmp_path, monkeypatch, emq_conn):
    """Return a function that replaces the project's code, and forgets what this process has imported of it."""

    def forget() -> None:
        for name in [name for name in sys.modules if name.partition(".")[0] == "moving"]:
            del sys.modules[name]
        declarations._declared.clear()
        declarations._path_by_name.clear()
        declarations._import_task.cache_clear()

    def deploy(files: dict[str, str]) -> None:
        forget()
        for name, source in {"__init__": "", **files}.items():
            (file := tmp_path / "moving" / f"{name}.py").parent.mkdir(parents=True, exist_ok=True)
            file.write_text(source)
            os.utime(
                file, (len(source),) * 2
            )  # older than the worker, and unlike the time in a bytecode file
        importlib.invalidate_caches()

    monkeypatch.syspath_prepend(tmp_path)
    with django_project(emq_conn.url, ["default"], None):
        from emq.django import declarations

        monkeypatch.setattr(declarations, "_declared", {})
        monkeypatch.setattr(declarations, "_path_by_name", {})
        yield deploy
        forget()


async def run_after_move(deploy, conn, files, imported):
    """Enqueue `moving.old.send`, deploy the files, run a worker, and return the job's result id and the totals."""
    deploy({"old": TASK.format("send")})
    result = await importlib.import_module("moving.old").send.aenqueue()
    deploy(files)
    if imported:
        importlib.import_module(f"moving.{imported}")
    return result.id, await run_until_empty(conn.queue("default"), django_handler())


@pytest.mark.parametrize(
    ("files", "imported"),
    [
        ({"old": "from .new import send"}, "old"),
        ({"old": "from . import new\nsend = new.send"}, "old"),
        ({"old": "from . import new\nsend = new.send" + OWN_CLASS}, "old"),
        ({"old": "from .new import send" + TRAP}, "new"),
        ({"old": "from moving.new import send" + TRAP}, ""),
        ({"old": "from .new import *" + TRAP}, ""),
        ({"old": "from .new import mail as send" + TRAP, "new": TASK.format("mail")}, ""),
        ({"old": "from .middle import send" + TRAP, "middle": "from moving.new import send" + TRAP}, ""),
        ({"old/__init__": "from ..new import send" + TRAP}, ""),
    ],
    ids=[
        "loaded",
        "assigned",
        "own class",
        "not loaded",
        "neither loaded",
        "star",
        "renamed",
        "moved twice",
        "package",
    ],
)
async def test_a_job_runs_and_has_a_result_after_its_task_has_moved(deploy, emq_conn, files, imported):
    files = {"new": TASK.format("send")} | files

    id, stats = await run_after_move(deploy, emq_conn, files, imported)

    task = next(each for each in vars(sys.modules["moving.new"]).values() if hasattr(each, "get_result"))
    result = await sync_to_async(task.get_result)(id)
    assert (stats.completed, result.return_value, result.task) == (1, "sent", task)


async def test_a_waiting_job_has_a_result_and_can_be_cancelled_after_its_task_has_moved(deploy, emq_conn):
    deploy({"old": TASK.format("send")})
    id = (await importlib.import_module("moving.old").send.aenqueue()).id
    deploy({"old": "from .new import send", "new": TASK.format("send")})

    result = await importlib.import_module("moving.new").send.aget_result(id)
    await sync_to_async(result.cancel)()

    assert (result.status, (await emq_conn.queue("default").counts()).waiting) == ("READY", 0)


@pytest.mark.parametrize(
    ("files", "imported"),
    [
        ({"old": "from os import getcwd as send"}, "old"),
        ({"old": "from .new import send", "new": "def send(): ..." + TRAP}, ""),
        ({"old": "from .new import send", "new": "from .old import send"}, ""),
        ({"old": "from ... import send"}, ""),
        ({"old": "def __getattr__(name): raise SystemExit(name)"}, "old"),
    ],
    ids=["plain function", "not loaded", "cycle", "beyond the package", "lazy module"],
)
async def test_an_imported_name_that_is_no_task_does_not_run(deploy, emq_conn, files, imported, caplog):
    _, stats = await run_after_move(deploy, emq_conn, files, imported)

    assert (stats.completed, stats.dead) == (0, 1)
    assert "cannot import" not in caplog.text


def source(function: str, *decorators: str) -> str:
    header = "import emq.django\nfrom tests.emq.django.project.demo.framework import task\n"
    return header + "".join(f"@{each}\n" for each in decorators) + f"def {function}(): return {function!r}\n"


KEEP_NAME = 'emq.django.options(name="moving.old.send")'


@pytest.mark.parametrize(
    ("module", "decorators", "imported"),
    [
        ("new", ("task", KEEP_NAME), "new"),
        ("new", (KEEP_NAME, "task"), "new"),
        ("old", ("task", KEEP_NAME), ""),
    ],
    ids=["moved", "options first", "not loaded"],
)
async def test_a_renamed_task_runs_its_waiting_jobs_and_sends_its_old_name(
    deploy, emq_conn, module, decorators, imported
):
    id, stats = await run_after_move(deploy, emq_conn, {module: source("mail", *decorators)}, imported)

    mail = importlib.import_module(f"moving.{module}").mail
    assert (stats.completed, (await mail.aget_result(id)).return_value) == (1, "mail")
    await mail.aenqueue()
    assert json.loads((await emq_conn.queue("default").claim()).payload)["task"] == "moving.old.send"


async def test_the_old_code_reads_the_result_of_a_renamed_task(deploy, emq_conn):
    id, _ = await run_after_move(deploy, emq_conn, {"old": source("mail", "task", KEEP_NAME)}, "")
    deploy({"old": TASK.format("send")})

    assert (await importlib.import_module("moving.old").send.aget_result(id)).return_value == "mail"


async def test_a_renamed_task_keeps_its_schedule(deploy, emq_conn):
    from emq.django.schedules import schedules_of

    deploy({"new": source("mail", "task", KEEP_NAME.replace(")", ', cron="0 3 * * *")'))})
    importlib.import_module("moving.new")

    schedules = schedules_of(emq_conn.queue("default"), "default").schedules

    assert ("django:default:moving.old.send", "moving.old.send") in [
        (schedule.name, json.loads(schedule.payload)["task"]) for schedule in schedules
    ]


async def test_a_new_function_with_the_old_path_needs_a_name_of_its_own(deploy, emq_conn):
    renamed = source("mail", "task", KEEP_NAME)
    deploy({"old": renamed + source("send", "task")})
    with pytest.raises(emq.MalformedArgument, match="both named"):
        await importlib.import_module("moving.old").send.aenqueue()
    with pytest.raises(emq.MalformedArgument, match="both named"):
        django_handler()

    deploy({"old": renamed + source("send", 'emq.django.options(name="second")', "task")})
    tasks = importlib.import_module("moving.old")
    results = [await tasks.mail.aenqueue(), await tasks.send.aenqueue()]
    await run_until_empty(emq_conn.queue("default"), django_handler())

    for result in results:
        await result.arefresh()
    assert [result.return_value for result in results] == ["mail", "send"]


@pytest.mark.parametrize(
    ("code", "message"),
    [
        (source("mail", "task", KEEP_NAME) + source("other", "task", KEEP_NAME), "both named"),
        (source("mail", "task", "emq.django.options(attempts=2)", KEEP_NAME), r"discard options \(name\)"),
        (source("mail", "task", 'emq.django.options(name="")'), "name must be"),
    ],
    ids=["taken", "discarded", "empty"],
)
def test_a_mistaken_name_is_refused_at_import(deploy, code, message):
    deploy({"new": code})

    with pytest.raises(emq.MalformedArgument, match=message):
        importlib.import_module("moving.new")
