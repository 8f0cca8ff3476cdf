"""Delivery to chats that migrate, remove the bot or add it again while a message is in flight."""

from __future__ import annotations

from typing import Any

import pytest

from codemojex.local.telegram.groups import Group
from codemojex.outbound.failures import UNREACHABLE
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.messages import Blocked
from codemojex.outbound.options import NotifierOptions
from codemojex.play.admission import updates
from codemojex.play.lifecycle import migration
from codemojex.play.rooms import rooms
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.outbound.harness import OPTIONS, Harness
from tests.outbound.matches import EDIT, group_match, shown_match
from tests.play.makers import NEAR, mint
from tests.support.statements import rows
from tests.support.waiting import until

pytestmark = pytest.mark.slow


async def register_group(harness: Harness, group: Group) -> None:
    """Register a group, as an update from it would."""
    ref = ChatRef(group.id, "supergroup", group.name)
    await harness.store.transact(lambda tx: rooms.enter(tx, ref, harness.clock.now()))


async def is_reachable(harness: Harness, chat_id: int) -> bool:
    [row] = await rows(harness.observer, schema.chats, id=chat_id)
    return row.unreachable_at is None


async def test_board_is_sent_to_the_supergroup_after_a_migration(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada], supergroup=False)
    supergroup = group.upgrade()
    refs = await match.guess(NEAR, ada)

    async with harness.running() as notifier:
        await harness.wait_settled(*refs)
        await until(lambda: notifier.counts.moved == 1)

    [board] = [message for message in supergroup.messages if message.sender_id == harness.bot.id]
    assert NEAR in board.text
    assert len(board.keyboard) == 3
    card = await match.card()
    assert (card.chat_id, card.message_id) == (supergroup.id, board.message_id)
    assert await match.delivered() == [True]
    assert {(await harness.row(ref)).sends for ref in refs} == {1}


async def test_message_for_a_migrated_group_is_sent_once_to_the_new_id(harness: Harness) -> None:
    ada = await harness.person()
    group, _ = await group_match(harness, [ada], supergroup=False)
    supergroup = group.upgrade()
    ref = await harness.write_text(group.id, "hello", markup=None)

    async with harness.running():
        await harness.wait_settled(ref)

    assert [message.text for message in supergroup.messages].count("hello") == 1
    row = await harness.row(ref)
    assert (row.chat_id, row.sends, row.failure) == (supergroup.id, 1, None)


async def test_claimed_result_is_delivered_if_the_group_migrates_meanwhile(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada], supergroup=False)
    refs = await match.guess(NEAR, ada)
    outbox = harness.outbox()
    claimed = (await outbox.claim(group.id)).message
    supergroup = group.upgrade()
    assert claimed is not None

    await harness.store.transact(
        lambda tx: migration.move_chat(tx, group.id, supergroup.id, harness.clock.now(), mint, tz="UTC")
    )
    harness.clock.advance(OPTIONS.claim_timeout_s)
    async with harness.running():
        await harness.wait_settled(*refs)

    assert len([message for message in supergroup.messages if message.sender_id == harness.bot.id]) >= 1
    assert await match.delivered() == [True]


