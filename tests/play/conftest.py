"""Fixtures for the play tests: a store, an open game and a statement recorder."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

import pytest

from codemojex.store.engine import Store, open_store
from tests.play.dailies import in_batches
from tests.play.makers import Table, open_table
from tests.support.statements import sent_by


@pytest.fixture
async def table(store: Store) -> Table:
    """Ada's private chat with an open classic game whose secret is 🍎🍌🍇🍓🍒🍍."""
    return await open_table(store)


@pytest.fixture
async def crowd(database_url: str) -> AsyncIterator[Store]:
    """A store with enough connections for several concurrent transactions."""
    opened = open_store(database_url, connections=6)
    yield opened
    await opened.aclose()


@pytest.fixture
def statements() -> Callable[[Store], AbstractContextManager[list[str]]]:
    """A context manager that collects the SQL statements sent to a store, except BEGIN."""

    @contextmanager
    def record(store: Store) -> Iterator[list[str]]:
        found: list[str] = []
        with sent_by(store) as sent:
            yield found
        found.extend(statement for statement, _ in sent if not statement.startswith("BEGIN"))

    return record
