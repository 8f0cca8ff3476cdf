"""Coaching: who has asked what they could have known, and the guesses and answers that this is worked out from.

A row is a request, and stays as the mark of who was helped in a game. It is answered once: whoever writes the answer
notes that in the same transaction. Nothing here reads a code.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, func, or_, select, update

from codemojex.game.modes import Mode
from codemojex.play.admission.guesses import GuessJob, guess_job
from codemojex.play.daily import daily
from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import Draft, Mint, NoticeRef
from codemojex.play.rooms import games as games_
from codemojex.play.rooms.games import GameState, GameView
from codemojex.store.schema import coachings, finishes, games, guesses, rooms
from codemojex.store.statements import listed, upsert


@dataclass(frozen=True, slots=True)
class Question:
    """What somebody asks the coach.

    Attributes:
        helps: they still play the game.
        thread_id: the topic of their own chat to answer in, 0 for none.
        edits: the message there that the answer takes the place of.
    """

    game_id: int
    player_id: int
    helps: bool
    thread_id: int = 0
    edits: int | None = None


@dataclass(frozen=True, slots=True)
class Told:
    """A guess, and the answer its player was shown.

    Attributes:
        points: in classic; exact, misplaced: in pegs.
    """

    symbols: str
    points: int
    exact: int
    misplaced: int


@dataclass(frozen=True, slots=True)
class OpenQuestion:
    """A question that waits for its answer, with all that it is worked out from.

    Attributes:
        symbols: on the keyboard.
        told: in order.
    """

    question: Question
    mode: Mode
    symbols: str
    told: Sequence[Told]


def ask(tx: Connection, question: Question, mint: Mint, now: datetime) -> None:
    """Note a question; where that player waits for an answer about that game already, it is the same one."""
    values = {
        "game_id": question.game_id,
        "player_id": question.player_id,
        "job_id": mint("JOB"),
        "helped": question.helps,
        "thread_id": question.thread_id,
        "edits": question.edits,
        "asked_at": now,
    }
    tx.execute(_ask(tx.dialect.name), values)


def waiting(tx: Connection, limit: int) -> list[GuessJob]:
    """The jobs of questions that wait for an answer, the oldest first; the same each time."""
    found = tx.execute(_WAITING, {"limit": limit})
    return [guess_job(row.job_id, row.player_id, row.game_id) for row in found]


def asked(tx: Connection, job_id: str) -> OpenQuestion | None:
    """The question of a job; None where it was answered, or asked again since."""
    row = tx.execute(_ASKED, {"job": job_id}).one_or_none()
    if row is None:
        return None
    found = tx.execute(_TOLD, {"game": row.game_id, "player": row.player_id})
    told = [Told(each.symbols, each.points, each.exact, each.misplaced) for each in found]
    over = row.state == GameState.CLOSED or row.day is not None
    question = Question(row.game_id, row.player_id, not over, row.thread_id, row.edits)
    return OpenQuestion(question, Mode(row.mode), row.keyboard, told)


def answer(tx: Connection, job_id: str, draft: Draft, mint: Mint, now: datetime) -> list[NoticeRef]:
    """Write an answer into the outbox, unless another worker has done so."""
    taken = tx.execute(_ANSWERED, {"job": job_id, "now": now})
    return outbox.write_many(tx, mint, now, [draft]) if taken.rowcount else []


def helped(tx: Connection, game_ids: Collection[int]) -> set[tuple[int, int]]:
    """Who was helped in which of these games while they played: game and player."""
    return {(row.game_id, row.player_id) for row in tx.execute(_HELPED, {"games": game_ids})}


def is_helped(tx: Connection, game_id: int, player_id: int) -> bool:
    """Whether a player was helped in a game."""
    return (game_id, player_id) in helped(tx, [game_id])


def competes(tx: Connection, game_id: int) -> bool:
    """Whether a friend has cracked the same code before, or tried to."""
    return bool(tx.execute(_CHALLENGED, {"game": game_id}).first())


def last_played(tx: Connection, player_id: int, today: str) -> GameView | None:
    """The game that was over last for a player; the puzzle of ``today`` is once they are through with it."""
    row = tx.execute(_LAST, {"player": player_id}).one_or_none()
    if daily.finished(tx, player_id, today):
        room = daily.room_of(tx, today)
        puzzle = None if room is None else games_.running(tx, room)
        if puzzle is not None:
            guessed = tx.execute(_GUESSED, {"game": puzzle.id, "player": player_id}).scalar_one()
            if row is None or guessed > row.closed_at:
                return puzzle
    return None if row is None else games_.game(tx, row.game_id)


def is_over(tx: Connection, game: GameView, player_id: int, today: str) -> bool:
    """Whether a game is over for somebody who has played it."""
    if not game.open:
        return bool(tx.execute(_PLAYED, {"game": game.id, "player": player_id}).first())
    room = daily.room_of(tx, today)
    return room is not None and room.id == game.room_id and daily.finished(tx, player_id, today)


@cache
def _ask(dialect: str) -> Any:
    new = upsert(dialect, coachings)
    again = {name: new.excluded[name] for name in ("job_id", "thread_id", "edits", "asked_at")}
    again |= {"helped": or_(coachings.c.helped, new.excluded.helped), "answered_at": None}
    return new.on_conflict_do_update(
        index_elements=["game_id", "player_id"], set_=again, where=coachings.c.answered_at.is_not(None)
    )


_WAITS = coachings.c.answered_at.is_(None)
_WAITING = (
    select(coachings.c.job_id, coachings.c.player_id, coachings.c.game_id)
    .where(_WAITS)
    .order_by(coachings.c.job_id)
    .limit(bindparam("limit"))
)
_ASKED = (
    select(coachings.c.game_id, coachings.c.player_id, coachings.c.thread_id, coachings.c.edits)
    .add_columns(games.c.mode, games.c.keyboard, games.c.state, rooms.c.day)
    .join(games, games.c.id == coachings.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(coachings.c.job_id == bindparam("job"), _WAITS)
)
_THEIRS = guesses.c.game_id == bindparam("game"), guesses.c.player_id == bindparam("player")
_TOLD = (
    select(guesses.c.symbols, guesses.c.points, guesses.c.exact, guesses.c.misplaced)
    .where(*_THEIRS, guesses.c.scored_at.is_not(None), guesses.c.late.is_(False))
    .order_by(guesses.c.number)
)
_GUESSED = select(func.max(guesses.c.admitted_at)).where(*_THEIRS)
_ANSWERED = (
    update(coachings)
    .where(coachings.c.job_id == bindparam("job"), _WAITS)
    .values(answered_at=bindparam("now"))
)
_HELPED = select(coachings.c.game_id, coachings.c.player_id).where(
    listed(coachings.c.game_id, "games"), coachings.c.helped
)
_CHALLENGED = select(games.c.id).where(games.c.id == bindparam("game"), games.c.challenge_id.is_not(None))
_LAST = (
    select(finishes.c.game_id, finishes.c.closed_at)
    .where(finishes.c.player_id == bindparam("player"), finishes.c.guesses > 0)
    .order_by(finishes.c.closed_at.desc())
    .limit(1)
)
_PLAYED = select(finishes.c.game_id).where(
    finishes.c.game_id == bindparam("game"),
    finishes.c.player_id == bindparam("player"),
    finishes.c.guesses > 0,
)
