"""A chunk of items in one script call has the same verdicts, effects and errors as one call per item."""

from __future__ import annotations

import random
import re
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

import pytest

import emq
from emq.errors import MalformedArgument
from emq.ids import encode
from emq.keys import Keyspace
from emq.queue.batches import CHUNK, CHUNK_BYTES
from emq.results import Counts
from tests.emq.core.makers import as_strings, ids, pairs
from tests.support.proxy import FaultProxy
from tests.support.servers import ServerProcess

GROUPS = [emq.group("PLR", number) for number in range(3)]
FAR = 4_000_000_000_000
SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 5))]

Burst = list[Any]
Send = Callable[[emq.Connector, str, int, Burst], Awaitable[list[Any]]]


async def enqueue(conn: emq.Connector, queue: str, chunk: int, burst: Burst) -> list[Any]:
    return list(await emq.Queue(conn, queue, chunk=chunk).enqueue_many(burst))


async def lane_enqueue(conn: emq.Connector, queue: str, chunk: int, burst: Burst) -> list[Any]:
    laned = [(GROUPS[at % 3] if len(id) == 14 else id, id, payload) for at, (id, payload) in enumerate(burst)]
    return list(await emq.Lanes(conn, queue, chunk=chunk).enqueue_many(laned))


async def complete(conn: emq.Connector, queue: str, chunk: int, burst: Burst) -> list[Any]:
    tokens = [(id, len(payload) % 3) for id, payload in burst]
    return list(await emq.Queue(conn, queue, chunk=chunk).complete_many(tokens))


SENDS: list[Send] = [enqueue, lane_enqueue, complete]


def describe(outcomes: Sequence[Any]) -> list[tuple[str, str]]:
    """Return each outcome with its message, without the script name that servers append to errors."""
    words = [getattr(outcome, "message", "") for outcome in outcomes]
    return [
        (str(outcome), re.sub(r",? script: .*|\(call to .*", "", message))
        for outcome, message in zip(outcomes, words, strict=True)
    ]


READS = {
    b"hash": ("HGETALL",),
    b"zset": ("ZRANGE", "0", "-1", "WITHSCORES"),
    b"list": ("LRANGE", "0", "-1"),
    b"set": ("SMEMBERS",),
    b"string": ("GET",),
}


async def dump_queue(conn: emq.Connector, queue: str) -> dict[bytes, Any]:
    """Return the contents of a queue, indexed by key suffix."""
    base = Keyspace(queue).base
    named = await conn.on_each_primary("KEYS", base + "*")
    keys = [key for _, some in named for key in some]
    found = {}
    for key in keys:
        verb, *rest = READS[await conn.command("TYPE", key)]
        content = await conn.command(verb, key, *rest)
        if isinstance(content, dict):
            content = [word for pair in content.items() for word in pair]
        if verb in ("HGETALL", "SMEMBERS"):
            content = sorted(content)
        found[key[len(base) :]] = content
    assert found
    return found


async def arrange(conn: emq.Connector, queue: str, seed: int) -> Burst:
    """Fill a queue with jobs in all states and some corrupt keys, and return a burst that touches them.

    The same seed produces the same contents under any queue name.
    """
    rng, keys = random.Random(seed), Keyspace(queue)
    known = [encode("JOB", (seed << 30) + at) for at in range(24)]
    commands: list[tuple[Any, ...]] = []
    for at, id in enumerate(known[:14]):
        row = {"state": "active", "attempts": rng.choice("0112"), "payload": f"old {at}"}
        if rng.random() < 0.4:
            row["group"] = rng.choice(GROUPS)
        row |= rng.choice([{}, {}, {}, {"parent": id}, {"spent": "1"}])
        commands.append(("HSET", keys.job(id), *(word for pair in row.items() for word in pair)))
        place = rng.choice([keys.active] * 4 + [keys.pending, keys.dead, keys.lane(GROUPS[0])])
        commands.append(("ZADD", place, FAR if place == keys.active else 0, id))
    commands += [("HSET", keys.gactive, group, rng.randint(1, 4)) for group in GROUPS]
    commands += [("HSET", keys.glimit, GROUPS[0], 2), ("RPUSH", keys.ring, GROUPS[1])]
    commands += [("SET", keys.job(id), "no row") for id in known[14:16]]
    lists = (keys.wake, keys.own_wake, keys.ring, keys.logs(known[0]))
    for key in (keys.pending, keys.active, keys.lane(GROUPS[1]), *lists):
        if rng.random() < 0.12:
            commands += [("DEL", key), ("SET", key, "something else")]
    if rng.random() < 0.2:
        commands.append(("SADD", keys.paused, GROUPS[2]))
    await conn.pipeline(commands)
    burst = [(id, b"x" * rng.randint(0, 5)) for id in rng.choices(known, k=30)]
    return [*burst, ("USR0KHTOWnGLuA", b"1"), ("no id", b""), *burst[:2]]


