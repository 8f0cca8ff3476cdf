"""Delivery to chats that migrate, remove the bot or add it again while a message is in flight."""

from __future__ import annotations

from typing import Any

import pytest

from codemojex.local.telegram.groups import Group
from codemojex.outbound.claims import UNREACHABLE
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.messages import Blocked
from codemojex.outbound.options import NotifierOptions
from codemojex.play.admission import updates
from codemojex.play.lifecycle import migration
from codemojex.play.rooms import rooms
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.outbound.desk import OPTIONS, Desk, until
from tests.outbound.matches import EDIT, group_match, shown_match
from tests.play.makers import NEAR, mint, rows


async def met(desk: Desk, group: Group) -> None:
    """Register a group, as an update from it would."""
    ref = ChatRef(group.id, "supergroup", group.name)
    await desk.store.transact(lambda tx: rooms.enter(tx, ref, desk.clock.now()))


async def reachable(desk: Desk, chat_id: int) -> bool:
    [row] = await rows(desk.looking, schema.chats, id=chat_id)
    return row.unreachable_at is None


async def test_a_group_that_became_a_supergroup_is_told_there_and_keeps_its_board(desk: Desk) -> None:
    ada = await desk.person()
    group, match = await shown_match(desk, [ada], supergroup=False)
    large = group.upgrade()
    refs = await match.guess(NEAR, ada)

    async with desk.running() as notifier:
        await desk.settled(*refs)
        await until(lambda: notifier.counts.moved == 1)

    [board] = [message for message in large.messages if message.sender_id == desk.bot.id]
    assert NEAR in board.text
    assert len(board.keyboard) == 3
    card = await match.card()
    assert (card.chat_id, card.message_id) == (large.id, board.message_id)
    assert await match.told() == [True]
    assert {(await desk.row(ref)).sends for ref in refs} == {1}


async def test_a_message_for_a_group_that_moved_goes_once_under_the_new_id(desk: Desk) -> None:
    ada = await desk.person()
    group, _ = await group_match(desk, [ada], supergroup=False)
    large = group.upgrade()
    ref = await desk.tell(group.id, "hello", markup=None)

    async with desk.running():
        await desk.settled(ref)

    assert [message.text for message in large.messages].count("hello") == 1
    row = await desk.row(ref)
    assert (row.chat_id, row.sends, row.failure) == (large.id, 1, None)


async def test_news_of_a_move_that_comes_while_a_message_is_on_its_way_changes_nothing(desk: Desk) -> None:
    ada = await desk.person()
    group, match = await shown_match(desk, [ada], supergroup=False)
    refs = await match.guess(NEAR, ada)
    ledger = desk.ledger()
    taken = (await ledger.claim(group.id)).message
    large = group.upgrade()
    assert taken is not None

    await desk.store.transact(lambda tx: migration.move_chat(tx, group.id, large.id, desk.clock.now(), mint))
    desk.clock.advance(OPTIONS.abandoned_s)
    async with desk.running():
        await desk.settled(*refs)

    assert len([message for message in large.messages if message.sender_id == desk.bot.id]) >= 1
    assert await match.told() == [True]


