"""Store players' questions to the coach, load the guesses needed to answer them, and store the answers.

A row of `coachings` is a request. It is marked as answered in the transaction that writes the answer, so it is answered
once. If the answer is a tip, the row remains as the record that the player was helped. Nothing here reads a secret.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import BigInteger, Boolean, Connection, Text, bindparam, func, or_, select, update

from codemojex.game.calendar import day_before
from codemojex.game.modes import Mode
from codemojex.play.admission.guesses import GuessJob, guess_job
from codemojex.play.aids.hints import move_times
from codemojex.play.daily import daily
from codemojex.play.outbox import kinds, outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.results.periods import GROUP_ROOM_KINDS
from codemojex.play.rooms import games as games_
from codemojex.play.rooms.games import GameState, GameView
from codemojex.store.locks import lock_game, lock_player
from codemojex.store.merging import merged
from codemojex.store.schema import AnyRow, coachings, finishes, games, guesses, hints, rooms
from codemojex.store.statements import rows_from_json, upsert


@dataclass(frozen=True, slots=True)
class Question:
    """A question to the coach.

    Attributes:
        thread_id: the topic of their private chat to answer in, or 0.
        edits: the id of the message in that chat that the answer replaces.
        in_app: it was asked in the Mini App, which reads the answer with `review_states`. No message is sent.
    """

    game_id: int
    player_id: int
    thread_id: int = 0
    edits: int | None = None
    in_app: bool = False


@dataclass(frozen=True, slots=True)
class GivenHint:
    """A symbol that a hint revealed, and its 1-based position if the hint revealed that too."""

    symbol: str
    position: int | None


@dataclass(frozen=True, slots=True)
class ScoredGuess:
    """A guess and its score. The game's mode decides which fields its player has seen.

    Attributes:
        hint_count: the number of hints that the player had taken before the guess.
    """

    symbols: str
    points: int
    exact: int
    misplaced: int
    hint_count: int = 0


@dataclass(frozen=True, slots=True)
class OpenQuestion:
    """An unanswered question, with everything needed to answer it.

    Attributes:
        symbols: the game's keyboard.
        guesses: the player's scored guesses, in order.
        hints: the player's hints, in order.
        is_help: the player is still playing, so they get a tip rather than a review.
        group: the title of the group that plays the game, if any.
    """

    question: Question
    mode: Mode
    symbols: str
    guesses: Sequence[ScoredGuess]
    hints: Sequence[GivenHint] = ()
    is_help: bool = False
    group: str | None = None


@dataclass(frozen=True, slots=True)
class ReviewState:
    """The state of a player's review of a game.

    Attributes:
        data: the data of a ``coach_reviews`` notice, once the review exists.
        pending: the player's question has not been answered yet.
        failed: the review was requested in the app, and the coach could not compute it.
    """

    data: dict[str, Any] | None = None
    pending: bool = False
    failed: bool = False


def ask(tx: Connection, question: Question, mint: Mint, now: datetime) -> None:
    """Store a question, unless the player already has an unanswered one about that game.

    A question from the chat replaces an unanswered one from the app, because its answer serves both.
    """
    ask_all(tx, [question], mint, now)


@merged
def ask_all(tx: Connection, questions: Collection[Question], mint: Mint, now: datetime) -> None:
    """Store questions as `ask` does, in one round trip. They are written in a fixed order, to avoid deadlocks."""
    rows = [
        {
            "game_id": question.game_id,
            "player_id": question.player_id,
            "job_id": mint("JOB"),
            "helped": False,
            "thread_id": question.thread_id,
            "edits": question.edits,
            "in_app": question.in_app,
            "asked_at": now,
        }
        for question in sorted(questions, key=lambda each: (each.player_id, each.game_id))
    ]
    if rows:
        tx.execute(_upsert_question(tx.dialect.name), rows)


def pending_jobs(tx: Connection, limit: int) -> list[GuessJob]:
    """Return the jobs of unanswered questions, oldest first. A question's job id is the same on every call."""
    rows = tx.execute(_SELECT_UNANSWERED_JOBS, {"limit": limit})
    return [guess_job(row.job_id, row.player_id, row.game_id) for row in rows]


