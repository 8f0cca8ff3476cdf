"""`App.buffer` on a healthy server: what it sends, when it waits, and what it refuses."""

from __future__ import annotations

import asyncio
import pickle
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import timedelta

import pytest

import emq
from emq.app.buffer import burst, pending
from emq.app.call import Call
from tests.emq.tasks.buffers import Shop
from tests.support import accounts
from tests.support.log_events import records
from tests.support.waiting import WITHIN_S, eventually, until


@pytest.fixture
def shop(valkey_url, queue):
    with Shop(valkey_url, queue) as shop:
        yield shop


@pytest.fixture
def gate(monkeypatch):
    """An event without which no request is sent."""
    is_open, send_batch = threading.Event(), burst.send_batch

    async def send_when_open(*args):
        await until(is_open.is_set)
        return await send_batch(*args)

    monkeypatch.setattr(burst, "send_batch", send_when_open)
    return is_open


def check_every_kind_of_call(shop: Shop) -> None:
    record = shop.record
    child = record.using(queue=f"{shop.queue}.b").prepare(0)
    calls = [
        *(record.prepare(number) for number in range(120)),
        record.using(lane="ada").prepare(1),
        record.using(priority=3).prepare(2),
        record.using(key="order").prepare(3),
        record.using(delay=timedelta(hours=1)).prepare(4),
        record.using(key="page", debounce=60).prepare(5),
        record.prepare(6).after(child),
    ]
    with shop.app.buffer() as buffer:
        for call in calls:
            buffer.add(call)
        buffer.add(calls[0])
        buffer.add(record.using(key="order").prepare(7))
        buffer.add(record.using(key="page", debounce=60).prepare(8))

    assert shop.stored(calls) == {call.id for call in calls}
    assert shop.stored([child], f"{shop.queue}.b") == {child.id}
    counts = record.queue.counts()
    assert (counts.waiting, counts.scheduled) == (123, 2)
    assert (shop.number_of(calls[-4].id), shop.number_of(calls[-2].id)) == (3, 8)


@pytest.mark.core
def test_every_kind_of_call_has_landed_when_the_block_ends(server_url, queue):
    with Shop(server_url, queue) as shop:
        check_every_kind_of_call(shop)


@pytest.mark.matrix
def test_a_buffer_works_on_a_cluster(cluster_url, queue):
    with Shop(cluster_url, queue) as shop:
        check_every_kind_of_call(shop)


@pytest.mark.slow
def test_a_buffer_works_with_the_manual_s_account(own_real_server):
    with Shop(accounts.create(own_real_server, accounts.EMQ), "default") as shop:
        check_every_kind_of_call(shop)


def test_a_call_is_sent_without_a_flush(shop):
    with shop.app.buffer() as buffer:
        for call in shop.calls(2):
            buffer.add(call)
            eventually(lambda: shop.stored([call]))  # noqa: B023


async def test_flush_returns_once_the_calls_are_on_the_server(shop, gate):
    calls = shop.calls(3)
    async with shop.app.buffer() as buffer:
        await buffer.flush()
        for call in calls:
            await buffer.add(call)
        flushing = asyncio.create_task(buffer.flush())
        assert not (await asyncio.wait([flushing], timeout=0.01))[0]
        gate.set()
        await flushing

        assert len(shop.stored(calls)) == 3


def test_flush_does_not_wait_for_calls_that_are_added_later(shop, gate, monkeypatch):
    first, later = shop.calls(2)
    monkeypatch.setattr(pending, "BURST_CALLS", 1)
    held = pending.PendingCalls(shop.app._producer, None)
    held.add(first)
    goal, stored = held.flush_goal(), []
    held.add(later)
    held.notify(goal, lambda: stored.append(held.flush_goal()()))

    gate.set()

    assert eventually(lambda: stored) == [False]
    eventually(held.flush_goal())


@pytest.mark.parametrize(
    ("text_chars", "capacity"),
    [
        (0, 2_000),
        pytest.param(1 << 20, 8, marks=pytest.mark.thorough),
        pytest.param(9 << 20, 1, marks=pytest.mark.thorough),
    ],
)
@pytest.mark.slow
async def test_add_waits_once_the_buffer_is_full(shop, gate, text_chars, capacity):
    calls = [shop.record.prepare(number, "é" * text_chars) for number in range(capacity)]
    async with shop.app.buffer() as buffer:
        async with asyncio.timeout(WITHIN_S / 10):
            for call in calls[:-1]:
                await buffer.add(call)
        adding = asyncio.ensure_future(buffer.add(calls[-1]))
        assert not (await asyncio.wait([adding], timeout=0.01))[0]
        gate.set()
        await adding

    assert shop.record.queue.counts().waiting == capacity
    shop.record.queue.admin.drain()


def test_a_blocking_add_waits_for_room_and_counts_the_steps_of_a_flow(shop, gate, monkeypatch):
    monkeypatch.setattr(pending, "MAX_BYTES", 1_000)
    flow = shop.record.prepare(0).after(shop.record.prepare(1).after(shop.record.prepare(2, "x" * 1_000)))
    threading.Timer(0.02, gate.set).start()
    with shop.app.buffer() as buffer:
        buffer.add(flow)

        assert shop.stored([flow])


@pytest.mark.parametrize(("limit", "value", "largest"), [("BURST_CALLS", 7, 7), ("BURST_BYTES", 3_500, 3)])
def test_bursts_are_bounded_and_keep_the_order(shop, gate, monkeypatch, limit, value, largest):
    sent, send_batch = [], burst.send_batch
    monkeypatch.setattr(pending, limit, value)
    monkeypatch.setattr(burst, "send_batch", lambda *args: sent.append(args[1].ids) or send_batch(*args))
    calls = [shop.record.prepare(number, "x" * 1_000) for number in range(30)]
    with shop.app.buffer() as buffer:
        for call in calls:
            buffer.add(call)
        gate.set()

    assert [id for ids in sent for id in ids] == [call.id for call in calls]
    assert max(map(len, sent)) == largest


