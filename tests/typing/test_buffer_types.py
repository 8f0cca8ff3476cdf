"""Type checkers know both kinds of buffer. Each ``type: ignore`` marks a mistake that they must report."""

# pyright: strict, reportUnnecessaryTypeIgnoreComment=true

from __future__ import annotations

from collections.abc import Callable
from datetime import timedelta
from typing import assert_type

import pytest

import emq

app = emq.App()


@app.task
def record(number: int) -> int:
    return number


def test_a_blocking_buffer_feeds_the_test_s_worker(emq_worker: Callable[..., emq.WorkerStats]) -> None:
    with app.buffer(timeout=timedelta(minutes=1)) as buffer:
        assert_type(buffer, emq.SyncBuffer).add(record.prepare(1))
        with pytest.raises(emq.MalformedArgument):
            buffer.add(1)  # type: ignore[arg-type]
    with pytest.raises(AttributeError):
        app.buffer().add(record.prepare(2))  # type: ignore[attr-defined]

    assert emq_worker(app).completed == 1


async def test_an_async_buffer_is_awaited(emq_worker: object) -> None:
    call = record.prepare(1)
    try:
        async with app.buffer(timeout=None) as buffer:
            await assert_type(buffer, emq.Buffer).add(call)
            await buffer.flush()
    except emq.NotLanded as error:
        assert_type(error.refused.get(call.id), emq.Refused | None)
        assert_type(error.uncertain, frozenset[str])
        await app.aenqueue_many(error.calls)

    assert await record.async_handle(call.id).status() == "pending"
