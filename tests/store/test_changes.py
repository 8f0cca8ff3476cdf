"""Listeners learn what a transaction has changed once it has ended."""

from __future__ import annotations

import pytest

from codemojex.store import changes
from codemojex.store.errors import StoreDown


async def test_listeners_get_each_transactions_own_topics_after_it_ends(store):
    received = []
    store.listeners.append(lambda topics: received.append(set(topics)))

    def write(tx):
        changes.note(tx, changes.player(1), changes.game(1))
        changes.note(tx, changes.room(1), changes.game(1))
        assert received == []

    def fail(tx):
        changes.note(tx, changes.player(2))
        raise ConnectionAbortedError("this may have been the reply to COMMIT")

    await store.transact(write)
    await store.transact(lambda tx: None)
    with pytest.raises(StoreDown):
        await store.transact(fail)

    assert received == [{changes.player(1), changes.game(1), changes.room(1)}, {changes.player(2)}]
