"""A player who wins the daily is on the points leaderboards at once, with the same points after midnight."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from tests.flows.dailies import start_daily

pytestmark = pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))


async def test_a_won_daily_is_on_the_leaderboard_of_its_own_day(game):
    ada = await start_daily(game, "Ada")
    await ada.guesses(ada.chat.secret)

    await ada.says("/top today")
    assert "Ada · 500 " in ada.last

    await game.pass_time(hours=13)
    await ada.says("/top today")
    assert "Ada" not in ada.last
    await ada.says("/top week")
    assert "Ada · 500 " in ada.last
