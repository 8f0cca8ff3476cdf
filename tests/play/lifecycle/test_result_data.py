"""The ``new_best`` flag of result notices."""

from __future__ import annotations

import json

import pytest

from codemojex.play.lifecycle import scores
from codemojex.store import schema
from codemojex.upkeep.queries import sweep
from tests.play.makers import ADA, BO, FAR, FAR_TOO, MISS, NEAR, NEAR_TOO, WRONG, group, mint
from tests.support.statements import rows

pytestmark = pytest.mark.slow


async def _notices(table, **where):
    found = await rows(table.store, schema.notices, **where)
    return [(row, json.loads(row.data)) for row in found]


async def _notice_summaries(table):
    return [(row.kind, row.chat_id, data) for row, data in await _notices(table)]


async def test_new_best_is_set_only_if_a_guess_beats_all_the_players_earlier_ones(store):
    # All guesses are scored in one batch, together with another player's.
    table = await group(store)
    receipts = [
        await table.guess(symbols, ADA)
        for symbols in (MISS, FAR, FAR_TOO, WRONG[1], NEAR, WRONG[2], NEAR_TOO)
    ]
    other = await table.guess(NEAR, BO)

    await table.score(other, *receipts)

    new_best = {notice.guess_id: data["new_best"] for notice, data in await _notices(table)}
    assert [new_best[receipt.id] for receipt in receipts] == [False, True, False, False, True, False, False]
    assert new_best[other.id] is True


async def test_tie_in_a_later_batch_is_not_a_new_best(table):
    for symbols in (FAR, FAR_TOO, NEAR):
        await table.score(await table.guess(symbols))
    assert [data["new_best"] for _, data in await _notices(table)] == [True, False, True]


async def test_out_of_order_scoring_never_claims_a_false_new_best(table):
    first, second, third = [await table.guess(symbols) for symbols in (MISS, FAR, NEAR)]

    await table.score(third)
    await table.score(first, second)

    # The third guess was scored and reported before the first two had scores, so none of them is a new best.
    assert [(data["total"], data["new_best"]) for _, data in await _notices(table)] == [
        (560, False), (0, False), (240, False),
    ]  # fmt: skip


async def test_results_written_by_settlement_compare_with_earlier_guesses(table):
    await table.score(await table.guess(NEAR))
    for symbols in (FAR, MISS):
        await table.guess(symbols)
    await table.give_up()
    new_best = [data["new_best"] for kind, _, data in await _notice_summaries(table) if kind == "result"]
    assert new_best == [True, False, False]


async def test_results_written_by_the_sweep_compare_with_earlier_guesses(table):
    # Two scores are committed without their notices.
    await table.score(await table.guess(NEAR))
    await table.guess(MISS)
    await table.guess(FAR)
    await table.store.transact(lambda tx: scores.score_remaining(tx, [table.game.id], table.at(5)))

    await table.store.transact(lambda tx: sweep.write_missing_notices(tx, 10, table.at(60), mint))

    new_best = [data["new_best"] for _, data in await _notices(table)]
    assert new_best == [True, False, False]
