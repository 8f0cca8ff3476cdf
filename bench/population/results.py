"""Derive results, leaderboards and streaks from the table `seats`."""

from __future__ import annotations

from datetime import date, timedelta

from sqlalchemy import Connection, Table, case, func, insert, literal, select

from bench.population.games import SEAT_CRACKED, SEAT_POINTS, seats
from bench.population.spec import FIRST_PLAYER_ID, Population, Trait
from bench.population.sql import Sql, chance, insert_rows
from codemojex.game.rating import INITIAL_RATING
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE, month_of, periods_of
from codemojex.store import schema

_LONG_STREAK_DAYS = 5  # up to and including yesterday

seat = seats.c


def insert_results(tx: Connection, population: Population) -> None:
    """Insert what settling the closed games and finishing the dailies would have written."""
    _insert_finishes(tx, population)
    _insert_ratings(tx, population)
    _insert_points(tx, population)
    _insert_streaks(tx, population)


def _insert_finishes(tx: Connection, population: Population) -> None:
    insert_rows(
        tx,
        schema.finishes,
        seat.is_settled,
        game_id=seat.game_id,
        player_id=seat.player_id,
        points=SEAT_POINTS,
        rank=func.row_number().over(partition_by=seat.game_id, order_by=(seat.code, seat.position)),
        guesses=seat.guesses,
        hints=0,
        won=seat.won,
        cracked=SEAT_CRACKED,
        moved=seat.moved,
        closed_at=case(
            (seat.is_daily, literal(population.midnight, seat.played_at.type)), else_=seat.played_at
        ),
        counted=True,
    )
    _insert_sums(
        tx,
        schema.totals,
        seat.is_settled,
        keys={"player_id": seat.player_id},
        games=func.count(),
        wins=func.count().filter(seat.won),
        cracks=func.count().filter(SEAT_CRACKED),
        guesses=func.sum(seat.guesses),
        points=func.sum(SEAT_POINTS),
        best=func.max(SEAT_POINTS),
    )


def _insert_ratings(tx: Connection, population: Population) -> None:
    counts = {"games": func.count(), "wins": func.count().filter(seat.won)}
    for period, days in _days_by_period(population).items():
        if period in (ALL_TIME, month_of(days[0])):
            _insert_sums(
                tx,
                schema.seasons,
                seat.day.in_(days) & seat.moved.is_not(None),
                keys={"player_id": seat.player_id},
                scope=literal(GLOBAL_SCOPE),
                period=literal(period),
                rating=INITIAL_RATING + func.sum(seat.moved),
                ranked=literal(True),
                **counts,
            )
            keys = {"scope": seat.chat_id, "player_id": seat.player_id}
            is_counted = seat.day.in_(days) & (seat.chat_id < 0)
            _insert_sums(tx, schema.seasons, is_counted, keys=keys, period=literal(period), **counts)


def _insert_points(tx: Connection, population: Population) -> None:
    sums = {
        "points": func.sum(case((seat.is_settled, SEAT_POINTS), else_=0)),
        "unsettled_points": func.sum(case((~seat.is_settled, SEAT_POINTS), else_=0)),
        "wins": func.count().filter(seat.won),
        "games": func.count().filter(seat.is_settled),
    }
    for period, days in _days_by_period(population).items():
        is_counted, row = seat.day.in_(days) & seat.is_finished, {"period": literal(period), **sums}
        keys = {"player_id": seat.player_id}
        _insert_sums(tx, schema.points, is_counted, keys=keys, scope=literal(GLOBAL_SCOPE), **row)
        _insert_sums(
            tx, schema.points, is_counted & (seat.chat_id < 0), keys=keys | {"scope": seat.chat_id}, **row
        )


def _insert_streaks(tx: Connection, population: Population) -> None:
    n = seat.player_id - FIRST_PLAYER_ID
    has_long_streak = chance(n, Trait.GUESS_COUNT, 0.5)
    played_yesterday = (n == 0) | chance(n, Trait.PLAYED_YESTERDAY, population.yesterday_share)
    yesterdays_streak = case((has_long_streak, _LONG_STREAK_DAYS), else_=1)
    continues = played_yesterday & literal(population.yesterday_share > 0)
    is_yesterday = seat.day == population.yesterday
    finish = {"player_id": seat.player_id, "guesses": case((SEAT_CRACKED, seat.guesses), else_=0)}
    streak = case((is_yesterday, yesterdays_streak), (continues, yesterdays_streak + 1), else_=1)
    has_finished = seat.is_daily & seat.is_finished
    insert_rows(
        tx, schema.days, has_finished, **finish, day=seat.day, streak=streak, finished_at=seat.played_at
    )
    for days_ago in range(1, _LONG_STREAK_DAYS):
        offset = timedelta(days=days_ago)
        earlier_day = {
            "day": (date.fromisoformat(population.yesterday) - offset).isoformat(),
            "streak": _LONG_STREAK_DAYS - days_ago,
            "finished_at": population.yesterday_at - offset,
        }
        insert_rows(tx, schema.days, has_finished, is_yesterday, has_long_streak, **finish, **earlier_day)
    keys = {"day": schema.days.c.day, "guesses": schema.days.c.guesses}
    is_generated = schema.days.c.player_id.between(FIRST_PLAYER_ID, FIRST_PLAYER_ID + population.players)
    _insert_sums(tx, schema.tallies, is_generated, keys=keys, players=func.count(), credited=func.count())


def _days_by_period(population: Population) -> dict[str, list[str]]:
    days: dict[str, list[str]] = {}
    for day in (population.yesterday, population.today):
        for period in periods_of(day):
            days.setdefault(period, []).append(day)
    return days


def _insert_sums(
    tx: Connection, table: Table, condition: Sql, *, keys: dict[str, Sql], **values: Sql
) -> None:
    """Insert one row for each distinct combination of ``keys``."""
    query = select(*keys.values(), *values.values()).where(condition).group_by(*keys.values())
    tx.execute(insert(table).from_select([*keys, *values], query))
