"""The manual's program finishes an interrupted slot migration, and every job then runs once."""

import asyncio
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.core.migrations import Workload, migration_of
from tests.support.servers import Kind
from tests.support.topologies import clustered

pytestmark = pytest.mark.thorough

PAGE = Path(__file__).parents[3] / "docs/contributing/emq/resharding.md"


@pytest.fixture(scope="module", params=[Kind.VALKEY, Kind.REDIS7])
def cluster(request):
    with clustered(request.param) as cluster:
        yield cluster


def finish_migration(node, **variables):
    [program] = re.findall(r"```python\n(# finish_migration.py.*?)```", PAGE.read_text("utf-8"), re.DOTALL)
    command = [sys.executable, "-c", program, f"127.0.0.1:{node.get_connection_kwargs()['port']}"]
    return subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("moved_percent", [0, 60, 100])
async def test_every_job_runs_once_after_the_migration_is_finished(cluster, moved_percent):
    name = f"moved.{moved_percent}"
    async with emq.connect(cluster.url) as conn:
        workload = Workload(conn, name, f"{name}.other")
        await workload.send(plain=100, mixed=10)
        with migration_of(cluster, Keyspace(name).base) as migration:
            migration.begin()
            keys = migration.remaining()
            migration.move(*keys[: len(keys) * moved_percent // 100])

            async with workload.working():
                await migration.refuses()
                done = await asyncio.to_thread(finish_migration, migration.source)
                assert done.returncode == 0, done.stderr
                await workload.verify()


def test_the_wrong_node_or_a_refused_key_leaves_the_keys_in_place(cluster):
    with migration_of(cluster, "{refused}") as migration:
        migration.source.set("{refused}", "kept")
        migration.begin()

        assert "is not migrating" in finish_migration(migration.target).stderr
        migration.target.config_set("maxmemory", 1)
        assert "OOM" in finish_migration(migration.source).stderr
        migration.target.config_set("maxmemory", 0)
        assert migration.source.get("{refused}") == "kept"

        assert finish_migration(migration.source).returncode == 0
        assert migration.target.get("{refused}") == "kept"


def test_the_program_uses_the_password_on_both_nodes():
    with clustered(Kind.VALKEY) as cluster, migration_of(cluster, "{private}") as migration:
        migration.source.set("{private}", "kept")
        migration.begin()
        for node in (migration.source, migration.target):
            node.config_set("requirepass", "two words")

        done = finish_migration(migration.source, REDISCLI_AUTH="two words")

        assert done.returncode == 0, done.stderr
        assert migration.target.get("{private}") == "kept"
