"""Waiting for a job's result: its value, the reason it died, or an error if it is unknown."""

from __future__ import annotations

import asyncio
from functools import partial

import pytest

import emq
from emq.errors import Died
from emq.keys import Keyspace
from emq.queue import result_waiter
from emq.support.background import cancel_and_wait
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A
from tests.support.waiting import running, until

WITHIN_S = 20


async def _listeners(conn: emq.Connector, queue: str) -> int:
    channel = Keyspace(queue).events  # the first command routes the pipeline to the queue's node
    _, reply = await conn.pipeline([("EXISTS", channel), ("PUBSUB", "NUMSUB", channel)])
    return int(next(iter(reply.values())) if isinstance(reply, dict) else reply[1])


async def _answer(job: emq.HeldJob) -> object:
    if not job.payload:
        raise emq.Dead("nothing to answer")
    return emq.Result(job.payload.upper()) if job.payload != b"silent" else None


async def test_result_returns_or_raises_when_the_job_ends(conn: emq.Connector, queue: str) -> None:
    jobs, (loud, silent, empty, laned) = conn.queue(queue), ids(4)
    await jobs.enqueue_many([(loud, "loud"), (silent, "silent"), (empty, "")])
    await jobs.lanes.enqueue(A, laned, "laned")
    waits = [asyncio.create_task(jobs.result(id, within_s=WITHIN_S)) for id in (loud, silent, empty, laned)]

    async with running(emq.Worker(jobs, _answer)):
        results = await asyncio.gather(*waits, return_exceptions=True)

    assert [results[0], results[1], results[3]] == [b"LOUD", b"", b"LANED"]
    assert isinstance(results[2], Died)
    assert results[2].reason == "nothing to answer"

    # The outcomes remain available afterwards.
    assert await jobs.result(loud) == b"LOUD"
    with pytest.raises(Died, match=f"{empty} is dead: nothing to answer"):
        await jobs.result(empty)


async def test_result_is_stored_in_the_expiring_completed_row(jobs: emq.Queue, make: Maker) -> None:
    claims = [await make.active() for _ in range(3)]
    one, two, three = claims
    await jobs.complete(one.id, one.token, "1")
    await jobs.complete_many([two, three], {three.id: b"3 \x00"})

    assert [await jobs.result(claim.id) for claim in claims] == [b"1", b"", b"3 \x00"]
    assert 0 < await make.conn.command("PTTL", make.keys.job(three.id)) <= make.conn.remember_ms
    assert await jobs.enqueue(one.id, "again") is emq.DUPLICATE


async def test_result_falls_back_to_polling_if_no_event_arrives(
    jobs: emq.Queue, make: Maker, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(result_waiter, "POLL_INTERVAL_S", 0.05)
    claim = await make.active()
    waits = asyncio.create_task(jobs.result(claim.id, within_s=WITHIN_S))
    await asyncio.sleep(0)

    await jobs.complete(claim.id, claim.token, "quietly")

    assert await waits == b"quietly"


async def test_only_the_latest_subscription_lingers_and_closing_ends_it(
    conn: emq.Connector, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.connection.lingering.LINGER_S", 3_600)
    tasks_before = asyncio.all_tasks()

    async with emq.connect(conn.url) as own:
        for name in (f"{queue}.earlier", queue):
            jobs = own.queue(name)
            await jobs.enqueue(id := emq.mint("JOB"), "x")
            wait = asyncio.create_task(jobs.result(id))
            await until(partial(_listeners, conn, name))
            await cancel_and_wait(wait)
        await until(lambda: _listeners(conn, f"{queue}.earlier"), holds=lambda count: count == 0)
        assert await _listeners(conn, queue) == 1

    assert asyncio.all_tasks() <= tasks_before


async def test_result_waiters_share_one_subscription_and_close_it(
    conn: emq.Connector, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.connection.lingering.LINGER_S", 0.01)
    jobs, some = conn.queue(queue), ids(20)
    await jobs.enqueue_many([(id, "x") for id in some])
    waits = [asyncio.create_task(jobs.result(id)) for id in some]
    async with asyncio.timeout(WITHIN_S):
        await until(lambda: _listeners(conn, queue))
        assert await _listeners(conn, queue) == 1

        for wait in waits:
            wait.cancel()
        await asyncio.gather(*waits, return_exceptions=True)
        await until(lambda: _listeners(conn, queue), holds=lambda count: count == 0)


async def test_result_raises_on_timeout_and_for_an_unknown_job(jobs: emq.Queue, make: Maker) -> None:
    with pytest.raises(TimeoutError):
        await jobs.result(await make.waiting(), within_s=0.01)
    with pytest.raises(emq.Gone, match="never existed"):
        await jobs.result(emq.mint("JOB"))


async def test_no_result_is_kept_if_remember_ms_is_zero(conn: emq.Connector, queue: str) -> None:
    jobs = conn.queue(queue, remember_ms=0)
    claim = await Maker(conn, queue).active()
    await jobs.complete(claim.id, claim.token, "lost")

    with pytest.raises(emq.Gone):
        await jobs.result(claim.id)
