"""Watch the database and the local Telegram: tell players when their chat is idle, and fail at the first fault."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Callable, Iterator
from typing import Any

import psycopg
from sqlalchemy import make_url

from codemojex.testing.servers import conninfo
from tests.compat.rolling.cluster import Cluster

_TICK_S, _CHECK_INTERVAL_S, _PATIENCE_S = 0.05, 1.0, 90.0

# Plain SQL, because it must work on the tables of both releases.
# A notice marked as unreadable counts as pending: a sweep of the new release must bring it back.
_BUSY_CHATS = """
    SELECT chat_id FROM notices WHERE sent_at IS NULL
    UNION SELECT chat_id FROM guesses WHERE told_at IS NULL AND dropped_at IS NULL
    UNION SELECT player_id FROM coachings WHERE answered_at IS NULL
    UNION SELECT player_id FROM requests
    UNION SELECT chat_id FROM updates WHERE outcome = 'waiting'
"""
_FAULTS = """
    SELECT format('a notice of kind %s failed: %s', kind, failure) FROM notices WHERE failure <> 'unreadable'
    UNION SELECT format('a notice of kind %s was sent %s times', kind, sends) FROM notices WHERE sends > 1
    UNION SELECT format('an update was quarantined: %s', error) FROM poison
        WHERE update_id NOT IN (SELECT update_id FROM updates WHERE outcome = 'waiting')
    UNION SELECT format('chat %s is marked unreachable', id) FROM players WHERE unreachable_at IS NOT NULL
    UNION SELECT format('chat %s is marked unreachable', id) FROM chats WHERE unreachable_at IS NOT NULL
"""


async def connect(url: str) -> psycopg.AsyncConnection[Any]:
    """Open a connection for an `Observer`. It gives up on locks early, so that it cannot deadlock a migration."""
    options = "-c lock_timeout=100ms"
    return await psycopg.AsyncConnection.connect(conninfo(make_url(url)), autocommit=True, options=options)


class Observer:
    def __init__(self, cluster: Cluster, database: psycopg.AsyncConnection[Any]) -> None:
        self.cluster = cluster
        self._database = database
        self._next_look: list[asyncio.Future[set[int]]] = []

    async def rows(self, query: str, *values: object) -> list[tuple[Any, ...]]:
        while True:
            with contextlib.suppress(psycopg.errors.LockNotAvailable):
                return await (await self._database.execute(query, values or None)).fetchall()

    async def run(self) -> None:
        """Serve `until` with one query for all players, and call `check`, until cancelled."""
        checked_at = 0.0
        while True:
            waiting, self._next_look = self._next_look, []
            if waiting:
                # In this order: an update leaves Telegram only after its effects are committed.
                busy = {id for update in self.cluster.telegram.pending() for id in _chats_of(update)}
                busy.update(id for (id,) in await self.rows(_BUSY_CHATS))
                for future in waiting:
                    if not future.done():
                        future.set_result(busy)
            if time.monotonic() - checked_at > _CHECK_INTERVAL_S:
                await self.check()
                checked_at = time.monotonic()
            await asyncio.sleep(_TICK_S)

    async def check(self) -> None:
        problems = [text for (text,) in await self.rows(_FAULTS)] + self.cluster.problems()
        assert not problems, f"with {self.cluster}: " + "\n".join(problems[:10])

    async def until(
        self, chat_ids: set[int], what: str, happened: Callable[[], object] = lambda: True
    ) -> None:
        """Wait until something has happened, and no update, guess or notice of these chats is pending."""
        deadline = time.monotonic() + _PATIENCE_S
        while True:
            self._next_look.append(look := asyncio.get_running_loop().create_future())
            busy = chat_ids & await look
            if not busy and happened():
                return
            if time.monotonic() > deadline:
                unsent = await self.rows("SELECT chat_id, kind, failure FROM notices WHERE sent_at IS NULL")
                raise AssertionError(
                    f"with {self.cluster}: still waiting for {what}; busy chats: {busy}; unsent notices: {unsent}"
                )


def _chats_of(update: dict[str, Any]) -> Iterator[int]:
    for part in update.values():
        if isinstance(part, dict):
            yield from (each["id"] for each in (part.get("from"), part.get("chat")) if each)
