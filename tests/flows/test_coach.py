"""The coach: tips during a game and reviews after it, based only on the player's own results."""

from __future__ import annotations

from codemojex.testing.waiting import until_none

NEAR = "🍌🍎🍇🍓🍒🍍"
FAR = "🍋🍉🍎🍌🍇🍓"


async def test_coach_gives_tips_during_a_game_and_a_review_after_it(game):
    """In a game the coach gives the number of possible codes and one deduction. Later it rates each guess."""
    ada = await game.person("Ada")
    await ada.says("/coach")
    assert "no finished game" in ada.last
    await ada.says("/new hard pegs")
    await ada.guesses(FAR)

    # A tip forfeits a rating gain, so she must confirm. The tip replaces the question.
    await ada.says("/coach")
    asked = len(ada.chat.messages)
    await ada.presses("No, thanks")
    declined = ada.last
    await ada.says("/coach")
    await ada.presses("Get a tip")

    assert "got this" in declined
    assert "your results." in ada.last
    assert len(ada.chat.messages) == asked + 1

    # Having agreed once, she is not asked again.
    await ada.guesses(NEAR)
    await ada.says("/coach")
    again = ada.last
    await ada.guesses(ada.chat.secret)
    await ada.says("/coach")

    assert "your results." in again
    assert "Possible codes before" in ada.last
    assert all(guess in ada.last for guess in (FAR, NEAR, ada.chat.secret))
    finished_id = ada.chat.played.id
    await ada.says("/new")
    for ask in (ada.says(f"/coach {finished_id}"), ada.forges("/coach")):  # the second is the ending's button
        message_count = len(ada.chat.messages)
        await ask
        assert "Possible codes before" in ada.last
        assert len(ada.chat.messages) == message_count + 1
    await ada.says(f"/coach {ada.chat.played.id}", "/coach please")
    assert "no finished game" in ada.chat.texts[-2]


async def test_coach_and_new_game_return_to_the_open_solo_game_after_the_daily(game):
    ada = await game.person("Ada")
    await ada.says("/new hard pegs")
    await ada.guesses(FAR)
    await ada.says("/daily")
    await ada.guesses(next(each for each in game.games if each.kind == "daily").secret)

    await ada.says("/coach")
    asked = ada.last
    await ada.presses("▶️ New game")

    assert "(level: hard)" in asked
    assert ada.last.startswith("🔐 Hard level · 11 guesses left")
    assert FAR in ada.last

    # A review has a button that starts a game too.
    await ada.guesses(ada.chat.games[0].secret)
    await ada.presses("🧠 Review my game")
    await ada.presses("🔁 Play again")

    assert "Possible codes before" in ada.chat.texts[-2]
    assert ada.chat.games[-1].open


async def test_coach_in_a_group_or_daily_waits_for_the_end_unless_an_admin_allows_it(game):
    group = await game.group("Fruit", "Ada", "Bo", admins=["Olga"])
    ada, bo = group.ada.alone, group.bo
    await group.ada.says("/new normal pegs")
    await group.ada.guesses(FAR)
    await bo.guesses(NEAR)
    await ada.says("/daily")

    await group.ada.says("/coach")
    await ada.says("/coach")

    assert "only coach after the game" in group.last
    assert "No coaching during the daily" in ada.last

    # An admin allows coaching in the group, whose games are unrated.
    await group.olga.says("/settings coach on")
    await group.ada.says("/coach")
    assert "privately" in group.last
    assert "your results." in ada.last

    # She finishes both games. Reviews go to private chats, and Bo has never started the bot.
    daily = next(each for each in game.games if each.kind == "daily")
    await ada.guesses(daily.secret)
    await ada.says("/coach")
    puzzle = ada.last
    await bo.guesses(group.secret)
    await group.ada.says("/coach")
    private = group.last
    await bo.says("/coach")

    assert "Possible codes before" in puzzle
    assert daily.secret in puzzle
    assert "privately" in private
    assert FAR in ada.last
    assert NEAR not in ada.last
    assert "send /start" in group.last


async def test_coach_refuses_a_blind_game(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.alone.starts()
    await group.ada.says("/new normal blind")
    await group.ada.guesses(NEAR, group.secret)

    await group.ada.says("/coach")

    assert "marks or points" in group.last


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

    assert [("Possible codes before" in text) for text in ada.chat.texts].count(True) == 1
