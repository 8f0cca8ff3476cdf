"""Score each guess exactly once, and build result notices that contain only what the game's mode reveals.

Rows are locked in id order and written only if they have no score, so any number of workers can score the same guesses
concurrently.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cache, partial
from typing import Any

from sqlalchemy import ColumnElement, Connection, Integer, bindparam, case, func, select, update

from codemojex.game.calendar import local_day
from codemojex.game.modes import Mode, feedback
from codemojex.game.scoring import Score, percent
from codemojex.game.scoring import score as score_guess
from codemojex.play.daily import posts, puzzles
from codemojex.play.outbox import cards, kinds, outbox, payloads
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.people.players import full_name
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.play.results import points
from codemojex.play.results.result import Result
from codemojex.play.results.standings import Standings, standings
from codemojex.play.rooms.games import GameState
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import changes
from codemojex.store.pipelining import run_pipelined
from codemojex.store.predicates import is_crack
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, JobId, UtcDateTime, games, guesses, players, rooms
from codemojex.store.statements import in_list, rows_from_json


def as_result(row: AnyRow, score: Score) -> Result:
    """Build a result from a row of `SELECT_RESULTS` and its score."""
    chat, thread = _result_destination(row)
    is_reply = row.message_id > 0 and chat == row.chat_id
    return Result(
        id=row.id,
        game_id=row.game_id,
        player_id=row.player_id,
        name=full_name(row.first_name, row.last_name),
        chat_id=chat,
        thread_id=thread,
        message_id=row.message_id if is_reply else None,
        ordinal=row.ordinal,
        number=row.number,
        limit=row.guess_limit,
        mode=Mode(row.mode),
        symbols=row.symbols,
        score=score,
        late=row.late,
        day=row.day,
        in_app=row.in_app,
    )


def stored_result(row: AnyRow) -> Result:
    """Build a result from a row of `SELECT_RESULTS` that is already scored."""
    return as_result(row, Score(row.points, percent(row.points, len(row.symbols)), row.exact, row.misplaced))


def result_notice(result: Result, standings: Standings) -> NewNotice:
    """Return the notice for a guess, with only the fields that its mode reveals."""
    kind = kinds.LATE if result.late else kinds.RESULT
    return kind.to(
        result.chat_id,
        result_data(result, standings),
        thread_id=result.thread_id,
        player_id=result.player_id,
        game_id=result.game_id,
        guess_id=result.id,
        reply_to=result.message_id,
        in_app=result.in_app,
    )


def result_notices(results: Sequence[Result], standings: Mapping[int, Standings]) -> list[NewNotice]:
    """Return the notices for these guesses, in order. Only modes that report points need ``standings``."""
    return [result_notice(result, standings.get(result.game_id, Standings())) for result in results]


def result_data(result: Result, standings: Standings) -> payloads.GuessResult:
    """Build the ``data`` of a result notice. Every key is present; values that the mode hides are None.

    ``new_best`` is true if this guess scored more than all of the player's earlier guesses. ``best`` does not include
    the points deducted for ``hints``, but ``rank`` does.
    """
    visible_score = feedback(result.mode, result.score.total, result.score.exact, result.score.misplaced)
    previous_best = standings.previous_best.get(result.id)
    data: payloads.GuessResult = {
        "name": result.name,
        "player_id": result.player_id,
        "symbols": list(result.symbols),
        "total": visible_score.points,
        "percent": None if visible_score.points is None else result.score.percent,
        "exact": visible_score.exact,
        "misplaced": visible_score.misplaced,
        "best": None,
        "new_best": None,
        "hints": None,
        "rank": None,
        "of": None,
        "number": result.number,
        "limit": result.limit,
        "mode": str(result.mode),
        "late": result.late,
    }
    standing = standings.of(result.player_id) if _reports_standing(result.mode) else None
    if standing is not None:
        data |= {
            "best": standing.best,
            "hints": standing.hints,
            "rank": standing.rank,
            "of": standings.ranked_count,
        }
        data["new_best"] = previous_best is not None and result.score.total > previous_best
    return data


def _reports_standing(mode: Mode) -> bool:
    """Return whether result notices include the player's best points and rank."""
    return mode.spec.live_ranking and mode.spec.ranks_by_points


def _result_destination(row: AnyRow) -> tuple[int, int]:
    """Return the chat and thread to send a result to: the room's current chat in a group, else the guess's chat."""
    if row.room_chat_id is None or row.kind == RoomKind.PRIVATE:
        return row.chat_id, row.thread_id
    is_in_comments = row.thread_id < 0
    return row.room_chat_id, row.thread_id if is_in_comments else row.room_thread_id


