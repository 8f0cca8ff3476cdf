"""The lease keeper extends the leases of running jobs and reports lost ones promptly."""

from __future__ import annotations

import asyncio
import contextlib
import math
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any
from unittest.mock import AsyncMock, Mock, patch

import pytest

import emq
from emq.errors import LeaseLost
from emq.support.background import cancel_and_wait, wait_at_most
from emq.support.clock import now
from emq.worker.leasing.lease_keeper import Lease, LeaseKeeper, LeaseTable
from tests.emq.runtime.conftest import enqueued, expire_lease, steal
from tests.support.log_events import records
from tests.support.processes import stopped
from tests.support.proxy import FaultProxy
from tests.support.steps import age_leases, age_on_server, extend_now
from tests.support.waiting import eventually, until

LEASE_S = 600
LEASE_MS = LEASE_S * 1_000
PATIENT = "&socket_timeout=600&socket_connect_timeout=600"


@contextlib.contextmanager
def running_keeper(url: str, queue: str, lease_ms: int = LEASE_MS, **hooks: Any) -> Iterator[LeaseKeeper]:
    keeper = LeaseKeeper(url, queue, lease_ms)
    keeper.start(**hooks)
    try:
        yield keeper
    finally:
        keeper.stop()


async def claim_new_jobs(
    jobs: emq.Queue, count: int, lease_ms: int = LEASE_MS
) -> tuple[list[emq.Claim], float]:
    """Enqueue and claim ``count`` jobs. Return the claims and the time just before claiming."""
    await enqueued(jobs, count)
    leased_at = time.monotonic()
    return await jobs.claim_batch(count, lease_ms=lease_ms), leased_at


async def break_link(proxy: FaultProxy, fault: str) -> None:
    if fault == "refused":
        await proxy.stop()
    elif fault == "silent":
        proxy.half_open()
    else:
        proxy.cut_before_first_byte(times=1_000)


async def start_connecting(keeper: LeaseKeeper) -> None:
    while keeper._renewer._connect_task is None:  # a thread that has not begun yet misses the step
        await age_leases(keeper, 0)


async def connect(keeper: LeaseKeeper) -> None:
    """Have a keeper that tracks a lease open its connection."""
    await start_connecting(keeper)
    await until(keeper._renewer._connect_task.done)


async def expire(lease: Lease) -> None:
    """Let a lease that no keeper extends run out."""
    lease._until = now() + 0.01
    await asyncio.wait_for(lease.lost(), 60)


def keeper_threads() -> list[threading.Thread]:
    return [thread for thread in threading.enumerate() if thread.name == "emq-leases"]


async def test_keeper_holds_201_leases_for_five_lease_periods(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 201)

    with running_keeper(conn.url, queue) as keeper:
        leases = [keeper.track(claim.id, claim.token, leased_at) for claim in claims]
        for _ in range(15):
            await age_on_server(jobs, LEASE_S / 3)
            await age_leases(keeper, LEASE_S / 3)
            assert await jobs.reap() == 0
            assert all(lease.held for lease in leases)

        assert (keeper.beats, keeper.lost) == (15, 0)
        keeper.untrack(*leases)
    assert leases[0].until - leases[0].renew_at == pytest.approx(2 / 3 * LEASE_S, abs=0.001)
    assert set(await jobs.complete_many([(claim.id, claim.token) for claim in claims])) == {
        emq.Settlement.COMPLETED
    }


