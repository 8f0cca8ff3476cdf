"""Finish a player's daily when they crack it or use their last guess, and send them the result.

The daily continues for the others, so this is part of scoring that guess and not of settlement.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import date, datetime, timedelta
from functools import cache
from itertools import groupby
from typing import Any

from sqlalchemy import Connection, Integer, String, case, func, or_, select, true

from codemojex.game.calendar import day_end, local_date, local_day
from codemojex.game.streaks import Run
from codemojex.play.daily import reminders as reminders_
from codemojex.play.daily import streaks
from codemojex.play.daily.streaks import Finish
from codemojex.play.outbox.outbox import Draft
from codemojex.play.results.result import Result
from codemojex.play.results.standings import Place, Standings, among
from codemojex.store.locks import lock_finishers
from codemojex.store.schema import AnyRow, days, games, guesses, reminders, rooms, tallies
from codemojex.store.statements import given, pair_listed, upsert

FEW = 10
"""Among fewer players than these it says nothing to be better than some."""
_A_DAY = timedelta(days=1)


@dataclass(frozen=True, slots=True)
class SharedDaily:
    """How somebody did on a day, without a symbol of it.

    Attributes:
        limit: guesses each; places: of the code.
        guesses: of each guess, how many symbols were exactly right and how many right but misplaced.
        cracked: by the last of them.
        streak, best_streak: days in a row up to this day, and the most ever.
    """

    day: str
    limit: int
    places: int
    guesses: tuple[tuple[int, int], ...]
    cracked: bool
    streak: int
    best_streak: int


@dataclass(frozen=True, slots=True)
class Solved:
    """What a player may see of a day's puzzle once they have finished it, although it is open for others.

    Attributes:
        code: its symbols.
        better_than: how many of a hundred others did worse so far; None: nobody, or too few play to say so.
        kept: a freeze has covered the day before.
        asked: the player knows that they can be reminded.
    """

    shared: SharedDaily
    code: str
    better_than: int | None
    kept: bool
    asked: bool

    def told(self, calendar: str, now: datetime, tz: str) -> dict[str, Any]:
        """``data`` of the notice that tells it.

        Args:
            calendar: see `streaks.calendar`.
            tz: DAILY_TZ, by whose midnight the next puzzle comes.
        """
        today = local_day(now, tz)
        return {
            **asdict(self.shared),
            "code": self.code,
            "better_than": self.better_than,
            "kept": self.kept,
            "today": today,
            "calendar": calendar,
            "now": int(now.timestamp()),
            "next_at": int(day_end(today, tz).timestamp()) if self.shared.day == today else None,
        }


def lock_standings(tx: Connection, results: Sequence[Result]) -> dict[int, Standings]:
    """The standings of puzzles among those whose guesses have just got their score, all seen in one order."""
    if not results:
        return {}
    player_ids = {result.player_id for result in results}
    lock_finishers(tx, player_ids)
    return among(tx, {r.game_id for r in results}, player_ids, [r.id for r in results])


def finish_puzzles(
    tx: Connection, results: Sequence[Result], tables: Mapping[int, Standings], now: datetime, tz: str
) -> list[Draft]:
    """Note whose last guess is among ``results``, and what each is told of it.

    The statements are as few for many as for one.

    Args:
        results: of puzzles of a day, scored in this transaction; their players are locked (`lock_finishers`).
        tables: what `lock_standings` said of them.
    """
    last: dict[tuple[int, int], Result] = {}
    ended: dict[tuple[int, int], Finish] = {}
    for result in results:
        place = tables[result.game_id].of(result.player_id)
        if place is not None and _is_through(place, result.limit):
            who = result.player_id, result.game_id
            took = place.guesses if place.cracked else 0
            day = date.fromisoformat(str(result.day))
            last[who], ended[who] = result, Finish(result.player_id, took, now, Run(day, 1))
    if not last:
        return []
    new, known = streaks.record(tx, ended.values())
    _count(tx, new)
    lately: dict[int, list[Finish]] = {}
    for finish in known:
        lately.setdefault(finish.player_id, []).append(finish)
    solved = solved_by(tx, list(last))
    told = []
    for who, result in last.items():
        calendar = streaks.marks([finish.run for finish in lately[result.player_id]], local_date(now, tz))
        told.append(_draft(result, "daily_done", solved[who].told(calendar, now, tz)))
    return told + _offer(tx, [last[who] for who in last if not solved[who].asked], lately, now, tz)


def _offer(
    tx: Connection,
    last: Sequence[Result],
    lately: Mapping[int, Sequence[Finish]],
    now: datetime,
    tz: str,
) -> list[Draft]:
    """Ask who has come back for a second puzzle whether they want to be reminded."""
    again = {result.player_id: result for result in last if len(lately[result.player_id]) > 1}
    times = reminders_.offer(tx, {id: lately[id] for id in again}, now, tz)
    return [_draft(again[id], "remind_ask", {"at": int(at.timestamp())}) for id, at in sorted(times.items())]


def _draft(last: Result, kind: str, data: Mapping[str, Any]) -> Draft:
    """A notice that follows the result of a last guess."""
    return Draft(
        last.chat_id,
        kind,
        data,
        thread_id=last.thread_id,
        player_id=last.player_id,
        game_id=last.game_id,
    )


def _is_through(place: Place, limit: int) -> bool:
    """Whether a player has cracked it or used every guess, and each has its score, in whatever order they came."""
    return place.scored == place.guesses and (place.cracked or place.guesses >= limit)


def _count(tx: Connection, new: Iterable[Finish]) -> None:
    """Add players to the tallies of their days, always in one order: others add to the same rows."""
    added = Counter((finish.day.isoformat(), finish.guesses) for finish in new)
    if added:
        rows = [{"day": day, "guesses": n, "players": players} for (day, n), players in sorted(added.items())]
        tx.execute(_add(tx.dialect.name), {"tallies": rows})


def solved_by(tx: Connection, who: Collection[tuple[int, int]]) -> dict[tuple[int, int], Solved]:
    """How players did in puzzles that they have finished, as far as every guess has its score; others are left out.

    Args:
        who: (player id, game id).
    """
    found = groupby(tx.execute(_SOLVED, {"who": who}), key=lambda row: (row.player_id, row.game_id))
    told = {whose: _solved(list(rows)) for whose, rows in found}
    return {whose: solved for whose, solved in told.items() if solved is not None}


def _solved(rows: Sequence[AnyRow]) -> Solved | None:
    """A player's guesses in one puzzle, in order."""
    row = rows[0]
    if row.secret is None:
        return None
    places = len(row.secret)
    last = next((n for n, guess in enumerate(rows) if guess.exact == places), len(rows) - 1)
    mine = rows[: last + 1]
    if any(guess.exact is None for guess in mine):
        return None
    shared = SharedDaily(
        day=row.day,
        limit=row.guess_limit,
        places=places,
        guesses=tuple((guess.exact, guess.misplaced) for guess in mine),
        cracked=mine[-1].exact == places,
        streak=row.streak or 0,
        best_streak=row.best or 0,
    )
    kept = row.freeze is not None and date.fromisoformat(row.day) - date.fromisoformat(row.freeze) == _A_DAY
    return Solved(shared, row.secret, _better(row.finished or 0, row.worse or 0), kept, row.asked)