def find_question(tx: Connection, job_id: str) -> OpenQuestion | None:
    """Return the question that a job refers to; None if it was answered or replaced by a newer one."""
    row = tx.execute(_SELECT_OPEN_QUESTION, {"job": job_id}).one_or_none()
    if row is None:
        return None
    player_in_game = {"game": row.game_id, "player": row.player_id}
    hint_rows = tx.execute(_SELECT_HINTS, player_in_game).all()
    guess_rows = tx.execute(_SELECT_SCORED_GUESSES, player_in_game).all()
    scored_guesses = [
        ScoredGuess(
            each.symbols,
            each.points,
            each.exact,
            each.misplaced,
            sum(hint.asked_at <= guessed_at for hint in hint_rows),
        )
        for each, guessed_at in zip(
            guess_rows, move_times(each.admitted_at for each in guess_rows), strict=True
        )
    ]
    given_hints = [GivenHint(hint.symbol, hint.position) for hint in hint_rows]
    is_review = row.state == GameState.CLOSED or row.day is not None
    question = Question(row.game_id, row.player_id, row.thread_id, row.edits)
    group = row.title if row.kind in GROUP_ROOM_KINDS else None
    return OpenQuestion(
        question, Mode(row.mode), row.keyboard, scored_guesses, given_hints, not is_review, group
    )


def answer(tx: Connection, job_id: str, draft: NewNotice, mint: Mint, now: datetime) -> list[NoticeRef]:
    """Write an answer to the outbox, unless another worker already has. A review is also stored for the app."""
    review = outbox.dump_data(draft.data) if draft.kind == kinds.COACH_REVIEWS.name else None
    params = {"job": job_id, "now": now, "new_review": review, "helps": _helps(tx, draft, now)}
    answered_row = tx.execute(_MARK_ANSWERED, params).one_or_none()
    return [] if answered_row is None or answered_row.in_app else outbox.write_many(tx, mint, now, [draft])


def _helps(tx: Connection, draft: NewNotice, now: datetime) -> bool:
    """Return whether an answer has a tip for a game that is still open. Only such an answer forfeits a rating gain."""
    if draft.kind != kinds.COACH_HELPS.name or draft.data["fact"] is None or draft.game_id is None:
        return False
    # The game stays locked, so it cannot be settled with a gain before the tip is recorded. The player is locked first,
    # as in the transaction that stores their next question.
    lock_player(tx, draft.chat_id)
    return lock_game(tx, draft.game_id, now).open


@merged
def review_states(tx: Connection, keys: Collection[tuple[int, int]]) -> dict[tuple[int, int], ReviewState]:
    """Return the states of reviews by (game id, player id), in at most one statement."""
    seats = [{"game_id": game_id, "player_id": player_id} for game_id, player_id in keys]
    rows = tx.execute(_reviews_query(tx.dialect.name), {"seats": seats}) if seats else ()
    return {(row.game_id, row.player_id): _as_review_state(row) for row in rows}


def _as_review_state(row: AnyRow) -> ReviewState:
    if row.review is not None:
        return ReviewState(json.loads(row.review))
    return ReviewState(pending=bool(row.pending), failed=bool(row.in_app) and not row.pending)


def clear_failure(tx: Connection, game_id: int, player_id: int) -> None:
    """Clear the failure of a review requested in the app, so that the review can be requested again."""
    tx.execute(
        update(coachings).where(*_PLAYER_ROW).values(in_app=False), {"game": game_id, "player": player_id}
    )


def was_helped(tx: Connection, game_id: int, player_id: int) -> bool:
    """Return whether the coach helped a player during a game."""
    return bool(tx.scalar(_SELECT_HELPED, {"game": game_id, "player": player_id}))


def is_challenge(tx: Connection, game_id: int) -> bool:
    """Return whether a game is a friend's challenge or a rematch."""
    return bool(tx.execute(_SELECT_CHALLENGE_GAME, {"game": game_id}).first())


def last_played(tx: Connection, player_id: int, today: str) -> GameView | None:
    """Return the game that a player finished last, counting today's daily once they have finished it."""
    row = tx.execute(_SELECT_LAST_FINISHED_GAME, {"player": player_id}).one_or_none()
    if daily.has_finished(tx, player_id, today):
        room = daily.room_of(tx, today)
        puzzle = None if room is None else games_.find_open_game(tx, room)
        if puzzle is not None:
            last_guess_at = tx.execute(
                _SELECT_LAST_GUESS_TIME, {"game": puzzle.id, "player": player_id}
            ).scalar_one()
            if row is None or last_guess_at > row.closed_at:
                return puzzle
    return None if row is None else games_.game(tx, row.game_id)


