"""Finish a player's daily when they crack it or use their last guess, and send them the result.

The daily continues for the others, so this happens when that guess is scored, not when the game is settled.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import date, datetime
from functools import cache
from itertools import groupby
from typing import Any

from sqlalchemy import Connection, Integer, String, case, func, literal_column, or_, select

from codemojex.game.calendar import day_end, local_date, local_day
from codemojex.game.streaks import Run
from codemojex.play.daily import streaks
from codemojex.play.daily.streaks import Finish
from codemojex.play.outbox import kinds, payloads, reports
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.results.result import Result
from codemojex.play.results.standings import PlayerStanding, Standings, standings_among
from codemojex.store.locks import lock_players_for_scoring
from codemojex.store.merging import merged
from codemojex.store.predicates import unindexed
from codemojex.store.schema import AnyRow, days, games, guesses, hints, reminders, rooms, tallies
from codemojex.store.statements import pair_in_list_by_index, rows_from_json, upsert_rows

FinishCounts = Counter[tuple[date, int]]
"""The number of players by day and by the guesses that they needed, which is 0 if they did not crack the code."""


@dataclass(frozen=True, slots=True)
class SharedDaily:
    """A player's result in a daily, without any of its symbols.

    Attributes:
        limit: the number of guesses allowed.
        places: the length of the code.
        guesses: the numbers of exact and misplaced symbols in each guess.
        cracked: the last guess was correct.
        streak, best_streak: the streak as of this day, and the longest ever.
    """

    day: str
    limit: int
    places: int
    guesses: tuple[tuple[int, int], ...]
    cracked: bool
    streak: int
    best_streak: int
    hints: int = 0


@dataclass(frozen=True, slots=True)
class FinishedDaily:
    """A player's result in a daily, including its code. Only they may see it, because others may still be playing.

    Attributes:
        players: how many have finished it so far, including this player; 0 if the player has no rank because they
            deleted their data after finishing.
        ahead: how many of them cracked it in fewer guesses than this player; if this player lost, how many cracked it.
        reminded: the player's reminder is on.
    """

    shared: SharedDaily
    code: str
    players: int
    ahead: int
    reminded: bool
    game_id: int | None = None

    def notice_data(self, calendar: str, now: datetime, tz: str) -> payloads.DailyDone:
        """Return the data of a ``daily_done`` notice.

        Args:
            calendar: see `streaks.calendar`.
            tz: DAILY_TZ, at whose midnight the next puzzle opens.
        """
        today = local_day(now, tz)
        age = date.fromisoformat(today) - date.fromisoformat(self.shared.day)
        return {
            "day": self.shared.day,
            "limit": self.shared.limit,
            "places": self.shared.places,
            "guesses": self.shared.guesses,
            "cracked": self.shared.cracked,
            "streak": self.shared.streak,
            "best_streak": self.shared.best_streak,
            "hints": self.shared.hints,
            "game": self.game_id,
            "days": calendar,
            "code": self.code,
            "players": self.players,
            "ahead": self.ahead,
            "kept": calendar[: -age.days - 1].endswith(streaks.DayState.FROZEN),
            "reminded": self.reminded,
            "today": today,
            "now": int(now.timestamp()),
            "next_at": int(day_end(today, tz).timestamp()) if self.shared.day == today else None,
        }


def lock_standings(tx: Connection, results: Sequence[Result]) -> dict[int, Standings]:
    """Lock the players of newly scored daily guesses, and return their standings by game.

    The lock serializes concurrent workers, so the last one sees all of a player's scores.
    """
    if not results:
        return {}
    player_ids = {result.player_id for result in results}
    lock_players_for_scoring(tx, player_ids)
    return standings_among(tx, {r.game_id for r in results}, player_ids, [r.id for r in results])


def finish_puzzles(
    tx: Connection,
    results: Sequence[Result],
    standings_by_game: Mapping[int, Standings],
    now: datetime,
    tz: str,
) -> tuple[list[NewNotice], FinishCounts]:
    """Record the players who finish a daily with ``results``, in a constant number of statements.

    A rank counts the committed tallies and this batch. Two players who finish at the same moment on different workers
    may therefore both be told the same rank.

    Args:
        results: daily guesses scored in this transaction. Their players must be locked with `lock_players_for_scoring`.
        standings_by_game: the result of `lock_standings`.

    Returns:
        Their ``daily_done`` notices, and the counts that the caller must pass to `add_to_tallies`.
    """
    last_results: dict[tuple[int, int], Result] = {}
    finishes: dict[tuple[int, int], Finish] = {}
    for result in results:
        standing = standings_by_game[result.game_id].of(result.player_id)
        if standing is not None and _has_finished(standing, result.limit):
            key = result.player_id, result.game_id
            guess_count = standing.guesses if standing.cracked else 0
            day = date.fromisoformat(str(result.day))
            last_results[key], finishes[key] = result, Finish(result.player_id, guess_count, now, Run(day, 1))
    if not last_results:
        return [], Counter()
    new_finishes, all_finishes = streaks.record(tx, finishes.values())
    counts = Counter((finish.day, finish.guesses) for finish in new_finishes)
    for day in sorted({finish.day for finish in new_finishes}):
        reports.mark_finished(
            tx, [each.player_id for each in new_finishes if each.day == day], day.isoformat()
        )
    finishes_by_player: dict[int, list[Finish]] = {}
    for finish in all_finishes:
        finishes_by_player.setdefault(finish.player_id, []).append(finish)
    finished_dailies = load_finished_dailies(tx, list(last_results))
    notices = []
    for key, result in last_results.items():
        calendar = streaks.build_calendar(finishes_by_player[result.player_id], local_date(now, tz))
        finished_daily = _rank_with_batch(finished_dailies[key], finishes[key], counts)
        notices.append(_done_notice(result, finished_daily.notice_data(calendar, now, tz)))
    return notices, counts


def _rank_with_batch(finished_daily: FinishedDaily, finish: Finish, counts: FinishCounts) -> FinishedDaily:
    """Add the finishers who are not in the tallies yet to a player's rank."""
    same_day = {guesses: players for (day, guesses), players in counts.items() if day == finish.day}
    ahead = sum(
        players for guesses, players in same_day.items() if 0 < guesses < (finish.guesses or math.inf)
    )
    return replace(
        finished_daily,
        players=finished_daily.players + sum(same_day.values()),
        ahead=finished_daily.ahead + ahead,
    )


