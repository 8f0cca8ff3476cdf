"""The dispatcher stays usable when a claim arrives after its leases have expired."""

from __future__ import annotations

import asyncio
import time

import emq
from emq.app.lease import Lease
from emq.testing import LocalRecords
from emq.worker.policy import Policies
from emq.worker.running.dispatcher import Dispatcher
from emq.worker.workload import Workload


class _ExpiredKeeper:
    """A lease keeper whose leases have already expired when the claim is read, and which reports that at once."""

    def track_many(self, held, leased_at):
        past, held = leased_at - 1, list(held)
        leases = [Lease(id, token, until=past, renew_at=past, on_lost=None) for id, token, _ in held]
        for lease, (_, _, on_lost) in zip(leases, held, strict=True):
            asyncio.get_running_loop().call_soon(on_lost, lease)
        return leases

    def untrack(self, *leases):
        pass


class _IdleCompleter(list):
    """A completer with nothing to do."""

    releasing = False

    def settle(self, endings):
        self += endings


async def test_dispatcher_frees_capacity_when_leases_expire_before_dispatch():
    """Simulates a process frozen between a claim and its reply, so the handler is cancelled before it starts."""

    async def work(jobs):
        raise AssertionError("nothing may be worked on")

    options = emq.WorkerOptions(concurrency=1)
    records, policies = LocalRecords(None, None), Policies(options, Workload())
    dispatcher = Dispatcher(
        work, 10, _ExpiredKeeper(), None, None, _IdleCompleter(), options, records, policies
    )
    claims = [emq.Claim(emq.mint("JOB"), b"{}", 1, None, 0) for _ in range(3)]

    dispatcher.dispatch(claims, time.monotonic())
    await asyncio.wait_for(dispatcher.idle(), 60)

    assert dispatcher.capacity > 0
    assert dispatcher.settler.lost == 3
