"""A committed notice becomes a job that wakes its chat. A queue outage only delays delivery."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Iterable, Sequence

import pytest

import emq
from codemojex.outbound.wakeups import NoticeIntake, Waker, announce, notice_payload, read_payload
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.outbox.priority import Priority
from tests.emq.core.makers import load_scripts
from tests.outbound.harness import Harness
from tests.support.proxy import FaultProxy
from tests.support.servers import ServerProcess
from tests.support.waiting import until


@contextlib.asynccontextmanager
async def running_intake(conn: emq.Connector, queue: str) -> AsyncIterator[list[int]]:
    """Run a `NoticeIntake`, and yield the list of chats that it has woken."""
    woken: list[int] = []
    intake = NoticeIntake(conn, queue, lambda chats, _: woken.extend(chats))
    run = asyncio.create_task(intake.run())
    try:
        yield woken
    finally:
        intake.stop()
        await run


@contextlib.asynccontextmanager
async def running_waker(lanes: emq.Lanes) -> AsyncIterator[Waker]:
    waker = Waker(lanes)
    run = asyncio.create_task(waker.run())
    try:
        yield waker
    finally:
        waker.stop()
        await run


def new_refs(chats: Sequence[int]) -> list[NoticeRef]:
    return [NoticeRef(emq.mint("JOB"), chat_id) for chat_id in chats]


async def test_announced_notice_is_delivered_without_polling(
    harness: Harness, real_server_url: str, queue: str
) -> None:
    ada = await harness.person()
    async with await emq.connect(real_server_url) as conn, harness.running() as notifier:
        await until(lambda: notifier.waiting() == 0)
        intake = NoticeIntake(conn, queue, notifier.wake)
        run = asyncio.create_task(intake.run())
        async with running_waker(emq.Lanes(conn, queue)) as waker:
            ref = await harness.write_text(ada.id, "hello")
            waker.announce([ref])

            await ada.heard("hello")
            await harness.wait_settled(ref)
            await until(lambda: _is_empty(conn, queue))
        intake.stop()
        await run


async def _is_empty(conn: emq.Connector, queue: str) -> bool:
    counts = await conn.queue(queue).admin.counts()
    return counts.waiting == counts.active == counts.scheduled == counts.dead == 0


async def test_malformed_wakeup_is_dead_lettered_and_the_others_are_processed(
    valkey_url: str, queue: str
) -> None:
    async with await emq.connect(valkey_url) as conn, running_intake(conn, queue) as woken:
        await emq.Queue(conn, queue).enqueue_many(
            [
                (emq.mint("JOB"), notice_payload(5)),
                (emq.mint("JOB"), b"\xff not json"),
                (emq.mint("JOB"), notice_payload(-1001)),
            ]
        )

        await until(lambda: sorted(woken) == [-1001, 5])

        async def dead() -> bool:
            return (await conn.queue(queue).admin.counts()).dead == 1

        await until(dead)


@pytest.mark.parametrize(
    ("payload", "wakeup"),
    [
        (notice_payload(5_000_000_001), (5_000_000_001, Priority.REPLY)),
        (notice_payload(5, Priority.BULK), (5, Priority.BULK)),
        (b'{"v":1,"chat":5,"priority":[]}', (5, Priority.REPLY)),
        (b'{"v":1,"chat":-1001}', (-1001, Priority.REPLY)),
        (b'{"v":1,"chat":true}', None),
        (b'{"v":1,"chat":"5"}', None),
        (b'{"v":1}', None),
        (b"[5]", None),
        (b"", None),
    ],
)
def test_read_payload_returns_the_chat_and_priority_or_none(
    payload: bytes, wakeup: tuple[int, Priority] | None
) -> None:
    assert read_payload(payload) == wakeup


async def test_backlog_of_wakeups_for_one_chat_does_not_delay_another(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        # One chat has a thousand wake-ups, and a group has one behind them.
        lanes = emq.Lanes(conn, queue)
        assert await announce(lanes, new_refs([5] * 1_000))
        assert await announce(lanes, new_refs([-1_009_000_000_001]))

        claims = await lanes.claim_batch(2)

        assert [claim.payload for claim in claims] == [notice_payload(5), notice_payload(-1_009_000_000_001)]


async def test_wakeups_enqueued_without_a_lane_by_an_earlier_version_are_processed(
    valkey_url: str, queue: str
) -> None:
    async with await emq.connect(valkey_url) as conn:
        await emq.Queue(conn, queue).enqueue(emq.mint("JOB"), notice_payload(5))
        assert await announce(emq.Lanes(conn, queue), new_refs([6]))

        async with running_intake(conn, queue) as woken:
            await until(lambda: sorted(woken) == [5, 6])


@pytest.mark.slow
async def test_announce_enqueues_each_job_once_when_retried_after_a_cut(valkey_url: str, queue: str) -> None:
    async with FaultProxy(valkey_url) as proxy, await emq.connect(proxy.url) as conn:
        lanes = emq.Lanes(conn, queue)
        burst = new_refs(range(1, 802))  # five script calls
        await load_scripts(valkey_url)
        await lanes.depths()
        proxy.cut_after_commands(2)

        assert not await announce(lanes, burst)
        assert 0 < await count_wakeups(conn, queue) < 801
        assert await announce(lanes, burst)

        assert await count_wakeups(conn, queue) == 801


@pytest.mark.slow
async def test_waker_retries_until_the_queue_is_available(own_real_server: ServerProcess, queue: str) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        lanes = CountedLanes(conn, queue)
        async with running_waker(lanes) as waker:
            own_real_server.kill()

            waker.announce(new_refs([1, 2]))
            await until(lambda: lanes.flushes == 2)
            own_real_server.start()

            async def enqueued() -> bool:
                with contextlib.suppress(emq.NotSent, emq.Uncertain):
                    return await count_wakeups(conn, queue) == 2
                return False

            await until(enqueued)


class CountedLanes(emq.Lanes):
    """Lanes that count the calls to `enqueue_many`."""

    flushes = 0

    async def enqueue_many(self, items: Iterable[tuple[str, str, str | bytes]]) -> list[emq.Verdict]:
        self.flushes += 1
        return await super().enqueue_many(items)


async def count_wakeups(conn: emq.Connector, queue: str) -> int:
    """Return the number of pending wake-ups, in lanes or outside them."""
    return (await conn.queue(queue).admin.counts()).waiting


async def test_waker_enqueues_only_the_latest_notice_of_a_chat(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        waker = Waker(emq.Lanes(conn, queue))
        earlier, later = new_refs([1, 1])
        waker.announce([earlier])
        waker.announce([later])

        waker.stop()
        await waker.run()

        admin = conn.queue(queue).admin
        assert await admin.job(earlier.id) is None
        assert await admin.job(later.id) is not None


@pytest.mark.slow
async def test_waker_flushes_on_stop_and_returns_even_if_the_queue_is_down(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        lanes = emq.Lanes(conn, queue)
        waker = Waker(lanes)
        waker.announce(new_refs([1, 2, 3]))

        waker.stop()
        await waker.run()

        assert await count_wakeups(conn, queue) == 3

        # It also returns if the queue is unavailable.
        own_real_server.kill()
        waker = Waker(lanes)
        waker.announce(new_refs([4]))
        waker.stop()
        async with asyncio.timeout(60):
            await waker.run()


async def test_announce_succeeds_with_no_notices(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        assert await announce(emq.Lanes(conn, queue), [])
