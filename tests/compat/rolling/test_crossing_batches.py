"""A bot of each release commits a batch with the same two players, in opposite order."""

from __future__ import annotations

import contextlib
import itertools
from datetime import UTC, datetime
from functools import partial

from codemojex.store.engine import open_store
from tests.compat.rolling.cluster import Setup, open_cluster
from tests.compat.rolling.observer import Observer, connect
from tests.support.crossing import cross_at_game
from tests.support.intake import MISS, NEAR, IntakeHarness
from tests.support.releases import NEW, OLD
from tests.support.waiting import until


async def test_crossing_batches_do_not_deadlock_beside_the_previous_release(servers, tmp_path):
    url = servers["DATABASE_URL"]
    async with contextlib.AsyncExitStack() as stack:
        cluster = await stack.enter_async_context(open_cluster(Setup(webhook=False), tmp_path, servers))
        observer = Observer(cluster, await stack.enter_async_context(await connect(url)))
        await cluster.command(NEW, "db", "upgrade")
        # The previous release polls. This release's intake runs in the test, which can then choose its batch.
        store = await stack.enter_async_context(contextlib.aclosing(open_store(url)))
        new = IntakeHarness(store, now=datetime.now(UTC), numbers=itertools.count(2_000_000_000))
        people = [cluster.telegram.person(name, language_code="en") for name in ("Ada", "Bo")]
        first, second = sorted(people, key=lambda person: person.id)  # the order in which players are locked
        group = cluster.telegram.group("Fruit", people, supergroup=True, privacy=False, known=True)
        await new.take(new.message(first.id, "/new", group.id), new.message(second.id, "/start"))
        await cluster.start("bot 1", OLD)

        async def send_to_previous_release():
            # Neither call suspends, so one poll returns both updates.
            await first.say(group, MISS)
            await second.send("/start")

        await cross_at_game(
            url,
            partial(new.take, new.message(second.id, NEAR, group.id), new.message(first.id, "/start")),
            send_to_previous_release,
        )

        await until(new.guesses, holds=lambda guesses: len(guesses) == 2)
        await cluster.stop("bot 1")  # a connection reports its deadlocks when it closes
        assert await new.guesses() == [NEAR, MISS]
        assert store.counts.repeated == 0
        deadlocks = "SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()"
        assert await observer.rows(deadlocks) == [(0,)]
        assert cluster.problems() == []
