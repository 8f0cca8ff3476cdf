"""A busy notifier deletes a chat's replaced cards later, with one call."""

from __future__ import annotations

from dataclasses import replace

import pytest

from codemojex.outbound import housekeeper
from codemojex.outbound.housekeeper import BUSY_DELETE_DELAY_S
from codemojex.outbound.notifier import Notifier
from tests.outbound.harness import OPTIONS, Harness
from tests.outbound.matches import Match, solo_match
from tests.support.waiting import until

pytestmark = pytest.mark.slow

ALWAYS_BUSY = replace(OPTIONS, busy_sends=1)


async def send_cards(match: Match, notifier: Notifier, count: int) -> None:
    """Send a game's card ``count`` times, and wait for the calls that are not deferred."""
    for _ in range(count):
        ref = await match.repost()
        assert ref is not None
        notifier.wake([match.chat_id])
        await match.harness.wait_settled(ref)
        await until(lambda: notifier.in_flight() == 0)


def has_buttons(match: Match) -> list[bool]:
    """Return whether each of the bot's messages in the chat has buttons."""
    messages = match.harness.tg.people[match.chat_id].messages
    return [bool(each.keyboard) for each in messages if each.sender_id == match.harness.bot.id]


def deletions(harness: Harness) -> list[str]:
    return [request.method for request in harness.tg.requests if request.method.startswith("deleteMessage")]


async def test_a_quiet_notifier_deletes_each_old_card_at_once(harness: Harness) -> None:
    match = await solo_match(harness, await harness.person())

    async with harness.running() as notifier:
        await send_cards(match, notifier, 3)

        assert has_buttons(match) == [True]
    assert deletions(harness) == ["deleteMessage"] * 2


async def test_a_busy_notifier_deletes_old_cards_together_after_a_fixed_delay(harness: Harness) -> None:
    match = await solo_match(harness, await harness.person())

    async with harness.running(ALWAYS_BUSY) as notifier:
        await send_cards(match, notifier, 2)
        harness.clock.advance(BUSY_DELETE_DELAY_S - 1)
        await send_cards(match, notifier, 2)
        assert deletions(harness) == []
        harness.clock.advance(1)  # the later cards did not extend the delay
        await until(lambda: has_buttons(match) == [True])

        await send_cards(match, notifier, 1)
        harness.clock.advance(BUSY_DELETE_DELAY_S)
        await until(lambda: has_buttons(match) == [True])

    assert deletions(harness) == ["deleteMessages"] * 2
    assert harness.tg.people[match.chat_id].messages[-1].message_id == (await match.card()).message_id


async def test_a_new_batch_does_not_cancel_the_retry_of_an_earlier_one(harness: Harness) -> None:
    match = await solo_match(harness, await harness.person())
    refusal = harness.tg.fail_next("deleteMessages", match.chat_id, 429, retry_after=5)

    async with harness.running(ALWAYS_BUSY) as notifier:
        await send_cards(match, notifier, 3)
        harness.clock.advance(BUSY_DELETE_DELAY_S)
        await until(lambda: refusal.hits == 1 and notifier.in_flight() == 0)
        await send_cards(match, notifier, 1)
        harness.clock.advance(BUSY_DELETE_DELAY_S)
        await until(lambda: has_buttons(match) == [True])

    assert deletions(harness) == ["deleteMessages"] * 3


async def test_shutdown_deletes_deferred_cards(harness: Harness) -> None:
    match = await solo_match(harness, await harness.person())

    async with harness.running(ALWAYS_BUSY) as notifier:
        await send_cards(match, notifier, 3)
        assert has_buttons(match) == [True] * 3

    assert has_buttons(match) == [True]


async def test_an_undeletable_card_loses_its_buttons_and_the_rest_are_deleted(harness: Harness) -> None:
    match = await solo_match(harness, await harness.person())
    for method in ("deleteMessages", "deleteMessage"):
        description = "Bad Request: message can't be deleted for everyone"
        harness.tg.fail_next(method, match.chat_id, 400, description=description)

    async with harness.running(ALWAYS_BUSY) as notifier:
        await send_cards(match, notifier, 4)
        harness.clock.advance(BUSY_DELETE_DELAY_S)
        await until(lambda: has_buttons(match) == [False, True])

    assert deletions(harness) == ["deleteMessages", *["deleteMessage"] * 3]


async def test_cards_beyond_the_limits_are_deleted_at_once(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(housekeeper, "_MAX_DEFERRED_CHATS", 1)
    monkeypatch.setattr(housekeeper, "_MAX_DELETE_BATCH_SIZE", 2)
    first = await solo_match(harness, await harness.person("Ada"))
    second = await solo_match(harness, await harness.person("Bob"))

    async with harness.running(ALWAYS_BUSY) as notifier:
        await send_cards(first, notifier, 5)
        await send_cards(second, notifier, 3)

        assert (len(has_buttons(first)), len(has_buttons(second))) == (3, 1)
