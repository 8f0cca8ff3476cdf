"""A PostgreSQL primary with a synchronous streaming standby, and the ways in which a provider switches them over.

async with replicated(Route.TWO_HOSTS, folder) as pair:
    ...  # use pair.url
    reachable_at = await pair.switch_over(Fate.KILLED)
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from typing import Any

import psycopg

from tests.support.pooler import PGBOUNCER, Pooler, pooler
from tests.support.postgres import OwnServer, own_server
from tests.support.proxy import FaultProxy
from tests.support.requirements import missing
from tests.support.waiting import until

# PgBouncer's default pool size, and the setting that the scaling page gives.
POOLER_SETTINGS = "default_pool_size = 20\nserver_login_retry = 2\n"
WAITING_FOR_STANDBY = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


class Route(StrEnum):
    """How a client finds the primary."""

    ADDRESS = "moving address"
    TWO_HOSTS = "two hosts"
    POOLER = "PgBouncer"
    TWO_POOLERS = "two hosts, each behind its own PgBouncer"


class Fate(StrEnum):
    """What becomes of the old primary."""

    READ_ONLY = "returns read-only"
    KILLED = "killed"
    SILENT = "silent"


@dataclass(frozen=True)
class Pair:
    """Two servers, and the URL by which clients reach the primary."""

    old: OwnServer
    new: OwnServer
    url: str
    _front: FaultProxy | Pooler | None

    async def switch_over(self, fate: Fate, *, gap_s: float = 4) -> float:
        """Make the standby the primary, and return the monotonic time from which clients can reach it.

        Args:
            gap_s: how long clients can reach only what is left of the old primary.
        """
        end = {Fate.READ_ONLY: self.old.stop, Fate.KILLED: self.old.kill, Fate.SILENT: self.old.freeze}[fate]
        await asyncio.to_thread(end)
        if fate is Fate.READ_ONLY:
            await asyncio.to_thread(self.old.follow, self.new)
        await asyncio.sleep(gap_s)
        await asyncio.to_thread(self.new.promote)
        if isinstance(self._front, FaultProxy):
            self._front.move(str(self.new.url))
        elif self._front is not None:
            self._front.reload(str(self.new.url), POOLER_SETTINGS)
        return time.monotonic()


@contextlib.asynccontextmanager
async def replicated(route: Route, folder: Path) -> AsyncIterator[Pair]:
    """Start both servers with an empty database, and whatever stands in front of them."""
    async with contextlib.AsyncExitStack() as stack:
        old = stack.enter_context(own_server())
        new = stack.enter_context(own_server(standby_of=old))
        stack.callback(old.thaw)
        stack.callback(new.thaw)
        query(old, "ALTER SYSTEM SET synchronous_standby_names = '*'")
        query(old, "SELECT pg_reload_conf()")
        await until(lambda: query(old, "SELECT sync_state FROM pg_stat_replication") == [("sync",)])
        front: FaultProxy | Pooler | None = None
        if route is Route.ADDRESS:
            front = await stack.enter_async_context(FaultProxy(str(old.url), resp=False))
            url = front.url
        elif route is Route.POOLER:
            front = stack.enter_context(_pooler_for(old, folder))
            url = front(str(old.url))
        elif route is Route.TWO_POOLERS:
            folder.chmod(0o755)  # PgBouncer may run as another user
            for name, server in (("old", old), ("new", new)):
                (folder / name).mkdir()
                pooled_url = stack.enter_context(_pooler_for(server, folder / name))(str(server.url))
                # A pooler keeps repeating what its server reported at the first login, even after a switchover.
                psycopg.connect(pooled_url.replace("+psycopg", "")).close()
            url = f"postgresql://postgres@/postgres?host={folder}/old,{folder}/new&port=6432,6432"
        else:
            url = f"postgresql://postgres@/postgres?host={old.url.host}:{old.url.port}&host={new.url.host}:{new.url.port}"
        yield Pair(old, new, url, front)


def _pooler_for(server: OwnServer, folder: Path) -> contextlib.AbstractContextManager[Pooler]:
    if PGBOUNCER is None:
        missing("PgBouncer")
    return pooler(str(server.url), folder, POOLER_SETTINGS)


def query(server: OwnServer, statement: str) -> list[tuple[Any, ...]]:
    """Run a statement directly on one server, and return its rows."""
    with psycopg.connect(str(server.url), autocommit=True) as connection:
        cursor = connection.execute(statement.encode())
        return cursor.fetchall() if cursor.description else []
