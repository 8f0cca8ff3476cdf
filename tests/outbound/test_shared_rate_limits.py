"""Telegram's limits are a token's: however many processes send with it, they keep them together."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import time
from collections.abc import AsyncIterator

import pytest

import emq
from codemojex.local.telegram.world import Budgets as TelegramsOwn
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.rate_limits import Budgets
from codemojex.outbound.shared_rate_limits import Permit, SharedBudgets
from codemojex.store.clock import Clock
from tests.outbound.desk import Desk, at_work
from tests.proxy import FaultProxy

BUDGETS = Budgets()


@contextlib.asynccontextmanager
async def sharing(url: str, count: int, bot_id: int | None = None) -> AsyncIterator[list[SharedBudgets]]:
    """What so many processes with one bot's token ask, each over a connection of its own."""
    bot_id = bot_id or time.time_ns()
    async with contextlib.AsyncExitStack() as stack:
        found = []
        for _ in range(count):
            conn = await stack.enter_async_context(await emq.connect(url))
            found.append(SharedBudgets(conn, bot_id, BUDGETS))
            stack.push_async_callback(found[-1].close)
        yield found


@pytest.mark.parametrize("count", [2, 4])
async def test_however_many_ask_as_much_is_granted_as_to_one(real_server_url: str, count: int) -> None:
    chats = itertools.count(1)
    granted = 0

    async def ask_on(budgets: SharedBudgets) -> None:
        nonlocal granted
        while granted < 20:
            permit = await budgets.ask(next(chats))
            granted += permit.granted
            await asyncio.sleep(permit.wait_s)

    async with sharing(real_server_url, count) as all_of_them:
        # when
        began = time.monotonic()
        await asyncio.gather(*(ask_on(each) for each in all_of_them))
        took_s = time.monotonic() - began

    # then
    assert granted <= BUDGETS.overall.burst + BUDGETS.overall.per_second * took_s


@pytest.mark.parametrize("chat_id", [7, -1007])
async def test_a_chat_gets_from_many_what_it_gets_from_one(real_server_url: str, chat_id: int) -> None:
    async with sharing(real_server_url, 4) as all_of_them:
        # when: each asks until the chat has to wait
        began, granted = time.monotonic(), 0
        for each in all_of_them:
            while (permit := await each.ask(chat_id)).granted or permit.everybody:
                granted += permit.granted
        took_s = time.monotonic() - began

    # then
    rate = BUDGETS.of(chat_id)
    assert rate.burst <= granted <= rate.burst + rate.per_second * took_s


async def test_a_flood_wait_that_one_is_told_is_kept_by_all(real_server_url: str) -> None:
    async with sharing(real_server_url, 2) as (told, other):
        # when
        told.hold(7, 30.0)
        await told.close()

        # then
        permit = await other.ask(7)
        assert 0 < permit.wait_s <= 30.0
        assert (permit.granted, permit.everybody) == (False, False)
        assert await other.ask(8) == Permit()


async def test_four_notifiers_with_one_token_are_never_told_to_wait_and_waste_no_permit(
    desk: Desk, real_server_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # given: a Telegram that keeps its limits
    people = [await desk.person(f"P{n}") for n in range(80)]
    refs = await desk.tell_all([(person.id, "hello") for person in people])
    desk.tg._api._budgets = TelegramsOwn(time.time)
    ask, granted = SharedBudgets.ask, []

    async def counted(budgets: SharedBudgets, chat_id: int) -> Permit:
        permit = await ask(budgets, chat_id)
        granted.append(permit.granted)
        return permit

    monkeypatch.setattr(SharedBudgets, "ask", counted)

    # when
    async with sharing(real_server_url, 4, desk.bot.id) as all_of_them:
        options = NotifierOptions(BUDGETS)
        notifiers = [desk.notifier(options, clock=Clock(), shared=each) for each in all_of_them]
        async with at_work(*notifiers):
            await desk.settled(*refs)

    # then
    assert [request for request in desk.tg.requests if request.status == 429] == []
    assert sum(notifier.counts.messages for notifier in notifiers) == 80
    assert sum(granted) == 80


async def test_a_queue_server_that_is_away_stops_no_message(desk: Desk, real_server_url: str) -> None:
    # given
    ada = await desk.person()
    proxy = FaultProxy(real_server_url)
    await proxy.start()
    async with sharing(proxy.url, 1, desk.bot.id) as (shared,), at_work(desk.notifier(shared=shared)):
        # when
        await proxy.close()
        ref = await desk.tell(ada.id, "hello")

        # then
        desk.clock.advance(60.0)
        await desk.settled(ref)
