"""Run a command's work in one database transaction."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime
from typing import TYPE_CHECKING, TypeVar

from codemojex import background
from codemojex.settings import read_settings

if TYPE_CHECKING:
    from sqlalchemy import Connection


T = TypeVar("T")


def transact(work: Callable[[Connection, datetime], T], *, long: bool = False) -> T:
    """What ``work`` comes to, in one transaction at the database's own time; ``long``: it looks at many rows."""
    settings = read_settings()

    async def ask() -> T:
        from codemojex.process.connections import open_database
        from codemojex.store.clock import SharedClock

        async with open_database(settings) as store:
            now = (await SharedClock.of(store))()
            return await store.transact(lambda tx: work(tx, now), long=long)

    return background.run(ask)
