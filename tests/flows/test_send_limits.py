"""Telegram's rate limits: a burst of guesses in a group stays within them and delays no other chat."""

from __future__ import annotations

import itertools

import pytest

from codemojex.local.telegram import EventKind
from tests.play.makers import WRONG

pytestmark = [pytest.mark.game(strict=True), pytest.mark.timeout(120)]

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560


async def test_a_burst_of_group_guesses_is_fully_shown_without_delaying_another_chat(game):
    """Rate limits apply per chat, so one chat's flood delays no other."""
    names = [f"P{n}" for n in range(20)]
    group = await game.group("Storm", *names)
    await group["P0"].says("/new")
    eve = await game.person("Eve")
    await eve.says("/new")
    orders = itertools.islice(itertools.permutations("🍋🍉🥝🍑🍈🍐"), 60)
    guesses = ["".join(order) for order in orders]

    # Each player guesses three times, and Eve guesses halfway through.
    async with game.hurry():
        for n, guess in enumerate(guesses):
            await group[names[n % 20]].guesses(guess)
            if n == 30:
                await eve.guesses(NEAR)
        await eve.sees("560/600")

    # Eve was answered before the group's last result was shown.
    answered = next(each for each in eve.chat.events if each.message and "560/600" in each.message.text)
    assert answered.at < group.events[-1].at
    assert [each.points is not None for each in await group.guessed()] == [True] * 60
    for n, guess in enumerate(guesses):
        assert group.saw(f"{guess} ▱▱▱▱▱ 0 – {names[n % 20]}"), f"{guess} was never shown"
    assert len(group.messages) <= 6  # the greeting, the board and a few replies
    assert [each.status for each in game.telegram.requests if each.status == 429] == []


@pytest.mark.realtime  # measures the gaps at Telegram, where a delayed request shortens the next one
async def test_group_gets_at_most_one_board_or_result_update_every_three_seconds(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")

    async with game.hurry():
        for wrong in WRONG[:6]:
            await group.ada.guesses(wrong)
            await group.bo.guesses(wrong)
            await game.taken()

    shown = (EventKind.MESSAGE, EventKind.EDITED)
    times = [
        each.at for each in group.events if each.kind in shown and ("🔐" in each.text or "▱" in each.text)
    ]
    gaps = [(later - earlier).total_seconds() for earlier, later in itertools.pairwise(times)]
    assert gaps
    assert min(gaps) >= 2.9


@pytest.mark.thorough
async def test_flood_wait_in_one_chat_does_not_delay_other_chats(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    await bo.says("/new")
    game.telegram.fail_next("sendMessage", ada.id, 429, retry_after=15)

    async with game.hurry():
        await ada.guesses(NEAR)
        await bo.guesses(NEAR)
        await bo.sees("560/600", within_s=60)
        assert not ada.saw("560/600")

    assert ada.saw("560/600")


async def test_a_message_whose_api_response_is_lost_is_repeated_at_most_once(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    game.telegram.lose_answer("sendMessage", ada.id)

    async with game.hurry():
        await ada.guesses(NEAR)

    assert 1 <= sum("560/600" in text for text in ada.chat.texts) <= 2
