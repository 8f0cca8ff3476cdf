"""Node id leases: processes get distinct ids, and minting works even without a lease."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
import time
from collections.abc import AsyncIterator

import pytest

import emq
from emq import ids
from emq.client import open_connector
from emq.connection import nodes
from emq.ids import ECHOMQ_NODE, NODES, process_minter
from emq.worker.leasing.lease_keeper import LeaseKeeper
from tests.support.proxy import FaultProxy
from tests.support.servers import ServerProcess
from tests.support.waiting import until


@pytest.fixture(autouse=True)
def new_process(monkeypatch: pytest.MonkeyPatch) -> None:
    """Reset the process-wide minter and node state, which other tests may have changed."""
    monkeypatch.delenv("EMQ_NODE", raising=False)
    monkeypatch.setattr(ids, "_process_minter", None)
    monkeypatch.setattr(nodes, "_process", nodes._ProcessIdentity())


@pytest.fixture
async def own_url(valkey_url: str) -> AsyncIterator[str]:
    """The URL of a separate database, so that no other test leases its node ids."""
    url = valkey_url.replace("db=0", "db=7")
    yield url
    async with await open_connector(url) as conn:
        await conn.pipeline([("DEL", f"{{emq}}:node:{number}") for number in range(1024)])


@pytest.fixture
async def own(own_url: str) -> AsyncIterator[emq.Connector]:
    """A connector to that database that leases no node id."""
    async with await open_connector(own_url) as conn:
        yield conn


async def leased_nodes(conn: emq.Connector) -> dict[int, int]:
    """Return the leased node ids with their remaining milliseconds."""
    left = await conn.pipeline([("PTTL", f"{{emq}}:node:{number}") for number in range(1024)])
    return {number: ms for number, ms in enumerate(left) if ms != -2}


async def lease_to_other(conn: emq.Connector, *numbers: int) -> None:
    """Lease these node ids to another process."""
    await conn.pipeline([("SET", f"{{emq}}:node:{number}", "somebody else") for number in numbers])


def current_node() -> int:
    return emq.parse(emq.mint("JOB")).node


def has_exclusive_node(id: str) -> bool:
    """Return whether the id was minted on an exclusively leased node, judging by its sequence number."""
    return emq.parse(id).seq < 2048


async def test_connectors_share_a_node_id_and_the_last_to_close_releases_it(
    own: emq.Connector, own_url: str
) -> None:
    async with await emq.connect(own_url), await emq.connect(own_url):
        pass

    first, second = await emq.connect(own_url), await emq.connect(own_url)

    # They share one node id, the one that the process had before.
    ((number, left_ms),) = (await leased_nodes(own)).items()
    assert current_node() == number
    assert left_ms > nodes.TTL_MS - 30_000

    # After the last connector closes, the id stays reserved only for a short cooldown.
    await first.close()
    assert (await leased_nodes(own))[number] > nodes.REUSE_AFTER_MS
    await second.close()
    assert (await leased_nodes(own)).get(number, 0) <= nodes.REUSE_AFTER_MS


async def test_ids_minted_without_a_lease_use_a_separate_sequence_range(own_url: str) -> None:
    before = emq.mint("JOB")
    async with await emq.connect(own_url):
        await asyncio.sleep(0.002)  # move to the next millisecond
        meanwhile = emq.mint("JOB")
    await asyncio.sleep(0.002)
    after = emq.mint("JOB")

    assert [has_exclusive_node(id) for id in (before, meanwhile, after)] == [False, True, False]
    assert before < meanwhile < after


@pytest.mark.parametrize("how", ["node=", "EMQ_NODE", "set_node"])
async def test_configured_node_id_is_used_without_a_lease(
    own: emq.Connector, own_url: str, monkeypatch: pytest.MonkeyPatch, how: str
) -> None:
    if how == "EMQ_NODE":
        monkeypatch.setenv("EMQ_NODE", "5")
    if how == "set_node":
        ids.set_node(5)

    async with await emq.connect(own_url, node=5 if how == "node=" else None), await emq.connect(own_url):
        assert current_node() == 5
        assert await leased_nodes(own) == {}


async def test_lease_keeper_does_not_lease_a_node_id(own: emq.Connector, own_url: str, queue: str) -> None:
    # The keeper's own connector never mints, like those of the CLI commands.
    keeper = LeaseKeeper(own_url, queue)
    keeper.start()
    keeper.track(emq.mint("JOB"), 1, time.monotonic() - 15)  # due at once, with slack for a busy machine

    await until(lambda: keeper.beats > 0)

    assert await leased_nodes(own) == {}
    keeper.stop()


PRODUCERS = """
import asyncio, os, secrets, sys, emq

async def main():
    async with await emq.connect(sys.argv[1]) as conn:
        jobs = emq.Queue(conn, sys.argv[2])
        for _ in range(20):
            letters = [(emq.mint("JOB"), f"letter {n}") for n in range(10)]
            assert set(await jobs.enqueue_many(letters)) == {emq.ENQUEUED}

secrets.choice = lambda numbers: 7      # every process tries the same node id first
children = []
for _ in range(16):
    children.append(os.fork())
    if children[-1] == 0:
        asyncio.run(main())
        os._exit(0)
