"""Sentinel URLs: finding the master, before and after a failover."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

import emq
from emq.errors import Unreachable
from emq.keys import Keyspace
from tests.emq.core.makers import exercise_job_methods, ids
from tests.support.servers import Kind, require_server
from tests.support.topologies import SentinelGroup
from tests.support.waiting import eventually

pytestmark = pytest.mark.slow


@pytest.fixture
def watched() -> Iterator[SentinelGroup]:
    require_server(Kind.REDIS7)
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    watched = SentinelGroup(folder)
    try:
        watched.start()
        watched.disable_automatic_failover()
        yield watched
    finally:
        watched.stop()
        shutil.rmtree(folder, ignore_errors=True)


async def test_the_master_is_found_and_found_again_after_a_failover(
    watched: SentinelGroup, queue: str
) -> None:
    await exercise_job_methods(watched.url, queue)
    async with await emq.connect(watched.url) as conn:
        jobs = emq.Queue(conn, queue + ".2")
        old, new = ids(2)
        assert await jobs.enqueue(old, b"x") is emq.ENQUEUED
        row = Keyspace(queue + ".2").job(old)
        eventually(lambda: watched.replica.command("EXISTS", row) == b":1\r\n")

        # An open connection may still reach the demoted master, which refuses writes.
        watched.fail_over()
        (first,) = await jobs.enqueue_many([(new, b"x")])
        assert str(first) in ("refused:READONLY", "enqueued")

        second = await jobs.enqueue_many([(old, b"x"), (new, b"x"), (emq.mint("JOB"), b"y")])
        landed = "duplicate" if first is emq.ENQUEUED else "enqueued"
        assert [str(verdict) for verdict in second] == ["duplicate", landed, "enqueued"]
        assert b":3" in watched.replica.command("ZCARD", Keyspace(queue + ".2").pending)


async def test_unknown_service_and_missing_sentinel_raise_unreachable(
    watched: SentinelGroup,
) -> None:
    with pytest.raises(Unreachable, match="other"):
        await emq.connect(watched.url.replace("/main", "/other"))
    with pytest.raises(Unreachable, match="cannot connect"):
        await emq.connect("redis+sentinel://127.0.0.1:1/main")