async def test_what_a_group_was_sent_counts_after_it_moved(desk: Desk) -> None:
    ada = await desk.person()
    group, _ = await group_match(desk, [ada], supergroup=False)
    options = NotifierOptions(budgets=Budgets())
    markup = {"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}  # prevents merging
    before = await desk.tell_all([(group.id, f"line {n}") for n in range(4)], markup=markup)

    async with desk.running(options) as notifier:
        notifier.wake([group.id])
        await desk.settled(*before)
        large = group.upgrade()

        # The request that discovers the migration uses the last of the group's five tokens.
        last = await desk.tell(group.id, "after the move")
        notifier.wake([group.id])
        await until(lambda: notifier.counts.moved == 1)

        zoe = await desk.person("Zoe")
        sign = await desk.tell(zoe.id, "a sign that everything possible was done")
        notifier.wake([zoe.id])
        await desk.settled(sign)
        assert desk.sent_to(large.id) == []
        desk.clock.advance(4.0)
        await desk.settled(last)


async def test_a_group_that_removed_the_bot_is_unreachable_until_the_bot_is_back(desk: Desk) -> None:
    ada, bo = await desk.person("Ada"), await desk.person("Bo")
    group, match = await shown_match(desk, [ada, bo])
    desk.clock.advance(86_400 * 3)  # the makers' clock runs ahead of the desk's
    group.remove_bot()
    refs = [*await match.guess(NEAR, ada), await desk.tell(group.id, "hello")]

    async with desk.running() as notifier:
        await desk.settled(*refs)
        await until(lambda: notifier.counts.blocked == 1)
        assert not await reachable(desk, group.id)

        # Later notices are dropped without a request to Telegram.
        more = await desk.tell(group.id, "hello?")
        notifier.wake([group.id])
        await desk.settled(more)
        assert (await desk.row(more)).failure == UNREACHABLE
        assert await match.told() == [False]

        # Delivery resumes when the bot is added again.
        group.add_bot()
        await met(desk, group)
        welcome = await desk.tell(group.id, "welcome back")
        notifier.wake([group.id])
        await desk.settled(welcome)
    assert await reachable(desk, group.id)
    assert any(message.text == "welcome back" for message in group.messages)


async def test_a_block_drops_only_what_was_there_when_the_message_left(desk: Desk) -> None:
    ada = await desk.person()
    ledger = desk.ledger()
    older = await desk.tell(ada.id, "before the block", markup={"inline_keyboard": [[]]})
    waiting = await desk.tell(ada.id, "waits behind it")
    taken = (await ledger.claim(ada.id)).message
    assert taken is not None

    # The player blocks and unblocks the bot, and gets a reply, before the refusal is recorded.
    desk.clock.advance(1.0)
    await desk.meet(ada)
    newer = await desk.tell(ada.id, "welcome back")
    await ledger.settle(taken, Blocked("Forbidden: bot was blocked by the user"))

    failures = [(await desk.row(ref)).failure is not None for ref in (older, waiting, newer)]
    assert failures == [True, True, False]
    [player] = await rows(desk.looking, schema.players, id=ada.id)
    assert player.unreachable_at is None
    async with desk.running():
        await desk.settled(newer)
    assert desk.sent_to(ada.id) == ["welcome back"]


@pytest.mark.parametrize("heard", [True, False])
async def test_a_group_heard_of_after_a_message_left_stays_reachable(desk: Desk, heard: bool) -> None:
    ada = await desk.person()
    group, _ = await group_match(desk, [ada])
    await met(desk, group)
    await desk.tell(group.id, "hello")
    ledger = desk.ledger()
    taken = (await ledger.claim(group.id)).message
    assert taken is not None
    desk.clock.advance(1.0)

    if heard:
        await _hear(desk, group)
    await ledger.settle(taken, Blocked("Forbidden: bot was kicked from the supergroup chat"))

    assert await reachable(desk, group.id) is heard


async def _hear(desk: Desk, group: Group) -> None:
    mark = updates.UpdateKey(1, "message", group.id, 77)

    def record(tx: Any) -> None:
        updates.record(tx, mark, "handled", desk.clock.now())

    await desk.store.transact(record)


async def test_an_edit_of_a_board_in_a_group_that_moved_is_no_edit_there(desk: Desk) -> None:
    ada = await desk.person()
    group, match = await shown_match(desk, [ada], supergroup=False)
    large = group.upgrade()
    ref = await match.refresh()
    assert ref is not None

    async with desk.running():
        await until(lambda: _told_nothing_waits(desk, large.id))

    edits = [request for request in desk.tg.requests if request.method == EDIT]
    assert [request.chat_id for request in edits] == [group.id]
    assert len([message for message in large.messages if message.sender_id == desk.bot.id]) == 1


async def _told_nothing_waits(desk: Desk, chat_id: int) -> bool:
    cards_there = await rows(desk.looking, schema.cards, chat_id=chat_id)
    return bool(cards_there and cards_there[0].message_id) and not await desk.waiting(chat_id)
