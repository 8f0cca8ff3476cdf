"""The lease keeper extends the leases of running jobs and reports lost ones promptly."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

import pytest

import emq
from emq.errors import LeaseLost
from emq.worker.leasing.lease import now
from emq.worker.leasing.lease_keeper import Lease, LeaseKeeper
from tests.emq.runtime.conftest import enqueued, expire_lease, steal
from tests.support.log_events import records
from tests.support.proxy import FaultProxy
from tests.support.waiting import until

# The keeper renews every 200 ms, which leaves enough slack on a busy machine.
LEASE_MS = 600


@contextlib.contextmanager
def running_keeper(url: str, queue: str, lease_ms: int = LEASE_MS) -> Iterator[LeaseKeeper]:
    keeper = LeaseKeeper(url, queue, lease_ms)
    keeper.start()
    try:
        yield keeper
    finally:
        keeper.stop()


async def claim_new_jobs(
    jobs: emq.Jobs, count: int, lease_ms: int = LEASE_MS
) -> tuple[list[emq.Claim], float]:
    """Enqueue and claim ``count`` jobs. Return the claims and the time just before claiming."""
    await enqueued(jobs, count)
    leased_at = time.monotonic()
    return await jobs.claim_batch(count, lease_ms=lease_ms), leased_at


@pytest.mark.slow
async def test_keeper_holds_201_leases_for_five_lease_periods(
    conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 201)

    with running_keeper(conn.url, queue) as keeper:
        leases = [keeper.track(claim.id, claim.token, leased_at) for claim in claims]
        end, reaped = time.monotonic() + 5 * LEASE_MS / 1000, 0
        while time.monotonic() < end or keeper.beats < 10:
            reaped += await jobs.reap()
            assert all(lease.held for lease in leases)
            await asyncio.sleep(0.02)

        beats, seconds = keeper.beats, time.monotonic() - leased_at
        assert reaped == 0
        assert keeper.lost == 0
        assert beats <= 3 * seconds / (LEASE_MS / 1000) + 1
        for lease in leases:
            keeper.untrack(lease)
    # Each extension is due after a third of the lease, however late a busy machine sends it.
    assert leases[0].until - leases[0].renew_at == pytest.approx(2 / 3 * LEASE_MS / 1000, abs=0.001)
    assert set(await jobs.complete_many([(claim.id, claim.token) for claim in claims])) == {
        emq.Settlement.COMPLETED
    }


async def test_lease_extension_is_timed_from_the_request_rather_than_the_reply(
    conn: emq.Connector, jobs: emq.Jobs, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    lease_s = 600
    (claim,), leased_at = await claim_new_jobs(jobs, 1, lease_s * 1000)
    requested_at: list[float] = []
    extend_locks = emq.Jobs.extend_locks

    async def recorded(*args: Any) -> Any:
        requested_at.append(now())
        return await extend_locks(*args)

    monkeypatch.setattr(emq.Jobs, "extend_locks", recorded)

    with running_keeper(conn.url, queue, lease_s * 1000) as keeper:
        lease = keeper.track(claim.id, claim.token, leased_at - lease_s / 2)  # due for an extension
        await until(lambda: keeper.stats.extended == 1)

    # The server may start the new lease as soon as the request is sent.
    assert lease.until <= requested_at[0] + lease_s


@pytest.mark.core
async def test_blocked_event_loop_does_not_lose_a_lease(
    conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(jobs, 1)
    with running_keeper(conn.url, queue) as keeper:
        lease = keeper.track(claim.id, claim.token, leased_at)

        # Block the event loop.
        time.sleep(1.5 * LEASE_MS / 1000)

        assert lease.held
        assert await jobs.reap() == 0
    await jobs.complete(claim.id, claim.token)


@pytest.mark.core
async def test_all_leases_are_extended_in_one_call_every_third_of_a_lease(
    proxy: FaultProxy, direct_jobs: emq.Jobs, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(direct_jobs, 50)
    with running_keeper(proxy.url, queue) as keeper:
        for claim in claims:
            keeper.track(claim.id, claim.token, leased_at)

        await until(lambda: keeper.beats >= 4)
        answered, sent = keeper.beats, proxy.counts.names.count("EVALSHA")

        # At most one call is unanswered.
        assert proxy.counts.connections == 1
        assert answered <= sent <= keeper.beats + 1
        assert time.monotonic() - leased_at >= answered * LEASE_MS / 3000


@pytest.mark.slow
async def test_keeper_sends_nothing_while_it_tracks_no_lease(
    proxy: FaultProxy, direct_jobs: emq.Jobs, queue: str
) -> None:
    with running_keeper(proxy.url, queue) as keeper:
        await asyncio.sleep(0.5)
        assert proxy.counts.connections == 0
        (claim,), _ = await claim_new_jobs(direct_jobs, 1)

        lease = keeper.track(claim.id, claim.token, time.monotonic())
        keeper.untrack(lease)
        await asyncio.wait_for(lease.lost(), 60)

        # Check for scripts, not connections: the keeper connects as soon as it sees a lease, and may have seen this
        # one.
        assert "EVALSHA" not in proxy.counts.names
        assert len(keeper) == 0
        assert not lease.held


@pytest.mark.core
async def test_failed_extension_reports_the_lease_lost_once_and_keeps_the_others(
    conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 5, lease_ms=30_000)
    reported: list[tuple[Lease, int]] = []
    with running_keeper(conn.url, queue, 30_000) as keeper:
        leases = [
            keeper.track(
                c.id, c.token, leased_at - 9.5, lambda lease: reported.append((lease, threading.get_ident()))
            )
            for c in claims
        ]

        # Lose three leases: one completed, one claimed by another worker, one reaped.
        await jobs.complete(claims[0].id, claims[0].token)
        await steal(conn, queue, claims[1].id)
        await expire_lease(conn, queue, claims[2].id)
        while not await jobs.reap():  # a renewal came in between
            await expire_lease(conn, queue, claims[2].id)
        await asyncio.wait_for(leases[2].lost(), 60)
        await until(lambda: len(reported) == 3)

        assert [lease.held for lease in leases] == [False, False, False, True, True]
        assert {lease for lease, _ in reported} == set(leases[:3])
        assert {thread for _, thread in reported} == {threading.get_ident()}
        assert (len(keeper), keeper.lost) == (2, 3)
        with pytest.raises(LeaseLost, match=claims[0].id):
            leases[0].check()
        leases[3].check()

        # The reaped lease was not revived.
        assert await jobs.pending_size() == 1


async def test_without_a_loop_the_callback_runs_on_the_keepers_thread(
    conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(jobs, 1)
    reported: list[str] = []
    with running_keeper(conn.url, queue) as keeper:
        await asyncio.to_thread(
            keeper.track,
            claim.id,
            claim.token + 1,
            leased_at,
            lambda _: reported.append(threading.current_thread().name),
        )
        await until(lambda: bool(reported))

    assert reported == ["emq-leases"]


@pytest.mark.slow
async def test_keeper_survives_system_exit_in_a_callback(
    conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    (gone, kept), leased_at = await claim_new_jobs(jobs, 2)
    reported: list[str] = []

    def exits(lease: Lease) -> None:
        reported.append(lease.id)
        raise SystemExit(3)

    with running_keeper(conn.url, queue) as keeper:

        def track() -> list[Lease]:
            return [keeper.track(claim.id, claim.token, leased_at, exits) for claim in (gone, kept)]

        _, lease = await asyncio.to_thread(track)

        await steal(conn, queue, gone.id)
        await until(lambda: reported == [gone.id])

        beats = keeper.beats
        await until(lambda: keeper.beats >= beats + 4)
        assert lease.held


async def test_a_callback_that_fails_does_not_stop_the_others(
    conn: emq.Connector, jobs: emq.Jobs, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 2)
    reported: list[str] = []

    def failing_callback(lease: Lease) -> None:
        reported.append(lease.id)
        raise RuntimeError("the callback broke")

    with running_keeper(conn.url, queue) as keeper:
        for claim in claims:
            keeper.track(claim.id, claim.token + 1, leased_at, failing_callback)
        await until(lambda: len(reported) == 2)

    logged = records(caplog, "emq.leases.callback_failed")
    assert [record.exc_info and record.exc_info[0] for record in logged] == [RuntimeError] * 2


async def test_only_the_lease_with_the_older_token_is_lost_when_a_job_is_reclaimed(
    conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(jobs, 1)
    again = await steal(conn, queue, claim.id)
    with running_keeper(conn.url, queue) as keeper:
        newer = keeper.track(again.id, again.token, time.monotonic())
        older = keeper.track(claim.id, claim.token, leased_at)
        await until(lambda: keeper.beats >= 2)

        assert newer.held
        assert not older.held


@pytest.mark.slow
async def test_failed_renewal_is_retried_before_the_lease_expires(
    proxy: FaultProxy, direct_jobs: emq.Jobs, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(direct_jobs, 1, lease_ms=3_000)
    with running_keeper(proxy.url, queue, 3_000) as keeper:
        lease = keeper.track(claim.id, claim.token, leased_at - 1)  # a renewal is due
        lapses_at = lease.until
        await proxy.stop()

        await until(lambda: keeper.failed >= 2)
        await proxy.start()
        await until(lambda: keeper.beats >= 1)

        assert lease.held
        assert lease.until > lapses_at
        await until(lambda: now() > lapses_at)
        assert lease.held
    await direct_jobs.complete(claim.id, claim.token)


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["refused", "silent", "cut"])
async def test_all_leases_are_reported_lost_when_the_server_is_unreachable_for_a_lease(
    proxy: FaultProxy, direct_jobs: emq.Jobs, queue: str, fault: str
) -> None:
    # With such long timeouts, the test would hang if the keeper waited for the server instead of the lease.
    claims, leased_at = await claim_new_jobs(direct_jobs, 20)
    reported: list[str] = []
    with running_keeper(proxy.url + "&socket_timeout=600&socket_connect_timeout=600", queue) as keeper:
        leases = [
            keeper.track(c.id, c.token, leased_at, lambda lease: reported.append(lease.id)) for c in claims
        ]
        await until(lambda: keeper.beats >= 1)

        if fault == "refused":
            await proxy.stop()
        elif fault == "silent":
            proxy.half_open()
        else:
            proxy.cut_before_first_byte(times=1_000)
        await until(lambda: len(reported) == 20)

        assert sorted(reported) == [claim.id for claim in claims]
        assert not any(lease.held for lease in leases)
        assert len(keeper) == 0
        assert keeper.failed >= 2
        proxy.heal()


@pytest.mark.slow
async def test_late_renewal_reply_does_not_revive_an_expired_lease(
    proxy: FaultProxy, direct_jobs: emq.Jobs, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(direct_jobs, 2, lease_ms=30_000)
    with running_keeper(proxy.url, queue, 30_000) as keeper:
        fresh = keeper.track(claims[0].id, claims[0].token, leased_at - 10)  # a renewal is due
        await until(lambda: keeper.beats == 1)

        # This lease expires locally before the reply to its renewal arrives.
        proxy.delay(1)
        late = keeper.track(claims[1].id, claims[1].token, time.monotonic() - 29.5)
        await until(lambda: keeper.beats >= 2 and keeper.lost > 0)

        # It is lost, although the server extended it.
        assert not late.held
        assert fresh.held
        assert keeper.lost == 1


@pytest.mark.slow
async def test_job_settled_during_a_renewal_is_not_reported_lost(
    proxy: FaultProxy, direct_jobs: emq.Jobs, queue: str
) -> None:
    (claim,), _ = await claim_new_jobs(direct_jobs, 1, lease_ms=30_000)
    reported: list[Lease] = []
    with running_keeper(proxy.url, queue, 30_000) as keeper:
        await direct_jobs.complete(claim.id, claim.token)
        proxy.delay(0.5)

        # The renewal in flight will report that the job is gone.
        lease = keeper.track(claim.id, claim.token, time.monotonic() - 11, reported.append)
        await until(lambda: "EVALSHA" in proxy.counts.names)
        keeper.untrack(lease)
        await until(lambda: keeper.beats == 1)
        await asyncio.to_thread(keeper.stop)  # its thread applies the reply before it ends

        assert reported == []
        assert keeper.lost == 0
        assert lease.held


@pytest.mark.slow
async def test_tracking_from_many_threads_loses_no_lease(
    conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 400)

    def hold(keeper: LeaseKeeper, part: list[emq.Claim]) -> None:
        for claim in part:
            for _ in range(5):
                keeper.untrack(keeper.track(claim.id, claim.token, leased_at))
            keeper.track(claim.id, claim.token, leased_at)

    with running_keeper(conn.url, queue) as keeper:
        parts = [claims[at::8] for at in range(8)]
        await asyncio.gather(*(asyncio.to_thread(hold, keeper, part) for part in parts))
        await until(lambda: keeper.beats >= 4)

        assert len(keeper) == 400
        assert keeper.lost == 0


@pytest.mark.slow
async def test_stopping_ends_the_thread_and_closes_the_connection(
    proxy: FaultProxy, direct_jobs: emq.Jobs, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(direct_jobs, 1)
    keeper = LeaseKeeper(proxy.url, queue, LEASE_MS)
    keeper.start()
    keeper.start()
    lease = keeper.track(claim.id, claim.token, leased_at)
    await until(lambda: keeper.beats >= 1)

    keeper.stop()
    keeper.stop()

    await until(lambda: proxy.open_connections == 0)
    assert not [thread for thread in threading.enumerate() if thread.name == "emq-leases"]
    await asyncio.wait_for(lease.lost(), 60)


def test_stop_right_after_start_ends_the_thread(valkey_url: str, queue: str) -> None:
    keeper = LeaseKeeper(valkey_url, queue)
    keeper.start()
    keeper.stop()

    assert not [thread for thread in threading.enumerate() if thread.name == "emq-leases"]


def test_zero_lease_length_is_refused() -> None:
    with pytest.raises(ValueError, match="at least 1"):
        LeaseKeeper("redis://127.0.0.1", "q", 0)


FROZEN = """
import asyncio, sys, time
import emq
from emq.worker.leasing.lease_keeper import LeaseKeeper

