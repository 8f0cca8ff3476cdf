"""Make a store's commits fail or lose their replies, and make the process run out of files."""

from __future__ import annotations

import resource
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, Self, TypeVar

from sqlalchemy import Connection

from codemojex.store.engine import Store, StoreDown

T = TypeVar("T")

SUCCEEDS, FAILS, LOSES_REPLY = ".", "F", "L"


class FaultyCommits:
    """While entered, the store's write transactions follow a script. The caller sees the same error for both faults.

    Args:
        script: a character for each transaction, in order: `SUCCEEDS`; `FAILS`, which runs it and rolls it back; or
            `LOSES_REPLY`, which commits it. Later transactions succeed.

    Attributes:
        begun, running: the numbers of transactions so far and in progress.
        failing: whether the last transaction raised, and no other has begun.
    """

    def __init__(self, store: Store, script: str) -> None:
        self.begun = self.running = 0
        self.failing = False
        self._store = store
        self._transact = store.transact
        self._script = script

    def __enter__(self) -> Self:
        self._store.transact = self._faulty  # type: ignore[method-assign]
        return self

    def __exit__(self, *_: object) -> None:
        del self._store.transact

    async def _faulty(self, work: Callable[[Connection], T], **options: Any) -> T:
        step = self._script[self.begun : self.begun + 1] or SUCCEEDS

        def run(tx: Connection) -> T:
            result = work(tx)
            if step == FAILS:
                raise StoreDown("no reply to COMMIT")
            return result

        self.begun += 1
        self.running += 1
        self.failing = False
        try:
            result = await self._transact(run, **options)
            if step == LOSES_REPLY:
                raise StoreDown("no reply to COMMIT")
            return result
        finally:
            self.running -= 1
            self.failing = step != SUCCEEDS


@contextmanager
def out_of_files() -> Iterator[None]:
    """Make every attempt of this process to open a file or a socket fail with EMFILE."""
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (0, limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
