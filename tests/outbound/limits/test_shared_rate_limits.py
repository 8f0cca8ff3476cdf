"""All processes that send with one token share Telegram's rate limits."""

from __future__ import annotations

import contextlib
import itertools
import time
from collections.abc import AsyncIterator

import pytest

import emq
from codemojex.local.telegram.rate_limits import Budgets as TelegramBudgets
from codemojex.outbound.limits.adaptive_rate import SAFE_RATE
from codemojex.outbound.limits.bot_budget import BotBudget
from codemojex.outbound.limits.rate_limits import Budgets, SendRate
from codemojex.outbound.limits.shared_rate_limits import Permit, SharedBudgets
from codemojex.outbound.limits.throttle import Throttle
from codemojex.outbound.messages import Delayed
from codemojex.outbound.options import NotifierOptions
from codemojex.play.outbox.priority import Priority
from codemojex.store.clock import Clock
from tests.outbound.harness import Harness, ManualClock, run_notifiers
from tests.support.proxy import FaultProxy

BUDGETS = Budgets()


@contextlib.asynccontextmanager
async def shared_limits(
    url: str, count: int, bot_id: int | None = None
) -> AsyncIterator[list[SharedBudgets]]:
    """Yield the shared limits of ``count`` processes with one token, each on its own connection."""
    bot_id = bot_id or time.time_ns()
    async with contextlib.AsyncExitStack() as stack:
        limits = []
        for _ in range(count):
            conn = await stack.enter_async_context(await emq.connect(url))
            limits.append(SharedBudgets(conn, bot_id, BUDGETS))
            stack.push_async_callback(limits[-1].close)
        yield limits


async def request_permit(shared: SharedBudgets, chat_id: int) -> Permit:
    grant = await shared.request([(chat_id, Priority.REPLY)])
    assert grant is not None
    return grant.permits[0]


@pytest.mark.parametrize(
    ("priority", "limit"),
    [(Priority.REPLY, SendRate.smooth(27)), (Priority.REPLY, SendRate.smooth(450)), (Priority.BULK, None)],
)
async def test_processes_share_the_bot_wide_limits(
    real_server_url: str, priority: Priority, limit: SendRate | None
) -> None:
    chats, permits = itertools.count(1), []
    async with shared_limits(real_server_url, 3) as processes:
        started_at = time.monotonic()
        for shared in processes * 2:
            grant = await shared.request([(next(chats), priority) for _ in range(100)], limit)
            assert grant is not None
            permits += [permit for permit in grant.permits if permit.granted]
        took_s = time.monotonic() - started_at

    rate, horizon_s = limit or BUDGETS.bulk, max(permit.wait_s for permit in permits)
    assert horizon_s * rate.per_second <= len(permits)
    assert len(permits) <= rate.burst + rate.per_second * (took_s + horizon_s + 0.01)


@pytest.mark.parametrize("chat_id", [7, -1007])
async def test_chat_limit_holds_across_processes(real_server_url: str, chat_id: int) -> None:
    async with shared_limits(real_server_url, 4) as processes:
        # Each process requests permits until one is refused.
        started_at, granted = time.monotonic(), 0
        for each in processes:
            while (await request_permit(each, chat_id)).granted:
                granted += 1
        took_s = time.monotonic() - started_at

    rate = BUDGETS.of(chat_id)
    assert rate.burst <= granted <= rate.burst + rate.per_second * took_s


async def test_flood_wait_in_one_process_applies_to_all(real_server_url: str) -> None:
    async with shared_limits(real_server_url, 2) as (first, other):
        first.hold(7, 30.0)
        await first.close()

        permit = await request_permit(other, 7)
        assert 0 < permit.wait_s <= 30.0
        assert (permit.granted, permit.bot_wide) == (False, False)
        assert await request_permit(other, 8) == Permit()


async def test_a_backoff_in_one_process_limits_replies_and_pauses_bulk_in_another(
    real_server_url: str,
) -> None:
    async with shared_limits(real_server_url, 2) as processes:
        first, second = (Throttle(BotBudget(BUDGETS), ManualClock(), shared) for shared in processes)
        for chat_id in range(100):
            first.accepted(chat_id)
        assert await first.wait_for_permit(1, Priority.REPLY) is None
        assert await second.wait_for_permit(2, Priority.BULK) is None
        assert (second.limit(), second.rate() > 0) == (None, True)

        for chat_id in range(10):
            first.refused(chat_id, 40.0)
        await first.close()

        assert isinstance(await second.wait_for_permit(3, Priority.BULK), Delayed)
        assert await second.wait_for_permit(4, Priority.REPLY) is None
        assert (first.backoffs, second.limit()) == (1, SAFE_RATE)
        await second.close()


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.realtime  # the queue server's clock spaces the permits, and a pause would bunch up their messages
async def test_four_notifiers_stay_below_one_ceiling(harness: Harness, real_server_url: str) -> None:
    # Telegram refuses more than 30 messages a second.
    people = [await harness.person(f"P{n}") for n in range(50)]
    refs = await harness.write_texts([(person.id, "hello") for person in people])
    harness.tg._api.budgets = TelegramBudgets(time.time, global_limit=30)

    async with shared_limits(real_server_url, 4, harness.bot.id) as processes:
        options = NotifierOptions(Budgets(overall=SendRate.smooth(25)), tz="UTC")
        notifiers = [harness.notifier(options, clock=Clock(), shared=each) for each in processes]
        async with run_notifiers(*notifiers):
            await harness.wait_settled(*refs)

    assert [request for request in harness.tg.requests if request.status == 429] == []
    assert sum(notifier.counts.messages for notifier in notifiers) == 50


async def test_messages_are_delivered_while_the_queue_server_is_unavailable(
    harness: Harness, real_server_url: str
) -> None:
    ada = await harness.person()
    proxy = FaultProxy(real_server_url)
    await proxy.start()
    async with (
        shared_limits(proxy.url, 1, harness.bot.id) as (shared,),
        run_notifiers(harness.notifier(shared=shared)),
    ):
        await proxy.close()
        ref = await harness.write_text(ada.id, "hello")

        harness.clock.advance(60.0)
        await harness.wait_settled(ref)


async def test_budgets_recover_when_the_queue_servers_clock_steps_back(real_server_url: str) -> None:
    bot_id, limit = time.time_ns(), SendRate.smooth(27)
    messages = [(7, Priority.REPLY), (8, Priority.BULK), (9, Priority.REPLY)]
    async with (
        shared_limits(real_server_url, 1, bot_id) as [shared],
        await emq.connect(real_server_url) as conn,
    ):
        shared.hold(9, 30)
        shared.back_off(27, 90)
        await shared.close()
        # A step back lengthens each key's time to live.
        await shared.request(messages, SendRate(1.0, 5), accepted=5)
        for name in ("all", "bulk", "throughput", "backoff", 7, 8, 9):
            await conn.command("PEXPIRE", f"codemojex:{{telegram.{bot_id}}}:{name}", 3_600_000)

        grant = await shared.request(messages, limit)

    assert grant is not None
    assert [permit.granted for permit in grant.permits] == [True] * 3
    assert grant.throughput <= 5
    assert grant.lifted_in_s < 0
