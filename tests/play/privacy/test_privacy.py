"""Forgetting a player deletes their data and keeps shared games intact."""

from __future__ import annotations

import json
import random
from datetime import timedelta
from typing import TypedDict

import pytest
from sqlalchemy import select

from codemojex.audit import audit
from codemojex.play.admission.guesses import Guesses, Source
from codemojex.play.daily import daily
from codemojex.play.outbox import kinds, outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.people import players, preferences
from codemojex.play.people.players import Person
from codemojex.play.people.pseudonyms import hash_id, is_pseudonym, new_pseudonym
from codemojex.play.privacy import forget as forget_
from codemojex.play.privacy import requests
from codemojex.play.privacy.requests import PrivacyRequest, RequestKind
from codemojex.play.rooms import members, rooms
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from codemojex.upkeep.privacy_requests import PrivacyWorker
from codemojex.upkeep.unregistered import UnregisteredPeople
from tests.play.makers import (  # fmt: skip
    BO,
    CY,
    FAR,
    GROUP,
    MISS,
    NEAR,
    NO_RATE_LIMIT,
    NONCE,
    SECRET,
    T0,
    group,
    mint,
    tap_draft,
)
from tests.play.privacy.subjects import ZED, populate
from tests.support.statements import rows  # fmt: skip

LATER = T0 + timedelta(minutes=5)
IDENTIFIERS = ("5000000777", "Zed", "Quux", "zedquux")


async def _forget(store, person=ZED):
    def forget(tx):
        player = players.upsert_player(tx, person, LATER)
        return forget_.forget(tx, player, hash_id(person.id, b"key"), LATER, mint, tz="UTC")

    return await store.transact(forget)


async def _dump_rows(store):
    """Return every row of every table as a string."""
    found = []
    for table in schema.metadata.sorted_tables:
        query = select(table)
        for row in await store.read(lambda tx, q=query: _all(tx, q)):
            found.append(f"{table.name}: {tuple(row)}")
    return found


def _all(tx, query):
    return list(tx.execute(query))


async def test_forget_leaves_no_id_or_name_in_any_table(store):
    await populate(store)
    assert any(word in row for row in await _dump_rows(store) for word in IDENTIFIERS)

    await _forget(store)

    assert [row for row in await _dump_rows(store) if any(word in row for word in IDENTIFIERS)] == []


async def test_finished_game_keeps_the_guesses_under_a_pseudonym(store):
    shared_game, _ = await populate(store)

    await _forget(store)

    guessed = await shared_game.guesses()
    assert [row.symbols for row in guessed] == [NEAR, FAR]
    assert is_pseudonym(guessed[0].player_id)
    assert guessed[1].player_id == BO.id
    [placeholder] = [row for row in await rows(store, schema.players) if is_pseudonym(row.id)]
    assert (placeholder.id, placeholder.first_name, placeholder.username) == (guessed[0].player_id, "", None)


@pytest.mark.slow
async def test_forget_gives_up_the_players_solo_game(store):
    _, solo = await populate(store)
    await _forget(store)
    row = await solo.row()
    assert (row.state, row.closed_reason) == ("closed", "gave_up")


@pytest.mark.slow
async def test_forget_removes_only_that_player_from_the_leaderboards(store):
    await populate(store)
    await _forget(store)
    assert {row.player_id for row in await rows(store, schema.seasons)} == {BO.id}


@pytest.mark.slow
async def test_group_game_continues_and_can_be_won_after_a_player_is_forgotten(store):
    shared_game = await group(store, (ZED, BO, CY))
    await shared_game.admit((NEAR, ZED), (FAR, BO))

    await _forget(store)
    await shared_game.score(await shared_game.guess(SECRET, BO))
    await shared_game.settle()

    row = await shared_game.row()
    assert (row.closed_reason, row.winner_id) == ("cracked", BO.id)
    assert [guess.symbols for guess in await shared_game.guesses()] == [NEAR, FAR, SECRET]
    assert {row.player_id for row in await rows(store, schema.finishes)} == {BO.id}


