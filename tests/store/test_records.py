"""`fetch` returns the same values as SQLAlchemy's rows."""

from __future__ import annotations

from sqlalchemy import select

from codemojex.play.people import players
from codemojex.store import schema
from codemojex.store.records import fetch
from tests.play.makers import ADA, T0


async def test_fetch_converts_values_and_names_them_by_label(store):
    await store.transact(lambda tx: players.upsert_player(tx, ADA, T0))
    row = schema.players.c
    query = select(row.id.label("player"), row.seen_at, row.named, row.locale)

    [found] = await store.read(lambda tx: fetch(tx, query))

    assert found._asdict() == {"player": ADA.id, "seen_at": T0, "named": False, "locale": None}
    assert await store.read(lambda tx: fetch(tx, query.where(row.id == 0))) == []
