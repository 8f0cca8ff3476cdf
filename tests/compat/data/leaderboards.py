"""Compute from a database's rows what the global points leaderboards must show."""

from __future__ import annotations

import re
from collections import Counter

from tests.compat.data.rows import Tables

POINTS_ROW = re.compile(
    r"^(?:You: )?(\d+)\. .* · (\d+) points(?: · (?:first to crack )?(\d+) (?:win|code)s?)?$", re.MULTILINE
)

PERIODS = {"/top today": "2026-06-11", "/top week": "2026-W24", "/top all": "all"}
"""The stored period that each command shows on the day when the recordings stop."""

Row = tuple[int, int, int]  # rank, points, wins


def rows_in(reply: str) -> list[Row]:
    """Return the rows of the points leaderboard in a reply."""
    return [(int(rank), int(points), int(wins or 0)) for rank, points, wins in POINTS_ROW.findall(reply)]


def settled(tables: Tables, period: str, column: str = "points") -> Counter[int]:
    """Return a column of the global leaderboard by player id."""
    rows = (row for row in tables["points"] if (row["scope"], row["period"]) == (0, period))
    return Counter({row["player_id"]: row[column] for row in rows})


def open_daily_points(tables: Tables) -> Counter[int]:
    """Return the points of the players who have cracked the open daily. None of them took a hint."""
    daily_rooms = {room["id"] for room in tables["rooms"] if room["day"]}
    [daily] = [each for each in tables["games"] if each["room_id"] in daily_rooms and each["state"] == "open"]
    guesses = (each for each in tables["guesses"] if each["game_id"] == daily["id"])
    return Counter(
        {each["player_id"]: each["points"] for each in guesses if each["symbols"] == daily["secret"]}
    )


def expected_rows(tables: Tables, period: str, viewer_id: int, *, with_open_daily: bool) -> list[Row]:
    """Return the top ten and the viewer's row. The releases that left out the open daily also broke ties by id."""
    points = settled(tables, period) + (open_daily_points(tables) if with_open_daily else Counter())
    wins = settled(tables, period, "wins")
    ranking = enumerate(sorted(points, key=lambda id: (-points[id], id)), 1)
    return [
        (
            1 + sum(other > points[id] for other in points.values()) if with_open_daily else place,
            points[id],
            wins[id],
        )
        for place, id in ranking
        if place <= 10 or id == viewer_id
    ]