@pytest.mark.slow
async def test_unscored_crack_of_a_forgotten_player_wins_under_the_pseudonym(store):
    shared_game = await group(store, (ZED, BO))
    await shared_game.admit((SECRET, ZED))

    forgotten = await _forget(store)

    row = await shared_game.row()
    assert (row.state, row.closed_reason, is_pseudonym(row.winner_id)) == ("closed", "cracked", True)
    assert {ref.chat_id for ref in forgotten.notices} == {GROUP}
    ended = [notice for notice in await rows(store, schema.notices) if notice.kind == "ended"]
    data = json.loads(ended[0].data)
    assert (data["winner"], data["winner_id"]) == ("", row.winner_id)


@pytest.mark.slow
async def test_forget_keeps_daily_guesses_and_drops_the_membership_and_pending_notices(store):
    def open_both(tx):
        zed, bo = [players.upsert_player(tx, person, T0) for person in (ZED, BO)]
        room = members.get_or_create_room(tx, zed, T0, random.Random(1))
        members.join(tx, bo, room.code, T0)
        puzzle = daily.get_or_open(tx, T0, "UTC", T0, random.Random(1), NONCE, zed)
        admission = Guesses(tx, T0, mint, NO_RATE_LIMIT)
        for n, player in enumerate((zed, bo), 1):
            source = Source(player.id, n, T0)
            admission.submit(puzzle, player, list(puzzle.keyboard.chars[: puzzle.places]), source)
        return puzzle

    puzzle = await store.transact(open_both)

    await _forget(store)

    assert len(await rows(store, schema.guesses, game_id=puzzle.id)) == 2
    assert [row.player_id for row in await rows(store, schema.members)] == [BO.id]
    for row in await rows(store, schema.notices):
        assert row.chat_id == BO.id or row.failure == "forgotten"


@pytest.mark.slow
async def test_audit_passes_after_a_player_is_forgotten(store):
    await populate(store)
    await _forget(store)
    report = await store.read(lambda tx: audit(tx, LATER))
    assert {violation.name for violation in report.violations} <= {"poison_not_recorded"}


async def test_forgotten_player_returns_as_a_new_player(store):
    await populate(store)
    await _forget(store)
    again = await store.transact(lambda tx: players.upsert_player(tx, ZED, LATER))
    assert again.created_at == LATER
    room = await store.transact(lambda tx: rooms.enter(tx, ChatRef(ZED.id, "private", "Zed"), LATER))
    assert len(await rows(store, schema.rooms, id=room.id)) == 1
    assert "language" not in await store.read(lambda tx: preferences.chosen(tx, ZED.id))


@pytest.mark.slow
async def test_draft_id_of_a_forgotten_player_is_not_reused(store):
    """A draft's id identifies its guesses, so a reused id would make a new guess look like a duplicate."""
    shared_game = await group(store, (ZED, BO))
    zeds = await shared_game.store.transact(
        lambda tx: tap_draft(tx, shared_game.game, shared_game.people[ZED.id], 0, None, T0)
    )
    await shared_game.guess(NEAR, ZED, message_id=zeds.message_id)
    await _forget(store)

    bos = await shared_game.store.transact(
        lambda tx: tap_draft(tx, shared_game.game, shared_game.people[BO.id], 0, None, T0)
    )

    assert bos.message_id != zeds.message_id
    assert not (await shared_game.guess(FAR, BO, message_id=bos.message_id)).duplicate


@pytest.mark.slow
async def test_each_forgotten_player_gets_a_different_pseudonym(store):
    shared_game = await group(store, (ZED, BO, CY))
    await shared_game.score(*await shared_game.admit((NEAR, ZED), (FAR, BO), (MISS, CY)))
    await _forget(store)
    await _forget(store, BO)
    ids = [row.player_id for row in await shared_game.guesses()]
    assert [is_pseudonym(id) for id in ids] == [True, True, False]
    assert len(set(ids)) == 3


