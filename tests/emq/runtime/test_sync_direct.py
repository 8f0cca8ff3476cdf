"""A blocking enqueue that uses a socket in its caller's thread keeps the producer's guarantees."""

from __future__ import annotations

import asyncio
import select
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import emq
from emq import sync
from emq.scripts import script
from emq.sync.loop_thread import LoopThread
from tests.emq.core.makers import ids
from tests.support.proxy import FaultProxy
from tests.support.waiting import until


def warmed_up(queue: sync.Queue) -> sync.Queue:
    """Enqueue twice: the first call connects, and the second borrows a socket."""
    for id in ids(2):
        queue.enqueue(id, "")
    return queue


def test_single_enqueues_do_not_wake_the_event_loop(
    valkey_url: str, queue: str, direct_jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch
) -> None:
    with sync.Producer(valkey_url) as producer:
        mail, lane, (one, two, three, four) = warmed_up(producer.queue(queue)), emq.group("USR", 7), ids(4)
        monkeypatch.delattr(LoopThread, "run")

        verdicts = [
            mail.enqueue(one, "é"),
            mail.enqueue(one, "é"),
            mail.enqueue_in(two, b"", delay_ms=60_000),
            mail.lanes.enqueue(lane, three, ""),
            mail.enqueue(four, "", key="invoice").verdict,
        ]

    assert " ".join(map(str, verdicts)) == "enqueued duplicate enqueued enqueued enqueued"


@pytest.mark.parametrize("fault", ["cut", pytest.param("silence", marks=pytest.mark.slow)])
async def test_a_lost_reply_is_uncertain_and_the_resend_is_a_duplicate(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch, fault: str
) -> None:
    with sync.Producer(proxy.url + ("&socket_timeout=4" if fault == "silence" else "")) as producer:
        mail, (id,) = await asyncio.to_thread(warmed_up, producer.queue(queue)), ids(1)
        if fault == "cut":
            proxy.cut_after_commands(1, match=script("enqueue").sha)
        else:
            monkeypatch.setattr("tests.support.proxy.QUIET_S", 600)
            proxy.swallow_replies(match=script("enqueue").sha)

        with pytest.raises(emq.Uncertain) as raised:
            await asyncio.to_thread(mail.enqueue, id, "")

        assert raised.value.verdicts == [None]
        proxy.heal()
        assert await asyncio.to_thread(mail.enqueue, id, "") is emq.DUPLICATE
        await asyncio.to_thread(producer.close)


async def test_a_connection_that_closed_while_idle_is_replaced_or_reported_as_not_sent(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    with sync.Producer(proxy.url) as producer:
        mail, (one, two) = await asyncio.to_thread(warmed_up, producer.queue(queue)), ids(2)

        proxy.cut()
        await until(lambda: not proxy.open_connections)
        assert await asyncio.to_thread(mail.enqueue, one, "") is emq.ENQUEUED

        await proxy.stop()
        with pytest.raises(emq.NotSent):
            await asyncio.to_thread(mail.enqueue, two, "")
        await asyncio.to_thread(producer.close)


async def test_an_error_reply_is_raised_and_later_calls_work(valkey_url: str, queue: str) -> None:
    async with emq.connect(valkey_url) as conn:
        await conn.command("SET", f"emq:{{{queue}.broken}}:pending", "not a sorted set")
    with sync.Producer(valkey_url) as producer:
        mail = warmed_up(producer.queue(queue))

        with pytest.raises(emq.ServerRefused, match="WRONGTYPE"):
            producer.queue(queue + ".broken").enqueue(*ids(1), "")

        assert mail.enqueue(*ids(1), "") is emq.ENQUEUED


async def test_close_interrupts_a_call_and_leaves_no_connection(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    producer = sync.Producer(proxy.url + "&socket_timeout=600")
    mail = await asyncio.to_thread(warmed_up, producer.queue(queue))
    proxy.mute()
    before = proxy.counts.commands
    waiting = asyncio.create_task(asyncio.to_thread(mail.enqueue, *ids(1), ""))
    await until(lambda: proxy.counts.commands > before)

    await asyncio.to_thread(producer.close)

    with pytest.raises(emq.Uncertain, match="closed before"):
        await waiting
    await until(lambda: not proxy.open_connections)


@pytest.mark.slow
@pytest.mark.parametrize("limit", [1, 2, 5])
async def test_borrowed_sockets_count_against_max_connections(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str, limit: int
) -> None:
    def enqueue_from_threads() -> set[emq.Verdict]:
        with ThreadPoolExecutor(12) as threads:
            return set(threads.map(lambda id: mail.enqueue(id, ""), ids(200)))

    with sync.Producer(f"{proxy.url}&max_connections={limit}") as producer:
        mail = producer.queue(queue)

        assert await asyncio.to_thread(enqueue_from_threads) == {emq.ENQUEUED}

        assert proxy.open_connections <= limit
        assert (await asyncio.to_thread(mail.counts)).pending == 200
        await asyncio.to_thread(producer.close)


@pytest.mark.parametrize("has_replied", [True, False])
def test_a_call_after_an_interrupt_does_not_read_the_interrupted_calls_reply(
    valkey_url: str, queue: str, direct_jobs: emq.Queue, monkeypatch: pytest.MonkeyPatch, has_replied: bool
) -> None:
    def interrupt(sock: socket.socket, size: int) -> bytes:
        if threading.current_thread() is not threading.main_thread():
            return super(socket.socket, sock).recv(size)
        if has_replied:
            select.select([sock], [], [], 60)
        raise KeyboardInterrupt

    with sync.Producer(valkey_url) as producer:
        mail, (known_id, id) = warmed_up(producer.queue(queue)), ids(2)
        mail.enqueue(known_id, "")
        if not has_replied:  # the reply then arrives during the next call
            mail.call(lambda jobs: jobs.conn.command("CLIENT", "PAUSE", 200, "WRITE"))
        with monkeypatch.context() as patch:
            patch.setattr("socket.socket.recv", interrupt)
            with pytest.raises(KeyboardInterrupt):
                mail.enqueue(id, "")

        assert mail.enqueue(known_id, "") is emq.DUPLICATE
