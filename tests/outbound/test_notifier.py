"""Committed notices reach their chats once, in order, merged and within the rate limits."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.outbound.limits.rate_limits import Budgets, SendRate
from codemojex.outbound.options import NotifierOptions
from codemojex.texts.markup import MAX_CODE_POINTS
from tests.outbound.harness import OPTIONS, Harness
from tests.support.waiting import until
from tests.texts import makers


async def test_committed_notice_is_delivered_and_marked_in_its_row(harness: Harness) -> None:
    ada = await harness.person()

    async with harness.running() as notifier:
        ref = await harness.write_text(ada.id, "Hello, <b>Ada</b>!")
        notifier.wake([ada.id])
        event = await ada.heard("Hello, Ada!")
        await harness.wait_settled(ref)

        row = await harness.row(ref)
        assert event.message is not None
        assert (row.sends, row.message_id, row.failure) == (1, event.message.message_id, None)
        await until(lambda: notifier.waiting() == 0)


async def test_result_is_rendered_at_send_time_and_replies_to_its_guess(harness: Harness) -> None:
    ada = await harness.person()
    guess = await ada.send("🍌🍎🍇🍓🍒🍍")
    ref = await harness.write(ada.id, "result", makers.result(), reply_to=guess.message_id)

    async with harness.running():
        await harness.wait_settled(ref)

    [event] = ada.inbox
    assert event.message is not None
    assert "560/600 · 93%" in event.text
    assert event.message.raw["reply_to_message"]["message_id"] == guess.message_id


async def test_pending_notices_of_a_chat_are_merged_in_order(harness: Harness) -> None:
    ada = await harness.person()
    refs = await harness.write_texts([(ada.id, f"line {n}") for n in range(5)])

    async with harness.running():
        await harness.wait_settled(*refs)

    assert harness.sent_to(ada.id) == ["line 0\n\nline 1\n\nline 2\n\nline 3\n\nline 4"]
    assert len({(await harness.row(ref)).message_id for ref in refs}) == 1


@pytest.mark.slow
async def test_notices_that_exceed_one_message_are_split_in_order(harness: Harness) -> None:
    ada = await harness.person()
    refs = await harness.write_texts([(ada.id, f"{n}:" + "x" * 400) for n in range(120)])

    async with harness.running():
        await harness.wait_settled(*refs)

    texts = harness.sent_to(ada.id)
    assert [part[: part.index(":")] for part in "\n\n".join(texts).split("\n\n")] == [
        str(n) for n in range(120)
    ]
    assert all(len(text) <= MAX_CODE_POINTS for text in texts)
    assert len(texts) == 15


async def test_notice_with_buttons_is_the_last_one_merged_into_its_message(harness: Harness) -> None:
    ada = await harness.person()
    markup = {"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}
    refs = [
        await harness.write_text(ada.id, "one"),
        await harness.write_text(ada.id, "two", markup=markup),
        await harness.write_text(ada.id, "three"),
    ]

    async with harness.running():
        await harness.wait_settled(*refs)

    assert harness.sent_to(ada.id) == ["one\n\ntwo", "three"]
    [first, second] = [event.message for event in ada.inbox]
    assert first is not None
    assert second is not None
    assert first.keyboard[0][0]["text"] == "Go"
    assert second.keyboard == []


async def test_notices_without_a_wakeup_are_found_at_startup_and_by_polling(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    before = await harness.write_text(ada.id, "before the start")

    async with harness.running():
        await harness.wait_settled(before)

        after = await harness.write_text(bo.id, "after the start")
        harness.clock.advance(OPTIONS.poll_interval_s)

        await harness.wait_settled(after)


@pytest.mark.slow
async def test_poll_skips_recent_notices(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    seen = await harness.write_text(ada.id, "before the start")

    async with harness.running():
        await harness.wait_settled(seen)
        early = await harness.write_text(ada.id, "nobody wakes me")
        harness.clock.advance(OPTIONS.poll_interval_s / 2)
        late = await harness.write_text(bo.id, "nor me")

        harness.clock.advance(OPTIONS.poll_interval_s / 2)
        await harness.wait_settled(early)

        assert harness.sent_to(bo.id) == []
        harness.clock.advance(OPTIONS.poll_interval_s)
        await harness.wait_settled(late)


async def test_claim_asks_for_a_recheck_while_another_notifier_is_sending(harness: Harness) -> None:
    ada = await harness.person()
    await harness.write_text(ada.id, "one")
    sending = (await harness.outbox().claim(ada.id)).message
    await harness.write_text(ada.id, "two")

    woken = await harness.outbox().claim(ada.id)

    assert sending is not None
    assert (woken.message, woken.more, woken.wait_s) == (None, False, 1.0)


async def test_a_chat_behind_the_poll_cursor_is_found_when_no_send_is_in_flight(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    first = await harness.write_text(bo.id, "hello")
    slow_send = harness.hold_next_send(release := asyncio.Event())

    async with harness.running(NotifierOptions(budgets=OPTIONS.budgets, max_chats=1, tz="UTC")):
        await until(lambda: slow_send.hits > 0)
        second = await harness.write_text(ada.id, "hello")
        release.set()

        await harness.wait_settled(first, second)

    assert len(ada.messages) == len(bo.messages) == 1


@pytest.mark.slow
async def test_all_chats_are_served_when_there_are_more_than_fit_in_memory(harness: Harness) -> None:
    people = [await harness.person(f"P{n}") for n in range(12)]
    options = NotifierOptions(budgets=OPTIONS.budgets, max_chats=3, parallel=2, tz="UTC")

    async with harness.running(options) as notifier:
        refs = await harness.write_texts([(person.id, "hello") for person in people])
        notifier.wake([person.id for person in people])

        await harness.wait_settled(*refs)
        assert notifier.waiting() <= 3
    assert all(harness.sent_to(person.id) == ["hello"] for person in people)


@pytest.mark.slow
async def test_deliveries_to_many_chats_are_batched_into_shared_transactions(harness: Harness) -> None:
    people = [await harness.person(f"P{n}") for n in range(40)]
    refs = await harness.write_texts([(person.id, "hello") for person in people])
    before = harness.store.transactions

    async with harness.running():
        await harness.wait_settled(*refs)

    assert harness.store.transactions - before < 40


@pytest.mark.slow
async def test_private_chat_gets_three_messages_at_once_and_then_one_a_second(harness: Harness) -> None:
    ada = await harness.person()
    options = NotifierOptions(budgets=Budgets(), tz="UTC")
    markup = {"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}  # prevents merging
    refs = await harness.write_texts([(ada.id, f"line {n}") for n in range(5)], markup=markup)

    async with harness.running(options) as notifier:
        await harness.wait_settled(*refs[:3])
        bo = await harness.person("Bo")
        sentinel = await harness.write_text(bo.id, "sentinel")
        notifier.wake([bo.id])
        await harness.wait_settled(sentinel)

        assert len(harness.sent_to(ada.id)) == 3
        for n in (3, 4):
            harness.clock.advance(1.0)
            await harness.wait_settled(refs[n])
            assert len(harness.sent_to(ada.id)) == n + 1


@pytest.mark.slow
async def test_combined_send_rate_of_all_chats_stays_below_the_ceiling(harness: Harness) -> None:
    people = [await harness.person(f"P{n}") for n in range(10)]
    refs = await harness.write_texts([(person.id, "hello") for person in people])

    def sent_count() -> int:
        return sum(len(harness.sent_to(person.id)) for person in people)

    rate = SendRate(per_second=16.0, burst=2)
    options = NotifierOptions(Budgets(overall=rate), tz="UTC")

    async with harness.running(options):
        await until(lambda: sent_count() == rate.burst)

        for n in range(rate.burst + 1, 11):
            harness.clock.advance(1 / rate.per_second)
            await until(lambda n=n: sent_count() == n)  # type: ignore[misc]
        await harness.wait_settled(*refs)


@pytest.mark.slow
async def test_backlog_in_one_chat_delays_another_by_at_most_one_message(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    markup = {"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}
    backlog = await harness.write_texts([(ada.id, f"line {n}") for n in range(20)], markup=markup)
    lone = await harness.write_text(bo.id, "hello")

    async with harness.running(NotifierOptions(budgets=OPTIONS.budgets, parallel=1, tz="UTC")):
        await harness.wait_settled(lone, *backlog)

    order = [request.chat_id for request in harness.tg.requests if request.method == "sendMessage"]
    assert order.index(bo.id) <= 1


async def test_stop_finishes_the_message_in_flight_and_leaves_the_rest_pending(harness: Harness) -> None:
    ada = await harness.person()
    slow_send = harness.hold_next_send(release := asyncio.Event())
    notifier = harness.notifier()
    first = await harness.write_text(ada.id, "in flight")
    run = asyncio.create_task(notifier.run())
    await until(lambda: slow_send.hits)
    second = await harness.write_text(ada.id, "not yet")

    notifier.stop()
    await asyncio.wait([run], timeout=0.01)
    assert not run.done()
    release.set()
    await run

    assert harness.sent_to(ada.id) == ["in flight"]
    assert (await harness.row(first)).message_id is not None
    assert (await harness.row(second)).sends == 0


async def test_stop_returns_after_the_grace_period_while_telegram_hangs(harness: Harness) -> None:
    ada = await harness.person()
    hanging = harness.tg.hang("sendMessage")
    notifier = harness.notifier(NotifierOptions(budgets=OPTIONS.budgets, grace_s=0.05, tz="UTC"))
    ref = await harness.write_text(ada.id, "in flight")
    run = asyncio.create_task(notifier.run())
    await until(lambda: hanging.hits)

    notifier.stop()
    async with asyncio.timeout(30):
        await run

    assert (await harness.row(ref)).sends == 1
