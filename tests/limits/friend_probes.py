"""More friends, requests and days than a friend link allows."""

from __future__ import annotations

import contextlib
import random
from collections.abc import AsyncIterator
from datetime import timedelta
from tempfile import TemporaryDirectory

from sqlalchemy import Connection

from codemojex.play.friends import friendships, links
from codemojex.play.friends.friendships import AddOutcome
from codemojex.play.people.players import Person, upsert_player
from codemojex.store.engine import Store, open_store
from codemojex.store.schema import metadata
from tests.limits.registry import Case, exceeds
from tests.play.makers import T0

SENDER_ID, VISITOR_IDS = 1, range(2, 102)


@contextlib.asynccontextmanager
async def store_with_players() -> AsyncIterator[Store]:
    def create(tx: Connection) -> None:
        metadata.create_all(tx)
        for player_id in (SENDER_ID, *VISITOR_IDS):
            upsert_player(tx, Person(player_id, "Player"), T0)

    with TemporaryDirectory() as folder:
        async with contextlib.aclosing(open_store(f"sqlite:///{folder}/game.sqlite3")) as store:
            await store.transact(create)
            yield store


@exceeds("codemojex.play.friends.friendships.MAX_FRIENDS")
async def friends(case: Case) -> None:
    async with store_with_players() as store:
        outcomes = await store.transact(
            lambda tx: [friendships.add(tx, id, SENDER_ID, T0, invited=True) for id in VISITOR_IDS]
        )
    assert outcomes.count(AddOutcome.FRIENDS) == case.limit
    assert set(outcomes[case.limit :]) == {AddOutcome.OTHER_LIST_FULL}


@exceeds("codemojex.play.friends.friendships.MAX_LISTED_REQUESTS")
async def requests(case: Case) -> None:
    async with store_with_players() as store:
        await store.transact(
            lambda tx: [friendships.add(tx, id, SENDER_ID, T0 + timedelta(seconds=id)) for id in VISITOR_IDS]
        )
        contacts = await store.read(lambda tx: friendships.received_requests(tx, SENDER_ID))
    assert [each.player_id for each in contacts] == list(reversed(VISITOR_IDS))[: case.limit]


@exceeds("codemojex.play.friends.links.LINK_LIFETIME_DAYS")
async def link_age(case: Case) -> None:
    expires_at = T0 + timedelta(days=case.limit)
    async with store_with_players() as store:
        token = await store.transact(
            lambda tx: links.get_or_create_token(tx, SENDER_ID, T0, random.Random(1))
        )
        assert await store.read(lambda tx: links.find_sender(tx, token, expires_at - timedelta(seconds=1)))
        assert await store.read(lambda tx: links.find_sender(tx, token, expires_at)) is None
