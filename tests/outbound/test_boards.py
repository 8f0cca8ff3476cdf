"""A group's board is one message that is edited as results arrive, and delivers each result exactly once."""

from __future__ import annotations

import asyncio
import re
from functools import partial

import pytest

import emq
from codemojex.game.modes import Mode
from codemojex.outbound.messages import CatchUp
from codemojex.outbound.next_message import MAX_GROUP_SIZE
from codemojex.play.outbox import card_delivery
from codemojex.store import schema
from codemojex.texts.cards import MAX_FEED_LINES
from codemojex.texts.language import language
from tests.outbound.harness import Harness
from tests.outbound.matches import EDIT, MANY, SEND, deliver_now, group_match, shown_match
from tests.play.makers import FAR, MISS, NEAR, SECRET
from tests.support.statements import rows
from tests.support.waiting import until


async def test_a_board_is_sent_with_buttons_and_edited_when_a_result_comes(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await group_match(harness, [ada])

    async with harness.running() as notifier:
        first = await match.refresh()
        assert first is not None
        notifier.wake([group.id])
        await harness.wait_settled(first)
        harness.clock.advance(3.0)

        refs = await match.guess(NEAR, ada)
        notifier.wake([group.id])
        await harness.wait_settled(*refs)

    [board] = [message for message in group.messages if message.sender_id == harness.bot.id]
    assert NEAR in board.text
    assert "Ada" in board.text
    assert len(board.keyboard) == 3
    assert (await match.card()).message_id == board.message_id
    assert await match.delivered() == [True]
    row = await harness.row(refs[0])
    assert (row.sends, row.message_id, row.failure) == (1, board.message_id, None)


@pytest.mark.slow
async def test_reposted_board_moves_to_the_bottom_and_is_edited_there(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    await ada.say(group, "/board")

    async with harness.running() as notifier:
        ref = await match.repost()
        assert ref is not None
        await deliver_now(harness, notifier, ref)
        harness.clock.advance(3.0)
        await deliver_now(harness, notifier, *await match.guess(NEAR, ada))

    [board] = [message for message in group.messages if message.keyboard]
    assert group.messages[-1] is board
    assert NEAR in board.text


async def test_pending_results_are_delivered_in_one_edit(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    _, match = await shown_match(harness, [ada, bo])
    refs = [*await match.guess(NEAR, ada), *await match.guess(FAR, bo), *await match.guess(MISS, ada)]

    async with harness.running():
        await harness.wait_settled(*refs)

    [edit] = match.requests(EDIT)
    assert all(symbols in edit for symbols in (NEAR, FAR, MISS))
    assert await match.delivered() == [True] * 3
    assert len({(await harness.row(ref)).message_id for ref in refs}) == 1


@pytest.mark.parametrize("first", ["tapped", "typed"])
async def test_a_tapped_and_a_typed_guess_are_answered_in_their_order_if_the_board_cannot_move(
    harness: Harness, first: str
) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    # In a basic group, a player who types may not see the board. This board is too new to be sent again.
    _, match = await group_match(harness, [ada, bo], supergroup=False)
    async with harness.running() as notifier:
        await deliver_now(harness, notifier, await match.refresh())
    harness.clock.advance(3.0)
    guesses = [partial(match.submit, NEAR, ada), partial(match.guess, FAR, bo)]
    for guess in guesses if first == "tapped" else reversed(guesses):
        await guess()
    before = len(harness.tg.requests)

    def methods() -> list[str]:
        return [request.method for request in harness.tg.requests[before:] if request.method in (EDIT, SEND)]

    async with harness.running():
        await until(methods)

    assert methods()[0] == (EDIT if first == "tapped" else SEND)


def test_board_feed_has_room_for_a_full_group_of_results() -> None:
    assert MAX_GROUP_SIZE <= MAX_FEED_LINES


@pytest.mark.slow
async def test_blind_mode_board_does_not_show_points(harness: Harness) -> None:
    ada = await harness.person()
    _, match = await shown_match(harness, [ada], mode=Mode.BLIND)

    async with harness.running() as notifier:
        await deliver_now(harness, notifier, *await match.guess(NEAR, ada))

    [edit] = match.requests(EDIT)
    assert NEAR in edit
    assert not re.search(r"\b560\b", edit)  # the fingerprint may contain the same digits


@pytest.mark.slow
async def test_a_crack_is_not_on_the_board_before_the_game_is_settled(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    _, match = await shown_match(harness, [ada, bo], limits=MANY)
    earlier = await match.guess(NEAR, bo)
    await match.guess(SECRET, ada)

    async with harness.running():
        await harness.wait_settled(*earlier)

    [edit] = match.requests(EDIT)
    assert NEAR in edit
    assert SECRET not in edit


@pytest.mark.slow
async def test_final_board_update_removes_its_buttons(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    await match.guess(NEAR, ada)
    refs = await match.end()

    async with harness.running() as notifier:
        await harness.wait_settled(*refs)
        await until(lambda: notifier.waiting() == 0)

    board = next(each for each in group.messages if each.message_id == 1 or NEAR in each.text)
    assert NEAR in board.text
    assert board.keyboard == []
    assert await match.delivered() == [True]
    assert (await match.card()).message_id == board.message_id


async def test_unsent_board_is_sent_after_the_game_ends_without_buttons(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await group_match(harness, [ada])
    await match.refresh()
    await match.end()

    async with harness.running() as notifier:
        await until(lambda: _nothing_pending(harness, group.id))
        await until(lambda: notifier.waiting() == 0)

    ending, board = match.requests(SEND)
    assert language("en").say("ended-gave-up-together") in ending
    state = language("en").say("card-ended")
    assert state in board
    assert [message.keyboard for message in group.messages if state in message.text] == [[]]


@pytest.mark.slow
async def test_deleted_board_is_not_sent_again_after_the_game_ends(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    await harness.store.transact(
        lambda tx: card_delivery.mark_vanished(tx, match.card_id, group.messages[-1].message_id)
    )
    await match.end()

    async with harness.running() as notifier:
        await until(lambda: _nothing_pending(harness, group.id))
        await until(lambda: notifier.waiting() == 0)

    _, ending = match.requests(SEND)
    assert language("en").say("ended-gave-up-together") in ending


async def _nothing_pending(harness: Harness, chat_id: int) -> bool:
    return not await harness.waiting(chat_id)


async def test_pending_results_of_a_finished_game_are_delivered_if_its_board_was_never_sent(
    harness: Harness,
) -> None:
    ada = await harness.person()
    _, match = await group_match(harness, [ada])
    refs = await match.guess(NEAR, ada)
    await match.end()

    async with harness.running():
        await harness.wait_settled(*refs)

    assert await match.delivered() == [True]
    assert any(NEAR in text for text in match.requests(SEND))


async def test_repeated_refreshes_share_one_pending_notice(harness: Harness) -> None:
    ada = await harness.person()
    _, match = await group_match(harness, [ada])

    refs = [await match.refresh() for _ in range(5)]

    assert [ref is not None for ref in refs] == [True, False, False, False, False]
    assert len(await rows(harness.observer, schema.notices, card_id=match.card_id)) == 1


@pytest.mark.slow
async def test_a_batch_of_refreshes_wakes_each_chat_once(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    ada = await harness.person()
    card_by_chat = {}
    for _ in range(3):
        group, match = await shown_match(harness, [ada])
        card_by_chat[group.id] = match.card_id
    notifier, woken = harness.notifier(), []
    monkeypatch.setattr(notifier, "wake", woken.extend)

    await asyncio.gather(
        *(
            notifier._catch_up(chat, CatchUp(card, 0.0), emq.mint("JOB"))
            for chat, card in card_by_chat.items()
        )
    )

    await notifier._outbox.close()
    assert sorted(woken) == sorted(card_by_chat)
