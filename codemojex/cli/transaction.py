"""Run a command's work in one database transaction."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from datetime import datetime
from typing import TYPE_CHECKING, TypeVar

from codemojex.cli.common import read_admin_settings, warn_once
from codemojex.concurrency import runtime

if TYPE_CHECKING:
    from sqlalchemy import Connection

    from codemojex.config.settings import Settings
    from codemojex.store.engine import Store


T = TypeVar("T")


def transact(work: Callable[[Connection, datetime], T], *, long: bool = False) -> T:
    """Call ``work`` with a transaction and the database's current time. ``long`` extends the statement timeout."""
    return with_store(lambda store, now: store.transact(lambda tx: work(tx, now), long=long))


def read(work: Callable[[Connection, datetime], T]) -> T:
    """Call ``work`` on a read-only snapshot, so that a long report does not block the bot's writes."""
    return with_store(lambda store, now: store.read(lambda tx: work(tx, now), long=True))


def with_store(work: Callable[[Store, datetime], Awaitable[T]]) -> T:
    """Call ``work`` with the store and the database's current time, for work that needs many transactions."""
    from codemojex.store.clock import SharedClock

    settings = read_admin_settings()

    async def run() -> T:
        async with open_admin_database(settings) as store:
            return await work(store, (await SharedClock.of(store))())

    return runtime.run(run)


@asynccontextmanager
async def open_admin_database(settings: Settings) -> AsyncIterator[Store]:
    """Open the database for a command, and warn if it is older than its backups."""
    from codemojex.process.connections import open_database
    from codemojex.process.right_database import outdated_warning

    async with open_database(settings) as store:
        if warning := await outdated_warning(settings, store):
            warn_once(warning)
        yield store
