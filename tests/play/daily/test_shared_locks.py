"""All players of a daily share its row and its tallies, so only one process at a time can hold either lock.

The time for which a lock is held therefore limits what more processes can add. It is counted here in round trips to
PostgreSQL, which do not depend on the machine.
"""

from __future__ import annotations

import asyncio
from contextlib import contextmanager
from datetime import timedelta
from itertools import accumulate

import psycopg
import pytest
from sqlalchemy import make_url

from codemojex.play.actions.miniapp.guesses import AppGuess
from codemojex.play.context import Actor
from codemojex.play.outbox import cards
from codemojex.play.people.players import Person
from codemojex.store import schema
from codemojex.store.engine import open_store
from codemojex.testing.servers import conninfo
from tests.support.intake import IntakeHarness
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


async def join_own_groups(harness):
    await harness.take(*(harness.message(id, "/daily", -id) for id in PLAYERS))
    await harness.take(*(harness.callback(id, "/daily play join", -id) for id in PLAYERS))


async def finish(harness):
    daily = (await harness.games())[-1]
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


async def test_finishers_lock_the_tallies_for_one_round_trip(harness):
    assert await finish(harness) == [1]


@pytest.mark.parametrize("has_posts", [True, False])
async def test_members_of_many_groups_lock_the_tallies_for_three_round_trips(harness, has_posts):
    await join_own_groups(harness)
    if not has_posts:
        harness.now += timedelta(days=1)
        await harness.take(*(harness.message(id, "/daily") for id in PLAYERS))

    assert await finish(harness) == [3]

    daily = (await harness.games())[-1]
    posts = await rows(harness.store, schema.cards, kind="post", game_id=daily.id)
    assert sorted(-post.chat_id for post in posts) == list(PLAYERS)
    assert {post.id for post in posts} <= {notice.card_id for notice in await harness.notices()}


async def test_a_finisher_does_not_lock_a_post_that_another_has_just_created(harness, postgres_url):
    """The post's notifier locks its notice and then its card, so the opposite order would deadlock."""
    await join_own_groups(harness)
    [post, *_] = await rows(harness.store, schema.cards, kind="post")
    new_post = cards.NewPost(post.game_id, post.chat_id, post.thread_id)

    with psycopg.connect(conninfo(make_url(postgres_url))) as notifier:
        notifier.execute("SELECT FROM cards WHERE id = %s FOR NO KEY UPDATE", [post.id])
        await harness.store.transact(lambda tx: cards.create_posts(tx, [new_post]))

    assert len(await rows(harness.store, schema.cards, kind="post")) == len(PLAYERS)
