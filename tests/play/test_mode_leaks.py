"""In every mode, an open game exposes only the fields that the mode's row reveals."""

from __future__ import annotations

import json

import pytest

from codemojex.game.modes import Mode
from codemojex.game.refusals import AlreadyTried
from codemojex.play.views import boards
from codemojex.store import schema
from tests.play.makers import ADA, BO, FAR, NEAR, group
from tests.support.statements import rows

pytestmark = pytest.mark.parametrize("mode", Mode)


def present(points, exact, misplaced):
    values = {"points": points, "exact": exact, "misplaced": misplaced}
    return {name for name, value in values.items() if value is not None}


async def played(store, mode):
    """Return an open game that Bo leads, although Ada has the lower id and guessed first."""
    table = await group(store, mode=mode)
    await table.score(*await table.admit((FAR, ADA), (NEAR, BO)))
    return table


async def test_notices_feeds_and_refusals_contain_exactly_the_revealed_fields(store, mode):
    table = await played(store, mode)

    notices = [json.loads(row.data) for row in await rows(store, schema.notices, kind="result")]
    feed = await store.read(lambda tx: boards.feed(tx, table.game, (), 10))
    with pytest.raises(AlreadyTried) as repeated:
        await table.guess(NEAR, BO)

    seen = [present(data["total"], data["exact"], data["misplaced"]) for data in notices]
    seen += [present(each.total, each.exact, each.misplaced) for each in (*feed.lines, repeated.value)]
    assert seen == [mode.spec.reveals] * 5
    if "points" not in mode.spec.reveals:
        assert {data[key] for data in notices for key in ("percent", "best", "new_best", "rank")} == {None}


async def test_the_board_shows_a_ranking_only_if_it_follows_from_revealed_fields(store, mode):
    table = await played(store, mode)

    board = await store.read(lambda tx: boards.board(tx, table.game.id, BO.id))

    order = [(row.player_id, row.rank) for row in board.rows]
    shown = [present(row.best, row.exact, row.misplaced) for row in board.rows]
    if mode.spec.rank.keys() <= mode.spec.reveals:
        assert (order[0], shown) == ((BO.id, 1), [mode.spec.reveals] * 2)
    else:
        assert (order, shown) == ([(ADA.id, None), (BO.id, None)], [set()] * 2)
        assert board.mine == boards.ViewerStanding(best=None, rank=None, of=0, guesses=1)
