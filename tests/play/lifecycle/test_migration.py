"""When a group becomes a supergroup, its data moves once, however often and in whatever order this is reported."""

from __future__ import annotations

import asyncio
import random
from datetime import timedelta

import pytest
from sqlalchemy import update

from codemojex.audit import audit
from codemojex.play.lifecycle import migration
from codemojex.play.outbox import cards, once, outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.people import preferences
from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS
from codemojex.play.rooms import games, rooms
from codemojex.play.rooms.games import GameOptions
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.play.makers import ADA, BO, FAR, NEAR, NO_RATE_LIMIT, NONCE, SECRET, T0, mint, open_table
from tests.support.statements import rows

pytestmark = pytest.mark.slow

OLD, NEW = -4_000_000_001, -1_009_000_000_002
LATER = T0 + timedelta(minutes=1)


async def _move(store, old=OLD, new=NEW):
    return await store.transact(lambda tx: migration.move_chat(tx, old, new, LATER, mint, tz="UTC"))


async def _enter(store, chat_id, title="Fruit"):
    ref = ChatRef(chat_id, "group" if chat_id == OLD else "supergroup", title)
    return await store.transact(lambda tx: rooms.enter(tx, ref, T0))


async def _group(store, chat_id=OLD, **options):
    kind = "group" if chat_id == OLD else "supergroup"
    return await open_table(store, (ADA, BO), chat=ChatRef(chat_id, kind, "Fruit"), **options)


async def test_room_keeps_its_game_and_settings_under_the_new_id(store):
    table = await _group(store)
    settings = {"language": "ru", "mode": "blind", "level": "hard"}
    for name, word in settings.items():
        await store.transact(
            lambda tx, it=(GROUP_CHAT_SETTINGS[name], word): preferences.choose(tx, OLD, *it)
        )

    moved = await _move(store)

    assert moved is not None
    room = await _enter(store, NEW)
    assert room.id == table.room.id
    running = await store.read(lambda tx: games.find_open_game(tx, room))
    assert running.id == table.game.id
    assert await store.read(lambda tx: preferences.chosen(tx, NEW)) == settings
    found = [(row.id, row.kind, row.moved_to) for row in await rows(store, schema.chats)]
    assert found == [(NEW, "supergroup", None), (OLD, "group", NEW)]


async def test_repeated_migration_moves_nothing(store):
    await _group(store)
    await _move(store)
    before = {table: await rows(store, table) for table in schema.metadata.sorted_tables}
    assert await _move(store) is None
    assert {table: await rows(store, table) for table in schema.metadata.sorted_tables} == before


async def test_migration_of_an_unknown_chat_moves_nothing(store):
    assert await _move(store) is None
    assert await _move(store, NEW, NEW) is None


async def test_new_chat_may_be_seen_before_the_migration_is_reported(store):
    table = await _group(store)
    await _enter(store, NEW, "Fruit, large")

    await _move(store)

    room = await _enter(store, NEW)
    assert room.id == table.room.id
    assert len(await rows(store, schema.rooms)) == 1
    assert (await table.row()).state == "open"


async def test_game_open_only_in_the_new_chat_continues(store):
    first = await _group(store)
    await first.settle(games.EndReason.GAVE_UP)
    second = await _group(store, NEW)

    await _move(store)

    [room] = await rows(store, schema.rooms)
    assert {row.room_id for row in await rows(store, schema.games)} == {room.id}
    assert (await second.row()).state == "open"


async def test_if_both_chats_have_open_games_the_old_one_continues_and_the_new_one_is_settled(store):
    kept = await _group(store)
    other = await _group(store, NEW)
    await kept.admit((NEAR, ADA))
    await other.admit((FAR, BO))

    moved = await _move(store)

    ended = await other.row()
    assert ((await kept.row()).state, ended.state, ended.closed_reason) == ("open", "closed", "moved")
    assert ended.room_id == kept.room.id
    waiting = await store.read(lambda tx: outbox.pending_notices(tx, NEW, 10))
    assert "ended" in [notice.kind for notice in waiting]
    assert {ref.id for ref in moved.notices} == {notice.id for notice in waiting}
    assert await _move(store) is None


async def test_pending_notices_move_to_the_new_id_and_lose_their_reply_target(store):
    table = await _group(store)
    drafts = [NewNotice(OLD, "text", {"text": str(n)}, reply_to=7) for n in range(2)]
    sent, pending = await store.transact(lambda tx: outbox.write_many(tx, mint, T0, drafts))
    await store.transact(lambda tx: outbox.mark_delivered(tx, [sent.id], 8, T0))

    moved = await _move(store)

    assert [(ref.id, ref.chat_id) for ref in moved.notices] == [(pending.id, NEW)]
    found = {row.id: (row.chat_id, row.reply_to) for row in await rows(store, schema.notices)}
    assert found == {sent.id: (OLD, 7), pending.id: (NEW, None)}
    assert table.room.chat_id == OLD


