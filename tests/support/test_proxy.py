"""Tests of the fault proxy itself, which other tests rely on."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import pytest

from tests.support.proxy import FaultProxy
from tests.support.resp import packed
from tests.support.waiting import until

Stream = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@pytest.fixture
async def proxy(valkey_url: str) -> AsyncIterator[FaultProxy]:
    async with FaultProxy(valkey_url) as proxy:
        yield proxy


async def dial(proxy: FaultProxy) -> Stream:
    return await asyncio.open_connection("127.0.0.1", int(proxy.url.split(":")[2].split("?")[0]))


async def read_to_end(stream: Stream) -> bytes:
    """Read until the connection is closed or reset."""
    got = b""
    try:
        while data := await stream[0].read(65536):
            got += data
    except ConnectionResetError:
        pass
    finally:
        stream[1].close()
    return got


async def request_reply(stream: Stream, *words: str) -> bytes:
    stream[1].write(packed(*words))
    return await stream[0].read(100)


async def counter(proxy: FaultProxy, key: str) -> bytes:
    stream = await dial(proxy)
    value = await request_reply(stream, "GET", key)
    stream[1].close()
    return value


@pytest.mark.parametrize("k", [0, 1, 4, 5])
@pytest.mark.parametrize("deliver", [False, True])
async def test_server_applies_exactly_the_requests_sent_before_the_connection_is_cut(
    proxy: FaultProxy, queue: str, k: int, deliver: bool
) -> None:
    stream = await dial(proxy)
    proxy.cut_after_commands(k, deliver=deliver)

    stream[1].write(packed("INCR", queue) * 5)
    got = await read_to_end(stream)

    assert await counter(proxy, queue) == (b"$1\r\n%d\r\n" % k if k else b"$-1\r\n")
    assert got == (b"".join(b":%d\r\n" % n for n in range(1, k + 1)) if deliver else b"")
    assert proxy.counts.cuts == 1


async def test_swallow_replies_applies_all_requests_and_delivers_no_reply(
    proxy: FaultProxy, queue: str
) -> None:
    stream = await dial(proxy)
    proxy.swallow_replies()

    stream[1].write(packed("INCR", queue) * 300)
    got = await read_to_end(stream)

    assert got == b""
    assert await counter(proxy, queue) == b"$3\r\n300\r\n"


async def test_cut_after_bytes_delivers_a_partial_request(proxy: FaultProxy, queue: str) -> None:
    stream = await dial(proxy)
    request = packed("INCR", queue)
    proxy.cut_after_bytes(len(request) + 5)

    stream[1].write(request * 3)
    await read_to_end(stream)

    assert await counter(proxy, queue) == b"$1\r\n1\r\n"


async def test_half_open_drops_traffic_until_healed(proxy: FaultProxy, queue: str) -> None:
    stream = await dial(proxy)
    proxy.half_open()

    stream[1].write(packed("INCR", queue))
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(stream[0].read(1), 0.1)
    proxy.heal()

    assert await read_to_end(stream) == b""
    assert await counter(proxy, queue) == b"$-1\r\n"


async def test_frozen_connections_stay_silent_and_new_ones_work(proxy: FaultProxy, queue: str) -> None:
    stream = await dial(proxy)
    assert await request_reply(stream, "INCR", queue) == b":1\r\n"

    proxy.freeze()
    proxy.heal()
    stream[1].write(packed("INCR", queue))

    with pytest.raises(TimeoutError):
        await asyncio.wait_for(stream[0].read(1), 0.1)
    assert await counter(proxy, queue) == b"$1\r\n1\r\n"
    stream[1].close()


async def test_heal_closes_a_connection_that_lost_a_reply(proxy: FaultProxy, queue: str) -> None:
    """Otherwise its client would wait for that reply forever."""
    # The cut is armed for two requests, but only one is sent.
    stream = await dial(proxy)
    proxy.cut_after_commands(2)
    stream[1].write(packed("INCR", queue))
    await until(lambda: proxy.counts.commands >= 1)

    proxy.heal()

    assert await asyncio.wait_for(read_to_end(stream), 60) == b""


async def test_late_cut_does_not_disarm_a_newer_fault(proxy: FaultProxy) -> None:
    proxy.cut_after_bytes(1)
    late = proxy.faults

    proxy.half_open()
    proxy.record_cut(late)

    assert proxy.faults.half_open


async def test_stopped_proxy_refuses_connections_and_restarts_at_the_same_address(
    proxy: FaultProxy, queue: str
) -> None:
    address = proxy.url
    await proxy.stop()

    with pytest.raises(ConnectionRefusedError):
        await dial(proxy)
    await proxy.start()

    assert proxy.url == address
    assert await counter(proxy, queue) == b"$-1\r\n"


async def test_replies_are_delayed_by_the_configured_time(proxy: FaultProxy, queue: str) -> None:
    stream = await dial(proxy)
    proxy.delay(0.2)
    loop = asyncio.get_running_loop()
    started_at = loop.time()

    reply = await request_reply(stream, "PING")

    stream[1].close()
    assert reply == b"+PONG\r\n"
    assert loop.time() - started_at >= 0.2


async def test_fault_applies_only_to_matching_requests(proxy: FaultProxy, queue: str) -> None:
    first, second = await dial(proxy), await dial(proxy)
    proxy.cut_after_commands(1, match="INCR")

    untouched = await request_reply(first, "PING")
    second[1].write(packed("INCR", queue))
    got = await read_to_end(second)

    still_untouched = await request_reply(first, "PING")
    first[1].close()
    assert (untouched, still_untouched, got) == (b"+PONG\r\n", b"+PONG\r\n", b"")
    assert await counter(proxy, queue) == b"$1\r\n1\r\n"
