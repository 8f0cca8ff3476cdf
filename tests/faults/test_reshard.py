"""The stock command line client reshards a busy queue: every job runs once and no parent is left waiting."""

from __future__ import annotations

import asyncio
import itertools
import shutil
import subprocess

import pytest

import emq
from emq.keys import slot
from tests.emq.core.migrations import Workload
from tests.support.requirements import require_program
from tests.support.servers import Kind
from tests.support.topologies import ClusterNode, TestCluster, clustered
from tests.support.waiting import eventually

RESHARDS = 20


def cli(cluster: TestCluster, command: str, *options: str) -> subprocess.CompletedProcess[str]:
    native = "valkey-cli" if cluster.spare.kind is Kind.VALKEY else "redis-cli"
    program = shutil.which(native) or require_program("redis-cli")
    words = [program, "--cluster", command, f"127.0.0.1:{cluster.primaries[0].port}", *options]
    return subprocess.run(words, capture_output=True, text=True, timeout=120, check=False)


def move_lowest_slot(cluster: TestCluster, source: ClusterNode, target: ClusterNode) -> None:
    route = ("--cluster-from", source.id, "--cluster-to", target.id)
    done = cli(cluster, "reshard", *route, "--cluster-slots", "1", "--cluster-yes")
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.timeout(900)
@pytest.mark.usefixtures("at_length")
@pytest.mark.parametrize("kind", [Kind.REDIS7, Kind.VALKEY], ids=str)
async def test_live_reshards_lose_no_job(kind: Kind) -> None:
    name = next(name for number in itertools.count() if slot(name := f"busy.{number}") == 0)
    with clustered(kind) as cluster:
        source, target = cluster.primaries[:2]
        async with emq.connect(cluster.url, remember_ms=5_000) as conn:
            workload = Workload(conn, name, "other")
            async with workload.working(), workload.working():
                for _ in range(RESHARDS):
                    await asyncio.to_thread(eventually, lambda: cli(cluster, "check").returncode == 0)
                    await workload.queue.admin.pause()
                    await workload.send(plain=3_000, mixed=100)
                    await workload.queue.admin.resume()

                    reshard = asyncio.create_task(
                        asyncio.to_thread(move_lowest_slot, cluster, source, target)
                    )
                    while not reshard.done():
                        await workload.send(plain=5, mixed=2)
                    await reshard

                    await workload.verify()
                    assert source.text("CLUSTER", "COUNTKEYSINSLOT", 0) == ":0"
                    source, target = target, source
            for queue in (workload.queue, workload.other):
                assert await queue.admin.repair() == []
                assert await queue.admin.browse("parents") == []
        assert all("TRYAGAIN" in node.text("INFO", "errorstats") for node in (source, target))
    print(f"{kind}: {RESHARDS} reshards, {len(workload.sent):,} jobs, each completed once")
