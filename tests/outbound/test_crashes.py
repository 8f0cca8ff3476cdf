"""Senders that crash during a send, and several senders on one database."""

from __future__ import annotations

import asyncio
import dataclasses
from collections.abc import Sequence

import pytest

from codemojex.concurrency.retry import database_backoff
from codemojex.outbound.claims import ClaimedMessage
from codemojex.outbound.limits.bot_budget import BotBudget
from codemojex.outbound.limits.throttle import Throttle
from codemojex.outbound.messages import Expired
from codemojex.outbound.next_message import ChatSelection, MessageGroup
from codemojex.outbound.outage import Outage, send_backoff
from codemojex.outbound.send import MessageSender, deliver
from codemojex.play.outbox.outbox import ANSWER_LOST
from codemojex.play.outbox.priority import Priority
from codemojex.store.engine import open_store
from tests.outbound.harness import OPTIONS, Harness, run_notifiers, send_and_die
from tests.support.waiting import until


async def test_message_is_repeated_once_if_its_sender_crashes_after_telegram_accepts_it(
    harness: Harness,
) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    await send_and_die(harness, ada.id)

    async with harness.running():
        harness.clock.advance(OPTIONS.claim_timeout_s)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["hello", "hello"]
    assert (await harness.row(ref)).sends == 2


