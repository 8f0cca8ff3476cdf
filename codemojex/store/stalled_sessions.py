"""End the PostgreSQL session of a process that froze in a pipeline, if it blocks the game.

PostgreSQL ends a transaction that stays idle for `postgres.IDLE_TIMEOUT_MS`, but pipelines defeat that timer in two
ways. It does not start before a pipeline's end, and the flush request that psycopg sends after the end stops it again.
If a process freezes in or just after a pipeline, its session would therefore keep its locks forever.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any

import structlog
from sqlalchemy import Connection, func, select, text
from sqlalchemy.exc import DBAPIError

from codemojex.store import postgres
from codemojex.store.errors import StoreError

log = structlog.get_logger(__name__)

# PostgreSQL names a blocker only while a session waits for it. The watch therefore lasts until the work that timed out
# has been tried again, and it checks several times within one wait.
_WATCH_S = 3 * postgres.LOCK_TIMEOUT_S
_CHECK_INTERVAL_S = postgres.LOCK_TIMEOUT_S / 4

# An idle transaction is ended only if it is the game's, because any other may be an operator's work in psql.
# A migration, a restore or a copy may pause for any length of time, and must not be ended. Each is recognized by its
# locks, whatever its session is called: a migration holds its advisory lock, and the others lock whole tables,
# which the game's transactions never do.
_SELECT_STALLED_BLOCKERS = text(r"""
WITH own AS (
  SELECT *, application_name IN (current_setting('application_name'), :pooled_name) AS is_game
  FROM pg_stat_activity WHERE datname = current_database() AND usename = session_user)
SELECT pid FROM own
WHERE wait_event IN ('ClientRead', 'ClientWrite')
  AND (state = 'active' OR state = 'idle in transaction' AND is_game)
  AND state_change < clock_timestamp() - :stalled_ms * interval '1 millisecond'
  AND query !~* '^\s*copy'
  AND pid IN (SELECT unnest(pg_blocking_pids(pid)) FROM own WHERE wait_event_type = 'Lock' AND is_game)
  AND pid NOT IN (
    SELECT pid FROM pg_locks
    WHERE pid IS NOT NULL AND (
      locktype = 'relation' AND mode NOT IN ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock')
      OR locktype = 'advisory' AND (classid::bigint << 32 | objid::bigint) = :migration_key))
""")


class StalledSessions:
    """After a lock timeout, watches for a stalled session of this database and role that blocks the game, and ends it.

    Args:
        read: `Store.read`.
    """

    def __init__(self, read: Callable[[Callable[[Connection], Any]], Awaitable[Any]]) -> None:
        self._read = read
        self._watch_until = 0.0
        self._task: asyncio.Task[None] | None = None
        self._refused_pids: set[int] = set()

    def watch(self) -> None:
        """Start or prolong the watch, which runs in the background."""
        self._watch_until = time.monotonic() + _WATCH_S
        if self._task is None or self._task.done():
            self._task = asyncio.create_task(self._run(), name="stalled sessions")

    async def aclose(self) -> None:
        """Stop watching."""
        if (task := self._task) is not None:
            self._task = None
            task.cancel()
            await asyncio.wait({task})

    async def _run(self) -> None:
        while time.monotonic() < self._watch_until:
            await asyncio.sleep(_CHECK_INTERVAL_S)
            with contextlib.suppress(StoreError, DBAPIError):  # the work that is blocked reports an outage
                for pid in await self._read(_find_stalled_blockers):
                    await self._end(pid)

    async def _end(self, pid: int) -> None:
        try:
            was_ended = await self._read(partial(_terminate, pid=pid))
        except StoreError as error:
            if pid not in self._refused_pids:
                self._refused_pids.add(pid)
                log.error(
                    "a frozen process's database session blocks the game, and cannot be ended",
                    event_key="database.stalled_session_kept",
                    session=pid,
                    error=str(error.__cause__ or error).partition("\n")[0],
                )
            return
        if was_ended:
            log.warning(
                "ended a frozen process's database session, which blocked the game",
                event_key="database.stalled_session_ended",
                session=pid,
            )


def _find_stalled_blockers(tx: Connection) -> list[int]:
    params = {
        "stalled_ms": postgres.IDLE_TIMEOUT_MS,
        "migration_key": postgres.MIGRATION_LOCK_KEY,
        "pooled_name": postgres.POOLED_TRANSACTION_NAME,
    }
    return list(tx.scalars(_SELECT_STALLED_BLOCKERS, params))


def _terminate(tx: Connection, pid: int) -> bool:
    return bool(tx.scalar(select(func.pg_terminate_backend(pid))))
