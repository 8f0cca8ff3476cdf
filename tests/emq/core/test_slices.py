"""A claim, extension or reap that takes several script calls acts like one call."""

from __future__ import annotations

from unittest.mock import AsyncMock

import pytest

import emq
from emq.queue.batches import EXTEND_SLICE, NATIVE_EXTEND_SLICE
from emq.scripts import script
from tests.emq.core.makers import Maker, ids, load_scripts, pairs
from tests.support.proxy import FaultProxy

LANE = emq.group("PLR", 1)


async def test_a_large_claim_takes_as_many_jobs_as_asked_in_the_fewest_calls(
    valkey_url: str, lanes: emq.Lanes
) -> None:
    await lanes.enqueue_many([(LANE, *job) for job in pairs(260)])
    await load_scripts(valkey_url)
    async with FaultProxy(valkey_url) as proxy, emq.connect(proxy.url) as conn:
        proxy.counts.names.clear()

        claims = await emq.Lanes(conn, lanes.name).claim_any(250)

    assert (len(claims), proxy.counts.names.count("EVALSHA")) == (250, 3)


async def test_a_large_claim_returns_its_first_jobs_if_a_later_call_fails(
    valkey_url: str, jobs: emq.Queue
) -> None:
    await jobs.enqueue_many(burst := pairs(201))
    await load_scripts(valkey_url)
    async with FaultProxy(valkey_url) as proxy, emq.connect(proxy.url) as conn:
        proxy.cut_after_commands(1, deliver=True, match=script("claim").sha)

        claims = await emq.Queue(conn, jobs.name).claim_batch(201)

    assert [(claim.id, claim.payload) for claim in claims] == burst[:200]


@pytest.mark.parametrize("max_bytes", [200, 201])
async def test_max_bytes_applies_to_all_the_calls_of_a_claim(jobs: emq.Queue, max_bytes: int) -> None:
    await jobs.enqueue_many([(id, b"x") for id in ids(205)])
    with pytest.raises(emq.MalformedArgument, match="max_bytes"):
        await jobs.lanes.claim_any_and_look(205, max_bytes=0)

    claims, _ = await jobs.lanes.claim_any_and_look(205, max_bytes=max_bytes)

    assert len(claims) == max_bytes


@pytest.mark.slow
async def test_reap_counts_dropped_entries_towards_its_limit(jobs: emq.Queue, make: Maker) -> None:
    await jobs.enqueue_many(pairs(1_200))
    expired = [*ids(10), *(claim.id for claim in await jobs.claim_batch(1_200))]  # the first ten have no job
    await make.conn.command("ZADD", make.keys.active, *(word for pair in enumerate(expired) for word in pair))

    assert [await jobs.reap(600), await jobs.reap(500), await jobs.reap()] == [590, 500, 100]


@pytest.mark.parametrize("count", [2, EXTEND_SLICE + 1])
async def test_leases_that_are_resent_around_a_corrupt_job_share_one_deadline(
    jobs: emq.Queue, make: Maker, monkeypatch: pytest.MonkeyPatch, count: int
) -> None:
    await jobs.enqueue_many(pairs(count))
    first, *others = await jobs.claim_batch(count)
    (corrupt,) = ids(1)
    await make.conn.command("SET", make.keys.job(corrupt), "x")
    reading_ms = await make.server_ms() - 1_000  # a script that read the clock itself could not get this time
    monkeypatch.setattr(emq.Connector, "clock", AsyncMock(side_effect=[reading_ms]))

    assert await jobs.extend_locks([first, (corrupt, 1), *others], 600_000) == [corrupt]

    deadline_ms = reading_ms + 600_000
    assert await make.conn.command("ZCOUNT", make.keys.active, deadline_ms, deadline_ms) == count


async def test_an_extension_that_has_begun_is_never_reported_as_not_sent(
    jobs: emq.Queue, make: Maker, monkeypatch: pytest.MonkeyPatch
) -> None:
    live, (corrupt,) = await make.active(), ids(1)
    await make.conn.command("SET", make.keys.job(corrupt), "x")
    monkeypatch.setattr(emq.Connector, "pipeline", AsyncMock(side_effect=emq.NotSent("no connection")))

    with pytest.raises(emq.Uncertain):
        await jobs.extend_locks([*[live] * EXTEND_SLICE, (corrupt, 1)], 600_000)


async def test_a_server_with_native_commands_gets_more_leases_in_each_call(
    jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(emq.Connector, "look_for_native", AsyncMock(return_value=True))
    monkeypatch.setattr(emq.Connector, "flush", flush := AsyncMock(return_value=[[]]))

    assert await jobs.extend_locks([(id, 1) for id in ids(NATIVE_EXTEND_SLICE)], 600_000) == []

    _, calls = flush.call_args.args
    assert len(calls) == 1
