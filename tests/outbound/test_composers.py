"""The card in a private chat is edited on each tap and guess, and sent again when it has scrolled out of sight."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Any

import pytest
from sqlalchemy import update

from codemojex.local.telegram import Message
from codemojex.local.telegram import Person as TelegramPerson
from codemojex.outbound.messages import Unsent
from codemojex.play.aids import drafts
from codemojex.play.aids.draft_edits import Draft
from codemojex.play.outbox import buttons, once
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.people import preferences
from codemojex.play.people.players import Person
from codemojex.play.people.preferences import PERSONAL_SETTINGS
from codemojex.store.engine import open_store
from codemojex.store.schema import games
from codemojex.texts.cards import MAX_FEED_LINES
from tests.outbound.harness import Harness
from tests.outbound.matches import EDIT, MANY, SEND, Match, solo_match
from tests.play.makers import FAR as FAR_OFF
from tests.play.makers import NEAR, SECRET, WRONG, edit_draft, tap_draft
from tests.support.waiting import until

APPLE, BANANA = SECRET[0], SECRET[1]
TITLE = "🔐 Hard level"


async def deliver_all(harness: Harness, *refs: NoticeRef | None) -> None:
    """Run a notifier until these notices are delivered or dropped."""
    async with harness.running():
        await harness.wait_settled(*(ref for ref in refs if ref is not None))


def _bot_messages(harness: Harness, person: TelegramPerson) -> list[Message]:
    """Return the bot's messages to a person, in their current state."""
    return [message for message in person.messages if message.sender_id == harness.bot.id]


async def _nothing_pending(harness: Harness, chat_id: int) -> bool:
    return not await harness.waiting(chat_id)


async def match_without_tips(harness: Harness, person: TelegramPerson) -> Match:
    """Open a solo game for a player who has turned off tips, so that their card shows the fingerprint."""
    match = await solo_match(harness, person)
    await harness.store.transact(
        lambda tx: once.record_if_new(tx, person.id, once.NO_TIPS_SUBJECT, match.table.at(0))
    )
    return match


async def tap(match: Match, key: Any, version: int = 0) -> Draft:
    """Tap a button as the game's player."""
    table = match.table
    player = next(iter(table.people.values()))
    return await match.harness.store.transact(
        lambda tx: tap_draft(tx, table.game, player, key, version, table.at(1))
    )


async def compose(match: Match, symbols: str, version: int) -> list[NoticeRef]:
    """Compose a guess with buttons, submit and score it, and return its notices."""
    chars = match.table.game.keyboard.chars
    draft = None
    for symbol in symbols:
        draft = await tap(match, chars.index(symbol), version)
    assert draft is not None
    game, player_id = draft.game, draft.player_id
    await match.harness.store.transact(
        lambda tx: edit_draft(tx, game, player_id, lambda each: each.start_next_version(symbols))
    )
    return await match.guess(symbols, match.harness.tg.people[match.chat_id], message_id=draft.message_id)


async def test_a_composer_is_the_games_first_message_with_its_buttons(harness: Harness) -> None:
    ada = await harness.person()
    match = await match_without_tips(harness, ada)

    await deliver_all(harness, await match.refresh())

    [message] = [event.message for event in ada.inbox]
    assert message is not None
    assert TITLE in message.text
    assert [len(row) for row in message.keyboard] == [6, 6, 3, 2]
    first = buttons.read_tap(message.keyboard[0][0]["callback_data"])
    assert first == buttons.Tap(match.table.game.id, 0, 0)


async def test_taps_and_pins_are_shown_by_editing_the_same_message(harness: Harness) -> None:
    ada = await harness.person()
    match = await match_without_tips(harness, ada)
    await deliver_all(harness, await match.refresh())
    table = match.table
    player = table.people[ada.id]

    await tap(match, table.game.keyboard.chars.index(BANANA))
    await harness.store.transact(lambda tx: drafts.pin(tx, table.game, player, 2, APPLE, table.at(1)))
    await deliver_all(harness, await match.refresh())

    [message] = [message for message in ada.messages if message.sender_id == harness.bot.id]
    assert f"{BANANA}{APPLE}" in message.text
    assert TITLE in message.text


