"""Workers repair what another client, or a loss of the server's data, has left behind."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from datetime import timedelta

import pytest

import emq
from emq.keys import Keyspace
from emq.queue import repeat_copies
from emq.queue.declarations import Declarations, Schedule
from emq.queue.lane_sweep import LaneSweep
from emq.queue.repeat_copies import RepeatCopies
from tests.emq.lanes.consistency import fill, find_inconsistencies
from tests.support.log_events import records
from tests.support.servers import Kind, ServerProcess
from tests.support.waiting import running, until

FAST_TICKS = emq.WorkerOptions(beat_ms=10)
HOUR = timedelta(hours=1)


async def blocked_lanes(jobs: emq.Queue, count: int) -> list[list[str]]:
    """Return the two jobs of each of several ordered lanes. The first job of each waits for a retry."""
    lanes = []
    for number in range(count):
        await jobs.lanes.limit(group := emq.group("USR", number), 1, ordered=True)
        lanes.append(await fill(jobs.lanes, group, 2))
    for claim in await jobs.lanes.claim_any(count):
        await jobs.retry(claim.id, claim.token, delay_ms=600_000)
    assert await jobs.lanes.claim_any(count) == []
    return lanes


async def remove_as_echomq(jobs: emq.Queue, id: str) -> None:
    keys = Keyspace(jobs.name)
    await jobs.conn.pipeline([("ZREM", keys.schedule, id), ("DEL", keys.job(id))])


async def test_ordered_lane_resumes_when_another_client_removes_its_retrying_job(jobs: emq.Queue) -> None:
    (removed, behind), _still_blocked = await blocked_lanes(jobs, 2)
    given: list[str] = []

    async def handle(job: emq.HeldJob) -> None:
        given.append(job.id)

    async with running(emq.Worker(jobs, handle, options=FAST_TICKS)) as worker:
        await remove_as_echomq(jobs, removed)
        await until(lambda: worker.stats.completed == 1)

    assert given == [behind]
    assert await find_inconsistencies(jobs.conn, jobs.name) == []


async def test_lane_sweep_unblocks_many_lanes_in_bounded_steps(jobs: emq.Queue) -> None:
    lanes = await blocked_lanes(jobs, 25)
    for first, _ in lanes:
        await remove_as_echomq(jobs, first)

    sweep, ring = LaneSweep(jobs.conn, jobs.name), Keyspace(jobs.name).ring
    await jobs.conn.command("RPUSH", ring, *range(10_000))

    assert [await sweep.page(b"") for _ in range(3)] == [(b"0", 20), (b"", 5), (b"", 0)]
    await jobs.conn.command("LPOP", ring, 10_000)
    assert {claim.id for claim in await jobs.lanes.claim_any(99)} == {second for _, second in lanes}


@pytest.mark.slow
@pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True, ids=str)
async def test_repeats_resume_after_the_server_loses_its_data(
    own_real_server: ServerProcess, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with emq.connect(own_real_server.url) as conn:
        await _worker_restores_repeats_of_another_process(conn.queue("a"), own_real_server, caplog)
        await _only_lost_repeats_are_restored(conn.queue("b"), own_real_server)
        monkeypatch.setattr(repeat_copies, "MAX_BYTES", 100)
        await _copies_are_limited_in_size(conn.queue("c"), own_real_server, caplog)


async def _worker_restores_repeats_of_another_process(
    jobs: emq.Queue, server: ServerProcess, caplog: pytest.LogCaptureFixture
) -> None:
    async with emq.connect(server.url) as other:
        await other.queue(jobs.name).repeats.every("often", every_ms=20, payload="tick")
    fired = asyncio.Event()

    async def handle(job: emq.HeldJob) -> None:
        fired.set()

    async with running(emq.Worker(jobs, handle, options=FAST_TICKS)) as worker:
        await until(lambda: worker.stats.completed >= 2)
        server.restart(forget=True)
        await until(lambda: bool(records(caplog, "emq.repeats.restored")))
        for _ in range(3):
            fired.clear()
            await asyncio.wait_for(fired.wait(), 60)


async def _only_lost_repeats_are_restored(jobs: emq.Queue, server: ServerProcess) -> None:
    repeats, copies = jobs.repeats, [RepeatCopies(jobs.conn, jobs.name) for _ in range(2)]

    async def sync():
        for copy in copies:
            await copy.sync()
        return sorted(await repeats.browse(), key=lambda repeat: repeat.name)

    await repeats.cron(
        "cron", "0 9 1 1 *", b"\xff", tz="Asia/Tokyo", group=emq.group("USR", 1), overlap=False
    )
    for name in ("changed", "cancelled"):
        await repeats.every(name, every_ms=HOUR, payload="old")
    await sync()
    await repeats.cancel("cancelled")
    changed, cron = await sync()

    server.command("FLUSHALL")
    await repeats.every("changed", every_ms=2 * HOUR, payload="new")
    newer, restored = await sync()
    assert restored == cron
    assert newer == replace(changed, payload=b"new", every_ms=7_200_000, next_ms=newer.next_ms)

    await jobs.admin.pause()
    await jobs.admin.obliterate()
    assert await sync() == []


async def _copies_are_limited_in_size(
    jobs: emq.Queue, server: ServerProcess, caplog: pytest.LogCaptureFixture
) -> None:
    copies = RepeatCopies(jobs.conn, jobs.name)
    await jobs.repeats.every("large", every_ms=HOUR, payload="x" * 101)
    await jobs.repeats.every("small", every_ms=2 * HOUR, payload="x")
    await copies.sync()
    await copies.sync()

    server.command("FLUSHALL")
    await copies.sync()

    assert [repeat.name for repeat in await jobs.repeats.browse()] == ["small"]
    assert len(records(caplog, "emq.repeats.not_copied")) == 1


@pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True, ids=str)
async def test_a_restored_schedule_is_withdrawn_once_no_worker_declares_it(own_real_server) -> None:
    async with emq.connect(own_real_server.url) as conn:
        jobs, declared = conn.queue("default"), Keyspace("default").declared
        kept, *others = (Schedule(name, "", None, every_ms=10**9) for name in ("kept", "removed", "expired"))
        owner, copies = Declarations(jobs, [kept]), RepeatCopies(conn, jobs.name)

        async def names_after_sync() -> set[str]:
            await Declarations(jobs, []).sync()
            return {repeat.name for repeat in await jobs.repeats.browse()}

        await owner.sync()
        await Declarations(jobs, others).sync()
        await jobs.repeats.every("undeclared", every_ms=HOUR, payload="")
        await conn.command("DEL", declared + "expired")
        await copies.sync()
        await conn.command("FLUSHALL")
        await copies.sync()

        assert await names_after_sync() == {"kept", "removed", "undeclared"}
        assert await conn.command("TTL", declared + "removed") > 0
        await conn.command("DEL", declared + "removed")
        assert await names_after_sync() == {"kept", "undeclared"}
        await owner.sync()
        assert owner.checks(renews_schedules=True), "the owner must recognize its restored declaration"

        await conn.command("FLUSHALL")
        await conn.command("SET", declared + "kept", "newer")
        await copies.sync()
        assert await conn.command("GET", declared + "kept") == b"newer"


@pytest.mark.slow
@pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True, ids=str)
@pytest.mark.parametrize("command", ["smembers", "mget", "sadd"])
async def test_an_account_that_cannot_copy_declarations_still_restores_repeats(own_real_server, command):
    async with emq.connect(own_real_server.url) as conn:
        jobs, copies = conn.queue("default"), RepeatCopies(conn, "default")
        await Declarations(jobs, [Schedule("report", "", None, every_ms=10**9)]).sync()
        await conn.command("ACL", "SETUSER", "default", f"-{command}")

        await copies.sync()
        await conn.command("FLUSHALL")
        await copies.sync()

        assert [repeat.name for repeat in await jobs.repeats.browse()] == ["report"]
