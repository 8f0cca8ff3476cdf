"""Board delivery under failures: deleted messages, lost responses, flood waits, crashes and concurrent notifiers."""

from __future__ import annotations

import asyncio

import pytest
from sqlalchemy import text
from sqlalchemy.util import await_
from structlog.testing import capture_logs

import emq
from codemojex.outbound.messages import Unsent
from codemojex.outbound.notifier import RESEND_DELAY_S
from codemojex.outbound.send import deliver
from codemojex.play.outbox import cards
from codemojex.store import schema
from codemojex.store.engine import open_store
from codemojex.texts import Texts
from tests.outbound.harness import OPTIONS, Harness, run_notifiers
from tests.outbound.matches import EDIT, SEND, shown_match
from tests.play.makers import NEAR, WRONG
from tests.support.log_events import events
from tests.support.waiting import until

pytestmark = pytest.mark.slow


async def test_deleted_board_is_sent_again_and_its_results_are_delivered_once(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    before = (await match.card()).message_id
    harness.tg.fail_next(EDIT, group.id, 400, description="Bad Request: message to edit not found")
    refs = await match.guess(NEAR, ada)

    async with harness.running() as notifier:
        await harness.wait_settled(*refs)
        await until(lambda: notifier.counts.vanished == 1)

    assert (match.requests(EDIT), len(match.requests(SEND))) == ([], 2)
    card, row = await match.card(), await harness.row(refs[0])
    assert card.message_id == row.message_id
    assert card.message_id != before
    assert (row.sends, row.failure) == (1, None)


async def test_edit_that_changes_nothing_counts_as_delivered(harness: Harness) -> None:
    ada = await harness.person()
    _, match = await shown_match(harness, [ada])
    ref = await match.refresh()
    assert ref is not None

    async with harness.running():
        await harness.wait_settled(ref)

    refused = [request for request in harness.tg.requests if request.method == EDIT]
    assert [(request.reply or {}).get("description") for request in refused]
    assert (await harness.row(ref)).failure is None
    assert len(match.requests(SEND)) == 1


async def test_edit_is_repeated_after_a_lost_response_without_a_second_message(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    harness.tg.lose_answer(EDIT, group.id)
    refs = await match.guess(NEAR, ada)

    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        assert await match.delivered() == [False]
        harness.clock.advance(RESEND_DELAY_S)
        await harness.wait_settled(*refs)

    row = await harness.row(refs[0])
    assert (row.sends, row.failure) == (2, None)
    assert row.message_id == (await match.card()).message_id
    assert len([message for message in group.messages if message.sender_id == harness.bot.id]) == 1


async def test_released_refresh_is_merged_into_a_newer_one(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    outbox = harness.outbox()
    await match.refresh()
    results = await match.guess(NEAR, ada)
    claimed = (await outbox.claim(group.id)).message
    assert claimed is not None
    newer = await match.refresh()
    assert newer is not None

    await outbox.settle(claimed, Unsent(5.0, unreachable=False, reason="flood wait"))

    assert {notice.id for notice in await harness.waiting(group.id)} == {newer.id, results[0].id}
    assert {notice.sends for notice in await harness.waiting(group.id)} == {0}
    harness.clock.advance(5.0)
    async with harness.running():
        await harness.wait_settled(newer, *results)
    assert len(match.requests(EDIT)) == 1


async def test_refresh_is_retried_after_a_flood_wait_without_using_an_attempt(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    harness.tg.fail_next(EDIT, group.id, 429, retry_after=5)
    ref = await match.refresh()
    assert ref is not None
    results = await match.guess(NEAR, ada)

    async with harness.running() as notifier:
        await until(lambda: notifier.counts.flood_waits == 1)
        harness.clock.advance(5.0)
        await harness.wait_settled(ref, *results)

    assert [(await harness.row(each)).sends for each in (ref, *results)] == [1, 1]


async def test_two_notifiers_deliver_each_result_on_a_board_once(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    url = harness.store.url.render_as_string(hide_password=False)
    stores = [open_store(url), open_store(url)]
    notifiers = [harness.notifier(store=store) for store in stores]
    refs = []

    async with run_notifiers(*notifiers):
        for symbols in WRONG[:9]:
            refs += await match.submit(symbols, ada)
            for notifier in notifiers:
                notifier.wake([group.id])
            await asyncio.sleep(0.01)
            harness.clock.advance(1.0)

        async def all_delivered() -> bool:
            if not any(notifier.in_flight() for notifier in notifiers):  # or a slow edit's claim would expire
                harness.clock.advance(0.5)
            return all(await match.delivered())

        await until(all_delivered)

    assert {(await harness.row(ref)).sends for ref in refs} == {1}
    assert len([message for message in group.messages if message.sender_id == harness.bot.id]) == 1
    assert len(match.requests(EDIT)) < len(refs)
    for store in stores:
        await store.aclose()


async def test_board_shows_a_change_that_commits_while_it_is_being_claimed(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    first = await match.refresh()
    assert first is not None
    requested, commit = asyncio.Event(), asyncio.Event()

    def rename(tx):  # type: ignore[no-untyped-def]
        if tx.dialect.name == "postgresql":
            # The transaction stays idle while the notifier starts.
            tx.execute(text("SET LOCAL idle_in_transaction_session_timeout = 0"))
        tx.execute(schema.players.update().values(first_name="Grace"))
        cards.refresh(tx, emq.mint, harness.clock.now(), match.card_id)
        requested.set()
        await_(commit.wait())

    await match.guess(NEAR, ada)
    changing = asyncio.create_task(harness.observer.transact(rename))
    await requested.wait()

    async with harness.running() as notifier:
        await asyncio.sleep(0.05)
        commit.set()
        await changing
        notifier.wake([group.id])
        await until(lambda: _all_shown(harness, group.id))

    board = next(message for message in group.messages if message.sender_id == harness.bot.id)
    assert "Grace" in board.text


async def _all_shown(harness: Harness, chat_id: int) -> bool:
    harness.clock.advance(1.0)
    return not await harness.waiting(chat_id)


async def test_edit_is_repeated_without_a_second_message_after_the_sender_crashes(
    harness: Harness,
) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    refs = await match.guess(NEAR, ada)
    claimed = await harness.outbox().claim(group.id)
    assert claimed.message is not None
    await deliver(harness.bot, claimed.message, 5.0)

    async with harness.running():
        harness.clock.advance(OPTIONS.claim_timeout_s)
        await harness.wait_settled(*refs)

    assert len([message for message in group.messages if message.sender_id == harness.bot.id]) == 1
    assert (await harness.row(refs[0])).sends == 2
    assert await match.delivered() == [True]


async def test_results_are_sent_as_plain_messages_if_the_board_cannot_be_rendered(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    ada = await harness.person()
    _, match = await shown_match(harness, [ada])
    ref = await match.refresh()
    refs = await match.guess(NEAR, ada)
    assert ref is not None

    def broken(*_: object, **__: object) -> None:
        raise KeyError("a sentence that is missing")

    monkeypatch.setattr(Texts, "card", broken)

    with capture_logs() as logs:
        async with harness.running():
            await harness.wait_settled(*refs)

    assert await harness.is_skipped(ref)
    assert any(NEAR in text for text in match.requests(SEND))
    assert await match.delivered() == [True]
    assert [line["error"] for line in events(logs, "card.render_failed")] == ["KeyError"]
