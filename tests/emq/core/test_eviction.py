"""emq.connect warns once about a server that can evict its keys."""

from __future__ import annotations

import pytest

import emq
from emq.connection import eviction
from tests.emq.control.command import run_here
from tests.support.log_events import records
from tests.support.servers import ServerProcess

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("denied", "protocol", "warns"),
    [(["-config"], 3, True), (["-info"], 2, True), (["-info"], 3, True), (["-config", "-info"], 3, False)],
)
async def test_connect_warns_once_for_each_evicting_policy(
    own_real_server: ServerProcess,
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
    denied: list[str],
    protocol: int,
    warns: bool,
) -> None:
    monkeypatch.setattr(eviction, "_warned_policies", set())
    own_real_server.command("ACL", "SETUSER", "app", "on", ">hunter2", "~*", "+@all", *denied)
    url = f"{own_real_server.url}&username=app&password=hunter2&protocol={protocol}"
    evicting = ["volatile-lru", "volatile-ttl", "allkeys-lfu"]

    for policy in ("noeviction", *evicting, *evicting):
        own_real_server.command("CONFIG", "SET", "maxmemory-policy", policy)
        async with emq.connect(url) as conn:
            assert await conn.queue("mail").enqueue(emq.mint("JOB"), b"") is emq.ENQUEUED

    logged = [record.args[1] for record in caplog.records if record.name == "emq.connection"]
    assert logged == (evicting if warns else [])
    assert "hunter2" not in caplog.text


def test_cli_commands_warn_about_an_evicting_policy(
    own_real_server: ServerProcess, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(eviction, "_warned_policies", set())
    own_real_server.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")

    run_here(("stats", "mail", "--url", own_real_server.url), "", 0)

    assert [record.args[1] for record in records(caplog, "emq.server.eviction_enabled")] == ["allkeys-lru"]