sys.exit(sum(os.waitpid(child, 0)[1] != 0 for child in children))
"""


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.skipif(not hasattr(os, "fork"), reason="this system has no fork")
async def test_forked_producers_never_mint_colliding_ids(
    own: emq.Connector, own_url: str, queue: str
) -> None:
    ran = await asyncio.to_thread(
        subprocess.run, [sys.executable, "-c", PRODUCERS, own_url, queue], capture_output=True, text=True
    )

    assert ran.returncode == 0, ran.stderr
    assert await emq.Queue(own, queue).pending_size() == 3_200


async def test_default_echomq_node_id_is_never_leased(own: emq.Connector, own_url: str) -> None:
    await lease_to_other(own, *(number for number in NODES if number != 9))
    async with await emq.connect(own_url):
        assert current_node() == 9

    await lease_to_other(own, 9)
    async with await emq.connect(own_url):
        assert ECHOMQ_NODE not in await leased_nodes(own)
        assert not has_exclusive_node(emq.mint("JOB"))


@pytest.mark.slow
@pytest.mark.parametrize("why", ["NOPERM", "READONLY", "leased by other processes"])
async def test_failure_to_lease_a_node_id_logs_one_warning_and_minting_continues(
    own_real_server: ServerProcess, caplog: pytest.LogCaptureFixture, why: str
) -> None:
    url = own_real_server.url
    if why == "NOPERM":
        own_real_server.command("ACL", "SETUSER", "poor", "on", ">x", "~emq:*", "%R~{emq}:version", "+@all")
        url += "&username=poor&password=x"
    async with await open_connector(own_real_server.url) as conn:
        if why == "READONLY":
            own_real_server.command("REPLICAOF", "127.0.0.1", "1")
        elif why != "NOPERM":
            await lease_to_other(conn, *NODES)

    for _ in range(2):
        async with await emq.connect(url):
            assert not has_exclusive_node(emq.mint("JOB"))

    (line,) = caplog.messages
    assert why in line
    assert "EMQ_NODE" in line


@pytest.mark.slow
async def test_out_of_memory_server_still_leases_node_ids(own_real_server: ServerProcess) -> None:
    own_real_server.command("SET", "{emq}:version", "echomq:3.0.0")
    own_real_server.command("CONFIG", "SET", "maxmemory", "1")

    async with await emq.connect(own_real_server.url):
        assert process_minter().is_alone


async def test_lost_node_lease_is_renewed_or_replaced(
    own: emq.Connector, own_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(nodes, "RENEW_INTERVAL_S", 0.01)
    async with await emq.connect(own_url):
        # If the server forgets the lease, the process takes it again.
        number = current_node()
        await own.command("DEL", f"{{emq}}:node:{number}")

        await until(lambda: leased_nodes(own), holds=lambda leased: number in leased)

        # If another process holds the id, this one switches.
        await lease_to_other(own, number)
        await until(lambda: process_minter().node != number)
        assert current_node() in await leased_nodes(own)


async def test_process_uses_one_node_id_on_all_its_servers(
    own: emq.Connector, own_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(nodes, "RENEW_INTERVAL_S", 0.01)
    other_url = own_url.replace("db=7", "db=8")
    async with await open_connector(other_url) as other, await emq.connect(own_url):
        first = current_node()
        await lease_to_other(other, first)

        async with await emq.connect(other_url):
            assert current_node() != first
            async with asyncio.timeout(60):
                while current_node() not in await leased_nodes(
                    own
                ) or current_node() not in await leased_nodes(other):
                    await asyncio.sleep(0.01)
        await other.command("FLUSHDB")


async def test_connecting_while_the_last_connector_closes_keeps_the_node_lease(
    own: emq.Connector, own_url: str
) -> None:
    closing = await emq.connect(own_url)

    _, conn = await asyncio.gather(closing.close(), emq.connect(own_url))

    async with conn:
        assert (await leased_nodes(own))[current_node()] > nodes.REUSE_AFTER_MS


async def test_minting_continues_in_the_shared_range_after_the_node_lease_expires(
    proxy: FaultProxy, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with await emq.connect(proxy.url):
        assert has_exclusive_node(emq.mint("JOB"))
        await proxy.stop()
        time_ns = time.time_ns
        monkeypatch.setattr(time, "time_ns", lambda: time_ns() + nodes.TTL_MS * 1_000_000)

        assert not has_exclusive_node(emq.mint("JOB"))


@pytest.mark.slow
@pytest.mark.realtime
@pytest.mark.parametrize("fault", ["gone", "silent"])
async def test_close_is_prompt_when_the_server_is_unavailable(proxy: FaultProxy, fault: str) -> None:
    conn = await emq.connect(proxy.url + "&socket_timeout=600")
    if fault == "gone":
        await proxy.stop()
    else:
        proxy.half_open()

    await asyncio.wait_for(conn.close(), 30)  # far less than the socket timeout


@pytest.mark.skipif(not hasattr(os, "fork"), reason="this system has no fork")
@pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning")
async def test_forked_child_neither_uses_nor_releases_the_node_id_of_its_parent(
    own: emq.Connector, own_url: str
) -> None:
    async with await emq.connect(own_url) as conn:
        reader, writer = os.pipe()
        child = os.fork()
        if child == 0:
            try:
                asyncio.run(conn.link._node.release())  # type: ignore[union-attr]
                os.write(writer, emq.mint("JOB").encode())
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        theirs = os.read(reader, 100).decode()
        os.close(reader)
        os.close(writer)

        assert emq.parse(theirs).node != current_node()
        assert not has_exclusive_node(theirs)
        assert (await leased_nodes(own))[current_node()] > nodes.REUSE_AFTER_MS
