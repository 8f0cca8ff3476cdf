"""The coach: tips during a game and reviews after it, based only on the player's own results."""

from __future__ import annotations

import pytest

from codemojex.store import schema
from codemojex.testing.waiting import until_none
from tests.support.statements import rows
from tests.support.wording import has_message, level_name, message_text, option_name

NEAR = "🍌🍎🍇🍓🍒🍍"
FAR = "🍋🍉🍎🍌🍇🍓"


@pytest.mark.thorough
async def test_coach_gives_tips_during_a_game_and_a_review_after_it(game):
    """In a game the coach gives the number of possible codes and one deduction. Later it reviews each guess."""
    ada = await game.person("Ada")
    await ada.says("/coach")
    assert message_text("refused-nothing-to-review") in ada.last
    await ada.says("/new hard pegs")
    await ada.guesses(FAR)

    # A tip forfeits a rating gain, so she must confirm. The tip replaces the question.
    await ada.says("/coach")
    asked = len(ada.chat.messages)
    await ada.presses(message_text("coach-no"))
    declined = ada.last
    await ada.says("/coach")
    await ada.presses(message_text("coach-yes"))

    assert message_text("coach-declined") in declined
    assert has_message(ada.last, "coach-left")
    assert len(ada.chat.messages) == asked + 1

    # Having agreed once, she is not asked again.
    await ada.says("/hint")
    await ada.guesses(NEAR)
    await ada.says("/coach")
    again = ada.last
    await ada.guesses(ada.chat.secret)
    await ada.says("/coach")

    assert has_message(again, "coach-left")
    assert message_text("coach-after-each") in ada.last
    assert all(guess in ada.last for guess in (FAR, NEAR, ada.chat.secret))
    before_hint, _, after_hint = ada.last.partition(f"2. {NEAR}")
    assert has_message(after_hint, "coach-hint")
    assert not has_message(before_hint, "coach-hint")
    finished_id = ada.chat.played.id
    await ada.says("/new")
    for ask in (ada.says(f"/coach {finished_id}"), ada.forges("/coach")):  # the second is the ending's button
        message_count = len(ada.chat.messages)
        await ask
        assert message_text("coach-after-each") in ada.last
        assert len(ada.chat.messages) == message_count + 1
    await ada.says(f"/coach {ada.chat.played.id}", "/coach please")
    assert message_text("refused-nothing-to-review") in ada.chat.texts[-2]


async def rating_change(game):
    [finish] = await rows(game.app.store, schema.finishes)
    return finish.moved


@pytest.mark.parametrize(
    ("guesses", "answer", "can_gain"),
    [
        ([], "coach-waits", True),
        (["🍎🍌🍍🍋🍉"], "coach-nothing", True),
        (["🍌🍎🍇🍓🍒"], "coach-in", False),
    ],
)
@pytest.mark.game(secret="🍎🍌🍇🍓🍒")
async def test_only_a_tip_forfeits_the_rating_gain(game, guesses, answer, can_gain):
    ada = await game.person("Ada")
    await ada.says("/new easy classic")
    await ada.guesses(*guesses)

    await ada.says("/coach")
    await ada.presses(message_text("coach-yes"))
    assert has_message(ada.last, answer)
    await ada.says("/coach")
    assert has_message(ada.last, "coach-ask") == can_gain
    await ada.guesses(ada.chat.secret)

    assert (await rating_change(game) > 0) == can_gain


async def test_coach_and_new_game_return_to_the_open_solo_game_after_the_daily(game):
    ada = await game.person("Ada")
    await ada.says("/new hard pegs")
    await ada.guesses(FAR)
    await ada.says("/daily")
    await ada.guesses(ada.chat.secret)

    await ada.says("/coach")
    asked = ada.last
    await ada.presses(message_text("button-play-on"))

    assert message_text("coach-ask", level=option_name("hard")) in asked
    title = message_text("card-title", level=level_name("hard"))
    assert ada.last.startswith(f"{title} · {message_text('result-left', n=11)}")
    assert FAR in ada.last

    # A review has a button that starts a game too.
    await ada.guesses(ada.chat.games[0].secret)
    await ada.says("/coach")
    await ada.presses(message_text("step-again"))

    assert message_text("coach-after-each") in ada.chat.texts[-2]
    assert ada.chat.games[-1].open


async def test_coach_refuses_unfinished_daily_and_group_games_unless_enabled_for_the_group(game):
    group = await game.group("Fruit", "Ada", "Bo", admins=["Olga"])
    ada, bo = group.ada.alone, group.bo
    await group.ada.says("/new normal pegs")
    await group.ada.guesses(FAR)
    await bo.guesses(NEAR)
    await ada.says("/daily")

    await group.ada.says("/coach")
    await ada.says("/coach")

    assert message_text("refused-not-coached-group") in group.last
    assert message_text("refused-not-coached-daily") in ada.last

    # An admin allows coaching in the group, whose games are unrated.
    await group.olga.says("/settings coach on")
    await group.ada.says("/coach")
    assert message_text("coach-private") in group.last
    assert has_message(ada.last, "coach-left")

    # She finishes both games. Reviews go to private chats, and Bo has never started the bot.
    daily = ada.chat.played
    await ada.guesses(daily.secret)
    await ada.says("/coach")
    puzzle = ada.last
    await bo.guesses(group.secret)
    await group.ada.says("/coach")
    private = group.last
    await bo.says("/coach")

    assert message_text("coach-after-each") in puzzle
    assert daily.secret in puzzle
    assert message_text("coach-private") in private
    assert FAR in ada.last
    assert NEAR not in ada.last
    assert message_text("coach-start-first") in group.last


async def test_coach_refuses_a_blind_game(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.alone.starts()
    await group.ada.says("/new normal blind")
    await group.ada.guesses(NEAR, group.secret)

    await group.ada.says("/coach")

    assert (
        message_text(
            "refused-mode-not-coached",
            modes=message_text("refused-words", others=option_name("pegs"), last=option_name("classic")),
        )
        in group.last
    )


async def test_a_coach_request_lost_by_the_queue_is_answered_once_when_repeated(game):
    ada = await game.person("Ada")
    await ada.says("/new normal pegs")
    await ada.guesses(FAR, ada.chat.secret)
    queue = game.app.queue.queue(game.app.settings.coach_queue)

    async def request_is_missing() -> str | None:
        return None if (await queue.admin.counts()).waiting else "the coach request is not in the queue"

    await queue.admin.pause()
    async with game.hurry():
        await ada.says("/coach")
        await until_none(request_is_missing)

        # The queue loses the request, and Ada asks again.
        await queue.admin.drain(lanes=True)
        await ada.says("/coach")
        await until_none(request_is_missing)
        await queue.admin.resume()

    assert [(message_text("coach-after-each") in text) for text in ada.chat.texts].count(True) == 1
