"""Score the weekly contest of a group or topic: each day's winners, and the group's streak.

A day is counted once, after its daily has closed, from the results that any release records. Its winners are stored,
so they do not change when a player leaves or when retention deletes the game.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date, datetime, timedelta

from sqlalchemy import Connection, and_, bindparam, case, delete, func, select, union, update

from codemojex.game.calendar import day_before, local_day
from codemojex.game.duels import DuelResult
from codemojex.game.friends import day_winners
from codemojex.play.daily import daily
from codemojex.play.outbox.cards import CardKind
from codemojex.store.predicates import any_row, is_crack
from codemojex.store.schema import (
    AnyRow,
    cards,
    contest_wins,
    contestants,
    contests,
    days,
    entrants,
    games,
    guesses,
    hints,
    players,
    rooms,
)
from codemojex.store.statements import in_list, upsert

_WIN_RETENTION = timedelta(days=15)  # the closed post of a Sunday may name the previous week's champion

IS_POST_IN_ROOM = and_(
    cards.c.kind == CardKind.POST, cards.c.chat_id == rooms.c.chat_id, cards.c.thread_id == rooms.c.thread_id
)
POST_ID = select(cards.c.id).where(IS_POST_IN_ROOM, cards.c.game_id == games.c.id).scalar_subquery()
"""The post of the outer query's room about its game, or null. With a join, the database might start from all posts."""


@dataclass(frozen=True, slots=True)
class Entrant:
    """A player on a group's post.

    Attributes:
        name: untrusted text that must be escaped.
        guesses: the number of guesses needed to crack the code; 0 if they failed; None if they are still playing.
    """

    player_id: int
    name: str
    guesses: int | None
    hints: int = 0

    @property
    def result(self) -> DuelResult:
        """The result as it is compared between friends."""
        return DuelResult(bool(self.guesses), self.guesses or 0, self.hints)


def entrants_of(tx: Connection, room_id: int, game_id: int, day: str) -> list[Entrant]:
    """Return the members who have finished a daily and the players who pressed Play on its post, best first."""
    rows = tx.execute(_SELECT_ENTRANTS, {"room": room_id, "game": game_id, "day": day})
    return sorted(
        (Entrant(row.id, row.first_name, row.guesses, row.hints) for row in rows),
        key=lambda each: (each.guesses is None, not each.guesses, each.result.cost),
    )


def lock(tx: Connection, room_id: int) -> AnyRow | None:
    """Lock and return a room's row of `contests`, if it has one."""
    return tx.execute(_LOCK_CONTEST, {"room": room_id}).one_or_none()


def activate(tx: Connection, room_id: int, now: datetime, tz: str, idle_posts: int = 0) -> None:
    """Record a scheduled post, a request or a tap today, and start the contest if it is not running."""
    today = local_day(now, tz)
    values = {"posted_day": today, "idle_posts": idle_posts, "open_day": day_before(today)}
    open_day = case(
        (contests.c.open_day > today, today),  # the clock was ahead
        else_=func.coalesce(contests.c.open_day, day_before(today)),
    )
    insert = upsert(tx.dialect.name, contests).values(room_id=room_id, **values)
    tx.execute(insert.on_conflict_do_update(index_elements=["room_id"], set_=values | {"open_day": open_day}))


def find_due(tx: Connection, now: datetime, tz: str, limit: int) -> list[int]:
    """Return the ids of up to ``limit`` rooms whose contest has a day to count."""
    return list(tx.scalars(_SELECT_DUE, {"day": daily.oldest_day(now, tz), "limit": limit}))


