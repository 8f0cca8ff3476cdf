"""A new player who uses only buttons can read the rules, switch games, and review or share the right one."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from tests.support.wording import message_text

SECRET = "🍎🍌🍇🍓"
pytestmark = pytest.mark.game(usual="", secret=SECRET, at=datetime(2026, 12, 1, 23, 50, tzinfo=UTC))


async def tap(player, *keys, language="en"):
    for key in keys:
        await player.presses(message_text(key, language=language))


async def in_daily(game, language="en"):
    player = await game.person("Ada", language=language)
    await player.starts("daily")
    return player, game.games[0]


@pytest.mark.parametrize(("page", "language"), [("card-help", "en"), ("card-names", "ru")])
async def test_help_page_has_a_button_that_returns_to_the_daily(game, page, language):
    ada, daily = await in_daily(game, language)

    await tap(ada, "card-more", page, "step-resume", language=language)
    await ada.composes(daily.secret)

    assert len(game.games) == 1
    assert len(await game.guesses_of(daily)) == 1


async def test_buttons_pause_and_resume_the_daily(game):
    ada, daily = await in_daily(game)

    for _ in range(2):  # the first round starts a solo game, and the second resumes it
        await tap(ada, "card-more", "card-other-game", "button-resume-daily")
    await ada.guesses(daily.secret)

    assert [len(await game.guesses_of(each)) for each in game.games] == [1, 0]


@pytest.mark.parametrize("minutes", [1, 12, 60])
async def test_the_review_button_that_earlier_releases_put_under_a_daily_reviews_that_daily(game, minutes):
    ada, daily = await in_daily(game)
    await ada.guesses(daily.secret)
    await game.pass_time(minutes=minutes)
    await ada.says("/new", SECRET)

    await ada.forges(f"/coach {daily.id}")

    assert daily.secret in ada.last


@pytest.mark.parametrize("minutes", [1, 60])
@pytest.mark.parametrize("daily_last", [False, True])
async def test_share_defaults_to_the_game_finished_last(game, daily_last, minutes):
    ada, daily = await in_daily(game)
    turns = [("/daily", daily.secret), ("/new", SECRET)]
    for lines in reversed(turns) if daily_last else turns:
        await ada.says(*lines)
        await game.pass_time(minutes=1)
    await game.pass_time(minutes=minutes)

    await ada.says("/share")

    assert ("?start=daily" if daily_last else "?start=c_") in ada.last