async def test_notice_written_for_the_old_id_after_migration_is_redirected(store):
    await _group(store)
    await _move(store)
    late = [NewNotice(OLD, "text", {"text": "late"})]
    [ref] = await store.transact(lambda tx: outbox.write_many(tx, mint, T0, late))
    moved = await _move(store)
    assert [(found.id, found.chat_id) for found in moved.notices] == [(ref.id, NEW)]


async def test_board_of_the_open_game_is_sent_again(store):
    # The board was already sent to the old chat.
    table = await _group(store)
    card = await store.transact(lambda tx: cards.get_or_create_board(tx, table.game.id, OLD))
    shown = update(schema.cards).values(message_id=5, shown_at=T0)
    await store.transact(lambda tx: tx.execute(shown))

    moved = await _move(store)

    [row] = await rows(store, schema.cards)
    assert (row.id, row.chat_id, row.message_id, row.shown_at) == (card, NEW, None, None)
    [notice] = await rows(store, schema.notices)
    assert (notice.kind, notice.chat_id, notice.card_id) == ("card", NEW, card)
    assert [ref.id for ref in moved.notices] == [notice.id]


async def test_season_totals_of_the_old_and_new_chat_ids_are_merged(store):
    def season(scope, games):
        values = {"scope": scope, "period": "all", "player_id": ADA.id}
        return schema.seasons.insert().values(**values, wins=1, games=games)

    await _group(store)
    for scope, played in ((OLD, 3), (NEW, 4), (0, 5)):
        await store.transact(lambda tx, s=scope, g=played: tx.execute(season(s, g)))

    await _move(store)

    found = [(row.scope, row.games, row.wins) for row in await rows(store, schema.seasons)]
    assert found == [(NEW, 7, 2), (0, 5, 1)]


async def test_one_time_warnings_are_not_repeated_after_migration(store):
    await _group(store)
    for chat_id in (OLD, NEW):
        await store.transact(lambda tx, c=chat_id: once.record_if_new(tx, c, "edited", T0))
    await store.transact(lambda tx: once.record_if_new(tx, OLD, "anonymous", T0))
    await _move(store)
    for subject in ("edited", "anonymous"):
        assert not await store.transact(lambda tx, s=subject: once.record_if_new(tx, NEW, s, T0))
    assert {row.chat_id for row in await rows(store, schema.told_once)} == {NEW}


async def test_guess_after_migration_can_reuse_an_earlier_message_id(store):
    table = await _group(store)
    before = await table.guess(NEAR, message_id=5)
    await _move(store)

    after = await table.guess(SECRET, BO, message_id=5, chat_id=NEW)
    again = await table.guess(NEAR, message_id=5)

    assert (after.duplicate, again.duplicate, again.id) == (False, True, before.id)
    assert [row.symbols for row in await table.guesses()] == [NEAR, SECRET]


@pytest.mark.parametrize("attempt", range(3))
async def test_concurrent_migrations_move_the_chat_once(store, attempt):
    table = await _group(store)
    await table.admit((NEAR, ADA))
    drafts = [NewNotice(OLD, "text", {"text": "hello"})]
    await store.transact(lambda tx: outbox.write_many(tx, mint, T0, drafts))

    moves = await asyncio.gather(*(_move(store) for _ in range(4)), _enter(store, NEW), _enter(store, OLD))
    await _move(store)

    assert sum(moved is not None for moved in moves[:4]) >= 1
    [room] = await rows(store, schema.rooms)
    assert (room.id, room.chat_id) == ((await table.row()).room_id, NEW)
    assert (await table.row()).state == "open"
    assert {row.chat_id for row in await rows(store, schema.notices)} == {NEW}


async def test_message_sent_before_the_migration_and_delivered_after_it_plays_the_same_game(store):
    # The notifier learned of the migration first.
    table = await _group(store)
    await _move(store)

    room = await _enter(store, OLD)
    receipt = await table.guess(NEAR, message_id=7, chat_id=OLD)
    await table.score(receipt)

    assert (room.id, room.chat_id) == (table.room.id, NEW)
    assert [row.id for row in await table.guesses()] == [receipt.id]
    assert {(row.chat_id, row.reply_to) for row in await rows(store, schema.notices)} == {(NEW, None)}
    assert await _move(store) is None
    assert (await store.read(lambda tx: audit(tx, LATER))).holds


async def test_migrating_back_loses_nothing(store):
    table = await _group(store)
    await _move(store)

    await _move(store, NEW, OLD)

    room = await _enter(store, OLD)
    assert (room.id, room.chat_id) == (table.room.id, OLD)
    assert (await _enter(store, NEW)).id == room.id
    assert (await table.row()).state == "open"


async def test_new_game_can_be_opened_after_migration(store):
    table = await _group(store)
    await table.settle(games.EndReason.GAVE_UP)
    await _move(store)
    room = await _enter(store, NEW)
    rng = random.Random(1)
    view = await store.transact(
        lambda tx: games.open_game(tx, room, table.ada, GameOptions(), LATER, rng, NONCE, NO_RATE_LIMIT)
    )
    assert view.room_id == table.room.id
