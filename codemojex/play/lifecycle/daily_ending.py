"""End a daily in steps whose cost does not depend on the number of players.

`close` stops play and fixes the winner. Each call of `advance` then does one batch of the current phase:

1. Count the players by their points, which gives the first rank for each number of points.
2. Record the players' results in admission order, which gives the ranks among equal points.
3. Announce the ending, only as fast as the messages are sent.

The progress is stored in the daily's room by the transaction that does the work, under that row's lock. A crash or a
second process therefore cannot skip or repeat a batch.
"""

from __future__ import annotations

import json
from collections import Counter
from dataclasses import dataclass, field, fields
from datetime import datetime, timedelta
from enum import StrEnum
from typing import NamedTuple, Self

from sqlalchemy import Connection, bindparam, func, literal_column, select, update

from codemojex.game.calendar import day_end
from codemojex.play.lifecycle import closing, daily_announcements, scores
from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import MAX_PENDING_BULK, Mint, NoticeRef
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.play.results import best_guesses, seasons
from codemojex.play.results.seasons import EndedGame
from codemojex.play.results.standings import Standings
from codemojex.play.rooms.games import EndReason
from codemojex.store import changes
from codemojex.store.locks import lock_room
from codemojex.store.postgres import plan_each_call
from codemojex.store.predicates import is_crack, is_waiting
from codemojex.store.schema import IS_ENDING, AnyRow, games, guesses, rooms

SMALL_DAILY_GUESSES = 500
"""A daily with at most this many guesses gets all its results in the transaction that closes it."""

_MAX_GUESSES_SCORED = 200  # per attempt to close a daily
_GUESSES_PER_RESULT = 25  # the most guesses that a batch examines for each result that it may record
_MIN_BULK_CAPACITY = MAX_PENDING_BULK // 5  # with less room than this, wait instead of writing tiny batches
_ANNOUNCEMENT_PERIOD = timedelta(days=1)  # after this, the next daily has ended too and the news is stale


class Phase(StrEnum):
    """What remains to be done for a closed daily."""

    COUNT = "count"
    RECORD = "record"
    ANNOUNCE = "announce"
    DONE = "done"


@dataclass(slots=True)
class _Progress:
    """The content of ``rooms.ending``.

    Attributes:
        last_ordinal: the ordinal of the daily's last guess.
        after: the last ordinal that this phase has processed or, when announcing, the last chat id.
        counted, recorded: the numbers of players counted and recorded so far, by their points.
    """

    last_ordinal: int
    phase: Phase = Phase.COUNT
    after: int = 0
    counted: Counter[int] = field(default_factory=Counter)
    recorded: Counter[int] = field(default_factory=Counter)

    @classmethod
    def load(cls, text: str) -> Self:
        data = json.loads(text)
        counted, recorded = (
            Counter({int(points): count for points, count in data[name].items()})
            for name in ("counted", "recorded")
        )
        return cls(data["last_ordinal"], Phase(data["phase"]), data["after"], counted, recorded)

    def dump(self) -> str | None:
        if self.phase is Phase.DONE:
            return None
        return json.dumps({each.name: getattr(self, each.name) for each in fields(self)})

    @property
    def has_unrecorded_results(self) -> bool:
        return self.phase in (Phase.COUNT, Phase.RECORD)

    def players_above(self, points: int) -> int:
        return sum(count for other, count in self.counted.items() if other > points)


class EndingStatus(NamedTuple):
    """How far a daily's ending has come. ``players`` is final only after `Phase.COUNT`."""

    day: str
    phase: Phase
    recorded: int
    players: int


class ClosedDaily(NamedTuple):
    """The outcome of `close`. ``reason`` is None if the daily is still open."""

    reason: EndReason | None
    winner_id: int | None
    notices: list[NoticeRef]


