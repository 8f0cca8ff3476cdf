"""A shop that has an outbox, on each kind of database."""

from __future__ import annotations

import contextlib

import pytest

from tests.emq.outbox.shops import AppShop, AsyncShop, DjangoShop, Shop


@pytest.fixture
def store() -> str:
    return "sqlalchemy"


@pytest.fixture
def make_shop(store, empty_database_url, queue):
    kind = {"sqlalchemy": AppShop, "async": AsyncShop, "django": DjangoShop}[store]
    with contextlib.ExitStack() as shops:
        yield lambda queue_url: shops.enter_context(kind(empty_database_url, queue_url, queue))


@pytest.fixture
def shop(make_shop, valkey_url) -> Shop:
    return make_shop(valkey_url)


@pytest.fixture
def short_intervals(monkeypatch) -> None:
    """Make a running relay look for finished and lost jobs every few milliseconds."""
    for name in ("POLL_INTERVAL_S", "SETTLED_DELAY_S", "PATROL_INTERVAL_S"):
        monkeypatch.setattr(f"emq.outbox.relay.{name}", 0.02)
