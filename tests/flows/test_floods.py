"""Rate limits: every costly request has one, a flood gets one warning, and other players are unaffected."""

from __future__ import annotations

from datetime import timedelta

import pytest

from tests.flows.test_links import friends

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FLOOD = "Wait a moment"

# The bucket barely refills during a test, so everything after the initial burst is refused.
pytestmark = pytest.mark.game(acts_per_second=0.01)


def told(seat) -> int:
    """Return the number of flood warnings that the player has received."""
    return sum(FLOOD in text for text in seat.chat.texts)


@pytest.mark.parametrize(
    "text",
    [
        *("/new", "/board", "/top global all", "/stats", "/verify", "/settings", "/invite", "/pin 3 🍌"),
        *("/rules", "/help", "/privacy", "/leave", "/nonsense", "hello there"),
    ],
)
async def test_commands_and_chatter_are_slowed_down_and_told_once(game, text):
    """Commands, buttons, room codes, exports and invalid input are rate limited too."""
    ada = await game.person("Ada")

    await ada.says(*[text] * 14)

    assert told(ada) == 1
    assert len(ada.chat.messages) <= 11


async def test_who_has_been_quiet_may_go_on(game):
    ada = await game.person("Ada")
    await ada.says(*["/ping"] * 14)

    await game.pass_time(minutes=2)
    await ada.says("/ping")

    assert FLOOD not in ada.last


@pytest.mark.game(acts_per_second=1)
async def test_what_waited_at_telegram_is_no_flood(game):
    ada = await game.person("Ada")
    then = game.clock() - timedelta(minutes=1)

    # A minute's backlog of commands arrives at once.
    for n in range(20):
        await ada.says("/ping", at=then + timedelta(seconds=3 * n))

    assert told(ada) == 0
    assert len(ada.chat.messages) == 20


async def test_codes_of_rooms_cannot_be_tried_one_after_the_other(game):
    code = await friends(game)
    mallory = await game.person("Mallory")

    await mallory.says(*(f"/join ZZZZZ{letter}" for letter in "23456"))
    await mallory.starts("r_ZZZZZ7")
    await mallory.says(f"/join {code}")
    await mallory.starts(f"r_{code}")

    assert sum("can't find room" in text for text in mallory.chat.texts) == 5
    assert told(mallory) == 1
    assert not (await game.person("Ada")).saw("joined your room")

    await game.pass_time(hours=6)
    await mallory.says(f"/join {code}")

    assert f"room {code}" in mallory.last


async def test_exports_have_a_pace_of_their_own(game):
    ada = await game.person("Ada")
    await ada.starts()

    await ada.says(*["/privacy export"] * 5)

    assert sum(message.raw.get("document") is not None for message in ada.chat.messages) == 3
    assert told(ada) == 1


@pytest.mark.parametrize("text", ["🍎🍎🍎", "/guess 🍎🍌", "🐶🐱🐭🐹🐰🦊"])
async def test_what_is_no_guess_is_explained_some_times_only(game, text):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says(*[text] * 14)

    assert told(ada) == 1
    assert len(ada.chat.messages) <= 12
    # Valid guesses have a separate limit.
    await ada.guesses(NEAR)
    assert "560/600" in "\n".join(ada.chat.texts)


async def test_taps_are_slowed_down_told_once_and_each_is_answered(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    card = ada.chat.messages[-1]

    toasts = [await ada.presses("🍎" if n % 2 else "⌫", on=card) for n in range(36)]

    assert sum(FLOOD in toast for toast in toasts) == 1
    assert all(toast == "" for toast in toasts[31:])
    assert sorted(game.answers()) == sorted(game.presses())


async def test_a_flood_delays_nobody_else(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.bo.says("/new")

    async with game.hurry():
        await group.ada.says(*["/board"] * 30, *["/top"] * 30)
        await group.bo.guesses(group.secret)

    assert group.winner == "Bo"
    assert sum(FLOOD in text for text in group.texts) == 1


async def test_people_who_write_as_their_group_do_not_share_a_pace_with_those_of_another(game):
    first = await game.group("Fruit", admins=["Ada"], supergroup=True)
    second = await game.group("Sport", admins=["Bo"], supergroup=True)
    await first.ada.says(*["/ping"] * 14, send_as=first.group)

    await second.bo.says("/ping", send_as=second.group)

    assert sum(FLOOD in text for text in first.texts) == 1
    assert second.texts
    assert FLOOD not in second.last


async def test_commands_for_another_bot_cost_nothing_here(game):
    group = await game.group("Fruit", "Ada")

    await group.ada.says(*["/play@other_bot"] * 14, *["what a day"] * 14)
    await group.ada.says("/ping")

    assert not any(FLOOD in text for text in group.texts)