@pytest.mark.core
async def test_keeper_wakes_by_itself_when_an_extension_is_due(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (fresh, claim), leased_at = await claim_new_jobs(jobs, 2)

    with running_keeper(conn.url, queue) as keeper:
        keeper.track(fresh.id, fresh.token, leased_at)
        await connect(keeper)  # its thread is now asleep
        keeper.track(claim.id, claim.token, time.monotonic() - LEASE_S / 3 + 0.1)

        await until(lambda: keeper.stats.extended == 2)


async def test_keeper_sleeps_until_an_extension_is_due(valkey_url: str, queue: str) -> None:
    keeper = LeaseKeeper(valkey_url, queue, LEASE_MS)
    keeper.track(emq.mint("JOB"), 1, time.monotonic())

    with patch("emq.worker.leasing.lease_keeper.wait_at_most", wraps=wait_at_most) as wait:
        keeper.start()
        await until(lambda: wait.await_args)
        keeper.stop()

    ((seconds, _),) = [call.args for call in wait.await_args_list]
    assert LEASE_S / 6 < seconds <= LEASE_S / 3


def test_a_backoff_does_not_delay_the_loss_of_the_oldest_lease() -> None:
    table = LeaseTable(LEASE_S)
    table.add([Lease(emq.mint("JOB"), 1, until=expiry, renew_at=0, on_lost=None) for expiry in (30, 10)])

    assert table.next_wake(not_before=20) == 10


def test_a_copy_of_a_lease_keeps_its_deadlines_and_outlasts_its_loss(valkey_url: str, queue: str) -> None:
    keeper, started_at = LeaseKeeper(valkey_url, queue, LEASE_MS), now()
    lease = keeper.track(emq.mint("JOB"), 1, time.monotonic() - 100)

    copy = keeper.track_copy(lease)
    lease.lose()

    expected = pytest.approx((LEASE_S - 100, LEASE_S / 3 - 100), abs=2 * (now() - started_at) + 0.001)
    for each in (lease, copy):
        assert (each.until - started_at, each.renew_at - started_at) == expected
    assert copy.held


async def test_a_loss_is_reported_once_and_only_to_those_who_still_wait() -> None:
    lease = Lease(emq.mint("JOB"), 1, now() + LEASE_S, now(), on_lost := Mock())
    waiting, *impatient = (asyncio.create_task(lease.lost()) for _ in range(3))
    await asyncio.sleep(0)
    await cancel_and_wait(*impatient)

    loop = asyncio.get_running_loop()
    with patch.object(loop, "call_soon_threadsafe", wraps=loop.call_soon_threadsafe) as wake:
        lease.lose()
        lease.lose()

    assert (wake.call_count, on_lost.call_count) == (1, 1)
    await asyncio.wait_for(waiting, 60)


async def test_lease_extension_is_timed_from_the_request_rather_than_the_reply(
    conn: emq.Connector, jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    (claim,), leased_at = await claim_new_jobs(jobs, 1)
    requested_at: list[float] = []
    extend_locks = emq.Queue.extend_locks

    async def recorded(*args: Any) -> Any:
        requested_at.append(now())
        return await extend_locks(*args)

    monkeypatch.setattr(emq.Queue, "extend_locks", recorded)

    with running_keeper(conn.url, queue) as keeper:
        lease = keeper.track(claim.id, claim.token, leased_at - LEASE_S / 2)  # due for an extension
        await until(lambda: keeper.stats.extended == 1)

    # The server may start the new lease as soon as the request is sent.
    assert lease.until <= requested_at[0] + LEASE_S


@pytest.mark.core
async def test_blocked_event_loop_does_not_lose_a_lease(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(jobs, 1)
    await age_on_server(jobs, LEASE_S / 2)
    with running_keeper(conn.url, queue) as keeper:
        lease = keeper.track(claim.id, claim.token, leased_at - LEASE_S / 2)

        eventually(lambda: keeper.stats.extended)  # this blocks the event loop

        await age_on_server(jobs, LEASE_S * 3 / 4)
        assert lease.held
        assert await jobs.reap() == 0
    await jobs.complete(claim.id, claim.token)


@pytest.mark.core
async def test_all_leases_are_extended_in_one_call_every_third_of_a_lease(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(direct_jobs, 50)
    with running_keeper(proxy.url, queue) as keeper:
        for claim in claims:
            keeper.track(claim.id, claim.token, leased_at)

        for beats in range(4):
            await age_leases(keeper, LEASE_S / 4)
            assert keeper.beats == beats
            await age_leases(keeper, LEASE_S / 12)
            assert keeper.beats == beats + 1

        assert keeper.stats.extended == 4 * 50
        assert (proxy.counts.connections, proxy.counts.names.count("EVALSHA")) == (1, 4)


async def test_keeper_looks_for_native_commands_in_advance_and_counts_their_use(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    (claim,), leased_at = await claim_new_jobs(direct_jobs, 1)
    monkeypatch.setattr(emq.Connector, "executor", "native")
    with running_keeper(proxy.url, queue) as keeper:
        keeper.track(claim.id, claim.token, leased_at)
        await connect(keeper)
        proxy.counts.names.clear()

        await extend_now(keeper)

        assert proxy.counts.names == ["EVALSHA"]
        assert (keeper.stats.native, keeper.stats.scripts) == (1, 0)


async def test_leases_that_the_guard_gives_up_are_lost_and_left_to_expire(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 2)
    await age_on_server(jobs, LEASE_S / 2)
    with running_keeper(conn.url, queue, guard=AsyncMock(side_effect=lambda _, held: held[:1])) as keeper:
        leases = [keeper.track(claim.id, claim.token, leased_at) for claim in claims]
        await extend_now(keeper)

    await age_on_server(jobs, LEASE_S / 2 + 1)
    assert [lease.held for lease in leases] == [False, True]
    assert await jobs.reap() == 1


async def test_keeper_sends_nothing_while_it_tracks_no_lease(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    with running_keeper(proxy.url, queue) as keeper:
        await extend_now(keeper)
        assert proxy.counts.connections == 0
        (claim,), _ = await claim_new_jobs(direct_jobs, 1)

        lease = keeper.track(claim.id, claim.token, time.monotonic())
        keeper.untrack(lease)
        await extend_now(keeper)
        await expire(lease)

        # Check for scripts, not connections: the keeper connects as soon as it sees a lease, and may have seen this
        # one.
        assert "EVALSHA" not in proxy.counts.names
        assert len(keeper) == 0
        assert not lease.held


@pytest.mark.core
async def test_failed_extension_reports_the_lease_lost_once_and_keeps_the_others(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 5)
    reported: list[tuple[Lease, int]] = []
    with running_keeper(conn.url, queue) as keeper:
        leases = [
            keeper.track(
                c.id, c.token, leased_at, lambda lease: reported.append((lease, threading.get_ident()))
            )
            for c in claims
        ]

        # Lose three leases: one completed, one claimed by another worker, one reaped.
        await jobs.complete(claims[0].id, claims[0].token)
        await steal(conn, queue, claims[1].id)
        await expire_lease(conn, queue, claims[2].id)
        assert await jobs.reap() == 1
        await extend_now(keeper)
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
    conn: emq.Connector, jobs: emq.Queue, queue: str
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
        await extend_now(keeper)

    assert reported == ["emq-leases"]


async def test_keeper_survives_system_exit_in_a_callback(
    conn: emq.Connector, jobs: emq.Queue, queue: str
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
        await extend_now(keeper)
        assert reported == [gone.id]

        for _ in range(4):
            await age_leases(keeper, LEASE_S / 3)
        assert lease.held


async def test_a_callback_that_fails_does_not_stop_the_others(
    conn: emq.Connector, jobs: emq.Queue, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 2)
    reported: list[str] = []

    def failing_callback(lease: Lease) -> None:
        reported.append(lease.id)
        raise RuntimeError("the callback broke")

    with running_keeper(conn.url, queue) as keeper:
        for claim in claims:
            keeper.track(claim.id, claim.token + 1, leased_at, failing_callback)
        await extend_now(keeper)
        await until(lambda: len(reported) == 2)

    logged = records(caplog, "emq.leases.callback_failed")
    assert [record.exc_info and record.exc_info[0] for record in logged] == [RuntimeError] * 2


async def test_only_the_lease_with_the_older_token_is_lost_when_a_job_is_reclaimed(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(jobs, 1)
    again = await steal(conn, queue, claim.id)
    with running_keeper(conn.url, queue) as keeper:
        newer = keeper.track(again.id, again.token, time.monotonic())
        older = keeper.track(claim.id, claim.token, leased_at)
        copy = keeper.track_copy(older)

        for _ in range(2):
            await extend_now(keeper)
            assert (newer.held, older.held, copy.held) == (True, False, False)


@pytest.mark.parametrize("fault", ["refused", "cut"])
async def test_failed_renewal_is_retried_before_the_lease_expires(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str, caplog: pytest.LogCaptureFixture, fault: str
) -> None:
    caplog.set_level("INFO", "emq.leases")
    (claim,), leased_at = await claim_new_jobs(direct_jobs, 1)
    with running_keeper(proxy.url, queue) as keeper:
        lease = keeper.track(claim.id, claim.token, leased_at)
        await extend_now(keeper)
        await break_link(proxy, fault)

        for failures in range(1, 5):
            tried_at = now()
            await age_leases(keeper, LEASE_S / 3 if failures <= 2 else 0)
            # The keeper's thread counts a failure before it logs it, and only then plans the retry.
            retry_at = await until(lambda: keeper._lease_table._wake_at, holds=math.isfinite)
            assert (keeper.failed, len(records(caplog, "emq.leases.extension_failed"))) == (failures, 1)
            assert tried_at + LEASE_S / 60 <= retry_at <= now() + LEASE_S / 10
        await proxy.stop()
        proxy.heal()
        await proxy.start()
        while keeper.beats < 2:  # a connection that was begun during the fault may fail once more
            await extend_now(keeper)

        await age_leases(keeper, LEASE_S * 3 / 4)
        assert lease.held
    await direct_jobs.complete(claim.id, claim.token)
    recoveries = records(caplog, "emq.leases.extension_recovered")
    assert [record.args for record in recoveries] == [(queue, keeper.failed)]


@pytest.mark.parametrize(
    ("error", "reconnects"), [(TimeoutError(), True), (emq.ServerRefused("NOPERM", "not allowed"), False)]
)
async def test_keeper_replaces_its_connector_after_a_failure_unless_the_server_answered(
    valkey_url: str, queue: str, error: Exception, reconnects: bool
) -> None:
    with (
        patch.object(emq.Queue, "extend_locks", autospec=True, side_effect=[error, []]) as extend_locks,
        running_keeper(valkey_url, queue) as keeper,
    ):
        keeper.track(emq.mint("JOB"), 1, time.monotonic())
        await extend_now(keeper)
        await extend_now(keeper)

        first, second = (call.args[0].conn for call in extend_locks.call_args_list)
        assert (second is not first, "closed" in repr(first)) == (reconnects, reconnects)


async def test_an_unanswered_renewal_is_retried_on_a_new_connection(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(direct_jobs, 1)
    # The keeper gives a call a quarter of its own short lease, and this lease outlasts any number of calls.
    with running_keeper(proxy.url + PATIENT, queue, 200) as keeper:
        keeper.track(claim.id, claim.token, leased_at + LEASE_S)
        await connect(keeper)
        proxy.freeze()

        await extend_now(keeper)
        await until(lambda: keeper.beats)

        assert keeper.failed >= 1
        assert proxy.counts.connections >= 2


@pytest.mark.parametrize("fault", ["refused", "silent", "cut"])
async def test_all_leases_are_reported_lost_when_the_server_is_unreachable_for_a_lease(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str, fault: str
) -> None:
    # With such long timeouts, the test would hang if the keeper waited for the server instead of the lease.
    claims, leased_at = await claim_new_jobs(direct_jobs, 20)
    reported: list[str] = []
    with running_keeper(proxy.url + PATIENT, queue, 200) as keeper:
        distant = keeper.track(claims[0].id, claims[0].token, leased_at + LEASE_S)
        await connect(keeper)
        keeper.untrack(distant)
        await break_link(proxy, fault)

        held = [(claim.id, claim.token, lambda lease: reported.append(lease.id)) for claim in claims]
        leases = keeper.track_many(held, time.monotonic())
        await until(lambda: len(reported) == 20)

        assert sorted(reported) == [claim.id for claim in claims]
        assert not any(lease.held for lease in leases)
        assert (len(keeper), keeper.beats) == (0, 0)
        proxy.heal()


async def test_a_hung_attempt_to_connect_delays_neither_a_loss_nor_a_stop(
    valkey_url: str, queue: str
) -> None:
    connecting: list[emq.Connector] = []

    async def hang(conn: emq.Connector) -> None:
        connecting.append(conn)
        await asyncio.Future()

    with patch.object(emq.Connector, "look_for_native", hang), running_keeper(valkey_url, queue) as keeper:
        keeper.track(emq.mint("JOB"), 1, time.monotonic())
        await start_connecting(keeper)
        await until(lambda: connecting)

        keeper.track(emq.mint("JOB"), 1, time.monotonic() - LEASE_S + 0.03)

        await until(lambda: keeper.lost)

    assert not keeper_threads()
    assert "closed" in repr(connecting[0])


def before_each_reply(monkeypatch: pytest.MonkeyPatch, act: Callable[[], object]) -> None:
    """Call ``act`` when the server has answered an extension, but the keeper has not seen the reply."""
    extend_locks = emq.Queue.extend_locks

    async def extend_and_act(*args: Any) -> Any:
        failed_ids = await extend_locks(*args)
        act()
        return failed_ids

    monkeypatch.setattr(emq.Queue, "extend_locks", extend_and_act)


async def test_late_renewal_reply_does_not_revive_an_expired_lease(
    conn: emq.Connector, jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 2)
    with running_keeper(conn.url, queue) as keeper:
        fresh, late = (keeper.track(claim.id, claim.token, leased_at) for claim in claims)
        before_each_reply(monkeypatch, lambda: setattr(late, "_until", now()))

        await extend_now(keeper)

        # It is lost, although the server extended it.
        assert not late.held
        assert fresh.held
        assert keeper.lost == 1


async def test_job_settled_during_a_renewal_is_not_reported_lost(
    conn: emq.Connector, jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    (claim,), leased_at = await claim_new_jobs(jobs, 1)
    reported: list[Lease] = []
    with running_keeper(conn.url, queue) as keeper:
        lease = keeper.track(claim.id, claim.token, leased_at, reported.append)
        await jobs.complete(claim.id, claim.token)
        before_each_reply(monkeypatch, lambda: keeper.untrack(lease))

        await extend_now(keeper)  # the reply says that the job is gone

        assert (keeper.beats, keeper.lost, reported) == (1, 0, [])
        assert lease.held


@pytest.mark.slow
async def test_tracking_from_many_threads_loses_no_lease(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    claims, leased_at = await claim_new_jobs(jobs, 400)
    leased_at -= LEASE_S / 2  # each lease is due at once, so the keeper works while the threads do

    def hold(keeper: LeaseKeeper, part: list[emq.Claim]) -> None:
        for claim in part:
            for _ in range(5):
                keeper.untrack(keeper.track(claim.id, claim.token, leased_at))
            keeper.track(claim.id, claim.token, leased_at)

    with running_keeper(conn.url, queue) as keeper:
        parts = [claims[at::8] for at in range(8)]
        await asyncio.gather(*(asyncio.to_thread(hold, keeper, part) for part in parts))
        for _ in range(4):
            await age_leases(keeper, LEASE_S / 3)

        assert len(keeper) == 400
        assert keeper.lost == 0


async def test_stopping_ends_the_thread_and_closes_the_connection(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    (claim,), leased_at = await claim_new_jobs(direct_jobs, 1)
    keeper = LeaseKeeper(proxy.url, queue, LEASE_MS)
    keeper.start()
    keeper.start()
    lease = keeper.track(claim.id, claim.token, leased_at)
    await extend_now(keeper)

    keeper.stop()
    keeper.stop()

    await until(lambda: proxy.open_connections == 0)
    assert not keeper_threads()
    await expire(lease)
    await expire(keeper.track(claim.id, claim.token, leased_at - LEASE_S / 2))


async def test_stopped_waits_without_blocking_for_the_watch_which_keeps_its_connection(
    valkey_url: str, queue: str
) -> None:
    watching, may_end, replies = threading.Event(), threading.Event(), list[bytes]()

    async def watch(connect: Callable[[], Any]) -> None:
        jobs = await connect()
        try:
            watching.set()
            await asyncio.Future()
        finally:
            await until(may_end.is_set)
            replies.append(await jobs.conn.command("PING"))

    with running_keeper(valkey_url, queue, watch=watch) as keeper:
        await until(watching.is_set)
        keeper.signal()
        asyncio.get_running_loop().call_soon(may_end.set)

        await keeper.stopped(60)

        assert replies == [b"PONG"]


def test_a_stop_that_comes_before_the_thread_has_begun_ends_it(valkey_url: str, queue: str) -> None:
    keeper = LeaseKeeper(valkey_url, queue)
    with patch.object(threading.Thread, "start", autospec=True) as start:
        keeper.start()
    (thread,) = start.call_args.args

    keeper.signal()
    thread.start()

    eventually(lambda: not thread.is_alive())
    assert thread.daemon  # so a program that never stops its keeper can still exit


def test_the_shortest_lease_is_one_millisecond(valkey_url: str, queue: str) -> None:
    with running_keeper(valkey_url, queue, 1), pytest.raises(ValueError, match="at least 1"):
        LeaseKeeper(valkey_url, queue, 0)


FROZEN = """
import os, signal, sys, time
from emq.worker.leasing.lease_keeper import LeaseKeeper

url, queue, id, token = sys.argv[1:]
keeper = LeaseKeeper(url, queue, 1_000)
keeper.start()
lease = keeper.track(id, int(token), time.monotonic())
held = [lease.held]
os.kill(os.getpid(), signal.SIGSTOP)
held.append(lease.held)
while not keeper.lost:
    time.sleep(0.01)
print(*held, lease.held)
"""


@pytest.mark.slow
async def test_process_frozen_for_longer_than_a_lease_detects_the_loss_on_resuming(
    valkey_url: str, jobs: emq.Queue, queue: str
) -> None:
    (claim,), _ = await claim_new_jobs(jobs, 1)
    command = [sys.executable, "-c", FROZEN, valkey_url, queue, claim.id, str(claim.token)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            await until(lambda: stopped(process.pid))
            await asyncio.sleep(1.01)
            process.send_signal(signal.SIGCONT)
            held, _ = process.communicate(timeout=90)
        finally:
            process.kill()

    # The lease is lost immediately and permanently, although no other worker took the job.
    assert held == "True False False\n"