def count_closed_days(tx: Connection, room_id: int, now: datetime, tz: str) -> bool:
    """Count the days that have closed since the last call, and return whether there were any."""
    contest, open_day = lock(tx, room_id), daily.oldest_day(now, tz)
    if contest is None or contest.open_day is None or contest.open_day >= open_day:
        return False
    dailies = tx.execute(_SELECT_DAILIES, {"first": contest.open_day, "last": day_before(open_day)}).all()
    if any(game.closed_at is None for game in dailies):  # its last guesses are still being scored
        return False

    streaks = {day_before(contest.open_day): contest.streak}
    results_by_day: dict[str, list[DuelResult]] = {}
    for game in dailies:
        if results := _record_winners(tx, room_id, game.id, game.day):
            results_by_day[game.day] = results
            streaks[game.day] = streaks.get(day_before(game.day), 0) + 1

    kept_since = (date.fromisoformat(open_day) - _WIN_RETENTION).isoformat()
    tx.execute(delete(contest_wins).where(contest_wins.c.room_id == room_id, contest_wins.c.day < kept_since))
    is_active = contest.posted_day >= kept_since or tx.scalar(_HAS_MEMBERS, {"room": room_id})
    last_results = results_by_day.get(day_before(open_day), [])
    values = {
        "open_day": open_day if is_active else None,
        "streak": streaks.get(day_before(open_day), 0),
        "finished": len(last_results),
        "cracked": sum(result.cracked for result in last_results),
    }
    tx.execute(update(contests).where(contests.c.room_id == room_id).values(values))
    return True


def _record_winners(tx: Connection, room_id: int, game_id: int, day: str) -> list[DuelResult]:
    """Store the winners of a day, and return the results of everyone who finished it."""
    listed = entrants_of(tx, room_id, game_id, day)
    results = {each.player_id: each.result for each in listed if each.guesses is not None}
    wins = [
        {"player_id": id, "guesses": results[id].guesses, "hints": results[id].hints}
        for id in tx.scalars(_HOLD_PLAYERS, {"players": day_winners(results)})
    ]
    if wins:
        insert = upsert(tx.dialect.name, contest_wins).values(room_id=room_id, day=day)
        tx.execute(insert.on_conflict_do_nothing(), wins)
    return list(results.values())


_LOCK_CONTEST = select(contests).where(contests.c.room_id == bindparam("room")).with_for_update()
_SELECT_DUE = (
    select(contests.c.room_id)
    .where(contests.c.open_day < bindparam("day"))
    .order_by(contests.c.open_day)
    .limit(bindparam("limit"))
)
_SELECT_DAILIES = (
    select(games.c.id, games.c.closed_at, rooms.c.day)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(rooms.c.day.between(bindparam("first"), bindparam("last")))
    .order_by(rooms.c.day)
)
_HAS_MEMBERS = select(any_row(contestants.c.player_id, contestants.c.room_id == bindparam("room")))
# The lock keeps a winner from being forgotten before their row is written.
_HOLD_PLAYERS = (
    select(players.c.id).where(in_list(players.c.id, "players")).with_for_update(read=True, key_share=True)
)

_THAT_POST = (
    select(POST_ID)
    .join_from(rooms, games, games.c.id == bindparam("game"))
    .where(rooms.c.id == bindparam("room"))
)
_IS_THAT_DAY = days.c.day == bindparam("day")
_LISTED = union(
    select(entrants.c.player_id).where(entrants.c.card_id == _THAT_POST.scalar_subquery()),
    select(contestants.c.player_id).where(
        contestants.c.room_id == bindparam("room"),
        contestants.c.joined_day <= bindparam("day"),
        any_row(days.c.day, days.c.player_id == contestants.c.player_id, _IS_THAT_DAY),
    ),
).subquery()
_GUESS_LIMIT = select(games.c.guess_limit).where(games.c.id == bindparam("game")).scalar_subquery()
_HINT_COUNT = select(func.count()).where(
    hints.c.game_id == bindparam("game"), hints.c.player_id == players.c.id
)
# A player who finished the daily, was forgotten and came back has their guesses again, but no row in `days`.
_RESULT_OF_GUESSES = (
    select(case((func.count().filter(is_crack()) > 0, func.count()), (func.count() >= _GUESS_LIMIT, 0)))
    .where(guesses.c.game_id == bindparam("game"), guesses.c.player_id == players.c.id)
    .where(guesses.c.scored_at.is_not(None))
)
_RESULT = func.coalesce(days.c.guesses, _RESULT_OF_GUESSES.scalar_subquery())
_SELECT_ENTRANTS = (
    select(*players.c["id", "first_name"], _RESULT.label("guesses"), _HINT_COUNT.label("hints"))
    .join_from(_LISTED, players, players.c.id == _LISTED.c.player_id)
    .outerjoin(days, and_(days.c.player_id == players.c.id, _IS_THAT_DAY))
    .where(players.c.banned_at.is_(None))
    .order_by(days.c.finished_at, players.c.id)
)
