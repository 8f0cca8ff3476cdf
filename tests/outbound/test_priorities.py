"""Results go before draft edits, and draft edits before bulk messages, also within one chat."""

from __future__ import annotations

import pytest

import emq
from codemojex.outbound.messages import NOT_STARTED
from codemojex.outbound.next_message import MAX_GROUP_SIZE, message_groups
from codemojex.outbound.notifier import Notifier
from codemojex.outbound.options import NotifierOptions
from codemojex.play.outbox import card_delivery, cards, draft_notices
from codemojex.play.outbox.draft_notices import DraftEdit
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import write_many
from codemojex.play.outbox.priority import Priority
from tests.outbound.harness import Harness
from tests.outbound.matches import Match, deliver_now, solo_match
from tests.play.makers import NEAR, tap_draft
from tests.support.waiting import until


async def tap(match: Match, symbol: str, gap_s: float | None = None) -> None:
    """Add a symbol to the player's draft and request a draft edit."""
    game, player, now = match.table.game, next(iter(match.table.people.values())), match.harness.clock.now()

    def edit(tx):
        tap_draft(tx, game, player, game.keyboard.chars.index(symbol), None, now)
        draft_notices.request(tx, emq.mint, now, {(game.id, player.id): DraftEdit(gap_s=gap_s)})

    await match.harness.store.transact(edit)


async def advance_until_idle(harness: Harness, notifier: Notifier, seconds: float) -> None:
    """Advance the clock, and wait until the notifier has sent what is due."""
    harness.clock.advance(seconds)

    def idle() -> bool:
        next_at = notifier._schedule.next_at()
        return not notifier.in_flight() and (next_at is None or next_at > harness.clock.at_s)

    await until(idle)


@pytest.mark.slow
async def test_quick_taps_are_coalesced_and_the_result_does_not_wait(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)

    async with harness.running(NotifierOptions(tz="UTC")) as notifier:
        card = await match.refresh()
        assert card is not None
        await deliver_now(harness, notifier, card)
        for symbol in NEAR:
            await tap(match, symbol)
            notifier.wake([ada.id], Priority.DRAFT)
            await advance_until_idle(harness, notifier, 0.5)
        assert match.requests("editMessageText") == []

        await deliver_now(harness, notifier, *await match.submit(NEAR, ada))  # the clock stands still

    assert len(match.requests("editMessageText")) == 1
    assert await harness.waiting(ada.id) == []


@pytest.mark.slow
async def test_a_draft_edit_waits_for_the_latest_tap_and_holds_back_no_other_message(
    harness: Harness,
) -> None:
    ada = await harness.person()
    match, outbox = await solo_match(harness, ada), harness.outbox(options=NotifierOptions(tz="UTC"))
    bulk = NewNotice(ada.id, "text", {"text": "news"}, priority=Priority.BULK)
    (news,) = await harness.store.transact(lambda tx: write_many(tx, emq.mint, harness.clock.now(), [bulk]))
    await tap(match, NEAR[0], gap_s=5.0)
    harness.clock.advance(1.0)
    await tap(match, NEAR[1], gap_s=1.0)
    harness.clock.advance(0.5)

    claimed = await outbox.claim(ada.id)

    assert claimed.message is not None
    assert (claimed.message.ids, claimed.wait_s) == ((news.id,), 1.0)


@pytest.mark.slow
async def test_an_unsent_draft_edit_does_not_overwrite_a_later_request_to_move_the_board(
    harness: Harness,
) -> None:
    ada = await harness.person()
    match, outbox = await solo_match(harness, ada), harness.outbox()
    await tap(match, NEAR[0], gap_s=5.0)
    edit = (await outbox.claim(ada.id)).message
    assert edit is not None
    await match.repost()

    await outbox.settle(edit, NOT_STARTED)
    await tap(match, NEAR[1], gap_s=0.5)

    (request,) = await harness.waiting(ada.id)
    assert (request.data, request.priority) == (cards.REPOST, Priority.REPLY)


async def test_claim_returns_the_most_urgent_message_and_none_below_the_given_priority(
    harness: Harness,
) -> None:
    ada = await harness.person()
    match, outbox = await solo_match(harness, ada), harness.outbox()
    bulk = NewNotice(ada.id, "text", {"text": "news"}, priority=Priority.BULK)
    (news,) = await harness.store.transact(lambda tx: write_many(tx, emq.mint, harness.clock.now(), [bulk]))
    await tap(match, NEAR[0])
    assert await outbox.pending_chats(10, None) == {ada.id: Priority.DRAFT}

    too_urgent = await outbox.claim(ada.id, Priority.REPLY)
    first = await outbox.claim(ada.id, Priority.BULK)
    second = await outbox.claim(ada.id, Priority.BULK)

    assert (too_urgent.message, too_urgent.deferred) == (None, Priority.DRAFT)
    assert first.message is not None
    assert first.message.card_id == match.card_id
    assert second.message is not None
    assert second.message.ids == (news.id,)


@pytest.mark.slow
async def test_a_chats_backlog_does_not_raise_the_cost_of_choosing_messages(
    harness: Harness, monkeypatch
) -> None:
    crowded, others = -100, list(range(1, 21))
    await harness.write_texts([(chat_id, "hello") for chat_id in others])
    fetch, row_counts = card_delivery.fetch, []

    def count_rows(*arguments):
        rows = fetch(*arguments)
        row_counts.append(len(rows))
        return rows

    monkeypatch.setattr(card_delivery, "fetch", count_rows)
    costs = []
    for added in (200, 1_500):
        await harness.write_texts([(crowded, "hello")] * added)
        row_counts.clear()
        groups = await harness.store.read(lambda tx: message_groups(tx, [crowded, *others]))
        sizes = {chat_id: len(group.notices) for chat_id, (group,) in groups.items()}
        assert sizes == {crowded: MAX_GROUP_SIZE} | dict.fromkeys(others, 1)
        costs.append(list(row_counts))

    assert costs[0] == costs[1]
    assert len(costs[0]) == 2  # the other chats are still read together
