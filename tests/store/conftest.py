"""Fixtures for the tests of the store."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.pooler import PGBOUNCER, pooler
from tests.support.requirements import missing


@pytest.fixture
def pooled(postgres_url, short_folder) -> Iterator:
    """Start PgBouncer in transaction mode, and yield a function that routes a database URL through it."""
    if PGBOUNCER is None:
        missing("PgBouncer")
    with pooler(postgres_url, short_folder) as route:
        yield route
