"""A load balancer forgets an idle TLS connection, and tells neither end."""

from __future__ import annotations

import asyncio
import gc

import pytest

import emq
from emq.connection import nodes
from emq.connection.wire import Wire
from emq.scripts import Script
from tests.support.proxy import FaultProxy
from tests.support.requirements import require_program
from tests.support.topologies import tls_server

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def tls_url():
    require_program("openssl")
    with tls_server() as (_, _, url):
        yield url


@pytest.mark.parametrize("loop", ["asyncio", "uvloop"])
def test_closing_is_quiet(tls_url, loop, caplog, monkeypatch):
    monkeypatch.setattr(nodes, "RELEASE_TIMEOUT_S", 0.01)

    async def close_after_drop():
        async with FaultProxy(tls_url, resp=False) as proxy:
            async with emq.connect(proxy.url) as conn:
                await asyncio.gather(*(conn.command("PING") for _ in range(3)))
                proxy.freeze()
            return proxy.counts.connections

    assert pytest.importorskip(loop).run(close_after_drop()) >= 3
    gc.collect()  # a socket that is still open warns
    assert not caplog.records


async def queue_names(jobs, _):
    return sorted([name async for name in jobs.conn.queues()])


READS = {
    "status": lambda jobs, id: jobs.admin.state(id),
    "result": lambda jobs, id: jobs.result(id),
    "counts": lambda jobs, _: jobs.counts(),
    "dead letters": lambda jobs, _: jobs.dead_letters.browse(),
    "repeats": lambda jobs, _: jobs.repeats.browse(),
    "queues": queue_names,
}


@pytest.mark.parametrize("name", READS)
async def test_a_read_is_repeated(tls_url, queue, monkeypatch, name):
    used, dropped, exchange = set(), set(), Wire.exchange

    def exchange_with_short_timeout_if_dropped(wire, parts, expected, timeout_s, *more):
        used.add(wire)
        return exchange(wire, parts, expected, 0.01 if wire in dropped else timeout_s, *more)

    monkeypatch.setattr(Wire, "exchange", exchange_with_short_timeout_if_dropped)
    async with FaultProxy(tls_url, resp=False) as proxy, emq.connect(proxy.url) as conn:
        jobs, id = conn.queue(queue), emq.mint("JOB")
        await jobs.enqueue(id, "")
        await jobs.complete(id, (await jobs.claim()).token)
        expected = await READS[name](jobs, id)
        await asyncio.gather(*(conn.command("PING") for _ in range(3)))
        proxy.freeze()
        dropped |= used

        assert await READS[name](jobs, id) == expected


async def test_a_read_is_repeated_only_once_and_a_write_never(valkey_url, queue):
    async with FaultProxy(valkey_url) as proxy, emq.connect(proxy.url) as conn:
        own_script = Script.of("counts", "return redis.call('INCR', KEYS[1])")
        await conn.run(own_script, [queue], [])
        proxy.cut_after_commands(1, match=queue, times=4)
        with pytest.raises(emq.Uncertain):
            await conn.command("GET", queue)
        assert proxy.counts.cuts == 2

        proxy.cut_after_commands(1, match=queue)
        with pytest.raises(emq.Uncertain):
            await conn.pipeline([("INCR", queue), ("GET", queue)])
        proxy.cut_after_commands(1, match=queue)
        with pytest.raises(emq.Uncertain):
            await conn.run(own_script, [queue], [])
        assert await conn.command("GETDEL", queue) == b"3"
