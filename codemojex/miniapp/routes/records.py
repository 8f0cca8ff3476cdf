"""Routes for the player's statistics and the global leaderboards."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from aiohttp import web

from codemojex.miniapp import serializers
from codemojex.miniapp.bodies import check_choice
from codemojex.miniapp.call import Call
from codemojex.miniapp.responses import json_response
from codemojex.miniapp.serializers import Json
from codemojex.play.actions.miniapp import views
from codemojex.play.actions.miniapp.types import DayState, Leader, LeaderBoard, PointsBoard, PointsRow
from codemojex.play.actions.types import Period

_DAY_STATE_NAMES = {
    DayState.DONE: "cracked",
    DayState.LOST: "missed",
    DayState.MISSED: "skipped",
    DayState.FROZEN: "frozen",
    DayState.OPEN: "open",
}


async def get_stats(call: Call) -> web.Response:
    """Return the player's statistics and streak calendar."""
    stats = await call.run(views.stats)
    return json_response(
        {
            "games": stats.games,
            "cracked": stats.cracked,
            "rating": stats.rating,
            "games_until_rated": stats.games_until_rated,
            "streak": stats.streak,
            "best_streak": stats.best_streak,
            "distribution": _distribution(stats.distribution),
            "levels": [
                {
                    "level": each.level,
                    "games": each.games,
                    "distribution": _distribution(each.cracked.items()),
                }
                for each in stats.levels
            ],
            "calendar": {
                "today": stats.today,
                "first_weekday": call.language.first_weekday,
                "days": [_DAY_STATE_NAMES[state] for state in stats.calendar],
            },
        }
    )


def _distribution(counts: Iterable[tuple[int, int]]) -> list[Json]:
    return [{"guesses": guesses, "games": count} for guesses, count in sorted(counts)]


async def get_leaderboard(call: Call) -> web.Response:
    """Return the global leaderboards of the period in the query."""
    period_name = call.request.query.get("period", Period.TODAY)
    check_choice("period", period_name, tuple(Period))
    period = Period(period_name)
    leaders, is_named = await call.run(views.leaderboard, period)
    rows = [row for board in (leaders.points, leaders.ratings) for row in (*board.rows, board.mine)]
    names = serializers.names(filter(None, rows), call.language)
    return json_response(
        {
            "period": period,
            "named": is_named,
            "points": _board(call, leaders.points, names),
            "ratings": _board(call, leaders.ratings, names) if period.has_ratings else None,
        }
    )


def _board(call: Call, board: PointsBoard | LeaderBoard, names: Mapping[int, str]) -> Json:
    def serialize(row: PointsRow | Leader) -> Json:
        return {
            "rank": row.rank,
            "name": None if row.name is None else names[row.player_id],
            "you": row.player_id == call.actor.id,
            "value": row.points if isinstance(row, PointsRow) else row.rating,
        }

    return {"rows": [serialize(row) for row in board.rows], "mine": board.mine and serialize(board.mine)}