async def test_result_edits_the_card_and_replaces_its_buttons(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())

    refs = await compose(match, NEAR, 0)
    await deliver_all(harness, *refs)

    [card] = _bot_messages(harness, ada)
    assert NEAR in card.text
    assert "560/600" in card.text
    assert buttons.read_tap(card.keyboard[0][0]["callback_data"]) == buttons.Tap(match.table.game.id, 0, 1)
    assert await match.delivered() == [True]
    assert (await harness.row(refs[0])).message_id == card.message_id


@pytest.mark.slow
async def test_card_that_scrolled_out_of_view_is_resent_and_the_old_one_is_deleted(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())
    [first] = _bot_messages(harness, ada)
    await deliver_all(harness, await harness.write_text(ada.id, "an aside"))

    # Submit a guess with the buttons with one message below the card, and again with two.
    await deliver_all(harness, *await match.submit(NEAR, ada))
    near = [each.message_id for each in _bot_messages(harness, ada) if NEAR in each.text]
    await deliver_all(harness, await harness.write_text(ada.id, "one more"))
    await deliver_all(harness, *await match.submit(FAR_OFF, ada))

    [card] = [each for each in _bot_messages(harness, ada) if NEAR in each.text]
    assert near == [first.message_id]
    assert card is ada.messages[-1]
    assert FAR_OFF in card.text
    assert (await match.card()).message_id == card.message_id


@pytest.mark.slow
@pytest.mark.parametrize("trouble", ["message can't be deleted for everyone", "message to delete not found"])
async def test_card_that_cannot_be_deleted_has_its_buttons_removed(harness: Harness, trouble: str) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())
    harness.tg.fail_next("deleteMessage", ada.id, 400, description=f"Bad Request: {trouble}")

    await deliver_all(harness, await match.repost())

    old, new = _bot_messages(harness, ada)
    assert new.keyboard
    assert (old.keyboard == []) == ("can't" in trouble)  # only an undeletable message has its buttons removed


@pytest.mark.slow
async def test_a_flood_wait_on_deleting_the_old_card_does_not_delay_the_new_one(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())
    refusal = harness.tg.fail_next("deleteMessage", ada.id, 429, retry_after=5)
    ref = await match.repost()
    assert ref is not None

    async with harness.running() as notifier:
        await harness.wait_settled(ref)
        await until(lambda: refusal.hits == 1 and notifier.in_flight() == 0)
        _, new = _bot_messages(harness, ada)
        harness.clock.advance(5.0)
        await until(lambda: _bot_messages(harness, ada) == [new])

    assert (await harness.row(ref)).sends == 1


@pytest.mark.slow
async def test_the_old_card_stays_if_the_new_one_is_rejected(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())
    [old] = _bot_messages(harness, ada)
    harness.tg.fail_next("sendMessage", ada.id, 400, description="Bad Request: something new")

    await deliver_all(harness, await match.repost())

    assert _bot_messages(harness, ada) == [old]
    assert (await match.card()).message_id == old.message_id


@pytest.mark.slow
async def test_card_keeps_its_title_through_taps_and_the_end_of_the_game(harness: Harness) -> None:
    # /new sends the card with a repost.
    ada = await harness.person()
    match = await match_without_tips(harness, ada)
    await deliver_all(harness, await match.repost())

    await tap(match, match.table.game.keyboard.chars.index(APPLE))
    await deliver_all(harness, await match.refresh())
    tapped = ada.messages[-1].text
    await deliver_all(harness, *await match.end())

    first, _ending = [message for message in ada.messages if message.sender_id == harness.bot.id]
    assert TITLE in tapped
    assert APPLE in tapped
    assert TITLE in first.text
    assert first.keyboard == []


