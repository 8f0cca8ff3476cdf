"""The card in a private chat is edited on each tap and guess, and sent again when it has scrolled out of sight."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest
from sqlalchemy import update

from codemojex.local.telegram import Message
from codemojex.local.telegram import Person as TelegramPerson
from codemojex.outbound.messages import Unsent
from codemojex.play.aids import drafts
from codemojex.play.outbox import buttons
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.people.players import Person
from codemojex.play.rooms import preferences
from codemojex.play.rooms.preferences import PERSONAL
from codemojex.store.engine import open_store
from codemojex.store.schema import games
from tests.outbound.desk import Desk, until
from tests.outbound.matches import SEND, Match, solo_match
from tests.play.makers import FAR as FAR_OFF
from tests.play.makers import NEAR, SECRET, WRONG

APPLE, BANANA = SECRET[0], SECRET[1]


async def shown(desk: Desk, *refs: NoticeRef | None) -> None:
    """Run a notifier until these notices are delivered or dropped."""
    async with desk.running():
        await desk.settled(*(ref for ref in refs if ref is not None))


def _said(desk: Desk, person: TelegramPerson) -> list[Message]:
    """Return the bot's messages to a person, in their current state."""
    return [message for message in person.messages if message.sender_id == desk.bot.id]


async def _nothing_waits(desk: Desk, chat_id: int) -> bool:
    return not await desk.waiting(chat_id)


async def tap(match: Match, key: Any, version: int = 0) -> drafts.DraftView:
    """Tap a button as the game's player."""
    table = match.table
    player = next(iter(table.people.values()))
    return await match.desk.store.transact(
        lambda tx: drafts.tap(tx, table.game, player, key, version, table.at(1))
    )


async def compose(match: Match, symbols: str, version: int) -> list[NoticeRef]:
    """Compose a guess with buttons, submit and score it, and return its notices."""
    chars = match.table.game.keyboard.chars
    draft = None
    for symbol in symbols:
        draft = await tap(match, chars.index(symbol), version)
    assert draft is not None
    ready = draft
    await match.desk.store.transact(lambda tx: drafts.bump(tx, ready))
    return await match.guess(symbols, match.desk.tg.people[match.chat_id], message_id=draft.message_id)


async def test_a_composer_is_the_games_first_message_with_its_buttons(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)

    await shown(desk, await match.refresh())

    [message] = [event.message for event in ada.inbox]
    assert message is not None
    assert match.table.game.commitment[:16] in message.text
    assert [len(row) for row in message.keyboard] == [6, 6, 3, 2]
    first = buttons.read_tap(message.keyboard[0][0]["callback_data"])
    assert first == buttons.Tap(match.table.game.id, 0, 0)


async def test_taps_and_pins_are_shown_by_editing_the_same_message(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())
    table = match.table
    player = table.people[ada.id]

    await tap(match, table.game.keyboard.chars.index(BANANA))
    await desk.store.transact(lambda tx: drafts.pin(tx, table.game, player, 1, APPLE, table.at(1)))
    await shown(desk, await match.refresh())

    [message] = [message for message in ada.messages if message.sender_id == desk.bot.id]
    assert f"{APPLE}{BANANA}" in message.text
    assert table.game.commitment[:16] in message.text


async def test_a_guess_is_told_by_an_edit_of_the_card_and_its_old_buttons_are_gone(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())

    refs = await compose(match, NEAR, 0)
    await shown(desk, *refs)

    [card] = _said(desk, ada)
    assert NEAR in card.text
    assert "560/600" in card.text
    assert buttons.read_tap(card.keyboard[0][0]["callback_data"]) == buttons.Tap(match.table.game.id, 0, 1)
    assert await match.told() == [True]
    assert (await desk.row(refs[0])).message_id == card.message_id


async def test_a_card_out_of_sight_is_sent_anew_and_the_old_one_is_deleted(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())
    [first] = _said(desk, ada)
    await shown(desk, await desk.tell(ada.id, "an aside"))

    # Guess with one message below the card, and again with two.
    await shown(desk, *await match.guess(NEAR, ada))
    near = [each.message_id for each in _said(desk, ada) if NEAR in each.text]
    await shown(desk, await desk.tell(ada.id, "one more"))
    await shown(desk, *await match.guess(FAR_OFF, ada))

    [card] = [each for each in _said(desk, ada) if NEAR in each.text]
    assert near == [first.message_id]
    assert card is ada.messages[-1]
    assert FAR_OFF in card.text
    assert (await match.card()).message_id == card.message_id


@pytest.mark.parametrize("trouble", ["message can't be deleted for everyone", "message to delete not found"])
async def test_a_card_that_cannot_be_deleted_loses_its_buttons_at_least(desk: Desk, trouble: str) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())
    desk.tg.fail_next("deleteMessage", ada.id, 400, description=f"Bad Request: {trouble}")

    await shown(desk, await match.repost())

    old, new = _said(desk, ada)
    assert new.keyboard
    assert (old.keyboard == []) == ("can't" in trouble)  # only an undeletable message has its buttons removed


async def test_what_takes_the_place_of_a_card_waits_until_that_is_gone(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())
    desk.tg.fail_next("deleteMessage", ada.id, 429, retry_after=5)
    ref = await match.repost()
    assert ref is not None

    async with desk.running() as notifier:
        await until(lambda: notifier.counts.flood_waits == 1)
        before = _said(desk, ada)
        desk.clock.advance(5.0)
        await desk.settled(ref)

    assert len(before) == 1
    [card] = _said(desk, ada)
    assert card.message_id != before[0].message_id
    assert (await desk.row(ref)).sends == 1


