"""The scope and period keys under which leaderboards are stored."""

from __future__ import annotations

from datetime import date

from codemojex.play.rooms.rooms import RoomKind

GLOBAL_SCOPE = 0
"""The scope of the global leaderboard. A group's scope is its chat id."""
GROUP_ROOM_KINDS = (RoomKind.GROUP, RoomKind.TOPIC)
"""Rooms in which players see each other's guesses; their games count on the group's leaderboard."""
ALL_TIME = "all"


def week_of(day: str) -> str:
    """Return the key of a day's ISO week, such as 2026-W49."""
    year, week, _ = date.fromisoformat(day).isocalendar()
    return f"{year}-W{week:02}"


def month_of(day: str) -> str:
    """Return the key of a day's month, such as 2026-11."""
    return day[:7]


def periods_of(day: str) -> tuple[str, ...]:
    """Return the keys of every period that contains a day."""
    return day, week_of(day), month_of(day), ALL_TIME
