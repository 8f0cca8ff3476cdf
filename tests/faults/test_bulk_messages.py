"""Kill every process while reminders and a broadcast go out."""

from __future__ import annotations

import asyncio
import random
from collections import Counter
from datetime import UTC, datetime

import pytest
from sqlalchemy import select

from codemojex.play.outbox.outbox import MAX_PENDING_BULK
from codemojex.play.outbox.priority import Priority
from codemojex.store.schema import notices, reminders
from codemojex.upkeep.queries import broadcasts
from tests.faults import places
from tests.faults.crowd import Player, rows_of
from tests.support.waiting import until

PLAYERS = MAX_PENDING_BULK + 20  # more than one batch of each kind


@pytest.mark.timeout(600)
@pytest.mark.parametrize("database", places.PAIRS)
async def test_kills_neither_lose_nor_double_reminders_and_broadcasts(at_length, database):
    async with places.stage(places.available(database), places.PAIRS[database]) as stage:
        players = [await Player.create(stage, random.Random(n)) for n in range(PLAYERS)]
        await asyncio.gather(*(player.say("/new") for player in players))
        for player in players:
            await until(player.has_a_game, "the player is registered", within_s=120)

        def start(tx):
            now = datetime.now(UTC)
            tx.execute(
                reminders.insert(), [{"player_id": each.id, "minute": 0, "due_at": now} for each in players]
            )
            broadcasts.begin(tx, {"en": "News"}, now)

        async def bulk_notices():
            query = select(*notices.c["kind", "chat_id", "sent_at"]).where(
                notices.c.priority == Priority.BULK
            )
            return await stage.store.read(lambda tx: rows_of(tx, query))

        async def wait_for_sent(count):
            async def are_sent():
                return sum(row.sent_at is not None for row in await bulk_notices()) >= count

            await until(are_sent, f"{count} bulk messages are sent", within_s=120)

        await stage.store.transact(start)
        for sent_count in (PLAYERS // 4, PLAYERS + PLAYERS // 4):
            await wait_for_sent(sent_count)
            await asyncio.gather(*map(stage.replace, stage.actors.values()))
        await wait_for_sent(2 * PLAYERS)

        written = Counter((row.kind, row.chat_id) for row in await bulk_notices())
        assert written == Counter((kind, player.id) for kind in ("reminder", "text") for player in players)
        assert (await stage.examine()).violations == []
