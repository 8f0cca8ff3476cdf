"""`Probe` runs one check at a time, caches its result, and limits how long callers wait."""

from __future__ import annotations

import asyncio
import re
import time

import pytest

from codemojex.monitoring import prober
from codemojex.monitoring.prober import Probe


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
def _short_timeouts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(prober, "CACHE_S", 0.2)
    monkeypatch.setattr(prober, "TIMEOUT_S", 0.3)


async def test_concurrent_refreshes_share_one_check(monkeypatch):
    # Keep the result fresh for the whole test.
    monkeypatch.setattr(prober, "CACHE_S", 600)
    server = Server()
    probe = Probe(server.check, str)

    await asyncio.gather(*(probe.refresh() for _ in range(100)))
    await probe.refresh()

    assert (probe.result, probe.error, server.requests) == (1, "", 1)


async def test_refresh_checks_again_once_the_result_is_stale():
    server = Server()
    probe = Probe(server.check, str)
    await probe.refresh()

    await asyncio.sleep(0.25)
    await probe.refresh()

    assert (probe.result, server.requests) == (2, 2)


async def test_hung_server_is_checked_once_and_all_callers_time_out_together():
    server = Server()
    probe = Probe(server.check, str)
    await probe.refresh()
    server.free.clear()
    await asyncio.sleep(0.25)

    began = time.monotonic()
    await asyncio.gather(*(probe.refresh() for _ in range(50)))
    for _ in range(50):
        await probe.refresh()

    # All callers share one timeout instead of each waiting for its own.
    assert time.monotonic() - began < 10
    assert server.requests == 2
    assert probe.result is None
    assert re.fullmatch(r"no response for \d+ s", probe.error)
    assert probe.good_at is not None

    # A late response still updates the result.
    server.free.set()
    await asyncio.sleep(0.01)

    assert (probe.result, probe.error) == (2, "")
    await probe.close()


async def test_error_is_reported_until_a_check_succeeds():
    server = Server()
    probe = Probe(server.check, lambda error: f"explained: {error}")
    server.broken = True

    await probe.refresh()
    assert (probe.result, probe.error, probe.good_at) == (None, "explained: it is down", None)
    server.broken = False
    await asyncio.sleep(0.25)
    await probe.refresh()
    assert (probe.result, probe.error) == (2, "")


async def test_close_cancels_the_running_check():
    server = Server()
    server.free.clear()
    probe = Probe(server.check, str)
    refresh = asyncio.create_task(probe.refresh())
    await asyncio.sleep(0.01)

    await probe.close()

    await refresh
    assert probe.result is None
