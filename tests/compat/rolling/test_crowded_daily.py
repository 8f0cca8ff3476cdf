"""Eight workers and six bots serve one daily, while the members of the same groups finish it together."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from datetime import UTC, datetime

import pytest

import emq
from codemojex.play.daily import contestants, contests
from codemojex.play.lifecycle import settlement
from codemojex.play.rooms import rooms
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store.engine import open_store
from tests.compat.rolling.cluster import Setup, open_cluster
from tests.compat.rolling.observer import Observer, connect
from tests.compat.rolling.players import Crowd, Player
from tests.support.relay import distant_database
from tests.support.releases import NEW, OLD

SETUP = Setup(webhook=True, bots=6)
SLOTS = [*SETUP.bot_slots, *(f"worker {number}" for number in range(8)), "notifier"]
PLAYERS, GROUP_SIZE = 200, 5


@pytest.mark.timeout(180)
@pytest.mark.parametrize("releases", [[NEW], [NEW, OLD]], ids=["alone", "beside the previous release"])
async def test_every_guess_is_scored_once_without_a_deadlock(servers, tmp_path, releases):
    url = servers["DATABASE_URL"]
    async with contextlib.AsyncExitStack() as stack:
        # The distance and the small batches make the workers' transactions overlap.
        settings = servers | {
            "DATABASE_URL": stack.enter_context(distant_database(url, 2)),
            "WORKER_BATCH": "5",
        }
        cluster = await stack.enter_async_context(open_cluster(SETUP, tmp_path, settings))
        observer = Observer(cluster, await stack.enter_async_context(await connect(url)))
        store = await stack.enter_async_context(contextlib.aclosing(open_store(url)))
        await cluster.command(NEW, "db", "upgrade")
        tasks = await stack.enter_async_context(asyncio.TaskGroup())
        stack.callback(tasks.create_task(observer.run()).cancel)
        for slot, release in zip(SLOTS, itertools.cycle(releases)):
            await cluster.start(slot, release)
        crowd = Crowd(observer)
        players = [Player(crowd, f"Player {number}") for number in range(PLAYERS)]
        await asyncio.gather(*(player.say("/daily") for player in players))
        game, apps = await players[0].game(), [player.open_app() for player in players]
        [[day]] = await observer.rows("SELECT day FROM rooms WHERE day IS NOT NULL")
        # Each player is in two groups, whose other members differ.
        for members in [*batched(players), *batched(players[::2] + players[1::2])[::-1]]:
            await store.transact(lambda tx, members=members: start_contest(tx, cluster, members, day))
        misses = list(itertools.islice(itertools.permutations(game.secret), 1, 4))
        # The finishers need different numbers of guesses, so the workers lock different tallies.
        wrong = [(app, symbols) for number, app in enumerate(apps) for symbols in misses[: number % 4]]

        await asyncio.gather(*(app.guess(game.id, symbols) for app, symbols in wrong))
        await asyncio.gather(*(app.guess(game.id, game.secret) for app in apps))
        group_ids = {id for (id,) in await observer.rows("SELECT id FROM chats")}
        await observer.until({player.id for player in players} | group_ids, "every result and post")

        for group in cluster.telegram.groups.values():
            [post] = players[0].received(group)
            assert post.text.count("Player") == GROUP_SIZE
        guess_count = PLAYERS + len(wrong)
        scored = "SELECT count(*), count(scored_at), max(ordinal), count(DISTINCT ordinal) FROM guesses"
        assert await observer.rows(scored) == [(guess_count,) * 4]
        assert await observer.rows("SELECT sum(players) FROM tallies") == [(PLAYERS,)]
        await store.transact(
            lambda tx: settlement.settle(
                tx, game.id, datetime.now(UTC), emq.mint, EndReason.DAY_OVER, tz="UTC"
            )
        )
        first = await observer.rows(
            "SELECT player_id FROM guesses WHERE symbols = %s ORDER BY ordinal LIMIT 1", game.secret
        )
        assert await observer.rows("SELECT winner_id FROM games") == first
        await observer.until({first[0][0]}, "the winner's message")
        await observer.check()
        await asyncio.gather(*map(cluster.stop, SLOTS))  # a connection reports its deadlocks when it closes
        assert await observer.rows(
            "SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()"
        ) == [(0,)]
        await cluster.command(NEW, "audit", "--all")


def batched(players):
    return [players[start : start + GROUP_SIZE] for start in range(0, len(players), GROUP_SIZE)]


def start_contest(tx, cluster, members, day):
    """Make these players the contest of a new group, which has no post of today's daily yet."""
    now = datetime.now(UTC)
    group = cluster.telegram.group(
        "Friends", [member.person for member in members], supergroup=True, known=True
    )
    room = rooms.enter(tx, ChatRef(group.id, "supergroup", "Friends"), now)
    contests.activate(tx, room.id, now, "UTC")
    for member in members:
        contestants.join(tx, room.id, member.id, day, now)