def test_pseudonyms_are_outside_telegrams_id_range():
    drawn = {new_pseudonym() for _ in range(1_000)}
    assert len(drawn) == 1_000
    assert all(-(1 << 63) < id < -(1 << 52) for id in drawn)
    assert not any(is_pseudonym(id) for id in (GROUP, -(1 << 52), 0, ZED.id))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["a", "%", "_", '"', "&amp;", "🍌", "classic"])
async def test_forgetting_an_unusual_name_does_not_corrupt_other_pending_notices(store, name):
    strange = Person(ZED.id, name)
    shared_game = await group(store, (strange, BO))
    await shared_game.score(*await shared_game.admit((NEAR, strange), (FAR, BO)))
    hello = NewNotice(BO.id, "text", {"text": "a null & a % of _"})
    await store.transact(lambda tx: outbox.write_many(tx, mint, T0, [hello]))

    await _forget(store, strange)

    waiting = [json.loads(row.data) for row in await rows(store, schema.notices)]
    assert [data.get("symbols") for data in waiting] == [list(NEAR), list(FAR), None]
    assert waiting[2]["text"] == "a null & a % of _"
    assert (waiting[0]["name"], waiting[1]["name"]) == ("", "Bo")


@pytest.mark.slow
async def test_forget_clears_the_name_field_of_a_newly_defined_kind(store, monkeypatch):
    class Cheer(TypedDict):
        fan: str
        fan_id: int

    monkeypatch.setattr(kinds, "KINDS", dict(kinds.KINDS))
    cheer = kinds.define("cheer", Cheer, name_fields=("fan",))
    shared_game = await group(store, (ZED, BO))
    notice = cheer.to(BO.id, {"fan": shared_game.people[ZED.id].name, "fan_id": ZED.id})
    await store.transact(lambda tx: outbox.write_many(tx, mint, T0, [notice]))

    await _forget(store)

    [data] = [json.loads(row.data) for row in await rows(store, schema.notices) if row.kind == "cheer"]
    assert data["fan"] == ""
    assert is_pseudonym(data["fan_id"])


async def _request(store, kind, person=ZED):
    """Store a privacy request, and return a worker that can process it."""

    def ask(tx):
        player = players.upsert_player(tx, person, LATER)
        requests.ask(tx, PrivacyRequest(player.id, kind, "You are forgotten."), LATER)

    await store.transact(ask)
    return PrivacyWorker(store, lambda _: None, lambda id: hash_id(id, b"key"), "UTC", lambda: LATER)


@pytest.mark.slow
async def test_long_history_is_completely_forgotten_in_batches(store, monkeypatch):
    monkeypatch.setattr(forget_, "FORGET_BATCH_SIZE", 2)
    shared_game, _ = await populate(store)
    privacy_worker = await _request(store, RequestKind.FORGET)

    await privacy_worker.once()

    async def identifying_rows():
        return [row for row in await _dump_rows(store) if any(word in row for word in IDENTIFIERS)]

    # Only the confirmation remains, with the record that has it erased once it is sent.
    left = await identifying_rows()
    assert [row.partition(":")[0] for row in left] == ["told_once", "notices"]
    assert "You are forgotten" in left[1]
    assert [row.symbols for row in await shared_game.guesses()] == [NEAR, FAR]
    report = await store.read(lambda tx: audit(tx, LATER))
    assert {violation.name for violation in report.violations} <= {"poison_not_recorded"}

    [confirmation] = await rows(store, schema.notices, chat_id=ZED.id)
    await store.transact(lambda tx: outbox.mark_delivered(tx, [confirmation.id], None, LATER))
    people = UnregisteredPeople(store)
    for now in (LATER, LATER + timedelta(minutes=11)):
        await people.forget_some(now)
    assert await identifying_rows() == []


@pytest.mark.slow
async def test_another_worker_resumes_an_interrupted_request(store):
    await populate(store)
    first = await _request(store, RequestKind.FORGET)
    first.stop()
    await first.once()
    assert len(await rows(store, schema.requests)) == 1

    second = PrivacyWorker(store, lambda _: None, lambda id: hash_id(id, b"key"), "UTC", lambda: LATER)
    await second.once()

    assert await rows(store, schema.requests) == []
    assert await rows(store, schema.players, id=ZED.id) == []
