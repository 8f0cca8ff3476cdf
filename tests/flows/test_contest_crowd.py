"""A contest with 2,000 members, long names and ties stays within Telegram's limits."""

from __future__ import annotations

from datetime import timedelta
from functools import partial

import pytest

from codemojex.local.telegram import EventKind
from codemojex.play.daily import posts
from codemojex.play.rooms import rooms
from codemojex.store import schema
from emq import mint
from tests.flows.contests import MONDAY, contest, line, sent_count
from tests.support.wording import has_message

MEMBER_IDS = range(1_000_000, 1_002_000)
NAMES = (
    "Maximiliana Wolfeschlegelsteinhausenbergerdorff",
    "@everyone <b>&" * 4,
    "👩‍👩‍👧‍👦" * 9,
    "عبد الرحمن " * 5,
)


@pytest.mark.thorough
@pytest.mark.game(at=MONDAY, secret=None, usual="", strict=True)
async def test_the_post_stays_short_and_its_edits_are_merged(game):
    group, transact = await contest(game), game.app.store.transact

    def join(tx):
        room, now = rooms.find(tx, rooms.ChatRef(group.id, "group")), game.clock()
        people = [{"id": id, "first_name": NAMES[id % len(NAMES)]} for id in MEMBER_IDS]
        tx.execute(schema.players.insert().values(created_at=now, seen_at=now), people)
        member = schema.contestants.insert().values(room_id=room.id, joined_day="2026-11-30", seen_at=now)
        tx.execute(member, [{"player_id": id} for id in MEMBER_IDS])

    def finish(tx, ids):
        now = game.clock()
        result = schema.days.insert().values(day=now.date().isoformat(), streak=1, finished_at=now)
        tx.execute(result, [{"player_id": id, "guesses": 4 + id % 5} for id in ids])
        return posts.refresh(tx, mint, now, {(id, game.games[-1].id) for id in ids})

    await transact(join)
    await transact(partial(finish, ids=MEMBER_IDS))
    await game.pass_time(days=1)
    started_at, event_count, message_count = game.clock(), len(group.events), sent_count(group)
    for start in range(0, len(MEMBER_IDS), 10):
        game.app.sweeper._announce(await transact(partial(finish, ids=MEMBER_IDS[start : start + 10])))
    await game.rest()

    edits = [event for event in group.events[event_count:] if event.kind is EventKind.EDITED]
    assert 1 <= len(edits) <= 1 + (game.clock() - started_at) / timedelta(seconds=3)  # 20 a minute
    assert sent_count(group) == message_count
    post = group.last
    assert has_message(line(post, "👑"), "contest-more", n=395)
    assert has_message(post, "post-yesterday", cracked=2_000, n=2_000)
    assert has_message(post, "board-more", n=1_986)
    assert len(post) < 1_500
    assert len(post.splitlines()) <= 24
    assert {entity["type"] for entity in group.messages[-1].raw["entities"]} == {"bold"}

    await group.ada.says("/top")
    assert has_message(group.last, "board-more", n=390)
    assert not [request for request in game.telegram.requests if request.status == 429]
    # The results that this test inserted have no guesses, which the audit would report.
    await transact(lambda tx: tx.execute(schema.days.delete()))
