"""Streak lengths, and the missed days that a freeze covers."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import date, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.game.streaks import Run, extend_run

FIRST = date(2026, 12, 1)


def played(pattern: str) -> list[date]:
    """Return the finished days of a pattern such as ``xx-x``."""
    return [FIRST + timedelta(days=n) for n, mark in enumerate(pattern) if mark == "x"]


def iter_runs(days: Iterable[date]) -> Iterator[Run]:
    """Yield the streak as of each finished day. ``days`` must be sorted."""
    run = None
    for day in days:
        run = extend_run(run, day)
        yield run


def lengths(pattern: str) -> list[int]:
    """Return the streak's length on each finished day."""
    return [run.length for run in iter_runs(played(pattern))]


@pytest.mark.parametrize(
    ("pattern", "streaks"),
    [
        ("xxx", [1, 2, 3]),
        ("x-x", [1, 2]),
        ("x--x", [1, 1]),
        ("x-xxxxxx-x", [1, 2, 3, 4, 5, 6, 7, 8]),
        ("x-x--x-x", [1, 2, 1, 2]),
    ],
)
def test_one_missed_day_in_seven_does_not_break_a_streak(pattern, streaks):
    assert lengths(pattern) == streaks


def test_second_missed_day_in_a_week_restarts_the_streak_after_the_first_miss():
    assert lengths("xxx-xx-x") == [1, 2, 3, 4, 5, 3]


def test_streak_stays_current_while_finishing_today_would_still_extend_it():
    *_, run = iter_runs(played("xxx"))
    assert [run.as_of(run.day + timedelta(days=n)) for n in (-1, 0, 1, 2, 3)] == [3, 3, 3, 3, 0]


@pytest.mark.slow
@given(st.text("x-", max_size=60))
def test_no_week_of_a_streak_has_two_missed_days(pattern):
    for run in iter_runs(played(pattern)):
        if run.length > 7:
            week = [run.day - timedelta(days=n) for n in range(7)]
            assert len(set(week) & set(played(pattern))) >= 6


@pytest.mark.slow
@given(st.text("x-", min_size=1, max_size=40), st.data())
def test_finishing_an_extra_day_never_shortens_a_streak(pattern, data):
    at = data.draw(st.integers(0, len(pattern) - 1))
    before = {run.day: run.length for run in iter_runs(played(pattern))}
    after = {run.day: run.length for run in iter_runs(played(pattern[:at] + "x" + pattern[at + 1 :]))}
    assert all(after[day] >= length for day, length in before.items())