async def test_message_is_sent_at_most_twice_if_two_senders_crash(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    await send_and_die(harness, ada.id)
    harness.clock.advance(OPTIONS.claim_timeout_s)
    await send_and_die(harness, ada.id)

    async with harness.running():
        harness.clock.advance(OPTIONS.claim_timeout_s)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["hello", "hello"]
    row = await harness.row(ref)
    assert (row.sends, row.failure) == (2, ANSWER_LOST)


async def test_next_notifier_resends_a_message_whose_send_was_cancelled(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    hanging = harness.tg.hang("sendMessage")
    killed = harness.notifier(dataclasses.replace(OPTIONS, grace_s=0.0))
    run = asyncio.create_task(killed.run())
    await until(lambda: hanging.hits == 1)
    run.cancel()
    await asyncio.gather(run, return_exceptions=True)

    async with harness.running() as notifier:
        # Until its claim expires, the killed notifier could still be sending.
        bo = await harness.person("Bo")
        sentinel = await harness.write_text(bo.id, "sentinel")
        notifier.wake([bo.id])
        await harness.wait_settled(sentinel)
        assert harness.sent_to(ada.id) == []

        harness.clock.advance(OPTIONS.claim_timeout_s)
        await harness.wait_settled(ref)
    assert harness.sent_to(ada.id) == ["hello"]


async def test_later_messages_wait_for_a_message_with_an_uncertain_outcome(harness: Harness) -> None:
    ada = await harness.person()
    first = await harness.write_text(ada.id, "first")
    await send_and_die(harness, ada.id)
    second = await harness.write_text(ada.id, "second")

    async with harness.running():
        harness.clock.advance(OPTIONS.claim_timeout_s)
        await harness.wait_settled(first, second)

    assert harness.sent_to(ada.id) == ["first", "first", "second"]


async def test_stalled_sender_does_not_send_after_its_claim_expires(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    slow = harness.outbox()
    original = slow.claim

    async def claim_and_stall(chat_id: int, priority: Priority):  # type: ignore[no-untyped-def]
        claimed = await original(chat_id, priority)
        harness.clock.advance(OPTIONS.claim_timeout_s)
        return claimed

    slow.claim = claim_and_stall  # type: ignore[method-assign]
    throttle = Throttle(BotBudget(OPTIONS.budgets), harness.clock, None)
    sender = MessageSender(
        harness.bot,
        slow,
        Outage("Telegram", send_backoff(OPTIONS.rng)),
        Outage("the database", database_backoff()),
        harness.clock,
        OPTIONS.send_timeout_s,
        throttle,
    )

    result = await sender.send_next(ada.id, Priority.REPLY)

    assert isinstance(result.outcome, Expired)
    assert harness.sent_to(ada.id) == []
    assert (await harness.row(ref)).sends == 0
    async with harness.running():
        await harness.wait_settled(ref)
    assert harness.sent_to(ada.id) == ["hello"]


@pytest.mark.slow
async def test_expired_claims_are_retried_without_backoff(harness: Harness) -> None:
    """Exponential backoff would delay every chat for up to a minute after the process has recovered."""
    # Each of the first eight claims expires before its message can be sent.
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    notifier = harness.notifier()
    original, slow = notifier._outbox.claim, list(range(8))

    async def slow_claim(chat_id: int, priority: Priority) -> ClaimedMessage:
        claimed = await original(chat_id, priority)
        if slow:
            slow.pop()
            harness.clock.advance(OPTIONS.claim_timeout_s)
        return claimed

    notifier._outbox.claim = slow_claim  # type: ignore[method-assign]

    async with run_notifiers(notifier):
        notifier.wake([ada.id])

        # The clock does not advance after the last slow claim, so any backoff would block this.
        await harness.wait_settled(ref)
    assert harness.clock.at_s == 8 * OPTIONS.claim_timeout_s
    assert harness.sent_to(ada.id) == ["hello"]
    assert notifier.counts.expired == 8


async def test_slow_read_does_not_shorten_the_time_allowed_for_sending(harness: Harness) -> None:
    # Reading the notices takes nearly as long as a claim lasts.
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    outbox = harness.outbox()
    original = ChatSelection.choose

    def slow_choose(selection: ChatSelection, groups: Sequence[MessageGroup]) -> None:
        original(selection, groups)
        harness.clock.advance(OPTIONS.claim_timeout_s - 1)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ChatSelection, "choose", slow_choose)
        claimed = await outbox.claim(ada.id)

    assert claimed.send_by - harness.clock.monotonic() == OPTIONS.claim_timeout_s - OPTIONS.send_timeout_s
    assert (await harness.row(ref)).sending_at == harness.clock.now()


async def test_late_outcome_does_not_change_the_claim_of_another_sender(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    slow, fast = harness.outbox(), harness.outbox()
    mine = (await slow.claim(ada.id)).message
    harness.clock.advance(OPTIONS.claim_timeout_s)
    theirs = (await fast.claim(ada.id)).message
    assert mine is not None
    assert theirs is not None
    harness.tg.fail_next("sendMessage", ada.id, 429, retry_after=1)

    await slow.settle(mine, await deliver(harness.bot, mine, 5.0))

    row = await harness.row(ref)
    assert (row.sends, row.sending_at) == (2, harness.clock.now())


@pytest.mark.slow
async def test_several_notifiers_on_one_database_deliver_each_message_once_and_in_order(
    harness: Harness,
) -> None:
    people = [await harness.person(f"P{n}") for n in range(12)]
    markup = {"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}  # prevents merging
    refs = await harness.write_texts(
        [(person.id, f"line {n}") for n in range(4) for person in people], markup=markup
    )
    url = harness.store.url.render_as_string(hide_password=False)
    stores = [open_store(url), open_store(url)]
    notifiers = [harness.notifier(store=store) for store in stores]

    async with run_notifiers(*notifiers):
        for notifier in notifiers:
            notifier.wake([person.id for person in people])

        async def all_delivered() -> bool:
            if not any(notifier.in_flight() for notifier in notifiers):  # or a slow send's claim would expire
                harness.clock.advance(OPTIONS.claim_timeout_s / 50)
            return not any([await harness.waiting(person.id) for person in people])

        await until(all_delivered)

    assert all(harness.sent_to(person.id) == [f"line {n}" for n in range(4)] for person in people)
    assert {(await harness.row(ref)).sends for ref in refs} == {1}
    assert sum(notifier.counts.messages for notifier in notifiers) == 48
    for store in stores:
        await store.aclose()


async def test_concurrent_claims_get_each_notice_once(harness: Harness) -> None:
    people = [await harness.person(f"P{n}") for n in range(10)]
    await harness.write_texts([(person.id, f"line {n}") for n in range(3) for person in people])
    other = open_store(harness.store.url.render_as_string(hide_password=False))
    both = [harness.outbox(), harness.outbox(other)]

    claimed = await asyncio.gather(*(each.claim(person.id) for person in people for each in both))

    ids = [id for each in claimed if each.message is not None for id in each.message.ids]
    assert len(ids) == len(set(ids)) == 30
    await other.aclose()


async def test_a_claim_dated_in_the_future_does_not_block_its_chat(harness: Harness) -> None:
    ada = await harness.person()
    await harness.write_text(ada.id, "hello")
    await send_and_die(harness, ada.id)

    harness.clock.advance(-300)

    assert (await harness.outbox().claim(ada.id)).message is not None
