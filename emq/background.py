"""Starts asyncio tasks that begin only after their creator has stored them."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

T = TypeVar("T")


def start_task(work: Coroutine[Any, Any, T], **options: Any) -> asyncio.Task[T]:
    """Like ``asyncio.create_task``, but ``work`` does not start in this call, even with an eager task factory."""
    loop = asyncio.get_running_loop()
    if loop.get_task_factory() is None:
        return loop.create_task(work, **options)
    task = loop.create_task(_after_yield(work), **options)
    task.add_done_callback(lambda _: work.close())  # it never starts if the task is cancelled first
    return task


async def _after_yield(work: Coroutine[Any, Any, T]) -> T:
    await asyncio.sleep(0)
    return await work