def _better(finished: int, worse: int) -> int | None:
    """Of a hundred others who have finished, how many did worse; None where that says nothing, or nothing kind."""
    return worse * 100 // (finished - 1) or None if finished >= FEW else None


def _solved_query() -> Any:
    """Guesses in puzzles of a day, each with what is known of its player there.

    The code is read for those alone who have finished: the database itself keeps it back from the others.
    """
    whole = guesses.c.player_id, guesses.c.game_id
    cracked = func.max(guesses.c.exact).over(partition_by=whole) == func.length(games.c.secret)
    spent = func.count(guesses.c.points).over(partition_by=whole) >= games.c.guess_limit
    best = days.alias()
    of_day = select(func.sum(tallies.c.players)).where(tallies.c.day == rooms.c.day)
    worse = of_day.where(days.c.guesses > 0, or_(tallies.c.guesses == 0, tallies.c.guesses > days.c.guesses))
    return (
        select(guesses.c.player_id, guesses.c.game_id, guesses.c.exact, guesses.c.misplaced)
        .add_columns(
            rooms.c.day, games.c.guess_limit, case((or_(cracked, spent), games.c.secret)).label("secret")
        )
        .add_columns(days.c.streak, days.c.freeze, reminders.c.player_id.is_not(None).label("asked"))
        .add_columns(
            select(func.max(best.c.streak))
            .where(best.c.player_id == guesses.c.player_id)
            .scalar_subquery()
            .label("best"),
            of_day.scalar_subquery().label("finished"),
            worse.scalar_subquery().label("worse"),
        )
        .join(games, games.c.id == guesses.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .outerjoin(days, (days.c.player_id == guesses.c.player_id) & (days.c.day == rooms.c.day))
        .outerjoin(reminders, reminders.c.player_id == guesses.c.player_id)
        .where(pair_listed(guesses.c.player_id, guesses.c.game_id, "who"), rooms.c.day.is_not(None))
        .order_by(guesses.c.player_id, guesses.c.game_id, guesses.c.number)
    )


_SOLVED = _solved_query()


@cache
def _add(dialect: str) -> Any:
    row = given(dialect, "tallies", day=String(10), guesses=Integer(), players=Integer())
    # SQLite would take ON for a part of what it selects from, were there no condition.
    put = upsert(dialect, tallies).from_select(list(row), select(*row.values()).where(true()))
    more = {"players": tallies.c.players + put.excluded.players}
    return put.on_conflict_do_update(index_elements=["day", "guesses"], set_=more)
