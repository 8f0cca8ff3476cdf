"""Check the finished days and result counts that are recorded for daily puzzles."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator, Sequence
from functools import partial

from sqlalchemy import bindparam, case, exists, func, or_, select, true

from codemojex.audit.check import (
    SINCE_DAY,
    Check,
    is_day_retained,
    is_not_forgotten,
)
from codemojex.audit.slices import Parameters, Scope, fetch, in_seats, seats_of_game
from codemojex.play.privacy.requests import RequestKind
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.predicates import is_crack
from codemojex.store.ranges import Read, whole_range
from codemojex.store.schema import (
    AnySelect,
    days,
    games,
    guesses,
    players,
    requests,
    rooms,
    tallies,
)

_has_cracked = func.count().filter(is_crack()) > 0
_guesses_needed = case((_has_cracked, func.count()), else_=0)
# The players who finished each daily, derived from their guesses.
_finishers = (
    select(guesses.c.player_id)
    .join(games, games.c.id == guesses.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(rooms.c.kind == RoomKind.DAILY)
    .group_by(guesses.c.game_id, guesses.c.player_id, games.c.guess_limit)
    .having(func.count(guesses.c.points) == func.count())
    .having(or_(_has_cracked, func.count() >= games.c.guess_limit))
)
# Both queries return the number of finishers and the total of their guesses.
_results = _finishers.add_columns(_guesses_needed.label("guesses")).where(in_seats(guesses)).subquery()
_COUNT_FINISHERS = select(
    func.count().label("players"), func.coalesce(func.sum(_results.c.guesses), 0).label("guesses")
)
_SUM_TALLIES = select(
    func.coalesce(func.sum(tallies.c.players), 0).label("players"),
    func.coalesce(func.sum(tallies.c.players * tallies.c.guesses), 0).label("guesses"),
).where(tallies.c.day == bindparam("day"))
_SELECT_DAILIES = (
    select(rooms.c.day, select(func.max(games.c.id)).where(games.c.room_id == rooms.c.id).label("game_id"))
    .where(rooms.c.day >= SINCE_DAY, is_day_retained(rooms.c.day))
    .order_by(rooms.c.day)
)


def daily_checks() -> Iterator[Check]:
    """Yield the daily puzzle checks.

    They need no grace period, because a finished day is recorded in the same transaction as its last score.

    A forgotten player has no finished days, even after their guesses are restored. While a player is being forgotten,
    their guesses are removed first.
    """
    yield Check(
        "finished_day_missing",
        "Every finished daily puzzle counts toward the player's streak.",
        _finishers.join(players, players.c.id == guesses.c.player_id)
        .outerjoin(days, (days.c.player_id == guesses.c.player_id) & (days.c.day == rooms.c.day))
        .where(is_not_forgotten(players.c.id))
        .having(func.min(players.c.created_at) <= func.min(guesses.c.admitted_at))
        .having(func.min(days.c.guesses).is_distinct_from(_guesses_needed)),
        sliced_by=guesses.c.id,
    )
    has_finished = _finishers.where(
        rooms.c.day == days.c.day, guesses.c.player_id == days.c.player_id
    ).exists()
    has_forget_request = exists().where(
        requests.c.player_id == days.c.player_id, requests.c.kind == RequestKind.FORGET
    )
    yield Check(
        "day_not_finished",
        "A day counts toward a streak only if its puzzle was finished.",
        select(days.c.player_id).where(
            days.c.day >= SINCE_DAY,
            ~has_finished,
            ~has_forget_request,
            is_day_retained(days.c.day),
        ),
    )
    counted, stored = _COUNT_FINISHERS.subquery(), _SUM_TALLIES.subquery()
    yield Check(
        "tally_wrong",
        "A daily puzzle's statistics match its guesses.",
        select(rooms.c.id)
        .join(counted, true())
        .join(stored, or_(counted.c.players != stored.c.players, counted.c.guesses != stored.c.guesses))
        .where(rooms.c.day == bindparam("day"), is_day_retained(rooms.c.day)),
        Scope.DAILIES,
    )


async def suspect_dailies(read: Read, params: Parameters) -> AsyncIterator[Parameters]:
    """Yield each daily whose statistics disagree with a count of its finishers.

    The count is made in slices while more players finish, so it only has to lie between the statistics before and after
    it. Forgetting and retention can still upset it. A suspect is therefore counted again in one snapshot, which is slow
    for a crowded daily.
    """

    async def read_pair(query: AnySelect, pair_params: Parameters) -> Sequence[int]:
        return (await read(partial(fetch, query=query, params=pair_params)))[0]

    for day, game_id in await read(partial(fetch, query=_SELECT_DAILIES, params=params)):
        before = await read_pair(_SUM_TALLIES, {"day": day})
        parts = [
            await read_pair(_COUNT_FINISHERS, seats) async for seats in seats_of_game(read, game_id or 0)
        ]
        counted = map(sum, zip(*parts, strict=True))
        after = await read_pair(_SUM_TALLIES, {"day": day})
        if not all(low <= value <= high for low, value, high in zip(before, counted, after, strict=True)):
            yield {"day": day, "games": [game_id or 0], **whole_range(guesses.c.player_id)}
