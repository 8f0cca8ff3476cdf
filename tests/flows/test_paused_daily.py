"""A player who has no game in progress is led back to the daily that they paused."""

from __future__ import annotations

import pytest

from tests.flows.dailies import TUESDAY_NOON, lose_daily, start_daily, wrong_guess
from tests.flows.steps import crack, create_room
from tests.support.wording import has_message, message_text

pytestmark = pytest.mark.game(at=TUESDAY_NOON, secret=None, dice=1, usual="")

GUESS = "🍎🍌🍇🍓"
NEEDS_A_GAME = [GUESS, f"/guess {GUESS}", "abcd", "/board", "/hint", "/pin 1 🍎"]


async def win_solo(player) -> None:
    await player.says("/new")
    await player.guesses(player.chat.secret)


@pytest.mark.parametrize("has_guessed", [False, True])
async def test_the_paused_daily_is_offered_once_the_solo_game_is_over(game, has_guessed):
    ada = await start_daily(game, "Ada")
    daily = ada.chat.played
    await ada.guesses(*[wrong_guess(daily)] * has_guessed)
    await win_solo(ada)

    for text in NEEDS_A_GAME:
        await ada.says(text)
        assert has_message(ada.last, "refused-daily-paused"), text

    await ada.presses("/daily", on=ada.chat.messages[-1])
    await ada.guesses(daily.secret)
    assert (ada.chat.played.id, ada.chat.winner) == (daily.id, "Ada")


@pytest.mark.game(miniapp=True)
async def test_a_daily_that_was_begun_in_the_mini_app_is_offered_too(game):
    ada = await game.person("Ada")
    app = await ada.open_app()
    await app.daily()
    await app.guess(wrong_guess(app.played))
    await win_solo(ada)

    await ada.guesses(GUESS)

    assert has_message(ada.last, "refused-daily-paused")


@pytest.mark.thorough
async def test_it_is_not_offered_if_unopened_finished_or_over_or_in_a_group(game):
    group = await game.group("Fruit", "Bo")
    ada, bo, cy = await start_daily(game, "Ada"), await start_daily(game, "Bo"), await game.person("Cy")
    await ada.guesses(ada.chat.secret)
    for player in (ada, bo, cy):
        await win_solo(player)

    await ada.says(*NEEDS_A_GAME)
    await cy.says(*NEEDS_A_GAME)
    await group.bo.says(f"/guess {GUESS}", "/board")
    await game.pass_time(days=1)
    await start_daily(game, "Dee")
    await bo.says(*NEEDS_A_GAME)

    texts = [text for chat in (ada.chat, bo.chat, cy.chat, group) for text in chat.texts]
    assert not any(has_message(text, "refused-daily-paused") for text in texts)


@pytest.mark.parametrize("finish", [crack, lose_daily])
async def test_leave_pauses_the_daily_only_while_it_is_unfinished(game, finish):
    await create_room(game, "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await bo.says("/daily", "/leave")
    assert has_message(bo.last, "daily-left")
    await bo.says("/daily")
    await finish(bo)
    assert not has_message(ada.last, "member-left")

    await bo.says("/leave")

    assert not has_message(bo.last, "daily-left")
    assert has_message(ada.last, "member-left")


async def test_the_button_that_leaves_a_room_does_so_during_the_daily(game):
    await create_room(game, "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await bo.says("/daily")
    daily = bo.chat.played

    await bo.presses(message_text("room-leave"))
    await bo.guesses(daily.secret)

    assert has_message(ada.last, "member-left")
    assert (bo.chat.played.id, bo.chat.winner) == (daily.id, "Bo")