def is_over(tx: Connection, game: GameView, player_id: int, today: str) -> bool:
    """Return whether a player has played a game and finished it."""
    if not game.open:
        return bool(tx.execute(_SELECT_PLAYED_GAME, {"game": game.id, "player": player_id}).first())
    for day in (today, day_before(today)):  # a daily stays open for `daily.GRACE_PERIOD` after its day
        room = daily.room_of(tx, day)
        if room is not None and room.id == game.room_id:
            return daily.has_finished(tx, player_id, day)
    return False


@cache
def _reviews_query(dialect: str) -> Any:
    given = rows_from_json(dialect, "seats", game_id=BigInteger(), player_id=BigInteger())
    seat = select(*given.values()).offset(0).subquery("seat").c
    # Subqueries, not a join: PostgreSQL estimates 100 input rows, and would scan the whole table to join it.
    is_own = coachings.c.game_id == seat.game_id, coachings.c.player_id == seat.player_id
    columns = {"review": coachings.c.review, "in_app": coachings.c.in_app, "pending": _IS_UNANSWERED}
    return select(*seat, *(select(column).where(*is_own).label(name) for name, column in columns.items()))


@cache
def _upsert_question(dialect: str) -> Any:
    statement = upsert(dialect, coachings)
    changes = {
        name: statement.excluded[name] for name in ("job_id", "thread_id", "edits", "in_app", "asked_at")
    }
    changes |= {"answered_at": None}
    is_replaceable = ~_IS_UNANSWERED | (coachings.c.in_app & ~statement.excluded.in_app)
    return statement.on_conflict_do_update(
        index_elements=["game_id", "player_id"], set_=changes, where=is_replaceable
    )


_IS_UNANSWERED = coachings.c.answered_at.is_(None)
_SELECT_UNANSWERED_JOBS = (
    select(coachings.c.job_id, coachings.c.player_id, coachings.c.game_id)
    .where(_IS_UNANSWERED)
    .order_by(coachings.c.job_id)
    .limit(bindparam("limit"))
)
_SELECT_OPEN_QUESTION = (
    select(coachings.c.game_id, coachings.c.player_id, coachings.c.thread_id, coachings.c.edits)
    .add_columns(games.c.mode, games.c.keyboard, games.c.state, *rooms.c["day", "kind", "title"])
    .join(games, games.c.id == coachings.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(coachings.c.job_id == bindparam("job"), _IS_UNANSWERED)
)
_PLAYER_GUESSES = guesses.c.game_id == bindparam("game"), guesses.c.player_id == bindparam("player")
_SELECT_SCORED_GUESSES = (
    select(guesses.c.symbols, guesses.c.points, guesses.c.exact, guesses.c.misplaced, guesses.c.admitted_at)
    .where(*_PLAYER_GUESSES, guesses.c.scored_at.is_not(None), guesses.c.late.is_(False))
    .order_by(guesses.c.number)
)
_SELECT_HINTS = (
    select(hints.c.symbol, hints.c.position, hints.c.asked_at)
    .where(hints.c.game_id == bindparam("game"), hints.c.player_id == bindparam("player"))
    .order_by(hints.c.number)
)
_SELECT_LAST_GUESS_TIME = select(func.max(guesses.c.admitted_at)).where(*_PLAYER_GUESSES)
_MARK_ANSWERED = (
    update(coachings)
    .where(coachings.c.job_id == bindparam("job"), _IS_UNANSWERED)
    .values(
        answered_at=bindparam("now"),
        helped=or_(coachings.c.helped, bindparam("helps", type_=Boolean)),
        review=func.coalesce(bindparam("new_review", type_=Text), coachings.c.review),
    )
    .returning(coachings.c.in_app)
)
_PLAYER_ROW = coachings.c.game_id == bindparam("game"), coachings.c.player_id == bindparam("player")
_SELECT_HELPED = select(coachings.c.helped).where(*_PLAYER_ROW)
_SELECT_CHALLENGE_GAME = select(games.c.id).where(
    games.c.id == bindparam("game"), or_(games.c.challenge_id.is_not(None), games.c.rematch_of.is_not(None))
)
_SELECT_LAST_FINISHED_GAME = (
    select(finishes.c.game_id, finishes.c.closed_at)
    .where(finishes.c.player_id == bindparam("player"), finishes.c.guesses > 0)
    .order_by(finishes.c.closed_at.desc())
    .limit(1)
)
_SELECT_PLAYED_GAME = select(finishes.c.game_id).where(
    finishes.c.game_id == bindparam("game"),
    finishes.c.player_id == bindparam("player"),
    finishes.c.guesses > 0,
)
