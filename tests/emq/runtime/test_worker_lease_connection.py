"""A worker claims jobs only while its lease keeper can connect."""

from __future__ import annotations

import asyncio

import pytest
import redis

import emq
from emq.worker.leasing.lease_gate import LeaseGate
from emq.worker.retries import Retries
from tests.support.log_events import records
from tests.support.steps import extend_now
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

REFUSALS = [("requirepass", "changed", ""), ("maxclients", 1, 100)]


@pytest.fixture
def admin(own_real_server):
    with redis.Redis.from_url(own_real_server.url, single_connection_client=True) as client:
        client.auth("", "default")
        yield client


@pytest.fixture
async def mail(own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        await asyncio.gather(*(conn.command("PING") for _ in range(4)))  # opens the worker's own connections
        yield conn.queue("mail")


async def succeed(job): ...


async def test_a_first_job_keeps_its_lease_after_the_password_has_changed(admin, mail):
    async def outlast_a_renewal(job):
        await extend_now(worker)
        assert worker.stats.leases.extended

    async with running(emq.Worker(mail, outlast_a_renewal)) as worker:
        await until(lambda: worker.stats.claimed_at)
        admin.config_set("requirepass", "changed")
        await mail.enqueue(emq.mint("JOB"), "")
        await until(lambda: worker.stats.completed or worker.stats.lost)

    assert (worker.stats.claimed - worker.stats.released, worker.stats.completed) == (1, 1)


@pytest.mark.parametrize(("setting", "refusing", "accepting"), REFUSALS)
async def test_a_new_worker_waits_for_its_keeper_and_says_so(
    admin, mail, caplog, monkeypatch, setting, refusing, accepting
):
    monkeypatch.setattr("emq.worker.leasing.lease_gate.CHECK_INTERVAL_S", 0.01)
    await mail.enqueue(emq.mint("JOB"), "")
    admin.config_set(setting, refusing)
    caplog.set_level("INFO", "emq.worker")

    async with running(emq.Worker(mail, succeed)) as worker:
        await until(lambda: worker.stats.claimed or records(caplog, "emq.leases.cannot_connect"))
        assert worker.stats.claimed == 0

        admin.config_set(setting, accepting)
        await until(lambda: worker.stats.completed and records(caplog, "emq.server.recovered"))


async def test_a_worker_stops_claiming_when_its_keeper_cannot_reconnect(admin, mail, caplog):
    mail.conn.url += "&client_name=keeper"  # only the keeper reads the URL again

    async with running(emq.Worker(mail, succeed)) as worker:
        await until(lambda: worker.stats.claimed_at)
        admin.config_set("requirepass", "changed")
        (keeper,) = [client for client in admin.client_list() if client["name"] == "keeper"]
        admin.client_kill_filter(_id=keeper["id"])
        await until(lambda: records(caplog, "emq.server.unavailable"))
        await mail.enqueue(emq.mint("JOB"), "")
        await until(lambda: records(caplog, "emq.leases.cannot_connect"))

    assert worker.stats.claimed == 0


async def test_the_gate_wakes_the_worker_once_and_warns_once_after_five_failures(jobs, caplog, monkeypatch):
    monkeypatch.setattr("emq.worker.leasing.lease_gate.CHECK_INTERVAL_S", 0)
    changed, retries = asyncio.Event(), Retries("mail", asyncio.Event())
    gate, seen = LeaseGate(jobs, retries, changed), []
    outcomes = [*[emq.NotSent("refused")] * 6, jobs, jobs] * 2

    async def connect():
        warnings = len(records(caplog, "emq.leases.cannot_connect"))
        seen.append((gate.is_open, changed.is_set(), retries.lasts, warnings))
        changed.clear()
        if not outcomes:
            raise asyncio.CancelledError
        if (outcome := outcomes.pop(0)) is not jobs:
            raise outcome
        return jobs

    await asyncio.wait([asyncio.create_task(gate.watch(connect))])

    is_open, woke, in_outage, warnings = zip(*seen[1:], strict=True)  # after each check
    assert is_open == (0, 0, 0, 0, 0, 0, 1, 1) * 2
    assert woke == (0, 0, 0, 0, 0, 0, 1, 0) * 2
    assert in_outage == (1, 1, 1, 1, 1, 1, 0, 0) * 2
    assert warnings == (0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2)
