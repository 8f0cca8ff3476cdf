"""Players, rooms, and the record of processed updates."""

from __future__ import annotations

import asyncio
from datetime import timedelta

import pytest

from codemojex.play.admission import updates
from codemojex.play.admission.updates import UpdateKey
from codemojex.play.people import players
from codemojex.play.people.players import Person
from codemojex.play.rooms import rooms
from codemojex.play.rooms.rooms import ChatRef, RoomKind
from codemojex.store import schema
from codemojex.store.engine import StoreDown, TryAgain
from tests.play.makers import ADA, GROUP, T0
from tests.support.statements import rows as rows_of

LATER = T0 + timedelta(hours=1)


async def _seen(store, person, now=T0):
    return await store.transact(lambda tx: players.upsert_player(tx, person, now))


async def _enter(store, chat):
    return await store.transact(lambda tx: rooms.enter(tx, chat, T0))


async def test_updating_a_known_player_changes_the_name_and_keeps_the_creation_time(store):
    await _seen(store, ADA)

    again = await _seen(store, Person(ADA.id, "Countess", language="en-GB"), LATER)

    assert (again.name, again.created_at, again.seen_at) == ("Countess", T0, LATER)
    [row] = await rows_of(store, schema.players)
    assert (row.first_name, row.last_name, row.username, row.language) == ("Countess", None, None, "en-GB")


async def test_ids_beyond_32_bits_are_not_truncated(store):
    large = Person((1 << 52) - 1, "Far")
    assert (await _seen(store, large)).id == (await rows_of(store, schema.players))[0].id == large.id


async def test_a_player_who_blocked_the_bot_is_reachable_again_once_they_write(store):
    await _seen(store, ADA)
    await store.transact(lambda tx: players.mark_unreachable(tx, ADA.id, LATER))
    assert (await rows_of(store, schema.players))[0].unreachable_at == LATER

    await _seen(store, ADA, LATER)

    assert (await rows_of(store, schema.players))[0].unreachable_at is None


async def test_marking_an_unknown_player_unreachable_does_nothing(store):
    await store.transact(lambda tx: players.mark_unreachable(tx, 1, T0))
    assert await rows_of(store, schema.players) == []


async def test_private_chat_group_and_topic_get_separate_rooms(store):
    private = await _enter(store, ChatRef(ADA.id, "private", "Ada"))
    group = await _enter(store, ChatRef(GROUP, "supergroup", "Fruit"))
    topic = await _enter(store, ChatRef(GROUP, "supergroup", "Fruit", thread_id=5))
    assert [room.kind for room in (private, group, topic)] == [
        RoomKind.PRIVATE,
        RoomKind.GROUP,
        RoomKind.TOPIC,
    ]
    assert [room.alone for room in (private, group, topic)] == [True, False, False]
    assert len({private.id, group.id, topic.id}) == 3


async def test_entering_a_room_again_updates_its_title(store):
    first = await _enter(store, ChatRef(GROUP, "group", "Fruit"))
    again = await _enter(store, ChatRef(GROUP, "group", "Vegetables"))
    assert (again.id, again.title) == (first.id, "Vegetables")


async def test_concurrent_entries_create_one_room(store):
    entered = await asyncio.gather(*(_enter(store, ChatRef(GROUP, "group", "Fruit")) for _ in range(6)))
    assert len({room.id for room in entered}) == 1


async def _processed(store, *keys):
    return await store.read(lambda tx: updates.find_processed(tx, keys))


async def test_processed_update_is_recognized_by_update_id_or_message_id(store):
    key = UpdateKey(900_001, "message", ADA.id, 11)
    await store.transact(lambda tx: updates.record(tx, key, "handled", T0))

    other_id, other_chat = UpdateKey(900_009, "message", ADA.id, 11), UpdateKey(900_010, "message", GROUP, 11)
    edit, same_id = UpdateKey(900_011, "edited_message"), UpdateKey(900_001, "edited_message")
    known = await _processed(store, key, other_id, other_chat, edit, same_id)

    assert [known.has(m) for m in (key, other_id, other_chat, edit, same_id)] == [
        True, True, False, False, True,
    ]  # fmt: skip


async def test_updates_without_a_message_are_not_duplicates_of_each_other(store):
    known = await _processed(store)
    known.add(UpdateKey(1, "poll"))
    assert not known.has(UpdateKey(2, "poll"))


async def test_processed_updates_are_found_in_a_large_batch(store):
    keys = [UpdateKey(n, "message", ADA.id, n) for n in range(2_500)]

    def record(tx):
        for key in keys[::500]:
            updates.record(tx, key, "handled", T0)

    await store.transact(record)
    known = await _processed(store, *keys)
    assert sum(known.has(key) for key in keys) == 5


async def test_recording_an_update_that_another_transaction_processed_retries_the_transaction(store):
    await store.transact(lambda tx: updates.record(tx, UpdateKey(1, "message", ADA.id, 11), "handled", T0))
    tries = []

    def record(tx):
        tries.append(updates.find_processed(tx, [UpdateKey(2, "message", ADA.id, 11)]))
        updates.record(tx, UpdateKey(2, "message", ADA.id, 11), "handled", T0)

    with pytest.raises(StoreDown) as down:
        await store.transact(record, attempts=2)

    assert isinstance(down.value.__cause__, TryAgain)
    assert len(tries) == 2
    assert tries[1].has(UpdateKey(2, "message", ADA.id, 11))


async def test_quarantined_update_is_truncated_and_sanitized(store):
    raw = '{"text": "' + "\x00\ud83d" + "x" * 200_000
    await store.transact(lambda tx: updates.quarantine_update(tx, 7, "ValueError('\x00')", raw, T0))

    [row] = await rows_of(store, schema.poison)
    assert (row.update_id, row.at) == (7, T0)
    assert len(row.raw) == 100_000
    assert "\x00" not in row.raw + row.error


async def test_record_of_an_update_is_rolled_back_with_its_effects(store):
    def fail(tx):
        updates.record(tx, UpdateKey(1, "message", ADA.id, 11), "handled", T0)
        players.upsert_player(tx, ADA, T0)
        raise RuntimeError("after both")

    with pytest.raises(RuntimeError, match="after both"):
        await store.transact(fail)
    assert await rows_of(store, schema.updates) == await rows_of(store, schema.players) == []