def _done_notice(last_result: Result, data: payloads.DailyDone) -> NewNotice:
    """Return a notice to send after the result of a player's last guess."""
    return kinds.DAILY_DONE.to(
        last_result.chat_id,
        data,
        thread_id=last_result.thread_id,
        player_id=last_result.player_id,
        game_id=last_result.game_id,
        in_app=last_result.in_app,
    )


def _has_finished(standing: PlayerStanding, limit: int) -> bool:
    """Return whether a player has cracked the code or used every guess, and all their guesses are scored."""
    return standing.scored == standing.guesses and (standing.cracked or standing.guesses >= limit)


def add_to_tallies(tx: Connection, counts: FinishCounts) -> None:
    """Add finishers to the per-day tallies. Rows are sorted, so that concurrent transactions cannot deadlock."""
    if rows := [
        {"day": day.isoformat(), "guesses": guess_count, "players": players}
        for (day, guess_count), players in sorted(counts.items())
    ]:
        tx.execute(_upsert_tallies(tx.dialect.name), {"tallies": rows})


@merged
def load_finished_dailies(
    tx: Connection, keys: Collection[tuple[int, int]]
) -> dict[tuple[int, int], FinishedDaily]:
    """Return the results of finished dailies. Unfinished ones and those with an unscored guess are left out.

    Args:
        keys: (player id, game id) pairs.
    """
    row_groups = groupby(
        tx.execute(_SELECT_DAILY_RESULTS, {"who": keys}), key=lambda row: (row.player_id, row.game_id)
    )
    results = {key: _build_result(list(rows)) for key, rows in row_groups}
    return {key: result for key, result in results.items() if result is not None}


