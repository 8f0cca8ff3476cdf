"""All players of a daily share its row and its tallies, so only one process at a time can hold either lock.

The time for which a lock is held therefore limits what more processes can add. It is counted here in round trips to
PostgreSQL, which do not depend on the machine.
"""

from __future__ import annotations

import asyncio
from contextlib import contextmanager
from itertools import accumulate

import pytest

from codemojex.play.actions.miniapp.guesses import AppGuess
from codemojex.play.context import Actor
from codemojex.play.people.players import Person
from codemojex.store import schema
from codemojex.store.engine import open_store
from tests.support.intake import FRUIT, IntakeHarness
from tests.support.statements import round_trips, rows, sent_by

pytestmark = pytest.mark.matrix

PLAYERS = range(100, 120)


@pytest.fixture
async def harness(postgres_url):
    """A bot whose `PLAYERS` have opened the daily."""
    harness = IntakeHarness(store := open_store(postgres_url))
    await harness.take(*(harness.message(id, "/daily") for id in PLAYERS))
    yield harness
    await store.aclose()


@contextmanager
def round_trips_after(store, locking_sql):
    """Yield a list that receives the number of round trips after the one that took a lock, including the commit's."""
    held = []
    with round_trips(store) as sizes, sent_by(store) as sent:
        yield held
    [position] = [number for number, (sql, _) in enumerate(sent, 1) if locking_sql in sql]
    assert sum(sizes) == len(sent)
    held.append(sum(position <= last for last in accumulate(sizes)))


async def finish(harness):
    [daily] = await harness.games()
    await harness.take(*(harness.message(id, daily.secret) for id in PLAYERS))
    with round_trips_after(harness.store, "INSERT INTO tallies") as held:
        await harness.score()
    assert [row.players for row in await rows(harness.store, schema.tallies)] == [len(PLAYERS)]
    return held


async def test_guesses_from_the_app_lock_the_dailys_row_for_two_round_trips(harness):
    [daily] = await harness.games()
    symbols = list(reversed(daily.secret))
    guesses = [AppGuess(Actor.for_app(Person(id, "P")), daily.id, "key", symbols) for id in PLAYERS]

    with round_trips_after(harness.store, "FOR NO KEY UPDATE OF games") as held:
        await asyncio.gather(*map(harness.runner.submit, guesses))

    assert len(await harness.guesses()) == len(PLAYERS)
    assert held == [2]


async def test_finishers_lock_the_tallies_for_two_round_trips(harness):
    assert await finish(harness) == [2]


async def test_finishers_whose_group_has_a_post_lock_the_tallies_for_four_round_trips(harness):
    await harness.group(PLAYERS[0], "/daily")
    await harness.take(*(harness.callback(id, "/daily play join", FRUIT) for id in PLAYERS))
    assert len(await rows(harness.store, schema.contestants)) == len(PLAYERS)

    assert await finish(harness) == [4]