async def claim(url, queue):
    async with await emq.connect(url) as conn:
        jobs = emq.Jobs(conn, queue)
        await jobs.enqueue(emq.mint("JOB"), b"")
        leased_at = time.monotonic()
        return await jobs.claim(lease_ms=600), leased_at

url, queue = sys.argv[1:]
claim, leased_at = asyncio.run(claim(url, queue))
keeper = LeaseKeeper(url, queue, 600)
keeper.start()
lease = keeper.track(claim.id, claim.token, leased_at)
while keeper.beats < 1 and lease.held:
    time.sleep(0.001)
last, gap = time.monotonic(), 0.0
print("held" if lease.held else "lost", flush=True)
while gap < 0.6:
    moment = time.monotonic()
    gap, last = moment - last, moment
print("held" if lease.held else "lost", flush=True)
time.sleep(0.3)
print("held" if lease.held else "lost", flush=True)
keeper.stop()
"""


@pytest.mark.slow
def test_process_frozen_for_longer_than_a_lease_detects_the_loss_on_resuming(
    valkey_url: str, queue: str
) -> None:
    process = subprocess.Popen(
        [sys.executable, "-c", FROZEN, valkey_url, queue], stdout=subprocess.PIPE, text=True
    )
    assert process.stdout is not None
    with process, process.stdout:
        try:
            before = process.stdout.readline().strip()

            os.kill(process.pid, signal.SIGSTOP)
            os.waitpid(process.pid, os.WUNTRACED)  # wait until every thread has stopped
            time.sleep(0.7)
            os.kill(process.pid, signal.SIGCONT)

            # The lease is lost immediately and permanently, although no other worker took the job.
            after = process.stdout.read().split()
        finally:
            process.kill()
    assert before == "held"
    assert after == ["lost", "lost"]
