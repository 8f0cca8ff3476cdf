"""`codemojex stats` shows whether people come back, on SQLite and on PostgreSQL."""

from __future__ import annotations

import asyncio
import json
from datetime import UTC, datetime, timedelta

import pytest

from codemojex.monitoring.queries.engagement import Engagement, Returns, engagement
from tests.flows.contests import JOIN, PLAY, play
from tests.flows.dailies import lose_daily, start_daily
from tests.flows.databases import codemojex_databases  # noqa: F401
from tests.support.commands import run_codemojex

TZ = "America/New_York"
MONDAY_EVENING = datetime(2026, 11, 3, 2, tzinfo=UTC)  # in UTC, it is Tuesday

pytestmark = pytest.mark.game(at=MONDAY_EVENING, secret=None, dice=1, usual="", daily_tz=TZ)


@pytest.fixture(autouse=True)
def _small_ranges(monkeypatch):
    monkeypatch.setattr("codemojex.store.ranges.RANGE_SIZE", 2)
    monkeypatch.setattr("codemojex.monitoring.queries.engagement._ROOMS_PER_QUERY", 1)


async def report(game, days_later: int = 0) -> Engagement:
    return await engagement(game.app.store.read, game.clock() + timedelta(days=days_later), TZ)


@pytest.mark.thorough
async def test_new_players_return_after_a_calendar_day_and_after_a_week(game):
    ada, bo, cy, _, forgotten = [await start_daily(game, name) for name in ("Ada", "Bo", "Cy", "Dee", "Eve")]
    await forgotten.says("/privacy forget")
    await forgotten.presses(forgotten.chat.messages[-1].keyboard[0][0]["callback_data"])
    await game.pass_time(hours=12)
    await ada.says("/daily")
    assert (await report(game)).after_day == Returns(1, new_players=0, returned=0)  # the day is not over
    assert (await report(game, 1)).after_day == Returns(1, new_players=4, returned=1)

    await game.pass_time(days=5)
    await bo.says("/daily")
    await game.pass_time(days=1)
    await cy.says("/daily")
    await start_daily(game, "Flo")

    assert (await report(game)).after_week.share is None
    assert (await report(game, 1)).after_week == Returns(7, new_players=4, returned=1)
    assert (await report(game, 23)).after_day == Returns(1, new_players=5, returned=3)
    # In this report, only Flo is still a new player.
    assert (await report(game, 24)).after_day == Returns(1, new_players=1, returned=0)


@pytest.mark.thorough
async def test_finished_dailies_count_for_seven_days(game):
    ada, bo, _ = [await start_daily(game, name) for name in ("Ada", "Bo", "Cy")]
    await play(ada)
    await lose_daily(bo)
    await game.pass_time(days=1)
    await play(ada)

    assert [(await report(game, days)).dailies_this_week for days in (0, 5, 6, 7)] == [3, 3, 1, 0]


@pytest.mark.thorough
async def test_a_group_is_active_for_seven_days_after_someone_plays_there(game):
    racing, pressing, joined, idle = [
        await game.group(title, name, forum=title == "Race")
        for title, name in (("Race", "Ada"), ("Press", "Bo"), ("Join", "Cy"), ("Idle", "Dee"))
    ]
    await joined.cy.says("/daily")
    await joined.cy.presses(JOIN)
    await idle.dee.says("/new", "/daily")
    await game.pass_time(days=8)
    assert (await report(game)).groups_this_week == 0

    for chat in (racing, await racing.opens_topic("Chat")):
        await chat.ada.says("/new")
        await chat.ada.guesses(chat.secret[::-1])
    await play(joined.cy)
    await idle.dee.alone.says("/new")
    await idle.dee.alone.guesses(idle.dee.alone.chat.secret)
    await game.pass_time(days=1)
    await pressing.bo.says("/daily")
    await pressing.bo.presses(PLAY)

    assert [(await report(game, days)).groups_this_week for days in (0, 5, 6, 7)] == [3, 3, 1, 0]


@pytest.mark.thorough
@pytest.mark.game(at=datetime.now(UTC) - timedelta(days=4))
async def test_the_command_prints_the_numbers_as_text_and_as_json(game, short_folder):
    ada, *_ = [await start_daily(game, name) for name in ("Ada", "Bo", "Cy")]
    await game.pass_time(days=2)
    await play(ada)
    settings = {"home": short_folder, "DATABASE_URL": game.app.settings.store_url, "DAILY_TZ": TZ}

    text, as_json = [
        (await asyncio.to_thread(run_codemojex, "stats", *flags, **settings)).stdout
        for flags in ([], ["--json"])
    ]

    assert "returned after day               33%  (1 of 3 new players)\n" in text
    assert "visitors in 24 hours               0\n" in text
    days = json.loads(as_json)["days"]
    assert [sum(day[key] for day in days) for key in ("people_who_guessed", "newcomers", "games")] == [
        1,
        3,
        2,
    ]
    assert [line.split() for line in text.splitlines()[1:8]] == [[*map(str, day.values())] for day in days]
    assert "returned after week                -  " in text
    assert (
        json.loads(as_json).items()
        >= {
            "players": 3,
            "players_today": 0,
            "time_zone": TZ,
            "groups_this_week": 0,
            "dailies_this_week": 1,
            "returned_after_day": {"share": 0.333, "returned": 1, "new_players": 3},
            "returned_after_week": {"share": None, "returned": 0, "new_players": 0},
        }.items()
    )
