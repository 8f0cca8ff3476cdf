"""The store reports a failure during or after a commit as `UncertainCommit`."""

from __future__ import annotations

import pytest
from sqlalchemy import Connection, text

from codemojex.store import schema
from codemojex.store.engine import StoreDown, is_disconnect, open_store
from codemojex.store.errors import UncertainCommit
from tests.play.makers import T0
from tests.support.proxy import FaultProxy
from tests.support.statements import rows


def add_player(tx: Connection) -> None:
    tx.execute(schema.players.insert().values(id=1, first_name="Ada", created_at=T0, seen_at=T0))


@pytest.mark.matrix
@pytest.mark.parametrize("at_commit", [False, True], ids=["before COMMIT", "at COMMIT"])
async def test_broken_connection_raises_uncertain_commit_only_during_the_commit(
    postgres_url: str, at_commit: bool
) -> None:
    def work(tx: Connection) -> None:
        add_player(tx)
        proxy.cut()
        if not at_commit:
            tx.execute(text("SELECT 1"))

    async with FaultProxy(postgres_url, resp=False) as proxy:
        store = open_store(proxy.url)
        with pytest.raises(StoreDown) as raised:
            await store.transact(work)
        await store.aclose()

    assert isinstance(raised.value, UncertainCommit) == at_commit
    assert is_disconnect(raised.value)


async def test_any_failure_after_the_commit_raises_uncertain_commit(
    sqlite_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Another exception would look like a rollback, and a batch would be run again one call at a time."""

    def refuse(_: object) -> None:
        raise RuntimeError("can't start new thread")

    store = open_store(sqlite_url)
    with monkeypatch.context() as patch:
        patch.setattr("threading.Thread.start", refuse)
        with pytest.raises(UncertainCommit):
            await store.transact(add_player)

    assert len(await rows(store, schema.players)) == 1
    await store.aclose()
