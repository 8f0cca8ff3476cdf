"""send_until_landed resends a burst through lost replies, full servers and outages."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

import pytest

import emq
from emq.errors import Closed, MalformedArgument
from emq.results import Refused, Verdict
from tests.emq.core.makers import as_strings, pairs
from tests.support.proxy import FaultProxy
from tests.support.waiting import until

FULL, FOREIGN = Refused("OOM", "no memory"), Refused("WRONGTYPE", "another key")


class ScriptedQueue:
    """A fake queue that returns or raises the given responses in order, and records what it was sent."""

    def __init__(self, *answers: list[Verdict] | Exception) -> None:
        self.answers = list(answers)
        self.sent: list[str] = []

    async def enqueue_many(self, items: Sequence[str], /) -> list[Verdict]:
        self.sent.append("".join(items))
        answer = self.answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer


@pytest.mark.core
async def test_only_unresolved_items_are_resent_and_verdicts_keep_their_order() -> None:
    queue = ScriptedQueue(
        emq.Uncertain("cut", verdicts=[emq.ENQUEUED, None, FOREIGN, None, None]),
        emq.NotSent("away"),
        [emq.DUPLICATE, FULL, emq.ENQUEUED],
        [emq.ENQUEUED],
    )

    verdicts = await emq.send_until_landed(queue, iter("abcde"))

    assert queue.sent == ["abcde", "bde", "bde", "d"]
    assert as_strings(verdicts) == ["enqueued", "duplicate", "refused:WRONGTYPE", "enqueued", "enqueued"]


@pytest.mark.core
async def test_burst_with_lost_replies_is_enqueued_once(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    burst = pairs(300)
    async with await emq.connect(proxy.url) as conn:
        proxy.cut_after_commands(1)

        verdicts = await emq.send_until_landed(emq.Queue(conn, queue), burst)

    assert as_strings(verdicts) == ["duplicate"] * 100 + ["enqueued"] * 200
    assert await direct_jobs.pending_size() == 300


async def test_send_until_landed_works_with_lanes(lanes: emq.Lanes) -> None:
    group = emq.group("USR", 7)
    verdicts = await emq.send_until_landed(lanes, [(group, id, payload) for id, payload in pairs(3)])

    assert verdicts == [emq.ENQUEUED] * 3
    assert await lanes.depth(group) == 3


async def test_timeout_raises_not_sent_if_nothing_was_sent() -> None:
    queue = ScriptedQueue(*[emq.NotSent("nobody there")] * 9)

    with pytest.raises(emq.NotSent, match=r"after 0.1 s, nothing .* nobody there; send the same"):
        await emq.send_until_landed(queue, "ab", within_s=0.1)


async def test_timeout_raises_uncertain_with_the_known_verdicts(monkeypatch: pytest.MonkeyPatch) -> None:
    queue = ScriptedQueue([emq.ENQUEUED, FULL], *[emq.NotSent("nobody there")] * 99)
    with monkeypatch.context() as patch:
        limit = asyncio.timeout(None)
        patch.setattr(asyncio, "timeout", lambda _: limit)
        sending = asyncio.create_task(emq.send_until_landed(queue, "ab", within_s=0.3))
        await asyncio.sleep(0)
    await until(lambda: len(queue.sent) >= 2)

    limit.reschedule(0)

    with pytest.raises(emq.Uncertain, match=r"after 0.3 s, 1 of 2 items are unconfirmed") as raised:
        await sending
    assert raised.value.verdicts == [emq.ENQUEUED, FULL]
    assert queue.sent[:2] == ["ab", "b"]


async def test_timeout_applies_to_an_unresponsive_server(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    async with await emq.connect(proxy.url) as conn:
        proxy.half_open()
        with pytest.raises(emq.Uncertain) as raised:
            await emq.send_until_landed(emq.Queue(conn, queue), pairs(2), within_s=0.1)
        proxy.heal()

    assert raised.value.verdicts == [None, None]


async def test_send_until_landed_can_be_cancelled_and_restarted(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    burst = pairs(2)
    async with await emq.connect(proxy.url) as conn:
        jobs = emq.Queue(conn, queue)
        await proxy.stop()

        sending = asyncio.create_task(emq.send_until_landed(jobs, burst))
        await asyncio.wait([sending], timeout=0.05)
        sending.cancel()
        with pytest.raises(asyncio.CancelledError):
            await sending
        await proxy.start()

        assert await emq.send_until_landed(jobs, burst) == [emq.ENQUEUED] * 2


async def test_closed_connector_is_not_retried(conn: emq.Connector, queue: str) -> None:
    await conn.close()
    with pytest.raises(Closed):
        await emq.send_until_landed(emq.Queue(conn, queue), pairs(1))


async def test_empty_or_malformed_burst_raises_at_once(jobs: emq.Queue) -> None:
    with pytest.raises(emq.EmptyPipeline):
        await emq.send_until_landed(jobs, [])
    with pytest.raises(MalformedArgument):
        await emq.send_until_landed(jobs, ["abc"])  # type: ignore[list-item]


@pytest.mark.slow
async def test_outage_and_recovery_are_each_logged_once(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level("INFO", "emq.sending")
    queue = ScriptedQueue(*[emq.NotSent("nobody there")] * 3, [emq.ENQUEUED])

    await emq.send_until_landed(queue, "a")

    assert [record.levelname for record in caplog.records] == ["WARNING", "INFO"]
