"""A player with every kind of data, and that player's export."""

from __future__ import annotations

import json
import random

from sqlalchemy import insert, update

from codemojex.play.admission import updates
from codemojex.play.admission.updates import UpdateKey
from codemojex.play.daily import daily, reminders
from codemojex.play.outbox import once, outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.people import preferences
from codemojex.play.people.players import Person
from codemojex.play.people.preferences import PERSONAL_SETTINGS
from codemojex.play.privacy.export import export
from codemojex.play.rooms import members
from codemojex.play.rooms.games import EndReason
from codemojex.store import schema
from tests.play.makers import BO, CY, FAR, GROUP, MISS, NEAR, T0, finish_days, group, mint, open_table

ZED = Person(5_000_000_777, "Zed & Zo", "Quux<3", "zedquux", "en")


async def populate(store):
    """Give Zed data in as many tables as possible, and return his group game and his solo game."""
    shared_game = await group(store, (ZED, BO, CY))
    await shared_game.score(*await shared_game.admit((NEAR, ZED), (FAR, BO)))
    await shared_game.settle(EndReason.GAVE_UP)
    solo = await open_table(store, [ZED])
    await solo.score(*await solo.admit((NEAR, ZED), (FAR, ZED)))
    await solo.admit((MISS, ZED))
    zed = solo.people[ZED.id]

    def leave_traces(tx):
        mine = {"game_id": solo.game.id, "player_id": ZED.id}
        tx.execute(insert(schema.pins).values(**mine, position=1, symbol="🍎", pinned_at=T0))
        tx.execute(insert(schema.hints).values(**mine, number=1, symbol="🍎", asked_at=T0))
        tx.execute(insert(schema.drafts).values(**mine, symbols="🍎", changed_at=T0))
        tx.execute(insert(schema.votes).values(**mine, voted_at=T0))
        card = insert(schema.cards).values(**mine, kind="composer", chat_id=ZED.id, message_id=9)
        [card_id] = tx.execute(card).inserted_primary_key
        greeting = NewNotice(ZED.id, "text", {"text": "Hello Zed"}, reply_to=3)
        [ref] = outbox.write_many(tx, mint, T0, [greeting])
        tx.execute(update(schema.notices).where(schema.notices.c.id == ref.id).values(card_id=card_id))
        outbox.mark_delivered(tx, [ref.id], 10, T0)
        reply = NewNotice(GROUP, "text", {"text": "1. Zed"}, reply_to=4)
        voted = NewNotice(BO.id, "vote", {"name": zed.name, "votes": 1}, player_id=ZED.id)
        refs = outbox.write_many(tx, mint, T0, [reply, voted])
        outbox.mark_delivered(tx, [ref.id for ref in refs], 11, T0)
        outbox.write_many(tx, mint, T0, [NewNotice(BO.id, "joined", {"name": zed.name, "id": ZED.id})])
        members.get_or_create_room(tx, zed, T0, random.Random(1))
        preferences.choose(tx, ZED.id, PERSONAL_SETTINGS["language"], "ru")
        daily.begin(tx, zed, "2026-12-01")
        finish_days(tx, ZED.id, "2026-12-01")
        reminders.choose(tx, ZED.id, 1200, T0, "UTC")
        once.record_if_new(tx, ZED.id, "edited", T0)
        once.record_if_new(tx, GROUP, once.subject_for("edited", ZED.id), T0)
        updates.record(tx, UpdateKey(1, "message", ZED.id, 1), "handled", T0)
        updates.quarantine_update(tx, 2, "ValueError", f'{{"from": {{"id": {ZED.id}}}}}', T0, ZED.id)

    await store.transact(leave_traces)
    return shared_game, solo


async def export_all(store, player_id, page_size=500):
    """Return all pages of a player's export, merged."""
    exported, after = {}, None
    while True:
        page = await store.read(lambda tx, after=after: export(tx, player_id, after, page_size))
        for subject, found in page.rows.items():
            exported.setdefault(subject, []).extend(json.loads(row) for row in found)
        after = page.after
        if after is None:
            return exported
