"""The greeting's button leaves a fresh post where it is, so that nobody's tap on Play misses."""

from __future__ import annotations

import pytest

from tests.flows.contests import JOIN, MONDAY, TODAY, play, sent
from tests.support.wording import has_message, message_text

pytestmark = pytest.mark.game(at=MONDAY, secret=None, usual="")


@pytest.fixture
async def group(game):
    group = await game.group("Fruit", "Ada", "Bo", "Cy")
    await group.ada.presses(TODAY)
    return group


def posts_sent(game, group):
    return len(sent(game, group)) - 1  # the first message is the greeting


async def test_three_people_who_press_the_first_button_get_one_post(game, group):
    for player in (group.bo, group.cy):
        await game.pass_time(minutes=2)
        assert await player.presses(TODAY) == message_text("contest-posted")

    assert posts_sent(game, group) == 1


async def test_an_old_post_moves_once_although_it_was_just_edited(game, group):
    await game.pass_time(minutes=6)
    await group.ada.presses(JOIN)

    for player in (group.bo, group.cy):
        await player.presses(TODAY)

    assert posts_sent(game, group) == 2


async def test_the_command_still_moves_a_fresh_post(game, group):
    await group.bo.says("/daily")

    assert posts_sent(game, group) == 2


async def test_the_button_brings_back_a_fresh_post_that_was_deleted(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.bo.presses(TODAY)
    await group.ada.deletes(group.messages[-1])

    await group.bo.presses(TODAY)

    assert posts_sent(game, group) == 2
    assert has_message(group.last, "post-how")


async def test_a_post_that_came_back_is_fresh_again(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.bo.presses(TODAY)
    await group.ada.deletes(group.messages[-1])

    for _ in range(2):
        await game.pass_time(minutes=4)
        await group.bo.presses(TODAY)

    assert posts_sent(game, group) == 2


async def test_an_earlier_press_does_not_bring_back_a_post_that_is_deleted_later(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    for button in (TODAY, JOIN, TODAY):
        await group.bo.presses(button)
    await group.ada.deletes(group.messages[-1])

    await play(group.bo)

    assert posts_sent(game, group) == 1


async def test_a_press_does_not_cancel_a_move_that_is_still_pending(game, group):
    async with game.hurry():
        await group.bo.says("/daily")
        await group.cy.presses(TODAY)

    assert posts_sent(game, group) == 2
