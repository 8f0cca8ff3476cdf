"""Games are sharded across several guess queues, on different primaries of a cluster."""

from __future__ import annotations

from pathlib import Path

import emq
from codemojex.scoring.guess_lanes import shard_names
from emq.keys import Keyspace, slot
from tests.support.servers import Kind
from tests.support.topologies import clustered
from tests.support.waiting import until
from tests.system.deployment import Deployment
from tests.system.messages import HARD_GAME_STARTED

GUESSES = ("🍌🍎🍇🍓🍒🍍", "🍎🍇🍌🍓🍒🍍", "🍎🍌🍓🍇🍒🍍")


async def test_games_are_spread_over_cluster_primaries_and_survive_killed_processes(
    short_folder: Path, sqlite_url: str, queue: str
) -> None:
    with clustered(Kind.REDIS7) as cluster:
        names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify", "GUESSES_PER_SECOND": "0"}
        deployment = Deployment(short_folder, sqlite_url, cluster.url, names | {"GUESS_SHARDS": "3"})
        try:
            await deployment.start_telegram()
            roles = (("bot", "--no-notifier"), ("worker",), ("notifier",))
            running = [deployment.start(*role) for role in roles]
            people = [await deployment.person(name) for name in ("Ada", "Bo", "Cy")]
            for person in people:
                await person.send("/new hard classic")
                await person.wait_for_message(HARD_GAME_STARTED)

            # Kill and restart every process partway through the guesses.
            for guess in GUESSES:
                for person in people:
                    await person.send(guess)
                if guess == GUESSES[1]:
                    for process in running:
                        process.kill()
                    running = [deployment.start(*role) for role in roles]

            async def all_delivered() -> bool:
                counts = (await deployment.audit()).counts
                return counts["admitted"] == counts["told"] == 9

            await until(all_delivered, "nine results are delivered")
            async with await emq.connect(cluster.url) as conn:
                shards = shard_names(queue, 3)
                assert all([(await conn.queue(name).counts()).completed for name in shards])
            assert len({cluster.owner(slot(Keyspace(name).base)).port for name in shards}) == 3
            assert not (await deployment.audit()).violations
        finally:
            await deployment.close()