def close(tx: Connection, game: AnyRow, now: datetime, mint: Mint, tz: str) -> ClosedDaily:
    """Close a daily whose day is over, and start its ending. The earliest admitted correct guess wins.

    The daily stays open while it has a backlog of unscored guesses.

    Args:
        game: its row from `closing.lock`. The lock keeps further guesses from being admitted.
    """
    plan_each_call(tx)  # a plan for the average game may read all of its guesses
    params = {"game": game.id}
    progress = _Progress(tx.scalar(_SELECT_LAST_ORDINAL, params) or 0)
    unscored_ids = list(tx.scalars(_SELECT_UNSCORED_IDS, params | {"limit": _MAX_GUESSES_SCORED}))
    refs = scores.score(tx, unscored_ids, now, mint, tz).notices if unscored_ids else []
    if len(unscored_ids) == _MAX_GUESSES_SCORED:
        return ClosedDaily(None, None, refs)

    lock_room(tx, game.room_id)  # a hint that is being given must count in its player's result
    crack = tx.execute(_SELECT_FIRST_CRACK, params).one_or_none()
    reason = EndReason.DAY_OVER if crack is None else EndReason.CRACKED
    last_guess_at = tx.scalar(_SELECT_LAST_GUESS_TIME, params) or now
    closing.close(tx, {game.id: reason}, {game.id: crack} if crack else {}, now, {game.id: last_guess_at})
    changes.note(tx, changes.game(game.id), changes.room(game.room_id))
    if progress.last_ordinal <= SMALL_DAILY_GUESSES:
        game = tx.execute(_SELECT_DAILY, params).one()
        while progress.has_unrecorded_results:
            _advance_results(tx, game, progress, progress.last_ordinal + 1, tz)
        refs += _announce(tx, game, progress, now, mint) or []
    tx.execute(_SAVE_PROGRESS, {"room": game.room_id, "progress": progress.dump(), "at": now})
    return ClosedDaily(reason, crack and crack.player_id, refs)


def in_progress(tx: Connection) -> list[EndingStatus]:
    """Return the endings that have started and are not complete."""
    endings = [(row.day, _Progress.load(row.ending)) for row in tx.execute(_SELECT_ENDINGS)]
    return [
        EndingStatus(day, each.phase, each.recorded.total(), each.counted.total()) for day, each in endings
    ]


def is_announcing(tx: Connection) -> bool:
    """Return whether a daily has closing messages that wait for room in the outbox."""
    return any(ending.phase is Phase.ANNOUNCE for ending in in_progress(tx))


def incomplete_results(tx: Connection) -> dict[int, int]:
    """Return the closed dailies that still lack results: the number of players recorded so far, by game id."""
    endings = {row.id: _Progress.load(row.ending) for row in tx.execute(_SELECT_ENDINGS)}
    return {id: each.recorded.total() for id, each in endings.items() if each.has_unrecorded_results}


def advance(tx: Connection, now: datetime, mint: Mint, tz: str, batch_size: int) -> list[NoticeRef] | None:
    """Do one batch of an ending, and return the notices written. Results come before messages, and older days first.

    Args:
        batch_size: the maximum number of results to record.

    Returns:
        None if nothing can be done now: no daily is ending, another process is doing a batch, or the outbox is full.
    """
    endings = [(game, _Progress.load(game.ending)) for game in tx.execute(_LOCK_ENDINGS)]
    if not endings:
        return None
    game, progress = min(endings, key=lambda each: (not each[1].has_unrecorded_results, each[0].day))
    refs: list[NoticeRef] | None = []
    results_at = now if progress.has_unrecorded_results else game.results_at
    if progress.has_unrecorded_results:
        _advance_results(tx, game, progress, batch_size, tz)
    elif now > day_end(game.day, tz) + _ANNOUNCEMENT_PERIOD:
        progress.phase = Phase.DONE
    elif (refs := _announce(tx, game, progress, now, mint)) is None:
        return None
    tx.execute(_SAVE_PROGRESS, {"room": game.room_id, "progress": progress.dump(), "at": results_at})
    return refs


def _advance_results(tx: Connection, game: AnyRow, progress: _Progress, batch_size: int, tz: str) -> None:
    if progress.phase is Phase.COUNT:
        _count(tx, game, progress, batch_size)
    else:
        _record(tx, game, progress, batch_size, tz)


