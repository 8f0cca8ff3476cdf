"""Link rooms: players join by a code, are in one room at a time, and can leave."""

from __future__ import annotations

import asyncio
import random
from datetime import timedelta

import pytest

from codemojex.game.refusals import NoSuchRoom
from codemojex.play.people.players import upsert_player
from codemojex.play.rooms import members, rooms
from codemojex.play.rooms.members import CODE_ALPHABET
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import schema
from codemojex.store.engine import StoreDown
from tests.play.makers import ADA, BO, CY, T0
from tests.support.statements import rows as rows_of

pytestmark = pytest.mark.slow

LATER = T0 + timedelta(hours=1)


async def _open(store, person=ADA, seed=1):
    def open_(tx):
        return members.get_or_create_room(tx, upsert_player(tx, person, T0), T0, random.Random(seed))

    return await store.transact(open_)


async def _join(store, person, code, now=T0):
    def join(tx):
        return members.join(tx, upsert_player(tx, person, T0), code, now)

    return await store.transact(join)


async def _leave(store, person=ADA, now=LATER):
    def leave(tx):
        return members.leave(tx, upsert_player(tx, person, T0), now)

    return await store.transact(leave)


async def _names(store, room):
    return [member.name for member in await store.read(lambda tx: members.current_members(tx, room.id))]


async def test_new_link_room_has_a_code_and_its_opener_as_a_member(store):
    room = await _open(store)
    assert (room.kind, room.chat_id, room.alone) == (RoomKind.LINK, None, False)
    assert len(room.code) == 6
    assert set(room.code) <= set(CODE_ALPHABET)
    assert await _names(store, room) == ["Ada Lovelace"]
    assert await store.read(lambda tx: rooms.room(tx, room.id)) == room


def test_code_alphabet_has_no_confusable_characters():
    assert len(CODE_ALPHABET) == len(set(CODE_ALPHABET)) == 31
    assert not set("01IOL") & set(CODE_ALPHABET)


async def test_open_link_returns_the_players_existing_room(store):
    first = await _open(store)
    assert await _open(store, seed=2) == first
    assert len(await rows_of(store, schema.rooms)) == 1


@pytest.mark.parametrize("typed", [str, str.lower, lambda code: f"  {code} "])
async def test_join_ignores_case_and_surrounding_spaces(store, typed):
    room = await _open(store)
    assert await _join(store, BO, typed(room.code)) == room
    assert await _names(store, room) == ["Ada Lovelace", "Bo"]
    assert await store.read(lambda tx: members.member_chat_ids(tx, room.id)) == [ADA.id, BO.id]


async def test_joining_again_only_marks_the_member_as_active(store):
    room = await _open(store)
    await _join(store, BO, room.code)
    ada, bo = await rows_of(store, schema.members)
    await _join(store, BO, room.code, LATER)
    assert await rows_of(store, schema.members) == [ada, (*bo[:-1], LATER)]


@pytest.mark.parametrize("code", ["", "ZZZZZZ", "2026-12-01", "🍎" * 200, "%"])
async def test_unknown_code_is_refused_and_the_player_stays_in_their_room(store, code):
    room = await _open(store)
    with pytest.raises(NoSuchRoom) as refused:
        await _join(store, ADA, code)
    assert refused.value.code == code[:32]
    assert await store.read(lambda tx: members.joined_room(tx, ADA.id)) == room


async def test_joining_another_room_leaves_the_previous_one(store):
    first, second = await _open(store, ADA), await _open(store, BO, seed=2)
    await _join(store, CY, first.code)

    await _join(store, ADA, second.code, LATER)

    assert len(await _names(store, first)) == 1
    assert await _names(store, second) == ["Bo", "Ada Lovelace"]
    assert await store.read(lambda tx: members.joined_room(tx, ADA.id)) == second
    left = await rows_of(store, schema.members, room_id=first.id, player_id=ADA.id)
    assert [row.left_at for row in left] == [LATER]


async def test_a_room_may_be_left_and_joined_again(store):
    room = await _open(store)
    await _join(store, BO, room.code)
    assert await _leave(store) == room
    assert await store.read(lambda tx: members.joined_room(tx, ADA.id)) is None
    assert await _leave(store) is None
    await _join(store, ADA, room.code, LATER)
    [row] = await rows_of(store, schema.members, player_id=ADA.id)
    assert (row.joined_at, row.left_at) == (LATER, None)


async def test_empty_room_without_games_is_deleted(store):
    for seed in range(3):
        await _open(store, seed=seed)
        await _leave(store)
    assert await rows_of(store, schema.rooms) == []


async def test_concurrent_joins_leave_a_player_in_one_room(store):
    codes = [(await _open(store, who, seed=n)).code for n, who in enumerate((ADA, BO))]

    await asyncio.gather(*(_join(store, CY, code) for code in codes * 3))

    mine = await rows_of(store, schema.members, player_id=CY.id)
    assert sum(row.left_at is None for row in mine) == 1


async def test_concurrent_invites_create_one_room_per_player(store):
    opened = await asyncio.gather(*(_open(store, who, seed=n) for n, who in enumerate((ADA, BO, ADA, ADA))))
    assert opened[0] == opened[2] == opened[3]
    assert len({room.code for room in opened}) == 2


class _FixedRandom:
    """A random source that always draws the same sample."""

    def sample(self, population, k):
        return [*population[: k - 1], population[-1]]


async def test_code_collision_is_retried_and_never_shares_a_room(store):
    def open_(tx, person):
        return members.get_or_create_room(tx, upsert_player(tx, person, T0), T0, _FixedRandom())

    room = await store.transact(lambda tx: open_(tx, ADA))
    assert room.code == CODE_ALPHABET[:5] + CODE_ALPHABET[-1]

    with pytest.raises(StoreDown):
        await store.transact(lambda tx: open_(tx, BO), attempts=1)
    assert await store.read(lambda tx: members.joined_room(tx, BO.id)) is None
