"""How long players wait when a queue server or the polling bot dies under load."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.scoring.guess_lanes import shard_names
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.players import Players
from codemojex.swarm.report import Snapshot
from codemojex.swarm.running import swarm
from codemojex.swarm.system import System
from emq.keys import Keyspace, slot
from tests.support.servers import Kind, ServerProcess
from tests.support.topologies import clustered
from tests.swarm.fakes import RecordingDisplay


class Killer(RecordingDisplay):
    """A display that kills a server five seconds into the test."""

    def __init__(self, victim: ServerProcess) -> None:
        super().__init__()
        self._victim = victim

    def show(self, snapshot: Snapshot) -> None:
        super().show(snapshot)
        if self._victim.process is not None and snapshot.second > 5:
            self._victim.kill()


@pytest.mark.usefixtures("at_length")
async def test_cluster_failover_keeps_p99_latency_under_five_seconds(sqlite_url):
    with clustered(Kind.REDIS7, "--cluster-node-timeout", "1000") as cluster:
        # Each primary owns one shard, and the one to be killed has a replica.
        owners = [cluster.owner(slot(Keyspace(name).base)) for name in shard_names("cm", 3)]
        assert len(set(owners)) == 3
        cluster.follow(cluster.spare, owners[0])

        display = Killer(owners[0])
        options = SwarmOptions(
            rate=20, seconds=20, shards=3, database=sqlite_url, redis=cluster.url, patience_s=200
        )
        report = await swarm(options, display)
        assert owners[0].process is None
        assert "role:master" in cluster.spare.text("INFO", "replication")
        assert "cmdstat_evalsha:" in cluster.spare.text("INFO", "commandstats")  # it served its shard

    print(report.text())  # shown on failure, or with -s
    assert report.broken == []
    found = report.latencies["answer"]
    assert found is not None
    assert found.p99 < 5_000


@pytest.mark.usefixtures("at_length")
async def test_standby_bot_takes_over_within_ten_seconds_of_a_kill(sqlite_url):
    async def kill(system: System, _: Players) -> None:
        bot = next(member for member in system.members if member.role == "bot")
        await asyncio.sleep(11)  # by now it is the established poller and no longer yields
        system.members.append(reserve := bot.spawn_replacement())
        await system.until(lambda: "polling.standby" in reserve.output(), "the second bot did not stand by")
        await asyncio.sleep(1)
        system.members.remove(bot)
        bot.process.kill()
        await bot.end()
        await asyncio.sleep(1)

    options = SwarmOptions(rate=10, seconds=1, database=sqlite_url, patience_s=200)
    report = await swarm(options, RecordingDisplay(), kill)

    # The standby's timer alone would take 12 to 20 seconds.
    print(report.text())
    assert report.broken == []
    found = report.latencies["answer"]
    assert found is not None
    assert found.longest < 10_000