@pytest.mark.slow
async def test_reposted_card_has_the_same_text_and_buttons(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.repost())
    await deliver_all(harness, *await compose(match, NEAR, 0))
    [first] = _bot_messages(harness, ada)

    # /board, /daily and /join all repost the card.
    await deliver_all(harness, await match.repost())

    [again] = _bot_messages(harness, ada)
    assert again.message_id != first.message_id
    assert (again.text, again.keyboard) == (first.text, first.keyboard)


@pytest.mark.slow
async def test_card_keeps_its_title_and_loses_its_buttons_after_a_composed_winning_guess(
    harness: Harness,
) -> None:
    ada = await harness.person()
    match = await match_without_tips(harness, ada)
    await deliver_all(harness, await match.refresh())
    await compose(match, SECRET, 0)
    settled = await match.table.settle()
    assert settled is not None

    await deliver_all(harness, *settled.notices)

    card, ending = _bot_messages(harness, ada)
    assert TITLE in card.text
    assert SECRET in card.text
    assert card.keyboard == []
    assert [button["callback_data"][0] for row in ending.keyboard for button in row] == ["/"] * 3


@pytest.mark.slow
async def test_card_with_a_pending_result_is_not_reposted_when_the_game_ends(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())
    await compose(match, NEAR, 0)
    refs = await match.end()

    await deliver_all(harness, *refs)

    async with harness.running() as notifier:
        await until(lambda: notifier.waiting() == 0)
    card, _ending = _bot_messages(harness, ada)
    assert card.keyboard == []
    assert NEAR in card.text


@pytest.mark.slow
async def test_card_of_a_game_that_ended_before_it_was_sent_is_still_sent(
    harness: Harness,
) -> None:
    # The player gives up before the first message is sent.
    ada = await harness.person()
    match = await match_without_tips(harness, ada)
    first = await match.repost()

    await deliver_all(harness, first, *await match.end())

    [game] = [message for message in _bot_messages(harness, ada) if TITLE in message.text]
    assert game.keyboard == []


@pytest.mark.slow
async def test_card_is_sent_after_the_game_ends_if_the_first_send_failed(harness: Harness) -> None:
    # The first message is claimed, but the connection fails.
    ada = await harness.person()
    match = await match_without_tips(harness, ada)
    await match.repost()
    claimed = await harness.outbox().claim(ada.id)
    assert claimed.message is not None
    await harness.outbox().settle(claimed.message, Unsent(None, unreachable=True, reason="ConnectError"))

    await match.end()
    async with harness.running():
        await until(lambda: _nothing_pending(harness, ada.id))

    assert any(TITLE in message.text for message in ada.messages)


@pytest.mark.slow
async def test_a_player_who_has_used_every_guess_has_no_buttons(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())
    for number in range(match.table.game.guess_limit):
        await match.table.guess(WRONG[number], Person(id=ada.id, first_name=ada.name))

    await deliver_all(harness, await match.refresh())

    [message] = [message for message in ada.messages if message.sender_id == harness.bot.id]
    assert message.keyboard == []