async def test_a_game_that_was_dealt_keeps_its_rules_and_seal_through_taps_and_to_its_end(desk: Desk) -> None:
    # /new sends the card with a repost.
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.repost())

    await tap(match, match.table.game.keyboard.chars.index(APPLE))
    await shown(desk, await match.refresh())
    tapped = ada.messages[-1].text
    await shown(desk, *await match.end())

    first, _ending = [message for message in ada.messages if message.sender_id == desk.bot.id]
    assert match.table.game.commitment[:16] in tapped
    assert APPLE in tapped
    assert match.table.game.commitment[:16] in first.text
    assert first.keyboard == []


async def test_a_card_that_is_asked_for_comes_again_with_all_there_is_to_it(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.repost())
    await shown(desk, *await compose(match, NEAR, 0))
    [first] = _said(desk, ada)

    # /board, /daily and /join all repost the card.
    await shown(desk, await match.repost())

    [again] = _said(desk, ada)
    assert again.message_id != first.message_id
    assert (again.text, again.keyboard) == (first.text, first.keyboard)


async def test_a_game_that_ends_with_a_composed_guess_keeps_its_seal_and_loses_its_buttons(
    desk: Desk,
) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())
    await compose(match, SECRET, 0)
    settled = await match.table.settle()
    assert settled is not None

    await shown(desk, *settled.notices)

    card, ending = _said(desk, ada)
    assert match.table.game.commitment[:16] in card.text
    assert SECRET in card.text
    assert card.keyboard == []
    assert [button["callback_data"][0] for row in ending.keyboard for button in row] == ["/"] * 5


async def test_a_composer_that_was_to_come_again_when_the_game_ended_does_not(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())
    await compose(match, NEAR, 0)
    refs = await match.end()

    await shown(desk, *refs)

    async with desk.running() as notifier:
        await until(lambda: notifier.waiting() == 0)
    card, _ending = _said(desk, ada)
    assert card.keyboard == []
    assert NEAR in card.text


async def test_a_game_that_is_over_before_anybody_saw_it_still_shows_its_seal(desk: Desk) -> None:
    # The player gives up before the first message is sent.
    ada = await desk.person()
    match = await solo_match(desk, ada)
    dealt = await match.repost()

    await shown(desk, dealt, *await match.end())

    [game] = [message for message in _said(desk, ada) if match.table.game.commitment[:16] in message.text]
    assert game.keyboard == []


async def test_a_seal_that_could_not_be_sent_at_first_is_sent_when_the_game_is_over(desk: Desk) -> None:
    # The first message is claimed, but the connection fails.
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await match.repost()
    taken = await desk.ledger().claim(ada.id)
    assert taken.message is not None
    await desk.ledger().settle(taken.message, Unsent(None, unreachable=True, reason="ConnectError"))

    await match.end()
    async with desk.running():
        await until(lambda: _nothing_waits(desk, ada.id))

    assert any(match.table.game.commitment[:16] in message.text for message in ada.messages)


async def test_a_player_who_has_used_every_guess_has_no_buttons(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())
    for number in range(match.table.game.guess_limit):
        await match.table.guess(WRONG[number], Person(id=ada.id, first_name=ada.name))

    await shown(desk, await match.refresh())

    [message] = [message for message in ada.messages if message.sender_id == desk.bot.id]
    assert message.keyboard == []


async def test_a_chat_is_told_in_the_language_it_has_when_it_is_told(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    refs = await match.guess(NEAR, ada)
    card = await match.refresh()
    await desk.store.transact(lambda tx: preferences.choose(tx, ada.id, PERSONAL["language"], "ru"))

    await shown(desk, *refs, card)

    texts = match.requests(SEND)
    assert any("Твоя попытка" in text for text in texts)
    assert not any("guess" in text for text in texts)


async def test_two_notifiers_never_send_a_composer_twice(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await match.refresh()
    other = open_store(desk.store.url.render_as_string(hide_password=False))

    taken = [await desk.ledger().claim(ada.id), await desk.ledger(other).claim(ada.id)]

    assert [each.message is not None for each in taken] == [True, False]
    await other.aclose()


async def test_a_repost_in_flight_is_followed_by_the_next_one(desk: Desk) -> None:
    ada = await desk.person()
    match = await solo_match(desk, ada)
    await shown(desk, await match.refresh())
    first = await match.repost()
    taken = await desk.ledger().claim(ada.id)
    assert first is not None
    assert taken.message is not None

    second = await match.repost()

    assert second is not None
    assert second.id > first.id
    assert {notice.id for notice in await desk.waiting(ada.id)} == {first.id, second.id}


async def test_a_composer_that_cannot_be_read_leaves_those_taken_with_it_alone(desk: Desk) -> None:
    ada, bo = await desk.person(), await desk.person("Bo")
    broken, whole = await solo_match(desk, ada), await solo_match(desk, bo)
    ref, other = await broken.refresh(), await whole.refresh()
    assert ref is not None
    assert other is not None
    later = update(games).where(games.c.id == broken.table.game.id).values(level="newer")
    await desk.store.transact(lambda tx: tx.execute(later))
    ledger = desk.ledger()

    # Claim both chats in one transaction.
    before = desk.store.transactions
    hers, his = await asyncio.gather(ledger.claim(ada.id), ledger.claim(bo.id))

    assert desk.store.transactions == before + 1
    assert hers.message is None
    assert await desk.is_skipped(ref)
    assert his.message is not None
    assert his.message.ids == (other.id,)
