"""Senders that crash during a send, and several senders on one database."""

from __future__ import annotations

import asyncio
import dataclasses
from collections.abc import Sequence

import pytest

from codemojex.outbound.claims import ClaimedMessage
from codemojex.outbound.limits.bot_budget import BotBudget
from codemojex.outbound.limits.throttle import Throttle
from codemojex.outbound.messages import Expired
from codemojex.outbound.next_message import ChatSelection, MessageGroup
from codemojex.outbound.outage import Outage
from codemojex.outbound.send import Sender, deliver
from codemojex.play.outbox.outbox import ANSWER_LOST
from codemojex.play.outbox.priority import Priority
from codemojex.store.engine import open_store
from tests.outbound.desk import OPTIONS, Desk, at_work, until


async def send_and_die(desk: Desk, chat_id: int) -> None:
    """Simulate a sender that crashes after Telegram accepts its message, before recording the outcome."""
    taken = await desk.ledger().claim(chat_id)
    assert taken.message is not None
    await deliver(desk.bot, taken.message, 5.0)


async def test_a_sender_killed_after_its_message_was_accepted_repeats_it_once(desk: Desk) -> None:
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    await send_and_die(desk, ada.id)

    async with desk.running():
        desk.clock.advance(OPTIONS.abandoned_s)
        await desk.settled(ref)

    assert desk.sent_to(ada.id) == ["hello", "hello"]
    assert (await desk.row(ref)).sends == 2


async def test_two_senders_killed_one_after_the_other_repeat_it_no_more_than_once(desk: Desk) -> None:
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    await send_and_die(desk, ada.id)
    desk.clock.advance(OPTIONS.abandoned_s)
    await send_and_die(desk, ada.id)

    async with desk.running():
        desk.clock.advance(OPTIONS.abandoned_s)
        await desk.settled(ref)

    assert desk.sent_to(ada.id) == ["hello", "hello"]
    row = await desk.row(ref)
    assert (row.sends, row.failure) == (2, ANSWER_LOST)


async def test_a_task_killed_in_mid_send_leaves_its_message_to_the_next_notifier(desk: Desk) -> None:
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    hanging = desk.tg.hang("sendMessage")
    killed = desk.notifier(dataclasses.replace(OPTIONS, grace_s=0.0))
    run = asyncio.create_task(killed.run())
    await until(lambda: hanging.hits == 1)
    run.cancel()
    await asyncio.gather(run, return_exceptions=True)

    async with desk.running() as notifier:
        # Until its claim expires, the killed notifier could still be sending.
        bo = await desk.person("Bo")
        sign = await desk.tell(bo.id, "a sign that everything possible was done")
        notifier.wake([bo.id])
        await desk.settled(sign)
        assert desk.sent_to(ada.id) == []

        desk.clock.advance(OPTIONS.abandoned_s)
        await desk.settled(ref)
    assert desk.sent_to(ada.id) == ["hello"]


async def test_what_comes_after_a_message_in_doubt_waits_for_it(desk: Desk) -> None:
    ada = await desk.person()
    first = await desk.tell(ada.id, "first")
    await send_and_die(desk, ada.id)
    second = await desk.tell(ada.id, "second")

    async with desk.running():
        desk.clock.advance(OPTIONS.abandoned_s)
        await desk.settled(first, second)

    assert desk.sent_to(ada.id) == ["first", "first", "second"]


async def test_a_process_that_stood_still_does_not_send_what_another_may_be_sending(desk: Desk) -> None:
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    slow = desk.ledger()
    really = slow.claim

    async def take_and_stand_still(chat_id: int, priority: Priority):  # type: ignore[no-untyped-def]
        taken = await really(chat_id, priority)
        desk.clock.advance(OPTIONS.abandoned_s)
        return taken

    slow.claim = take_and_stand_still  # type: ignore[method-assign]
    throttle = Throttle(BotBudget(OPTIONS.budgets), desk.clock, None)
    teller = Sender(
        desk.bot, slow, Outage("Telegram"), Outage("the database"), desk.clock, OPTIONS.send_limit_s, throttle
    )

    told = await teller.send_next(ada.id, Priority.REPLY)

    assert isinstance(told.outcome, Expired)
    assert desk.sent_to(ada.id) == []
    assert (await desk.row(ref)).sends == 0
    async with desk.running():
        await desk.settled(ref)
    assert desk.sent_to(ada.id) == ["hello"]