def _count(tx: Connection, game: AnyRow, progress: _Progress, batch_size: int) -> None:
    until = progress.after + batch_size * _GUESSES_PER_RESULT
    progress.counted += best_guesses.count_by_points(tx, game, progress.after, until)
    progress.after = until
    if progress.after >= progress.last_ordinal:
        progress.phase, progress.after = Phase.RECORD, 0


def _record(tx: Connection, game: AnyRow, progress: _Progress, batch_size: int, tz: str) -> None:
    until = progress.after + batch_size * _GUESSES_PER_RESULT
    page = best_guesses.lock_page(tx, game, progress.after, until, batch_size)
    players_above = {
        points: progress.players_above(points) for points in {each.standing.net for each in page}
    }
    standings = []
    for _, standing in page:
        points = standing.net
        progress.recorded[points] += 1
        rank = players_above[points] + progress.recorded[points]
        standings.append(standing._replace(rank=rank) if points else standing)
    ended_game = EndedGame(
        game,
        game.winner_id,
        game.closed_at,
        game.closed_at,
        Standings(tuple(standings)),
        EndReason(game.closed_reason),
    )
    seasons.record(tx, [ended_game], tz)
    # The Mini App offers a review to a player who did not crack the code as soon as they have a result.
    changes.note(tx, *(changes.player(each.player_id) for each in standings if not each.cracked))
    progress.after = page[-1].ordinal if len(page) == batch_size else until
    if progress.after >= progress.last_ordinal:
        progress.phase, progress.after = Phase.ANNOUNCE, MIN_CHAT_ID


def _announce(
    tx: Connection, game: AnyRow, progress: _Progress, now: datetime, mint: Mint
) -> list[NoticeRef] | None:
    """Write the notices of as many chats as the outbox has room for. Return None if it has too little."""
    capacity = outbox.bulk_capacity(tx)
    if capacity < _MIN_BULK_CAPACITY:
        return None
    refs, last_chat_id = daily_announcements.write_page(tx, game, progress.after, capacity, now, mint)
    if last_chat_id is None:
        progress.phase = Phase.DONE
    else:
        progress.after = last_chat_id
    return refs


_IN_GAME = guesses.c.game_id == bindparam("game")
_SELECT_LAST_ORDINAL = select(guesses.c.ordinal).where(_IN_GAME).order_by(guesses.c.ordinal.desc()).limit(1)
# Adding 0 hides the indexes on `game_id`, so that the query reads the pending guesses instead of the whole daily.
_SELECT_UNSCORED_IDS = (
    select(guesses.c.id)
    .where(is_waiting(), guesses.c.scored_at.is_(None))
    .where(guesses.c.game_id + literal_column("0") == bindparam("game"))
    .limit(bindparam("limit"))
)
_SELECT_FIRST_CRACK = (
    select(guesses.c.id, guesses.c.player_id).where(_IN_GAME, is_crack()).order_by(guesses.c.ordinal).limit(1)
)
# Admission times follow the ordinals except for clock skew between processes, so the latest is among the last guesses.
_LAST_GUESSES = (
    select(guesses.c.admitted_at)
    .where(_IN_GAME)
    .order_by(guesses.c.ordinal.desc())
    .limit(SMALL_DAILY_GUESSES)
    .subquery()
)
_SELECT_LAST_GUESS_TIME = select(func.max(_LAST_GUESSES.c.admitted_at))
_DAILIES = select(games, *rooms.c["kind", "chat_id", "thread_id", "day", "ending", "results_at"]).join(
    rooms, rooms.c.id == games.c.room_id
)
_SELECT_DAILY = _DAILIES.where(games.c.id == bindparam("game"))
_SELECT_ENDINGS = _DAILIES.with_only_columns(games.c.id, rooms.c.day, rooms.c.ending).where(
    IS_ENDING, rooms.c.day > ""
)
_LOCK_ENDINGS = _DAILIES.where(IS_ENDING, rooms.c.day > "").with_for_update(
    of=rooms, key_share=True, skip_locked=True
)
_SAVE_PROGRESS = (
    update(rooms)
    .where(rooms.c.id == bindparam("room"))
    .values(ending=bindparam("progress"), results_at=bindparam("at"))
)