@pytest.mark.slow
async def test_notices_are_rendered_in_the_language_chosen_at_send_time(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    refs = await match.guess(NEAR, ada)
    card = await match.refresh()
    await harness.store.transact(
        lambda tx: preferences.choose(tx, ada.id, PERSONAL_SETTINGS["language"], "ru")
    )

    await deliver_all(harness, *refs, card)

    texts = match.requests(SEND)
    assert any("Твоя попытка" in text for text in texts)
    assert not any("guess" in text for text in texts)


async def test_two_notifiers_never_send_a_composer_twice(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await match.refresh()
    other = open_store(harness.store.url.render_as_string(hide_password=False))

    claimed = [await harness.outbox().claim(ada.id), await harness.outbox(other).claim(ada.id)]

    assert [each.message is not None for each in claimed] == [True, False]
    await other.aclose()


async def test_repost_during_another_repost_writes_a_second_notice(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())
    first = await match.repost()
    claimed = await harness.outbox().claim(ada.id)
    assert first is not None
    assert claimed.message is not None

    second = await match.repost()

    assert second is not None
    assert second.id > first.id
    assert {notice.id for notice in await harness.waiting(ada.id)} == {first.id, second.id}


@pytest.mark.slow
async def test_unreadable_card_does_not_affect_other_chats_in_its_batch(harness: Harness) -> None:
    ada, bo = await harness.person(), await harness.person("Bo")
    broken, healthy = await solo_match(harness, ada), await solo_match(harness, bo)
    ref, other = await broken.refresh(), await healthy.refresh()
    assert ref is not None
    assert other is not None
    later = update(games).where(games.c.id == broken.table.game.id).values(level="newer")
    await harness.store.transact(lambda tx: tx.execute(later))
    outbox = harness.outbox()

    # Claim both chats in one transaction.
    before = harness.store.transactions
    hers, his = await asyncio.gather(outbox.claim(ada.id), outbox.claim(bo.id))

    assert harness.store.transactions == before + 1
    assert hers.message is None
    assert await harness.is_skipped(ref)
    assert his.message is not None
    assert his.message.ids == (other.id,)


@pytest.mark.slow
async def test_card_that_is_already_below_a_typed_guess_is_not_sent_again(harness: Harness) -> None:
    """The card shows every scored guess, so sending it once for each result would repeat the message."""
    ada = await harness.person()
    match = await solo_match(harness, ada)
    await deliver_all(harness, await match.refresh())
    [first_card] = _bot_messages(harness, ada)
    first_guess, second_guess = await ada.send(NEAR), await ada.send(FAR_OFF)
    await deliver_all(harness, *await match.guess(NEAR, ada, message_id=first_guess.message_id))
    [second_card] = _bot_messages(harness, ada)

    await deliver_all(harness, *await match.guess(FAR_OFF, ada, message_id=second_guess.message_id))

    [card] = _bot_messages(harness, ada)
    assert first_card.message_id < second_card.message_id == card.message_id
    assert FAR_OFF in card.text


def _results_never_shown(match: Match, guesses: Sequence[str]) -> list[str]:
    shown = "\n".join([*match.requests(SEND), *match.requests(EDIT)])
    return [symbols for symbols in guesses if symbols not in shown]


@pytest.mark.parametrize("is_over", [False, True])
@pytest.mark.parametrize("backlog", [MAX_FEED_LINES, MAX_FEED_LINES + 1, len(WRONG)])
async def test_results_that_no_longer_fit_on_the_card_get_a_message(
    harness: Harness, backlog: int, is_over: bool
) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada, limits=MANY)
    await deliver_all(harness, await match.refresh())
    guesses = WRONG[:backlog]
    refs = [ref for symbols in guesses for ref in await match.submit(symbols, ada)]

    await deliver_all(harness, *refs, *(await match.end() if is_over else ()))

    assert _results_never_shown(match, guesses) == []
    assert await match.delivered() == [True] * backlog
    # Each result is still in the chat, once: the newest on the card, and the others in a message.
    lines = [line for message in _bot_messages(harness, ada) for line in message.text.splitlines()]
    assert sorted(line[:6] for line in lines if line[:6] in guesses) == sorted(guesses)
    [card] = [message for message in _bot_messages(harness, ada) if guesses[-1] in message.text]
    assert guesses[-MAX_FEED_LINES] in card.text


async def test_a_guess_that_is_scored_after_a_cardful_of_later_ones_is_shown(harness: Harness) -> None:
    ada = await harness.person()
    match = await solo_match(harness, ada, limits=MANY)
    delayed, *later, newest = WRONG[: MAX_FEED_LINES + 2]
    receipt = await match.table.guess(delayed, match.table.people[ada.id])
    await deliver_all(harness, *[ref for symbols in later for ref in await match.guess(symbols, ada)])

    await deliver_all(harness, *(await match.table.score(receipt)).notices, *await match.guess(newest, ada))

    assert _results_never_shown(match, [delayed, *later, newest]) == []
