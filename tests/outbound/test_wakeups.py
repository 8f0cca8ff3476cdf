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
from tests.outbound.desk import Desk, until
from tests.proxy import FaultProxy
from tests.servers import ServerProcess


@contextlib.asynccontextmanager
async def listening(conn: emq.Connector, queue: str) -> AsyncIterator[list[int]]:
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
async def announcing(lanes: emq.Lanes) -> AsyncIterator[Waker]:
    announcer = Waker(lanes)
    run = asyncio.create_task(announcer.run())
    try:
        yield announcer
    finally:
        announcer.stop()
        await run


def refs(chats: Sequence[int]) -> list[NoticeRef]:
    return [NoticeRef(emq.mint("JOB"), chat_id) for chat_id in chats]


async def test_an_announced_notice_is_told_without_the_notifier_looking_for_it(
    desk: Desk, real_server_url: str, queue: str
) -> None:
    ada = await desk.person()
    async with await emq.connect(real_server_url) as conn, desk.running() as notifier:
        await until(lambda: notifier.waiting() == 0)
        intake = NoticeIntake(conn, queue, notifier.wake)
        run = asyncio.create_task(intake.run())
        async with announcing(emq.Lanes(conn, queue)) as announcer:
            ref = await desk.tell(ada.id, "hello")
            announcer.announce([ref])

            await ada.heard("hello")
            await desk.settled(ref)
            await until(lambda: _empty(conn, queue))
        intake.stop()
        await run


async def _empty(conn: emq.Connector, queue: str) -> bool:
    counts = await conn.queue(queue).admin.counts()
    return counts.waiting == counts.active == counts.scheduled == counts.dead == 0


async def test_a_job_that_names_no_chat_goes_to_the_dead_and_its_neighbours_wake(
    valkey_url: str, queue: str
) -> None:
    async with await emq.connect(valkey_url) as conn, listening(conn, queue) as woken:
        await emq.Jobs(conn, queue).enqueue_many(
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
def test_a_payload_names_a_chat_or_none(payload: bytes, wakeup: tuple[int, Priority] | None) -> None:
    assert read_payload(payload) == wakeup


async def test_a_storm_of_wake_ups_for_one_chat_wakes_another_with_the_next_claim(
    valkey_url: str, queue: str
) -> None:
    async with await emq.connect(valkey_url) as conn:
        # One chat has a thousand wake-ups, and a group has one behind them.
        lanes = emq.Lanes(conn, queue)
        assert await announce(lanes, refs([5] * 1_000))
        assert await announce(lanes, refs([-1_009_000_000_001]))

        claims = await lanes.claim_batch(2)

        assert [claim.payload for claim in claims] == [notice_payload(5), notice_payload(-1_009_000_000_001)]


async def test_wake_ups_outside_of_lanes_that_an_earlier_version_left_wake_their_chats(
    valkey_url: str, queue: str
) -> None:
    async with await emq.connect(valkey_url) as conn:
        await emq.Jobs(conn, queue).enqueue(emq.mint("JOB"), notice_payload(5))
        assert await announce(emq.Lanes(conn, queue), refs([6]))

        async with listening(conn, queue) as woken:
            await until(lambda: sorted(woken) == [5, 6])


async def test_a_burst_cut_in_the_middle_is_announced_again_and_lands_once(
    valkey_url: str, queue: str
) -> None:
    async with FaultProxy(valkey_url) as proxy, await emq.connect(proxy.url) as conn:
        lanes = emq.Lanes(conn, queue)
        burst = refs(range(1, 802))  # five script calls
        await load_scripts(valkey_url)
        await lanes.depths()
        proxy.cut_after_commands(2)

        assert not await announce(lanes, burst)
        assert 0 < await waking(conn, queue) < 801
        assert await announce(lanes, burst)

        assert await waking(conn, queue) == 801


async def test_an_announcer_outlasts_a_queue_that_is_away(own_real_server: ServerProcess, queue: str) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        lanes = CountedLanes(conn, queue)
        async with announcing(lanes) as announcer:
            own_real_server.kill()

            announcer.announce(refs([1, 2]))
            await until(lambda: lanes.flushes == 2)
            own_real_server.start()

            async def landed() -> bool:
                with contextlib.suppress(emq.NotSent, emq.Uncertain):
                    return await waking(conn, queue) == 2
                return False

            await until(landed)


class CountedLanes(emq.Lanes):
    """Lanes that count the calls to `enqueue_many`."""

    flushes = 0

    async def enqueue_many(self, items: Iterable[tuple[str, str, str | bytes]]) -> list[emq.Verdict]:
        self.flushes += 1
        return await super().enqueue_many(items)


async def waking(conn: emq.Connector, queue: str) -> int:
    """Return the number of pending wake-ups, in lanes or outside them."""
    return (await conn.queue(queue).admin.counts()).waiting


async def test_a_chat_is_announced_once_by_the_latest_of_its_notices(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        announcer = Waker(emq.Lanes(conn, queue))
        earlier, later = refs([1, 1])
        announcer.announce([earlier])
        announcer.announce([later])

        announcer.stop()
        await announcer.run()

        admin = conn.queue(queue).admin
        assert await admin.job(earlier.id) is None
        assert await admin.job(later.id) is not None


async def test_stopping_sends_what_is_left_or_leaves_it_to_the_database(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        lanes = emq.Lanes(conn, queue)
        announcer = Waker(lanes)
        announcer.announce(refs([1, 2, 3]))

        announcer.stop()
        await announcer.run()

        assert await waking(conn, queue) == 3

        # It also returns if the queue is unavailable.
        own_real_server.kill()
        announcer = Waker(lanes)
        announcer.announce(refs([4]))
        announcer.stop()
        async with asyncio.timeout(60):
            await announcer.run()


async def test_nothing_to_announce_sends_nothing(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url) as conn:
        assert await announce(emq.Lanes(conn, queue), [])
