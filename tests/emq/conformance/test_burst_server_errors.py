"""A burst gets a verdict per item even if the server has lost its scripts, is out of memory or is read-only."""

from __future__ import annotations

import pytest

import emq
from emq.connection.delivery import Delivery
from emq.connection.resp import pack, pack_script
from emq.keys import Keyspace, slot
from emq.scripts import script
from tests.emq.core.makers import Maker, as_strings, ids
from tests.support.servers import ServerProcess

pytestmark = pytest.mark.slow


async def test_enqueue_many_reloads_a_flushed_script(own_server: ServerProcess, queue: str) -> None:
    async with await emq.connect(own_server.url) as conn:
        jobs = emq.Queue(conn, queue)
        await jobs.enqueue(emq.mint("JOB"), b"")
        own_server.command("SCRIPT", "FLUSH")

        many = ids(200)
        verdicts = await jobs.enqueue_many([(id, b"x") for id in many])

        assert verdicts == [emq.ENQUEUED] * 200
        assert await jobs.pending_size() == 201


async def test_script_flush_during_a_burst_resends_only_the_remaining_items(
    own_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_server.url) as conn:
        keys, many, enqueue = Keyspace(queue), ids(6), script("enqueue")
        where = (keys.pending, keys.base)
        await conn.run(enqueue, where, (many[0], b"x"))
        burst = [pack_script(enqueue.sha, where, (id, b"x")) for id in many]
        burst.insert(3, pack(("SCRIPT", "FLUSH")))
        load = pack(("SCRIPT", "LOAD", enqueue.text))

        replies = await Delivery(conn._topology, slot(keys.pending), burst, load, 5.0).run()

        # The items before the flush are not resent; they would return 0.
        assert replies == [[0], [1], [1], b"OK", [1], [1], [1]]


async def test_out_of_memory_server_refuses_new_jobs_but_processes_existing_ones(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        jobs, make = emq.Queue(conn, queue), Maker(conn, queue)
        await jobs.enqueue_many([(id, b"x") for id in ids(6)])
        one, two, three, four = await jobs.claim_batch(4)
        own_real_server.command("CONFIG", "SET", "maxmemory-policy", "noeviction")
        own_real_server.command("CONFIG", "SET", "maxmemory", "1")

        verdicts = await jobs.enqueue_many([(id, b"x") for id in ids(3)])
        assert as_strings(verdicts) == ["refused:OOM"] * 3
        assert all(isinstance(verdict, emq.Refused) and verdict.transient for verdict in verdicts)

        # Claiming, extending and settling must keep working, because they free memory.
        await jobs.extend_lock(one.id, one.token, 60_000)
        assert await jobs.extend_locks([(one.id, 1), (two.id, 1)], 60_000) == []
        await jobs.complete(one.id, one.token)
        assert await jobs.complete_many([(two.id, two.token)]) == [emq.Settlement.COMPLETED]
        assert await jobs.retry(three.id, three.token, delay_ms=0) == "scheduled"
        assert await jobs.retry(four.id, four.token, max_attempts=1) == "dead"
        assert len(await jobs.claim_batch(5)) == 2
        assert await jobs.promote() == 1

        # Enqueueing works again once there is memory.
        own_real_server.command("CONFIG", "SET", "maxmemory", "0")
        assert await make.waiting()


async def test_read_only_replica_refuses_each_item_as_transient(replica_url: str, queue: str) -> None:
    async with await emq.connect(replica_url) as conn:
        verdicts = await emq.Queue(conn, queue).enqueue_many([(id, b"x") for id in ids(2)])

    assert as_strings(verdicts) == ["refused:READONLY"] * 2
    assert all(isinstance(verdict, emq.Refused) and verdict.transient for verdict in verdicts)