def _build_result(rows: Sequence[AnyRow]) -> FinishedDaily | None:
    """Build a result from a player's guesses in one daily, in order. Return None if it is not final yet."""
    row = rows[0]
    if row.secret is None:
        return None
    places = len(row.secret)
    last_index = next((n for n, guess in enumerate(rows) if guess.exact == places), len(rows) - 1)
    counted_guesses = rows[: last_index + 1]
    if any(guess.exact is None for guess in counted_guesses):
        return None
    shared_daily = SharedDaily(
        day=row.day,
        limit=row.guess_limit,
        places=places,
        guesses=tuple((guess.exact, guess.misplaced) for guess in counted_guesses),
        cracked=counted_guesses[-1].exact == places,
        streak=row.streak or 0,
        best_streak=row.best or 0,
        hints=row.hints,
    )
    players = 0 if row.streak is None else row.finished or 0
    return FinishedDaily(shared_daily, row.secret, players, row.ahead or 0, row.reminded, row.game_id)


def _daily_results_query() -> Any:
    """Build the query for players' guesses in dailies, each with its player's streak, rank and hints.

    The code is selected only for players who have finished. The rank is a sum over the day's `tallies`, which has
    at most one row per number of guesses, however many people play.
    """
    partition = guesses.c.player_id, guesses.c.game_id
    is_cracked = func.max(guesses.c.exact).over(partition_by=partition) == func.length(games.c.secret)
    is_exhausted = func.count(guesses.c.points).over(partition_by=partition) >= games.c.guess_limit
    all_days = days.alias()
    finisher_count = select(func.sum(tallies.c.players)).where(tallies.c.day == rooms.c.day)
    ahead_count = finisher_count.where(
        tallies.c.guesses > 0, or_(days.c.guesses == 0, tallies.c.guesses < days.c.guesses)
    )
    hint_count = select(func.count()).where(
        hints.c.game_id == games.c.id, hints.c.player_id == guesses.c.player_id
    )
    return (
        select(guesses.c.player_id, guesses.c.game_id, guesses.c.exact, guesses.c.misplaced)
        .add_columns(
            rooms.c.day,
            games.c.guess_limit,
            case((or_(is_cracked, is_exhausted), games.c.secret)).label("secret"),
        )
        .add_columns(days.c.streak, reminders.c.due_at.is_not(None).label("reminded"))
        .add_columns(
            select(func.max(all_days.c.streak))
            .where(all_days.c.player_id == guesses.c.player_id)
            .scalar_subquery()
            .label("best"),
            finisher_count.scalar_subquery().label("finished"),
            ahead_count.scalar_subquery().label("ahead"),
            hint_count.scalar_subquery().label("hints"),
        )
        .select_from(guesses)
        # Adding 0 fixes the order. PostgreSQL would start from the few dailies, and read all of their guesses.
        .join(games, games.c.id == guesses.c.game_id + literal_column("0"))
        .join(rooms, rooms.c.id == games.c.room_id + literal_column("0"))
        .outerjoin(days, (days.c.player_id == guesses.c.player_id) & (days.c.day == rooms.c.day))
        .outerjoin(reminders, reminders.c.player_id == guesses.c.player_id)
        .where(
            pair_in_list_by_index(guesses.c.player_id, guesses.c.game_id, "who"),
            unindexed(rooms.c.day).is_not(None),
        )
        .order_by(guesses.c.player_id, guesses.c.game_id, guesses.c.number)
    )


_SELECT_DAILY_RESULTS = _daily_results_query()


@cache
def _upsert_tallies(dialect: str) -> Any:
    row = rows_from_json(dialect, "tallies", day=String(10), guesses=Integer(), players=Integer())
    statement = upsert_rows(dialect, tallies, row | {"credited": row["players"].label("credited")})
    changes = {name: tallies.c[name] + statement.excluded[name] for name in ("players", "credited")}
    return statement.on_conflict_do_update(index_elements=["day", "guesses"], set_=changes)
