"""Type checkers infer the item and the result of a batch task.

Each ``type: ignore`` marks a mistake that they must report: both fail on an ignore that is not needed.
"""

# pyright: strict, reportUnnecessaryTypeIgnoreComment=true

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import assert_type

import pytest

import emq


@dataclass
class Click:
    page: str


app = emq.App()


@app.task
def rejected(item: Click) -> None: ...


@app.batch(size=100, wait=timedelta(seconds=1), on_dead=rejected)
def record(clicks: list[Click]) -> None: ...


@app.batch
async def record_async(clicks: Sequence[Click]) -> None: ...


@app.batch
def measure(clicks: list[Click]) -> list[int]:
    return [len(click.page) for click in clicks]


@app.batch(attempts=3)
def check(jobs: list[emq.SyncJob], clicks: list[Click]) -> list[int | emq.Dead]:
    return [job.attempt for job in jobs]


@app.batch()
async def fetch(jobs: list[emq.HeldJob], clicks: list[Click]) -> list[str | BaseException]:
    return [click.page for click in clicks]


@app.batch
def reject(clicks: list[Click]) -> list[emq.Dead | None]:
    return [None for _ in clicks]


async def test_each_item_has_a_handle_with_the_type_of_its_result(
    emq_worker: Callable[..., emq.WorkerStats],
) -> None:
    click = Click("/home")
    recorded = assert_type(record.enqueue(click), emq.SyncTaskHandle[None])
    assert_type(await record_async.aenqueue(click), emq.TaskHandle[None])
    (measured,) = assert_type(app.enqueue_many([measure.prepare(click)]), list[emq.SyncTaskHandle[int]])
    checked = assert_type(check.using(lane="acme").enqueue(click), emq.SyncTaskHandle[int])
    fetched = assert_type(await fetch.aenqueue(click), emq.TaskHandle[str])
    assert_type(reject.enqueue(click), emq.SyncTaskHandle[None])

    assert emq_worker(app).completed == 6
    assert recorded.status() is emq.State.COMPLETED
    assert (measured.result(), checked.result(), await fetched.result()) == (5, 1, "/home")


def test_a_direct_call_takes_a_list_and_an_enqueue_one_item() -> None:
    assert measure([Click("/")]) == [1]
    with pytest.raises(TypeError):
        measure(Click("/"))  # type: ignore[arg-type]
    with pytest.raises((TypeError, ValueError)):
        record.prepare([Click("/")])  # type: ignore[arg-type]
    with pytest.raises((TypeError, ValueError)):
        check.using(lane="acme").prepare("/")  # type: ignore[arg-type]
    with pytest.raises(emq.MalformedArgument):
        app.batch(cron="* * * * *")  # type: ignore[call-overload]
