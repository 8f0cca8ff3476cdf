"""What `App.batch` accepts and refuses."""

from __future__ import annotations

import functools
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Annotated

import pytest

import emq
from emq.opentelemetry import trace_jobs
from emq.testing import held_job


@dataclass
class Click:
    page: str


def short(clicks: list[Click]) -> None: ...
def as_sequence(clicks: Sequence[Click]): ...
def as_iterable(clicks: Iterable[Click], /): ...
def annotated(clicks: Annotated[list[Click], "new"]): ...
def with_default(clicks: list[Click], table: str = "clicks", *, dry: bool = False): ...
def long(jobs: list[emq.SyncJob], clicks: list[Click]): ...
def long_unannotated(jobs, clicks: list[Click]): ...
async def long_async(jobs: Sequence[emq.HeldJob], clicks: list[Click]): ...


@functools.wraps(long)
def decorated(*args): ...


@pytest.mark.parametrize(
    "function",
    [short, as_sequence, as_iterable, annotated, with_default, long, long_unannotated, long_async, decorated],
)
def test_a_job_is_an_ordinary_call_with_one_typed_item(function):
    record = emq.App().batch(name="record")(function)

    assert record.payload(Click("/")) == '{"task":"record","arguments":{"item":{"page":"/"}}}'
    with pytest.raises((TypeError, ValueError), match="item"):
        record.payload([Click("/")])


def nothing(): ...
def one_item(click: Click): ...
def as_set(pages: set[str]): ...
def only_jobs(jobs: list[emq.SyncJob]): ...
def one_job(job: emq.SyncJob, clicks: list[Click]): ...
def wrong_jobs(jobs: list[emq.HeldJob], clicks: list[Click]): ...
async def wrong_async_jobs(jobs: list[emq.SyncJob], clicks: list[Click]): ...
def two_lists(pages: list[str], clicks: list[Click]): ...
def three(jobs, clicks, table): ...
def by_keyword(*, clicks: list[Click]): ...


@pytest.mark.parametrize(
    "function",
    [
        nothing,
        one_item,
        as_set,
        only_jobs,
        one_job,
        wrong_jobs,
        wrong_async_jobs,
        two_lists,
        three,
        by_keyword,
    ],
)
def test_other_parameters_are_refused_with_the_two_forms(function):
    with pytest.raises(emq.MalformedArgument, match=r"\(items: list\[Item\]\) or \(jobs: list\[emq\."):
        emq.App().batch(function)


def test_the_class_of_the_items_may_be_defined_after_the_task(monkeypatch):
    def record(views: list[View]): ...  # noqa: F821

    task = emq.App().batch(record)
    with pytest.raises(emq.MalformedArgument, match="'View' is not defined"):
        task.payload(Click("/"))

    monkeypatch.setitem(globals(), "View", Click)
    assert '"item":{"page":"/"}' in task.payload(Click("/"))


@pytest.mark.parametrize(
    "option",
    [
        *({"size": size} for size in (0, 10_001, 1.5, True)),
        *({"concurrency": concurrency} for concurrency in (0, "2")),
        {"wait": -1},
        {"cron": "* * * * *"},
        {"every": 60},
        {"limit": 1},
        {"rate": (1, 1)},
        {"process": True},
        {"middleware": [lambda: None]},
    ],
    ids=lambda option: next(iter(option)),
)
def test_an_invalid_option_is_refused_by_its_name(option):
    with pytest.raises(emq.MalformedArgument, match=next(iter(option))):
        emq.App().batch(**option)(short)


def test_an_unknown_option_lists_those_of_a_batch_task():
    with pytest.raises(TypeError, match="size, wait, concurrency") as raised:
        emq.App().batch(max_size=10)

    assert "cron" not in str(raised.value)


def test_the_queue_has_the_name_of_the_task_unless_it_is_given():
    app = emq.App()
    tasks = [
        app.batch(short),
        app.batch(name="clicks.record")(short),
        app.batch(queue="views", size=10_000)(long),
    ]

    assert [task.queue.name for task in tasks] == ["short", "clicks.record", "views"]
    with pytest.raises(emq.MalformedQueue, match="queue="):
        app.batch(name="record clicks")(short)


@pytest.mark.parametrize(("first", "second"), [("task", "batch"), ("batch", "task"), ("batch", "batch")])
def test_a_batch_task_shares_its_queue_with_no_other_task(first, second):
    app, other_app = emq.App(), emq.App()
    getattr(app, first)(queue="clicks")(short)
    getattr(other_app, second)(queue="clicks")(as_sequence)

    with pytest.raises(emq.MalformedArgument, match="share queue clicks"):
        getattr(app, second)(queue="clicks")(as_sequence)
    with pytest.raises(emq.MalformedArgument, match="share queue clicks"):
        emq.tasks(app, other_app)
    assert [*app.tasks] == ["short"]


def test_a_batch_task_may_be_defined_again_as_when_its_module_is_reloaded():
    app = emq.App()
    app.batch(short)

    assert app.batch(short) is app.tasks["short"]


def test_a_direct_call_takes_the_lists():
    @emq.App().batch
    def record(jobs: list[emq.SyncJob], pages: list[str]) -> list[int]:
        jobs[0].log("stored")
        return [*map(len, pages)]

    job = held_job()

    assert (record([job], ["/a"]), job.records.lines) == ([2], ["stored"])


def test_a_hook_takes_one_item_or_is_a_batch_task_itself():
    def by_name(item: Click): ...
    def of_pages(pages: list[str]): ...

    app = emq.App()
    app.batch(name="a", on_dead=app.task(by_name))(short)
    app.batch(name="b", on_dead=app.batch(long))(short)
    app.task(name="c", on_dead=app.tasks["long"])(one_item)

    with pytest.raises(emq.MalformedArgument, match="must name its parameter item"):
        app.batch(name="d", on_dead=app.task(one_item))(short)
    with pytest.raises(emq.MalformedArgument, match="str instead of"):
        app.batch(name="e", on_dead=app.batch(of_pages))(short)
    with pytest.raises(emq.MalformedArgument, match="lacks"):
        app.task(name="f", on_dead=app.tasks["long"])(three)


async def check_tenant(job: emq.HeldJob, call_next):
    return await call_next(job)


@pytest.mark.parametrize("layer", [check_tenant, lambda job: None], ids=["async", "plain"])
def test_a_worker_does_not_skip_the_middleware_of_the_app_unless_the_task_replaces_it(layer):
    app = emq.App(middleware=[trace_jobs])
    record, replacing = app.batch(short), app.batch(middleware=[])(long)
    emq.tasks(app)

    app.middleware.append(layer)

    emq.tasks(replacing)
    with pytest.raises(emq.MalformedArgument, match=r"middleware=\["):
        emq.tasks(record)


async def test_a_workers_middleware_for_one_job_is_refused_only_in_the_queue_of_a_batch_task(conn):
    app, options = emq.App(), emq.WorkerOptions(middleware=[check_tenant])
    app.batch(short)

    emq.Worker(conn.queue("default"), emq.tasks(app), options=options)
    with pytest.raises(emq.MalformedArgument, match="receives a list of jobs"):
        emq.Worker(conn.queue("short"), emq.tasks(app), options=options)