async def test_rate_limit_of_a_group_carries_over_to_its_new_id(harness: Harness) -> None:
    ada = await harness.person()
    group, _ = await group_match(harness, [ada], supergroup=False)
    options = NotifierOptions(budgets=Budgets(), tz="UTC")
    markup = {"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}  # prevents merging
    before = await harness.write_texts([(group.id, f"line {n}") for n in range(4)], markup=markup)

    async with harness.running(options) as notifier:
        notifier.wake([group.id])
        await harness.wait_settled(*before)
        supergroup = group.upgrade()

        # The request that discovers the migration uses the last of the group's five tokens.
        last = await harness.write_text(group.id, "after the move")
        notifier.wake([group.id])
        await until(lambda: notifier.counts.moved == 1)

        zoe = await harness.person("Zoe")
        sentinel = await harness.write_text(zoe.id, "sentinel")
        notifier.wake([zoe.id])
        await harness.wait_settled(sentinel)
        assert harness.sent_to(supergroup.id) == []
        harness.clock.advance(4.0)
        await harness.wait_settled(last)


async def test_a_group_that_removed_the_bot_is_unreachable_until_the_bot_is_back(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    group, match = await shown_match(harness, [ada, bo])
    harness.clock.advance(86_400 * 3)  # past the date of the updates that `makers` stored
    group.remove_bot()
    refs = [*await match.guess(NEAR, ada), await harness.write_text(group.id, "hello")]

    async with harness.running() as notifier:
        await harness.wait_settled(*refs)
        await until(lambda: notifier.counts.blocked == 1)
        assert not await is_reachable(harness, group.id)

        # Later notices are dropped without a request to Telegram.
        more = await harness.write_text(group.id, "hello?")
        notifier.wake([group.id])
        await harness.wait_settled(more)
        assert (await harness.row(more)).failure == UNREACHABLE
        assert await match.delivered() == [False]

        # Delivery resumes when the bot is added again.
        group.add_bot()
        await register_group(harness, group)
        welcome = await harness.write_text(group.id, "welcome back")
        notifier.wake([group.id])
        await harness.wait_settled(welcome)
    assert await is_reachable(harness, group.id)
    assert any(message.text == "welcome back" for message in group.messages)


async def test_blocked_bot_error_drops_only_the_notices_written_before_the_send(harness: Harness) -> None:
    ada = await harness.person()
    outbox = harness.outbox()
    older = await harness.write_text(ada.id, "before the block", markup={"inline_keyboard": [[]]})
    waiting = await harness.write_text(ada.id, "waits behind it")
    claimed = (await outbox.claim(ada.id)).message
    assert claimed is not None

    # The player blocks and unblocks the bot, and gets a reply, before the refusal is recorded.
    harness.clock.advance(1.0)
    await harness.register(ada)
    newer = await harness.write_text(ada.id, "welcome back")
    await outbox.settle(claimed, Blocked("Forbidden: bot was blocked by the user"))

    failures = [(await harness.row(ref)).failure is not None for ref in (older, waiting, newer)]
    assert failures == [True, True, False]
    [player] = await rows(harness.observer, schema.players, id=ada.id)
    assert player.unreachable_at is None
    async with harness.running():
        await harness.wait_settled(newer)
    assert harness.sent_to(ada.id) == ["welcome back"]


@pytest.mark.parametrize("heard", [True, False])
async def test_group_stays_reachable_only_if_it_sent_an_update_after_the_refused_send(
    harness: Harness, heard: bool
) -> None:
    ada = await harness.person()
    group, _ = await group_match(harness, [ada])
    await register_group(harness, group)
    await harness.write_text(group.id, "hello")
    outbox = harness.outbox()
    claimed = (await outbox.claim(group.id)).message
    assert claimed is not None
    harness.clock.advance(1.0)

    if heard:
        await _record_update(harness, group)
    await outbox.settle(claimed, Blocked("Forbidden: bot was kicked from the supergroup chat"))

    assert await is_reachable(harness, group.id) is heard


async def _record_update(harness: Harness, group: Group) -> None:
    mark = updates.UpdateKey(1, "message", group.id, 77)

    def record(tx: Any) -> None:
        updates.record(tx, mark, "handled", harness.clock.now())

    await harness.store.transact(record)


async def test_board_edit_becomes_a_new_message_after_a_migration(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada], supergroup=False)
    supergroup = group.upgrade()
    ref = await match.refresh()
    assert ref is not None

    async with harness.running():
        await until(lambda: _board_is_delivered(harness, supergroup.id))

    edits = [request for request in harness.tg.requests if request.method == EDIT]
    assert [request.chat_id for request in edits] == [group.id]
    assert len([message for message in supergroup.messages if message.sender_id == harness.bot.id]) == 1


async def _board_is_delivered(harness: Harness, chat_id: int) -> bool:
    cards_there = await rows(harness.observer, schema.cards, chat_id=chat_id)
    return bool(cards_there and cards_there[0].message_id) and not await harness.waiting(chat_id)
