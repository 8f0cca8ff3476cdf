"""Rate limits: every costly request has one, a flood gets one warning, and other players are unaffected."""

from __future__ import annotations

from datetime import timedelta

import pytest

from tests.flows.steps import create_room
from tests.support.wording import has_message, message_text, saw_message

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FLOOD = message_text("refused-too-much")

# The bucket barely refills during a test, so everything after the initial burst is refused.
pytestmark = pytest.mark.game(acts_per_second=0.01)


def warning_count(player) -> int:
    """Return the number of flood warnings that the player has received."""
    return sum(FLOOD in text for text in player.chat.texts)


@pytest.mark.parametrize(
    "text",
    [
        *("/new", "/board", "/top global all", "/stats", "/verify", "/settings", "/invite", "/pin 3 🍌"),
        *("/rules", "/help", "/privacy", "/leave", "/nonsense", "hello there"),
    ],
)
async def test_commands_and_chatter_are_rate_limited_with_one_warning(game, text):
    """Commands, buttons, room codes, exports and invalid input are rate limited too."""
    ada = await game.person("Ada")

    await ada.says(*[text] * 14)

    assert warning_count(ada) == 1
    assert len(ada.chat.messages) <= 11


async def test_the_rate_limit_recovers_after_a_pause(game):
    ada = await game.person("Ada")
    await ada.says(*["/ping"] * 14)

    await game.pass_time(minutes=2)
    await ada.says("/ping")

    assert FLOOD not in ada.last


@pytest.mark.game(acts_per_second=1)
async def test_a_backlog_of_updates_is_not_a_flood(game):
    ada = await game.person("Ada")
    then = game.clock() - timedelta(minutes=1)

    # A minute's backlog of commands arrives at once.
    for n in range(20):
        await ada.says("/ping", at=then + timedelta(seconds=3 * n))

    assert warning_count(ada) == 0
    assert len(ada.chat.messages) == 20


async def test_guessing_room_codes_is_rate_limited(game):
    code = await create_room(game)
    mallory = await game.person("Mallory")

    await mallory.says(*(f"/join ZZZZZ{letter}" for letter in "23456"))
    await mallory.starts("r_ZZZZZ7")
    await mallory.says(f"/join {code}")
    await mallory.starts(f"r_{code}")

    assert sum(has_message(text, "refused-no-such-room") for text in mallory.chat.texts) == 5
    assert warning_count(mallory) == 1
    assert not saw_message(await game.person("Ada"), "member-joined")

    await game.pass_time(hours=6)
    await mallory.says(f"/join {code}")

    assert message_text("joined", code=code) in mallory.last


async def test_exports_have_their_own_rate_limit(game):
    ada = await game.person("Ada")
    await ada.starts()

    await ada.says(*["/privacy export"] * 5)

    assert sum(message.raw.get("document") is not None for message in ada.chat.messages) == 3
    assert warning_count(ada) == 1


@pytest.mark.parametrize("text", ["🍎🍎🍎", "/guess 🍎🍌", "🐶🐱🐭🐹🐰🦊"])
async def test_replies_to_invalid_guesses_are_rate_limited(game, text):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says(*[text] * 14)

    assert warning_count(ada) == 1
    assert len(ada.chat.messages) <= 12
    # Valid guesses have a separate limit.
    await ada.guesses(NEAR)
    assert "560/600" in "\n".join(ada.chat.texts)


async def test_taps_are_rate_limited_with_one_warning_but_all_are_answered(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    card = ada.chat.messages[-1]

    toasts = [await ada.presses("🍎" if n % 2 else "⌫", on=card) for n in range(36)]

    assert sum(FLOOD in toast for toast in toasts) == 1
    assert all(toast == "" for toast in toasts[31:])
    assert sorted(game.answers()) == sorted(game.presses())


async def test_flood_from_one_player_does_not_delay_others(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.bo.says("/new")

    async with game.hurry():
        await group.ada.says(*["/board"] * 30, *["/top"] * 30)
        await group.bo.guesses(group.secret)

    assert group.winner == "Bo"
    assert sum(FLOOD in text for text in group.texts) == 1


async def test_anonymous_admins_of_different_groups_have_separate_rate_limits(game):
    first = await game.group("Fruit", admins=["Ada"], supergroup=True)
    second = await game.group("Sport", admins=["Bo"], supergroup=True)
    await first.ada.says(*["/ping"] * 14, send_as=first.group)

    await second.bo.says("/ping", send_as=second.group)

    assert sum(FLOOD in text for text in first.texts) == 1
    assert second.texts
    assert FLOOD not in second.last


async def test_commands_for_another_bot_do_not_count_against_the_rate_limit(game):
    group = await game.group("Fruit", "Ada")

    await group.ada.says(*["/play@other_bot"] * 14, *["what a day"] * 14)
    await group.ada.says("/ping")

    assert not any(FLOOD in text for text in group.texts)