# Selects guesses with every column that `as_result` reads. Timestamps are omitted because they are slow to convert.
SELECT_RESULTS: AnySelect = (
    select(*(column for column in guesses.c if not isinstance(column.type, UtcDateTime)))
    .add_columns(games.c.mode, games.c.guess_limit, rooms.c.kind, rooms.c.day)
    .add_columns(rooms.c.chat_id.label("room_chat_id"), rooms.c.thread_id.label("room_thread_id"))
    .add_columns(players.c.first_name, players.c.last_name)
    .join(games, games.c.id == guesses.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .join(players, players.c.id == guesses.c.player_id)
)


@dataclass(frozen=True, slots=True)
class ScoredBatch:
    """The outcome of scoring a batch.

    Attributes:
        scored: the guesses scored by this call, in id order.
        already_scored: the guesses that were already scored, and were left unchanged.
        missing: the ids that match no guess.
        notices: the notices written.
        to_settle: the games that these scores may have ended; `settlement.settle` decides.
    """

    scored: list[str]
    already_scored: list[str]
    missing: list[str]
    notices: list[NoticeRef]
    to_settle: set[int]


def score(tx: Connection, ids: Sequence[str], now: datetime, mint: Mint, tz: str) -> ScoredBatch:
    """Score the guesses ``ids`` and write their notices.

    The notices of a crack and of later guesses are left to the settlement, which knows who won. A crack of the daily
    does not end the game for the others, so it gets its notice here.

    Args:
        tz: DAILY_TZ, at whose midnight the next daily opens.
    """
    rows = fetch(tx, _LOCK_UNSCORED_BY_ID, {"ids": ids})
    results = write_scores(tx, rows, now)
    scored_ids = {result.id for result in results}
    other_rows = [] if len(scored_ids) == len(set(ids)) else _load_existing(tx, set(ids) - scored_ids)
    existing_ids = scored_ids | {row.id for row in other_rows}
    # Include guesses that are already scored if their game is open: a worker may have crashed after scoring the guess
    # that ends the game, but before settling it.
    rows += [row for row in other_rows if row.state == GameState.OPEN]
    rows = [row for row in rows if row.kind != RoomKind.DAILY]
    game_ids = {row.game_id for row in rows}
    # Load standings only for modes whose result notices include them. Cards load their own when rendered.
    ranked_games = {row.game_id for row in rows if _reports_standing(Mode(row.mode))}
    standings_by_game = standings(tx, ranked_games, scored_ids) if ranked_games else {}
    progress = (
        {row.game_id: row for row in fetch(tx, _SELECT_GAME_PROGRESS, {"games": game_ids})}
        if game_ids
        else {}
    )
    cracks = {id: row.crack for id, row in progress.items() if row.crack is not None}
    reportable_results = [
        result for result in results if result.ordinal < cracks.get(result.game_id, result.ordinal + 1)
    ]
    refs = _write_notices(tx, reportable_results, standings_by_game, now, mint, tz)
    # In a friends' room, each player's card shows the others' progress.
    room_games = {row.game_id for row in rows if row.kind == RoomKind.LINK}
    refs += cards.refresh_games(
        tx,
        mint,
        now,
        room_games | group_games_with_app_guesses(reportable_results),
        _sole_app_guessers(results),
    )
    return ScoredBatch(
        scored=[result.id for result in results],
        already_scored=[row.id for row in other_rows],
        missing=[id for id in dict.fromkeys(ids) if id not in existing_ids],
        notices=refs,
        to_settle=set(cracks) | _exhausted_games(rows, progress),
    )


def group_games_with_app_guesses(results: Iterable[Result]) -> set[int]:
    """Return the ids of the group games that have a Mini App guess in ``results``.

    No message is sent for such a guess, so these games' boards need an explicit refresh.
    """
    return {result.game_id for result in results if result.in_app and MIN_CHAT_ID <= result.chat_id < 0}


def _sole_app_guessers(results: Sequence[Result]) -> set[tuple[int, int]]:
    """Return (game id, player id) for each game whose ``results`` all came from one player in the Mini App."""
    guessers: dict[int, set[int | None]] = {}
    for result in results:
        guessers.setdefault(result.game_id, set()).add(result.player_id if result.in_app else None)
    return {(each.game_id, each.player_id) for each in results if guessers[each.game_id] == {each.player_id}}


def score_remaining(tx: Connection, game_ids: Collection[int], now: datetime) -> None:
    """Score all unscored guesses of these games. The caller must hold the games' row locks."""
    rows = fetch(tx, _LOCK_UNSCORED_IN_GAMES, {"games": game_ids})
    write_scores(tx, rows, now)


def write_scores(tx: Connection, rows: Sequence[AnyRow], now: datetime) -> list[Result]:
    """Score these locked, unscored rows, and return the results in id order."""
    results = {row.id: as_result(row, score_guess(row.secret, row.symbols)) for row in rows}
    if not results:
        return []
    scores = [
        {"guess": r.id, "total": r.score.total, "ex": r.score.exact, "mis": r.score.misplaced}
        for r in results.values()
    ]
    # The rows are locked and unscored, so the update cannot overwrite a score.
    tx.execute(_update_scores(tx.dialect.name), {"scores": scores, "now": now})
    changes.note(tx, *(changes.player(result.player_id) for result in results.values()))
    # Do not report a daily as changed: thousands may be watching it, and none of them sees the others' guesses.
    changes.note(tx, *(changes.game(result.game_id) for result in results.values() if result.day is None))
    return [results[id] for id in sorted(results)]


def _write_notices(
    tx: Connection,
    results: Sequence[Result],
    standings_by_game: dict[int, Standings],
    now: datetime,
    mint: Mint,
    tz: str,
) -> list[NoticeRef]:
    """Write the notices of these results, record the dailies that they finish, and refresh cards and posts."""
    dailies = [result for result in results if result.day is not None]
    if not dailies:
        return outbox.write_many(tx, mint, now, result_notices(results, standings_by_game))
    standings_by_game = standings_by_game | puzzles.lock_standings(tx, dailies)
    done_notices, finish_counts = puzzles.finish_puzzles(tx, dailies, standings_by_game, now, tz)
    refs = outbox.write_many(tx, mint, now, result_notices(results, standings_by_game) + done_notices)
    finishers = {
        (draft.player_id, draft.game_id) for draft in done_notices if draft.player_id and draft.game_id
    }
    if not finishers:
        return refs
    points.add_unsettled(tx, _daily_points(dailies, standings_by_game, finishers))
    # Sending the last result removes the daily card's buttons. Mini App results are not sent, so refresh those cards.
    app_players = {(result.player_id, result.game_id) for result in dailies if result.in_app}
    refs += cards.refresh_composers(tx, mint, now, finishers & app_players)
    today = local_day(now, tz)
    todays = [each for each in dailies if each.day == today and (each.player_id, each.game_id) in finishers]
    player_ids = {each.player_id for each in todays}
    new_posts = posts.missing_for_members(tx, todays[0].game_id, player_ids) if todays else []
    # Every worker needs the day's tallies, so they are locked as late as possible, in one round trip with the next two
    # statements. They must still be locked before the groups' posts, because the previous release locks them in
    # that order, and the opposite order would deadlock with its workers.
    writes = [partial(puzzles.add_to_tallies, tx, finish_counts), partial(cards.create_posts, tx, new_posts)]
    *_, post_refs = run_pipelined(tx, *writes, partial(posts.refresh, tx, mint, now, finishers))
    return [*refs, *post_refs]


def _daily_points(
    results: Sequence[Result],
    standings_by_game: Mapping[int, Standings],
    finishers: Collection[tuple[int, int]],
) -> dict[tuple[str, int], int]:
    """Return the points by day and player id of the ``finishers``, which are (player id, game id) pairs."""
    day_by_game = {result.game_id: str(result.day) for result in results}
    return {
        (day, standing.player_id): standing.net
        for game_id, day in day_by_game.items()
        for standing in standings_by_game[game_id].players
        if (standing.player_id, game_id) in finishers
    }


def _unscored_query(condition: ColumnElement[bool]) -> AnySelect:
    """Build the query that locks unscored guesses in id order (see `store.locks`) and reads what scoring needs."""
    return (
        SELECT_RESULTS.add_columns(games.c.secret)
        .where(guesses.c.scored_at.is_(None), condition)
        .order_by(guesses.c.id)
        .with_for_update(of=guesses, key_share=True)
    )


# These statements are built once, because building them takes longer than running them.
_LOCK_UNSCORED_BY_ID = _unscored_query(in_list(guesses.c.id, "ids"))
_LOCK_UNSCORED_IN_GAMES = _unscored_query(in_list(guesses.c.game_id, "games"))

# For each game, the ordinal of the earliest crack and the highest guess number of any player.
_SELECT_GAME_PROGRESS = (
    select(guesses.c.game_id, func.max(guesses.c.number).label("number"))
    .add_columns(func.min(case((is_crack(), guesses.c.ordinal))).label("crack"))
    .where(in_list(guesses.c.game_id, "games"))
    .group_by(guesses.c.game_id)
)


@cache
def _update_scores(dialect: str) -> Any:
    row = rows_from_json(dialect, "scores", guess=JobId, total=Integer(), ex=Integer(), mis=Integer())
    return (
        update(guesses)
        .where(guesses.c.id == row["guess"])
        .values(points=row["total"], exact=row["ex"], misplaced=row["mis"], scored_at=bindparam("now"))
        .values(enqueued_at=func.coalesce(guesses.c.enqueued_at, bindparam("now", type_=UtcDateTime)))
    )


def _load_existing(tx: Connection, ids: Collection[str]) -> list[AnyRow]:
    """Return the guesses among ``ids`` that exist, each with its game's state."""
    query = (
        select(guesses.c.id, guesses.c.game_id)
        .add_columns(games.c.state, games.c.mode, games.c.guess_limit, rooms.c.kind)
        .join(games, games.c.id == guesses.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(guesses.c.id.in_(ids))
        .order_by(guesses.c.id)
    )
    return list(tx.execute(query))


def _exhausted_games(rows: Sequence[AnyRow], progress: Mapping[int, AnyRow]) -> set[int]:
    """Return the solo games whose player has used every guess. Settlement scores any that are still unscored."""
    return {
        row.game_id
        for row in rows
        if row.kind == RoomKind.PRIVATE and progress[row.game_id].number >= row.guess_limit
    }
