"""Lane operations that fail halfway, because of an ACL or a memory limit, lose no job and no lane."""

from __future__ import annotations

import contextlib

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.lanes.consistency import METRICS, QueueSnapshot, groups, keys_of
from tests.emq.lanes.random_walk import RandomWalk
from tests.support.servers import ServerProcess

pytestmark = pytest.mark.slow


WRITES = [
    "zadd", "zrem", "hset", "hdel", "hincrby", "del", "rpush", "lpush", "lpop", "lrem", "sadd", "srem", "set", "persist"
]  # fmt: skip


@pytest.mark.sampled(2)
@pytest.mark.parametrize("forgotten", WRITES)
async def test_missing_acl_permission_loses_no_job_and_no_lane(
    own_server_of_redis: ServerProcess, queue: str, forgotten: str
) -> None:
    own = own_server_of_redis
    own.command("ACL", "SETUSER", "w", "reset", "on", ">p", "~*", "&*", "+@all", f"-{forgotten}")
    async with await emq.connect(own.url) as conn:
        async with await emq.connect(own.url + "&username=w&password=p") as restricted:
            # Both users run random operations on one queue. Flows are excluded, because an interrupted flow must be
            # resent.
            unrestricted, restricted_walk = (
                RandomWalk(conn, queue, 3, flows=False),
                RandomWalk(restricted, queue, 4, flows=False),
            )
            for step in range(600):
                if step % 3 == 0:
                    await unrestricted.step()
                else:
                    with contextlib.suppress(emq.ServerRefused):
                        await restricted_walk.step()

        # Every job with a row is in some set, and every lane that could be served now is in the ring.
        books = await QueueSnapshot.read(conn, queue)
        placed = {id for members in books.places.values() for id in members}
        assert set(books.rows) <= placed
        assert books.lost_lanes() == set()

        # The unrestricted user can process all remaining jobs.
        for group in groups(6):
            await conn.command("HDEL", Keyspace(queue).gactive, group)
        await unrestricted.wind_down()
        if forgotten == "srem":  # that account leaves empty lanes listed, until they are drained
            assert await unrestricted.admin.drain(lanes=True) == 0
        # The natural key of a half-written job points to no job, so it counts as free.
        left = {key for key in await keys_of(conn, queue) if not key.startswith("de:")}
        assert left <= METRICS | {"gactive"}


async def test_out_of_memory_server_refuses_only_new_lane_jobs(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        lanes, admin = emq.Lanes(conn, queue), conn.queue(queue).admin
        a, b = groups(2)
        ids = [emq.mint("JOB") for _ in range(8)]
        await lanes.enqueue_many([(a if at < 6 else b, id, b"") for at, id in enumerate(ids)])
        await lanes.weight(a, 5)
        own_real_server.command("CONFIG", "SET", "maxmemory", "1")

        (verdict,) = await lanes.enqueue_many([(a, emq.mint("JOB"), b"")])
        assert str(verdict) == "refused:OOM"
        assert isinstance(verdict, emq.Refused)
        assert verdict.transient

        # Worker and admin operations still succeed.
        await lanes.limit(a, 4)
        one, two, three, four = await lanes.claim_turn()
        assert await lanes.pause(b)
        await lanes.complete(one.id, one.token)
        await lanes.retry(two.id, two.token, max_attempts=1)
        await lanes.delay(three.id, three.token, delay_ms=0)
        assert await lanes.promote() == 1
        await conn.queue(queue).dead_letters.requeue(two.id)
        assert await lanes.unlimit(a)
        assert await lanes.resume(b)
        assert await lanes.reassign(three.id, b)
        assert len(await lanes.claim_any(20)) == 6
        await admin.remove(four.id)
        await admin.pause()
        assert await admin.obliterate(force=True)
