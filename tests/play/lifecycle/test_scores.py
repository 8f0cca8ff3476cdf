"""Batch scoring: each guess is scored once and reported as its mode allows, in a few statements."""

from __future__ import annotations

import asyncio
import json

import pytest
from sqlalchemy import update

from codemojex.game.modes import Mode
from codemojex.play.admission.guesses import Limits
from codemojex.store import schema
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    GROUP,
    MISS,
    NEAR,
    SECRET,
    WRONG,
    friends_room,
    group,
    open_table,
)
from tests.support.statements import rows, sent_by


async def _notices(table, **where):
    found = await rows(table.store, schema.notices, **where)
    return [(row, json.loads(row.data)) for row in found]


async def test_score_writes_the_points_and_a_result_notice(table):
    receipt = await table.guess(NEAR, message_id=42)

    batch = await table.score(receipt)

    row = (await table.guesses())[0]
    assert (row.points, row.exact, row.misplaced, row.scored_at) == (560, 4, 2, table.at(5))
    assert (batch.scored, batch.already_scored, batch.missing, batch.to_settle) == (
        [receipt.id],
        [],
        [],
        set(),
    )
    [(notice, data)] = await _notices(table)
    assert [(ref.id, ref.chat_id) for ref in batch.notices] == [(notice.id, ADA.id)]
    assert (notice.kind, notice.guess_id, notice.game_id, notice.player_id) == (
        "result", receipt.id, table.game.id, ADA.id,
    )  # fmt: skip
    assert notice.reply_to == 42
    assert data == {
        "name": "Ada Lovelace", "player_id": ADA.id, "hints": 0, "symbols": list(NEAR),
        "total": 560, "percent": 93, "exact": None, "misplaced": None, "best": 560,
        "new_best": True, "rank": 1, "of": 1, "number": 1, "limit": 12, "mode": "classic", "late": False,
    }  # fmt: skip


async def test_scoring_the_same_guesses_again_changes_nothing(table):
    receipts = [await table.guess(NEAR), await table.guess(FAR)]
    await table.score(*receipts)
    before = await table.guesses(), await _notices(table)

    batch = await table.score(*receipts, seconds=99)

    assert (batch.scored, batch.notices) == ([], [])
    assert batch.already_scored == sorted(receipt.id for receipt in receipts)
    assert (await table.guesses(), await _notices(table)) == before


async def test_unknown_id_is_reported_missing_and_the_rest_are_scored(table):
    receipt = await table.guess(NEAR)
    batch = await table.score("JOB0KHTOWnGLuA", receipt, receipt)
    assert (batch.missing, batch.scored) == (["JOB0KHTOWnGLuA"], [receipt.id])


async def test_empty_batch_scores_nothing(table):
    batch = await table.score()
    assert (batch.scored, batch.already_scored, batch.missing, batch.notices) == ([], [], [], [])


async def test_concurrent_workers_score_each_guess_once(store):
    table = await group(store)
    receipts = [await table.guess(wrong, who) for wrong in WRONG[:4] for who in (ADA, BO, CY)]

    batches = await asyncio.gather(*(table.score(*receipts, seconds=5 + n) for n in range(5)))

    scored = [id for batch in batches for id in batch.scored]
    assert sorted(scored) == sorted(receipt.id for receipt in receipts)
    assert len(await _notices(table)) == len(receipts)


async def test_pegs_notice_reveals_only_pegs(store):
    table = await open_table(store, mode=Mode.PEGS)
    await table.score(await table.guess("🍎🍒🍇🥝🍌🍑"))
    [(_, data)] = await _notices(table)
    assert (data["exact"], data["misplaced"]) == (2, 2)
    assert {data[name] for name in ("total", "percent", "best", "new_best", "rank", "of")} == {None}


async def test_blind_notice_reveals_no_score(store):
    table = await friends_room(store, [ADA], mode=Mode.BLIND)
    await table.score(await table.guess(NEAR))
    [(_, data)] = await _notices(table)
    hidden = ("total", "percent", "exact", "misplaced", "best", "new_best", "hints", "rank", "of")
    assert {data[name] for name in hidden} == {None}
    assert (data["number"], data["mode"]) == (1, "blind")


async def test_result_goes_to_the_groups_current_chat_id(store):
    """The group became a supergroup after the guess was admitted."""
    table = await group(store)
    receipt = await table.guess(NEAR, message_id=7)
    moved = update(schema.rooms).where(schema.rooms.c.id == table.room.id).values(chat_id=GROUP - 1)
    await store.transact(lambda tx: tx.execute(moved))

    await table.score(receipt)

    # The message to reply to is not in the new chat.
    [(notice, _)] = await _notices(table)
    assert (notice.chat_id, notice.reply_to) == (GROUP - 1, None)


async def test_result_of_a_draft_guess_is_not_sent_as_a_reply(table):
    await table.score(await table.guess(NEAR, message_id=-10_001))
    [(notice, _)] = await _notices(table)
    assert (notice.chat_id, notice.reply_to) == (ADA.id, None)


async def test_best_score_and_rank_reflect_the_state_at_the_time_of_the_batch(store):
    table = await group(store)
    await table.score(await table.guess(FAR, ADA), await table.guess(NEAR, BO))

    await table.score(await table.guess(MISS, ADA))

    _, data = (await _notices(table))[-1]
    assert (data["total"], data["best"], data["rank"], data["of"]) == (0, 240, 2, 2)


async def test_notice_for_a_crack_is_written_by_settlement_rather_than_scoring(table):
    crack = await table.guess(SECRET)

    batch = await table.score(crack)

    assert (batch.notices, batch.to_settle) == ([], {table.game.id})
    assert (await table.guesses())[0].points == 600
    assert await _notices(table) == []


async def test_notice_for_a_guess_admitted_after_a_crack_is_deferred_to_settlement(store):
    table = await group(store)
    before, crack, after = [
        await table.guess(symbols, person) for symbols, person in ((NEAR, ADA), (SECRET, BO), (FAR, CY))
    ]
    batch = await table.score(after, crack, before)
    notices = await _notices(table)
    assert [notice.guess_id for notice, _ in notices] == [before.id]
    assert len(batch.notices) == 1


async def test_last_solo_guess_requests_settlement_in_any_scoring_order(store):
    table = await open_table(store, limits=Limits(alone=3, per_second=0))
    first, second, third = [await table.guess(wrong) for wrong in WRONG[:3]]

    batch = await table.score(third)

    assert batch.to_settle == {table.game.id}
    assert (await table.score(first, second)).to_settle == {table.game.id}


async def test_the_last_guess_of_one_player_does_not_end_a_groups_game(store):
    table = await group(store, limits=Limits(group=1, per_second=0))
    assert (await table.score(await table.guess(NEAR, ADA))).to_settle == set()


@pytest.mark.slow
@pytest.mark.parametrize("size", [1, 60])
async def test_batch_takes_a_constant_number_of_statements(store, size):
    tables = [
        await open_table(store, [person], limits=Limits(alone=99, per_second=0)) for person in (ADA, BO, CY)
    ]
    receipts = [await tables[n % 3].guess(WRONG[n], (ADA, BO, CY)[n % 3]) for n in range(size)]

    with sent_by(store) as sent:
        batch = await tables[0].score(*receipts)

    assert len(batch.scored) == size
    assert len([text for text, _ in sent if not text.startswith("BEGIN")]) <= 6
