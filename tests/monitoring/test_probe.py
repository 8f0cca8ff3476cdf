"""`Probe` runs one check at a time, caches its result, and limits how long callers wait."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.monitoring import probe as probing
from codemojex.monitoring.probe import Probe
from tests.outbound.harness import ManualClock
from tests.support.waiting import until


class Server:
    """A fake server that returns its request count, and hangs or fails on demand."""

    def __init__(self) -> None:
        self.requests = 0
        self.free = asyncio.Event()
        self.free.set()
        self.broken = False

    async def check(self) -> int:
        self.requests += 1
        await self.free.wait()
        if self.broken:
            raise OSError("it is down")
        return self.requests


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> ManualClock:
    """The probe's clock. The timeout is so long that a check never exceeds it by accident."""
    manual = ManualClock()
    monkeypatch.setattr(probing, "time", manual)
    monkeypatch.setattr(probing, "TIMEOUT_S", 600)
    return manual


async def test_concurrent_refreshes_share_one_check():
    server = Server()
    probe = Probe(server.check, str)

    await asyncio.gather(*(probe.refresh() for _ in range(100)))
    await probe.refresh()

    assert (probe.result, probe.error, server.requests) == (1, "", 1)


async def test_refresh_checks_again_once_the_result_is_stale(clock):
    server = Server()
    probe = Probe(server.check, str)
    await probe.refresh()

    clock.advance(probing.CACHE_TTL_S)
    await probe.refresh()

    assert (probe.result, server.requests) == (2, 2)


async def test_hung_server_is_checked_once_and_all_callers_time_out_together(clock, monkeypatch):
    server = Server()
    probe = Probe(server.check, str)
    await probe.refresh()
    server.free.clear()
    clock.advance(probing.CACHE_TTL_S)

    with monkeypatch.context() as patch:
        patch.setattr(probing, "TIMEOUT_S", 0.01)
        await asyncio.gather(*(probe.refresh() for _ in range(50)))

    # Once the check's timeout has passed, later callers do not wait for a timeout of their own.
    clock.advance(probing.TIMEOUT_S)
    async with asyncio.timeout(60):
        for _ in range(50):
            await probe.refresh()

    assert server.requests == 2
    assert probe.result is None
    assert probe.error == "no response for 600 s"
    assert probe.good_at is not None

    # A late response still updates the result.
    server.free.set()
    await until(lambda: probe.result is not None)

    assert (probe.result, probe.error) == (2, "")
    await probe.close()


async def test_error_is_reported_until_a_check_succeeds(clock):
    server = Server()
    probe = Probe(server.check, lambda error: f"explained: {error}")
    server.broken = True

    await probe.refresh()
    assert (probe.result, probe.error, probe.good_at) == (None, "explained: it is down", None)
    server.broken = False
    clock.advance(probing.CACHE_TTL_S)
    await probe.refresh()
    assert (probe.result, probe.error) == (2, "")


async def test_close_cancels_the_running_check():
    server = Server()
    server.free.clear()
    probe = Probe(server.check, str)
    refresh = asyncio.create_task(probe.refresh())
    await until(lambda: server.requests == 1)

    await probe.close()

    await refresh
    assert probe.result is None
