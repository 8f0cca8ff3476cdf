"""The health and metrics endpoints limit concurrent requests and redact secrets."""

from __future__ import annotations

import asyncio

import pytest
from aiohttp.test_utils import TestClient, TestServer

from codemojex.config.settings import read_settings
from codemojex.monitoring.listener import Listener, serve_ops_endpoints
from codemojex.monitoring.readiness import PartState


class BlockingProber:
    """A fake prober that blocks until `free` is set."""

    def __init__(self, *states: PartState) -> None:
        self.free = asyncio.Event()
        self._states = list(states)

    async def states(self) -> list[PartState]:
        await self.free.wait()
        return self._states


@pytest.fixture
async def listener():
    return Listener(asyncio.Event(), ["aSecret"])


@pytest.fixture
async def client(listener):
    async with TestClient(TestServer(listener.app())) as client:
        yield client


@pytest.mark.slow
async def test_excess_concurrent_requests_get_503(listener, client):
    prober = listener._prober = BlockingProber(PartState("database", True, "answers"))
    requests = [asyncio.create_task(client.get("/ready")) for _ in range(100)]
    await asyncio.wait(requests, return_when=asyncio.FIRST_COMPLETED)

    prober.free.set()
    responses = await asyncio.gather(*requests)

    statuses = sorted(response.status for response in responses)
    assert (statuses.count(200), statuses.count(503)) == (32, 68)
    assert (await client.get("/ready")).status == 200


async def test_ready_redacts_a_secret_in_a_reason(listener, client):
    listener._prober = prober = BlockingProber(
        PartState("database", False, "does not answer", "no login with aSecret")
    )
    prober.free.set()

    body = await (await client.get("/ready")).json()

    assert body["parts"]["database"]["reason"] == "no login with [secret]"


async def test_stopping_process_is_live_but_not_ready(client, listener):
    listener._prober = prober = BlockingProber(PartState("database", True, "answers"))
    prober.free.set()

    listener._stopping.set()
    response = await client.get("/ready")

    assert response.status == 503
    assert (await response.json())["state"] == "stopping"
    assert (await client.get("/live")).status == 200


@pytest.mark.parametrize(("method", "path", "status"), [("POST", "/ready", 405), ("GET", "/", 404)])
async def test_other_methods_and_paths_are_rejected(client, method, path, status):
    assert (await client.request(method, path)).status == status


async def test_metrics_format_follows_the_accept_header(client):
    plain = await client.get("/metrics")
    open_ = await client.get("/metrics", headers={"Accept": "application/openmetrics-text; version=1.0.0"})

    assert plain.headers["Content-Type"].startswith("text/plain")
    assert open_.headers["Content-Type"].startswith("application/openmetrics-text")
    assert (await open_.text()).endswith("# EOF\n")


async def test_listening_accepts_an_ipv6_address(monkeypatch):
    monkeypatch.setenv("OPS_LISTEN", "[::1]:0")
    settings = read_settings(_env_file=None)
    assert settings.ops_address == ("::1", 0)
    async with serve_ops_endpoints(settings, settings.ops_address, asyncio.Event()) as listener:
        assert listener is not None


def test_ops_listener_has_no_address_by_default(monkeypatch):
    monkeypatch.delenv("OPS_LISTEN", raising=False)
    assert read_settings(_env_file=None).ops_address is None
