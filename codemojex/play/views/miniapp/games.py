"""Build the Mini App's snapshots of games. The cost of reading a daily does not grow with its number of players."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import BigInteger, Connection, case, select

from codemojex.game.calendar import daily_closes_at
from codemojex.game.modes import feedback
from codemojex.play.aids.hints import MAX_HINTS, hint_columns, hints_in_row
from codemojex.play.aids.notes import as_notes
from codemojex.play.views.miniapp import endings, rivals, shared
from codemojex.play.views.miniapp.seats import Seat
from codemojex.play.views.miniapp.snapshots import GameSnapshot, OwnGuess
from codemojex.store.predicates import is_published
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, guesses, notes
from codemojex.store.statements import pair_in_list_by_index, rows_from_json


def snapshots(tx: Connection, seats: Sequence[Seat], now: datetime, tz: str) -> list[GameSnapshot]:
    """Return the snapshot of each seat, in order. Statements that no seat needs are skipped.

    Args:
        tz: DAILY_TZ.
    """
    if not seats:
        return []
    guesses_by_seat = _own_guesses(tx, seats)
    keys = [{"game_id": game_id, "player_id": player_id} for game_id, player_id in guesses_by_seat]
    aids = {
        (row.game_id, row.player_id): row
        for row in fetch(tx, _notes_and_hints_query(tx.dialect.name), {"seats": keys})
    }
    shared_games = shared.SharedGames.read(tx, [seat for seat in seats if seat.shared])
    opponents = rivals.read(tx, seats)
    endings_by_seat = endings.read(tx, seats, guesses_by_seat, opponents, now, tz)

    def snapshot(seat: Seat) -> GameSnapshot:
        game, own_guesses, aid, ending = (
            seat.game,
            guesses_by_seat[seat.key],
            aids[seat.key],
            endings_by_seat.get(seat.key),
        )
        opponent = opponents.get(game.id)
        hints = hints_in_row(aid)
        closes_at = game.closes_at if seat.day is None else daily_closes_at(seat.day, tz)
        within_time_limit = game.open and (closes_at is None or now < closes_at)
        return GameSnapshot(
            game=game,
            kind=seat.kind,
            day=seat.day,
            closes_at=closes_at,
            playing=within_time_limit and game.is_playing(len(own_guesses), finished=ending is not None),
            guesses=tuple(own_guesses),
            feed=shared_games.feed(seat),
            players=shared_games.players(seat),
            hints=tuple(hint.symbol for hint in hints),
            hint_positions=tuple(hint.position for hint in hints),
            hints_left=MAX_HINTS - len(hints),
            notes=as_notes(aid.crossed_out, aid.locked, game.places),
            vote=shared_games.vote(seat),
            rival=None if opponent is None else opponent.rival,
            ending=ending,
        )

    return [snapshot(seat) for seat in seats]


def _own_guesses(tx: Connection, seats: Sequence[Seat]) -> dict[tuple[int, int], list[OwnGuess]]:
    seats_by_key = {seat.key: seat for seat in seats}
    guesses_by_seat: dict[tuple[int, int], list[OwnGuess]] = {key: [] for key in seats_by_key}
    for row in fetch(tx, _SELECT_OWN_GUESSES, {"seats": seats_by_key.keys()}):
        key = row.game_id, row.player_id
        guesses_by_seat[key].append(_own_guess(row, seats_by_key[key]))
    return guesses_by_seat


def _own_guess(row: AnyRow, seat: Seat) -> OwnGuess:
    score = feedback(seat.game.mode, row.points, row.exact, row.misplaced, over=not seat.game.open)
    return OwnGuess(row.id, row.number, tuple(row.symbols), row.points is None, row.late, score)


# The query returns NULL for the score of a correct guess until its game is settled, so that it cannot be shown early.
_SELECT_OWN_GUESSES = (
    select(guesses.c.game_id, guesses.c.player_id, guesses.c.id, guesses.c.number, guesses.c.symbols)
    .add_columns(
        *(case((is_published(), guesses.c[name])).label(name) for name in ("points", "exact", "misplaced"))
    )
    .add_columns(guesses.c.late)
    .where(pair_in_list_by_index(guesses.c.game_id, guesses.c.player_id, "seats"))
    .order_by(guesses.c.number)
)


@cache
def _notes_and_hints_query(dialect: str) -> Any:
    """Build the query for each seat's notes and hints."""
    row = rows_from_json(dialect, "seats", game_id=BigInteger(), player_id=BigInteger())
    seat = select(*row.values()).offset(0).subquery("seat").c
    # Subqueries, not joins: PostgreSQL estimates 100 input rows, and would scan whole tables to join them.
    own_notes = notes.c.game_id == seat.game_id, notes.c.player_id == seat.player_id
    return (
        select(seat.game_id, seat.player_id)
        .add_columns(
            *(select(notes.c[name]).where(*own_notes).label(name) for name in ("crossed_out", "locked"))
        )
        .add_columns(*hint_columns(seat.game_id, seat.player_id))
    )
