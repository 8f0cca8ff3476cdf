"""The app's leaderboards and streak calendar."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.game.rating import PROVISIONAL_GAMES
from codemojex.miniapp.routes.records import _DAY_STATE_NAMES
from codemojex.play.daily.streaks import DayState
from codemojex.play.views import leaderboards
from tests.miniapp.stored import nothing_changes
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=None, dice=7, usual="", at=datetime(2026, 12, 1, 12, tzinfo=UTC))


@pytest.mark.slow
async def test_the_leaderboard_names_only_the_viewer_and_those_who_agreed(game, api):
    ada, bo, eve = [await game.person(name) for name in ("Ada", "Bo", "Eve")]
    for player in (ada, bo):
        app = await player.open_app()
        await app.new_game("easy")
        await app.guess(*[app.secret[::-1]] * (player is bo), app.secret)
    await api.ok(bo, "PUT", "api/settings", {"named": True})

    async with nothing_changes(game):
        replies = [await api.request(each, "GET", "api/leaderboard") for each in (ada, bo, eve)]

    assert [
        [(row["rank"], row["name"], row["you"]) for row in each.json["points"]["rows"]] for each in replies
    ] == [
        [(1, "Ada", True), (1, "Bo", False)],
        [(1, None, False), (1, "Bo", True)],
        [(1, None, False), (1, "Bo", False)],
    ]
    assert [(each.json["period"], each.json["named"]) for each in replies] == [
        ("today", False),
        ("today", True),
        ("today", False),
    ]
    assert replies[0].json["points"]["rows"][0]["value"] > 0
    assert not any(str(player.id) in each.body.decode() for player in (ada, bo) for each in replies)
    assert (await api.ok(ada, "GET", "api/stats"))["games_until_rated"] == PROVISIONAL_GAMES - 1


@pytest.mark.slow
async def test_only_the_longer_periods_have_ratings(game, api):
    ada, empty = await game.person("Ada"), {"rows": [], "mine": None}

    for period, ratings in {"today": None, "week": None, "month": empty, "last": empty, "all": empty}.items():
        leaderboard = await api.ok(ada, "GET", f"api/leaderboard?period={period}")
        assert leaderboard == {"period": period, "named": False, "points": empty, "ratings": ratings}
    for period in ("year", "", "%00", "TODAY"):
        assert (await api.request(ada, "GET", f"api/leaderboard?period={period}")).error == (
            400,
            "bad_request",
        )


@pytest.mark.slow
async def test_a_player_below_the_top_rows_gets_their_own_row(game, api, monkeypatch):
    ada = await game.person("Ada")
    rival, mine = (
        leaderboards.Leader(1, ada.id + 1, "\u200b", 1_400),
        leaderboards.Leader(12, ada.id, "Ada", 990),
    )
    monkeypatch.setattr(
        leaderboards, "global_leaderboard", lambda *_: leaderboards.LeaderBoard((rival,), mine)
    )

    assert (await api.ok(ada, "GET", "api/leaderboard?period=all"))["ratings"] == {
        "rows": [{"rank": 1, "name": message_text("api-nameless"), "you": False, "value": 1_400}],
        "mine": {"rank": 12, "name": "Ada", "you": True, "value": 990},
    }


@pytest.mark.slow
async def test_the_calendar_has_a_state_for_each_day_until_today(game, api):
    ada = await game.person("Ada")
    assert (await api.ok(ada, "GET", "api/stats"))["calendar"] == {
        "today": "2026-12-01",
        "first_weekday": 6,
        "days": ["open"],
    }
    app = await ada.open_app()
    await app.daily()
    await app.guess(app.secret)
    await app.close()

    for expected_days in (
        ["cracked", "frozen", "open"],
        ["cracked", "skipped", "skipped", "skipped", "open"],
    ):
        await game.pass_time(days=2)
        calendar = (await api.ok(ada, "GET", "api/stats", headers={"Accept-Language": "ru"}))["calendar"]
        assert (calendar["days"], calendar["first_weekday"]) == (expected_days, 0)


def test_every_calendar_mark_has_its_own_state():
    assert len({_DAY_STATE_NAMES[state] for state in DayState}) == len(DayState)


@pytest.mark.slow
async def test_blind_games_count_as_played_but_not_as_rated(game):
    app = await (await game.person("Ada")).open_app()
    await app.new_game("easy", "blind")
    await app.guess(app.secret)
    await app.new_game("first", "blind")
    await app.guess(app.secret[::-1])
    await app.give_up()

    stats = await app.stats()

    assert (stats["games"], stats["cracked"], stats["games_until_rated"]) == (2, 1, PROVISIONAL_GAMES)