async def test_a_process_that_is_slow_again_and_again_makes_no_chat_wait_for_it(desk: Desk) -> None:
    """Exponential backoff would delay every chat for up to a minute after the process has recovered."""
    # Each of the first eight claims expires before its message can be sent.
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    notifier = desk.notifier()
    really, slow = notifier._outbox.claim, list(range(8))

    async def take(chat_id: int, priority: Priority) -> ClaimedMessage:
        taken = await really(chat_id, priority)
        if slow:
            slow.pop()
            desk.clock.advance(OPTIONS.abandoned_s)
        return taken

    notifier._outbox.claim = take  # type: ignore[method-assign]

    async with at_work(notifier):
        notifier.wake([ada.id])

        # The clock does not advance after the last slow claim, so any backoff would block this.
        await desk.settled(ref)
    assert desk.clock.at_s == 8 * OPTIONS.abandoned_s
    assert desk.sent_to(ada.id) == ["hello"]
    assert notifier.counts.overslept == 8


async def test_letters_may_be_sent_for_as_long_after_a_slow_look_as_after_a_quick_one(desk: Desk) -> None:
    # Reading the notices takes nearly as long as a claim lasts.
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    ledger = desk.ledger()
    really = ChatSelection.choose

    def take(look: ChatSelection, found: Sequence[MessageGroup]) -> None:
        really(look, found)
        desk.clock.advance(OPTIONS.abandoned_s - 1)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ChatSelection, "choose", take)
        taken = await ledger.claim(ada.id)

    assert taken.send_by - desk.clock.monotonic() == OPTIONS.abandoned_s - OPTIONS.send_limit_s
    assert (await desk.row(ref)).sending_at == desk.clock.now()


async def test_an_answer_that_comes_after_another_took_over_changes_nothing_of_the_others(desk: Desk) -> None:
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    slow, fast = desk.ledger(), desk.ledger()
    mine = (await slow.claim(ada.id)).message
    desk.clock.advance(OPTIONS.abandoned_s)
    theirs = (await fast.claim(ada.id)).message
    assert mine is not None
    assert theirs is not None
    desk.tg.fail_next("sendMessage", ada.id, 429, retry_after=1)

    await slow.settle(mine, await deliver(desk.bot, mine, 5.0))

    row = await desk.row(ref)
    assert (row.sends, row.sending_at) == (2, desk.clock.now())


async def test_several_notifiers_on_one_database_tell_everything_once_and_in_order(desk: Desk) -> None:
    people = [await desk.person(f"P{n}") for n in range(12)]
    markup = {"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}  # prevents merging
    refs = await desk.tell_all(
        [(person.id, f"line {n}") for n in range(4) for person in people], markup=markup
    )
    url = desk.store.url.render_as_string(hide_password=False)
    stores = [open_store(url), open_store(url)]
    notifiers = [desk.notifier(store=store) for store in stores]

    async with at_work(*notifiers):
        for notifier in notifiers:
            notifier.wake([person.id for person in people])

        async def all_told() -> bool:
            desk.clock.advance(OPTIONS.abandoned_s / 50)
            return not any([await desk.waiting(person.id) for person in people])

        await until(all_told)

    assert all(desk.sent_to(person.id) == [f"line {n}" for n in range(4)] for person in people)
    assert {(await desk.row(ref)).sends for ref in refs} == {1}
    assert sum(notifier.counts.messages for notifier in notifiers) == 48
    for store in stores:
        await store.aclose()


async def test_two_takers_at_the_same_moment_get_a_message_once(desk: Desk) -> None:
    people = [await desk.person(f"P{n}") for n in range(10)]
    await desk.tell_all([(person.id, f"line {n}") for n in range(3) for person in people])
    other = open_store(desk.store.url.render_as_string(hide_password=False))
    both = [desk.ledger(), desk.ledger(other)]

    taken = await asyncio.gather(*(each.claim(person.id) for person in people for each in both))

    ids = [id for each in taken if each.message is not None for id in each.message.ids]
    assert len(ids) == len(set(ids)) == 30
    await other.aclose()


async def test_a_claim_dated_in_the_future_does_not_block_its_chat(desk: Desk) -> None:
    ada = await desk.person()
    await desk.tell(ada.id, "hello")
    await send_and_die(desk, ada.id)

    desk.clock.advance(-300)

    assert (await desk.ledger().claim(ada.id)).message is not None