@pytest.mark.parametrize("send", SENDS)
@pytest.mark.parametrize("seed", SEEDS)
async def test_chunked_calls_match_single_item_calls(
    conn: emq.Connector, queue: str, send: Send, seed: int
) -> None:
    alone, together = queue + ".alone", queue + ".together"
    burst = await arrange(conn, alone, seed)
    assert await arrange(conn, together, seed) == burst

    reference = await send(conn, alone, 1, burst)
    verdicts = await send(conn, together, random.Random(seed).choice([2, 7, 200]), burst)

    assert describe(verdicts) == describe(reference)
    assert await dump_queue(conn, together) == await dump_queue(conn, alone)


@pytest.mark.slow
async def test_out_of_memory_server_refuses_only_the_new_items_of_a_chunk(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        known, burst = pairs(8), []
        for part in ("alone", "together"):
            jobs = emq.Queue(conn, f"{queue}.{part}")
            await jobs.enqueue_many(known)
            await jobs.claim_batch(4, lease_ms=FAR)
        own_real_server.command("CONFIG", "SET", "maxmemory-policy", "noeviction")
        own_real_server.command("CONFIG", "SET", "maxmemory", "1")

        burst = [item for both in zip(known, pairs(8), strict=True) for item in both]
        reference = await enqueue(conn, queue + ".alone", 1, burst)
        verdicts = await enqueue(conn, queue + ".together", 5, burst)
        settled = [
            await emq.Queue(conn, f"{queue}.{part}", chunk=chunk).complete_many([(id, 1) for id, _ in burst])
            for part, chunk in (("alone", 1), ("together", 5))
        ]

        assert as_strings(verdicts) == ["duplicate", "refused:OOM"] * 8
        assert describe(verdicts) == describe(reference)
        assert as_strings(settled[1]) == ["completed", "gone"] * 4 + ["stale", "gone"] * 4
        assert settled[0] == settled[1]


@pytest.mark.sampled(3)
@pytest.mark.slow
@pytest.mark.parametrize("send", SENDS)
@pytest.mark.parametrize("without", ["-zadd", "-hset", "-del", "-zrem", "-exists", "-hmget", "-zmscore"])
async def test_acl_errors_in_a_chunk_match_those_of_single_item_calls(
    own_real_server: ServerProcess, queue: str, send: Send, without: str
) -> None:
    own_real_server.command("ACL", "SETUSER", "w", "reset", "on", ">p", "~*", "&*", "+@all", without)
    async with (
        await emq.connect(own_real_server.url) as conn,
        await emq.connect(own_real_server.url + "&username=w&password=p") as restricted,
    ):
        alone, together = queue + ".alone", queue + ".together"
        burst = await arrange(conn, alone, 0)
        await arrange(conn, together, 0)

        reference = await send(restricted, alone, 1, burst)
        verdicts = await send(restricted, together, 200, burst)

        assert describe(verdicts) == describe(reference)
        assert await dump_queue(conn, together) == await dump_queue(conn, alone)


@pytest.mark.slow
async def test_acl_error_on_one_job_log_does_not_affect_the_rest_of_the_chunk(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        settled = []
        for part, chunk in (("alone", 1), ("together", 200)):
            # The user may not access the third job's log.
            keys, jobs = Keyspace(f"{queue}.{part}"), emq.Queue(conn, f"{queue}.{part}")
            held = ids(5)
            await jobs.enqueue_many([(id, b"") for id in held])
            await jobs.claim_batch(5)
            rows = [f"~{keys.job(id)}{'' if at == 2 else '*'}" for at, id in enumerate(held)]
            others = [f"~{keys.base}{key}" for key in ("", "active", "pending", "metrics:*")]
            own_real_server.command(
                "ACL", "SETUSER", "w", "reset", "on", ">p", "&*", "+@all", "~{emq}*", *rows, *others
            )

            url = own_real_server.url + "&username=w&password=p"
            async with await emq.connect(url) as restricted:
                burst = [(id, 1) for id in (*held, held[0])]
                settled.append(await emq.Queue(restricted, jobs.name, chunk=chunk).complete_many(burst))
            assert await jobs.counts() == Counts(pending=0, active=1, scheduled=0, dead=0, completed=4)

        assert as_strings(settled[1]) == ["completed"] * 2 + ["refused:NOPERM"] + ["completed"] * 2 + ["gone"]
        assert describe(settled[1]) == describe(settled[0])


@pytest.mark.slow
async def test_read_only_replica_refuses_each_item_of_a_chunk_as_transient(
    replica_url: str, queue: str
) -> None:
    async with await emq.connect(replica_url) as conn:
        verdicts = await enqueue(conn, queue, 2, pairs(5))

    assert as_strings(verdicts) == ["refused:READONLY"] * 5
    assert all(isinstance(verdict, emq.Refused) and verdict.transient for verdict in verdicts)


@pytest.mark.core
async def test_disconnect_between_chunks_keeps_the_verdicts_already_read(server_url: str, queue: str) -> None:
    # Four chunks, and one invalid item that is never sent.
    burst: Burst = pairs(20)
    burst.insert(2, ("nonsense", b""))
    async with FaultProxy(server_url) as proxy, await emq.connect(proxy.url) as conn:
        await enqueue(conn, queue, 5, pairs(2))
        landed_before = await emq.Queue(conn, queue).pending_size()

        proxy.cut_after_commands(2, deliver=True)
        with pytest.raises(emq.Uncertain) as uncertain:
            await enqueue(conn, queue, 5, burst)

        # Verdicts are known only for whole chunks whose reply was read.
        known = as_strings([verdict for verdict in uncertain.value.verdicts if verdict is not None])
        assert len(uncertain.value.verdicts) == 21
        assert known.count("enqueued") in (0, 5, 10)
        assert known.count("refused:kind") == 1
        assert await emq.Queue(conn, queue).pending_size() == landed_before + 10

        # Resending the burst enqueues the rest.
        again = as_strings(await enqueue(conn, queue, 5, burst))
        assert (again.count("duplicate"), again.count("enqueued")) == (10, 10)


@pytest.mark.slow
async def test_chunked_enqueue_reloads_a_flushed_script(own_server: ServerProcess, queue: str) -> None:
    async with await emq.connect(own_server.url) as conn:
        await enqueue(conn, queue, 200, pairs(2))
        own_server.command("SCRIPT", "FLUSH")

        assert await enqueue(conn, queue, 50, pairs(500)) == [emq.ENQUEUED] * 500


@pytest.mark.slow
async def test_large_payloads_are_split_into_smaller_chunks(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        await enqueue(conn, queue, CHUNK, pairs(2))
        assert len(await emq.Queue(conn, queue).claim_batch(2)) == 2
        before = own_real_server.calls()["evalsha"]
        sizes = [CHUNK_BYTES // 2] * 4 + [CHUNK_BYTES * 2] + [1] * 100
        items = [(id, b"y" * size) for id, size in zip(ids(len(sizes)), sizes, strict=True)]

        _, *verdicts = await enqueue(conn, queue, CHUNK, [("never sent", b""), *items])

        assert verdicts == [emq.ENQUEUED] * len(items)
        claims = await emq.Queue(conn, queue).claim_batch(len(items))
        assert [len(claim.payload) for claim in claims] == sizes
        assert own_real_server.calls()["evalsha"] - before == 2 + 1 + 1 + 1


@pytest.mark.parametrize("chunk", [0, -1, 1_001, True, "9"])
def test_invalid_chunk_size_is_rejected(conn: emq.Connector, chunk: Any) -> None:
    with pytest.raises(MalformedArgument):
        emq.Queue(conn, "cm", chunk=chunk)


@pytest.mark.parametrize("case", ["all new", "repeated id", "member without a row", "jobs are pending"])
async def test_batch_of_new_ids_has_the_same_effect_as_individual_enqueues(
    conn: emq.Connector, queue: str, case: str
) -> None:
    earlier, *new = ids(6)
    burst = [(id, b"%d" % at) for at, id in enumerate(new + new[:1] * (case == "repeated id"))]
    results = []
    for chunk in (1, 200):
        keys = Keyspace(f"{queue}.{chunk}")
        if case == "member without a row":
            await conn.command("ZADD", keys.pending, 0, new[2])
        elif case == "jobs are pending":
            await enqueue(conn, keys.queue, 1, [(earlier, b"")])
            await conn.command("DEL", keys.own_wake)
        results.append(
            (describe(await enqueue(conn, keys.queue, chunk, burst)), await dump_queue(conn, keys.queue))
        )

    assert results[0] == results[1]
