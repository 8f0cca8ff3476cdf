"""Database ownership, the write check, and the detection and repair of missing indexes."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

import pytest
from sqlalchemy import text

from codemojex.config.settings import BadSettings
from codemojex.process.bot import check_owner
from codemojex.store import deployment, indexes, revision, schema
from codemojex.store.engine import open_store
from codemojex.store.errors import SchemaError, StoreDown
from tests.play.makers import T0
from tests.support.statements import rows


def bot(id: int) -> SimpleNamespace:
    return SimpleNamespace(id=id, username=f"the_{id}_bot")


async def test_check_owner_accepts_the_first_bot_and_rejects_another(store):
    await store.transact(lambda tx: deployment.record_write_check(tx, T0))
    await check_owner(store, bot(7))

    # The same bot may start again, but another may not.
    await check_owner(store, bot(7))
    with pytest.raises(
        BadSettings, match=r"belongs to bot 7, .* to bot 8 \(@the_8_bot\).*DATABASE_URL.*COMPOSE_PROJECT_NAME"
    ):
        await check_owner(store, bot(8))
    assert [(row.bot_id, row.written_at) for row in await rows(store, schema.deployment)] == [(7, T0)]


async def test_concurrent_claims_agree_on_one_owner(store):
    owners = await asyncio.gather(
        *(store.transact(lambda tx, id=id: deployment.claim_owner(tx, id)) for id in (7, 8, 7, 8))
    )
    assert len(set(owners)) == 1


UPSERT_THAT_NEEDS_INDEX = (
    "INSERT INTO games (id, room_id) VALUES (1, 1) ON CONFLICT (room_id) WHERE state = 'open' DO NOTHING"
)
DROPPED_INDEXES = {"ix_notices_waiting": False, "uq_games_open_room": True}


async def test_missing_indexes_are_reported_and_upgrade_recreates_them(own_database_url):
    store = open_store(own_database_url)
    await revision.check_indexes(store)
    for name in DROPPED_INDEXES:
        await store.transact(lambda tx, name=name: tx.execute(text(f"DROP INDEX {name}")))
    missing = dict(DROPPED_INDEXES)
    if store.kind == "PostgreSQL":
        drop = text("ALTER TABLE guesses DROP CONSTRAINT uq_guesses_chat_id_message_id")
        await store.transact(lambda tx: tx.execute(drop))
        missing["uq_guesses_chat_id_message_id"] = True

    # A statement that needs a missing index is an outage, so its update is not quarantined.
    with pytest.raises(StoreDown, match=r"lacks .*index.*codemojex db upgrade"):
        await store.transact(lambda tx: tx.execute(text(UPSERT_THAT_NEEDS_INDEX)))
    assert await store.read(indexes.missing_indexes) == missing
    with pytest.raises(SchemaError, match=r"lacks indexes: .*uq_games_open_room.*codemojex db upgrade"):
        await revision.check_indexes(store)

    message = await asyncio.to_thread(revision.upgrade, own_database_url)

    assert all(name in message for name in missing)
    await revision.check_indexes(store)
    await store.aclose()


async def test_upgrade_reports_duplicates_that_prevent_a_unique_index(own_database_url):
    # Insert the duplicates that the index would have prevented.
    store = open_store(own_database_url)
    await store.transact(lambda tx: tx.execute(text("DROP INDEX uq_members_present")))
    for line in (
        "INSERT INTO players (id, first_name, created_at, seen_at) VALUES (1, 'Ada', '{t}', '{t}')",
        "INSERT INTO rooms (id, kind, title, created_at) VALUES (7, 'link', '', '{t}'), (8, 'link', '', '{t}')",
        "INSERT INTO members (room_id, player_id, joined_at) VALUES (7, 1, '{t}'), (8, 1, '{t}')",
    ):
        statement = text(line.format(t="2026-11-30 00:00:00.000000"))
        await store.transact(lambda tx, statement=statement: tx.execute(statement))

    with pytest.raises(SchemaError, match="uq_members_present, because duplicate rows"):
        await asyncio.to_thread(revision.upgrade, own_database_url)
    await store.aclose()