async def test_a_forgotten_await_loses_nothing(shop, monkeypatch):
    monkeypatch.setattr(pending, "MAX_CALLS", 5)
    calls = shop.calls(50)
    async with shop.app.buffer() as buffer:
        for call in calls:
            buffer.add(call)

    assert len(shop.stored(calls)) == 50


def test_threads_can_share_a_buffer(shop, monkeypatch):
    monkeypatch.setattr(pending, "MAX_CALLS", 10)

    def produce(_):
        for call in (calls := shop.calls(60)):
            buffer.add(call)
        buffer.flush()
        return len(shop.stored(calls))

    with shop.app.buffer() as buffer, ThreadPoolExecutor(4) as pool:
        assert list(pool.map(produce, range(4))) == [60] * 4


@pytest.mark.parametrize("error", [ValueError, SystemExit, GeneratorExit])
def test_an_exception_in_the_block_flushes_first(shop, gate, monkeypatch, error):
    monkeypatch.setattr(pending, "INTERRUPTED_WAIT_S", 0)
    (call,) = shop.calls(1)
    threading.Timer(0.02, gate.set).start()
    with pytest.raises(error), shop.app.buffer() as buffer:  # noqa: PT012
        buffer.add(call)
        raise error

    assert shop.stored([call])


def test_calls_that_land_within_the_wait_after_ctrl_c_are_not_logged(shop, gate, monkeypatch, caplog):
    monkeypatch.setattr(pending, "INTERRUPTED_WAIT_S", WITHIN_S)
    (call,) = shop.calls(1)
    threading.Timer(0.02, gate.set).start()
    with pytest.raises(KeyboardInterrupt), shop.app.buffer() as buffer:  # noqa: PT012
        buffer.add(call)
        raise KeyboardInterrupt

    assert shop.stored([call])
    assert not records(caplog, "emq.buffer.not_landed")


@pytest.mark.parametrize("place", ["block", "exit"])
async def test_a_cancellation_waits_briefly_and_logs_the_remaining_calls(
    shop, gate, monkeypatch, caplog, place
):
    monkeypatch.setattr(pending, "INTERRUPTED_WAIT_S", 0.01)

    async def produce():
        async with shop.app.buffer(timeout=None) as buffer:
            for call in shop.calls(3):
                await buffer.add(call)
            if place == "block":
                await asyncio.Event().wait()

    producing = asyncio.create_task(produce())
    await asyncio.sleep(0)
    producing.cancel()
    await asyncio.wait([producing], timeout=WITHIN_S)

    assert producing.cancelled()
    assert [record.args[0] for record in records(caplog, "emq.buffer.not_landed")] == [3]


def test_add_refuses_anything_but_a_direct_call_of_its_app(shop, valkey_url):
    foreign = emq.App(valkey_url).task(name="other")(lambda: None).prepare()
    transactional = Call(replace(shop.record._route, transaction=object()), (0,), {})
    with shop.app.buffer() as buffer:
        for wrong in (foreign, transactional, shop.record, shop.calls(1)):
            with pytest.raises(emq.MalformedArgument):
                buffer.add(wrong)
        buffer.add(*shop.calls(1))

    assert shop.record.queue.counts().waiting == 1


def test_a_buffer_takes_calls_only_inside_its_one_block(shop):
    block = shop.app.buffer()
    assert not hasattr(block, "add")
    with block as buffer:
        pass

    with pytest.raises(emq.Closed):
        buffer.add(*shop.calls(1))
    with pytest.raises(emq.Closed), block:
        pass
    buffer.flush()


@pytest.mark.parametrize("timeout", [0, -1, "30", True])
def test_the_timeout_must_be_a_positive_duration(shop, timeout):
    with pytest.raises(emq.MalformedArgument):
        shop.app.buffer(timeout=timeout)


def test_blocking_in_the_producer_s_own_thread_raises_instead_of_hanging(shop):
    async def flush_on_the_loop(_):
        buffer.add(*shop.calls(1))
        buffer.flush()

    with shop.app.buffer() as buffer, pytest.raises(emq.EmqError, match="wait for itself"):
        shop.record.queue.call(flush_on_the_loop)


def test_a_closed_producer_stops_the_buffer(shop):
    shop.app._producer.close()
    (call,) = shop.calls(1)
    with pytest.raises(emq.NotLanded) as caught, shop.app.buffer() as buffer:
        buffer.add(call)

    assert (caught.value.calls, caught.value.uncertain) == ([call], set())
    copy = pickle.loads(pickle.dumps(caught.value))  # noqa: S301
    assert (str(copy), copy.calls, copy.refused) == (str(caught.value), (), {})


def test_a_buffer_that_outlives_a_test_follows_the_next_test_s_server(valkey_url, queue, request):
    with Shop(valkey_url, queue) as shop, shop.app.buffer() as buffer:
        before, during = shop.calls(2)
        buffer.add(before)
        buffer.flush()
        request.getfixturevalue("emq_worker")
        buffer.add(during)
        buffer.flush()

        assert shop.stored([before, during]) == {during.id}


def test_a_finished_buffer_leaves_nothing_on_the_producer_s_thread(shop):
    with shop.app.buffer() as buffer:
        buffer.add(*shop.calls(1))

    eventually(lambda: not shop.app._producer.line().before_close)
