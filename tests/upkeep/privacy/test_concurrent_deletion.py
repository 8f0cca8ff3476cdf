"""On PostgreSQL, a deletion and a transaction that writes a row for the same player can meet. Both must succeed."""

from __future__ import annotations

import random

import pytest
from sqlalchemy.exc import IntegrityError
from sqlalchemy.util.concurrency import await_

from codemojex.play.outbox import cards
from codemojex.play.people import players, sightings
from codemojex.play.privacy import requests
from codemojex.play.privacy.forget import forget
from codemojex.play.privacy.requests import PrivacyRequest, RequestKind
from codemojex.play.rooms import games, members
from codemojex.play.rooms.games import GameOptions, Limits
from codemojex.store import schema
from codemojex.store.engine import open_store
from codemojex.upkeep.privacy_requests import PrivacyWorker
from tests.play.makers import ADA, BO, T0, mint
from tests.support.statements import rows

pytestmark = pytest.mark.matrix


@pytest.fixture
async def postgres(own_postgres_url):
    store = open_store(own_postgres_url)
    yield store
    await store.aclose()


@pytest.fixture
async def race(postgres):
    """An open game in the room of Ada and Bo, whose cards are yet to be written."""

    def start(tx):
        ada, bo = (players.upsert_player(tx, person, T0) for person in (ADA, BO))
        room = members.get_or_create_room(tx, ada, T0, random.Random(1))
        members.join(tx, bo, room.code, T0)
        return games.open_game(tx, room, ada, GameOptions(), T0, random.Random(1), "0" * 32, Limits())

    return await postgres.transact(start)


def send_cards(tx, game, player_ids):
    for player_id in player_ids:
        cards.send_composer(tx, mint, T0, game.id, player_id, fresh=True)


async def test_a_deletion_is_repeated_at_once_after_a_room_mate_has_sent_a_card(postgres, race, monkeypatch):
    forget_sightings = sightings.forget

    def send_a_card_meanwhile(tx, mark):
        monkeypatch.setattr(sightings, "forget", forget_sightings)
        await_(postgres.transact(lambda other_tx: send_cards(other_tx, race, [BO.id])))

    monkeypatch.setattr(sightings, "forget", send_a_card_meanwhile)
    await postgres.transact(lambda tx: requests.ask(tx, PrivacyRequest(BO.id, RequestKind.FORGET), T0))

    has_more = await PrivacyWorker(postgres, lambda _: None, str, "UTC", lambda: T0).once()

    assert (has_more, await rows(postgres, schema.players, id=BO.id)) == (False, [])
    assert await rows(postgres, schema.notices, player_id=BO.id) == []


async def test_a_room_mates_transaction_is_repeated_after_a_deletion(postgres, race):
    def forget_bo(tx):
        forget(tx, players.known_player(tx, BO.id), "mark", T0, mint, "UTC")

    def send_cards_to_members(tx):
        member_ids = members.member_chat_ids(tx, race.room_id)
        if BO.id in member_ids:
            await_(postgres.transact(forget_bo))
        send_cards(tx, race, member_ids)

    await postgres.transact(send_cards_to_members)

    assert [card.player_id for card in await rows(postgres, schema.cards)] == [ADA.id]


@pytest.mark.parametrize("attempts", [1, 8])
async def test_a_reference_that_is_always_wrong_is_not_taken_for_an_outage(postgres, race, attempts):
    with pytest.raises(IntegrityError):
        await postgres.transact(lambda tx: send_cards(tx, race, [999]), attempts=attempts)
