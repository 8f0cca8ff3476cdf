"""Make the transactions of two bots overlap at a fixed point, so that a wrong order of locks always deadlocks."""

from __future__ import annotations

import asyncio
import operator
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

import psycopg
from sqlalchemy import make_url

from codemojex.testing.servers import conninfo
from tests.support.waiting import until

_COUNT_WAITING = (
    "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = current_database()"
)


async def cross_at_game(
    url: str, *batches: Callable[[], Coroutine[Any, Any, object]], game_id: int | None = None
) -> None:
    """Lock one game or all, start each batch once the earlier ones wait for a lock, and then let them all continue."""

    async def count_waiting() -> int:
        await blocker.execute(
            "SELECT pg_stat_clear_snapshot()"
        )  # the view is otherwise fixed for a transaction
        [(count,)] = await (await blocker.execute(_COUNT_WAITING)).fetchall()
        return int(count)

    connect = psycopg.AsyncConnection.connect(conninfo(make_url(url)))
    async with asyncio.TaskGroup() as tasks, await connect as blocker:
        await blocker.execute("SELECT id FROM games WHERE id = coalesce(%s, id) FOR NO KEY UPDATE", [game_id])
        for count, batch in enumerate(batches, 1):
            tasks.create_task(batch())
            await until(count_waiting, f"{count} batches wait for a lock", holds=partial(operator.le, count))
