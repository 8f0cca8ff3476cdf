"""Read each player's result in a finished game, for display in the Mini App."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime

from sqlalchemy import Connection, select

from codemojex.game.calendar import day_end, local_day
from codemojex.game.duels import DuelResult
from codemojex.game.par import easier_level, harder_level, par_for
from codemojex.play.daily import puzzles, streaks
from codemojex.play.daily.puzzles import FinishedDaily
from codemojex.play.friends import rivalries
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE
from codemojex.play.rooms.games import EndReason
from codemojex.play.views.miniapp.rivals import Opponent
from codemojex.play.views.miniapp.seats import Seat
from codemojex.play.views.miniapp.snapshots import DailyResult, Duel, Ending, GameKind, OwnGuess, RatingChange
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, finishes, seasons
from codemojex.store.statements import pair_in_list

_Key = tuple[int, int]


def read(
    tx: Connection,
    seats: Sequence[Seat],
    guesses: Mapping[_Key, Sequence[OwnGuess]],
    opponents: Mapping[int, Opponent],
    now: datetime,
    tz: str,
) -> dict[_Key, Ending]:
    """Return the endings by `Seat.key`. Seats whose game has not ended for the player are omitted.

    Args:
        guesses: the player's own guesses, by `Seat.key`.
        opponents: the opponent in each challenge or rematch, by game id.
    """
    closed_seats = {seat.key: seat for seat in seats if not seat.game.open}
    rows = fetch(tx, _SELECT_FINISHES, {"seats": closed_seats.keys()}) if closed_seats else []
    finish_rows = {(row.game_id, row.player_id): row for row in rows}
    endings = {key: _closed_game_ending(seat, finish_rows.get(key)) for key, seat in closed_seats.items()}

    duels = {key: each for key in closed_seats if (each := opponents.get(key[0])) is not None}
    scores = rivalries.scores(tx, {(player_id, each.id) for (_, player_id), each in duels.items()})
    for key, opponent in duels.items():
        if (rival_result := opponent.rival.result) is not None:
            duel = Duel(_duel_result(finish_rows.get(key)), rival_result, scores[key[1], opponent.id])
            endings[key] = replace(endings[key], duel=duel, can_rematch=True)

    finished_dailies = {
        (seat.player_id, seat.game.id): seat for seat in seats if _has_finished_daily(seat, guesses[seat.key])
    }
    for player_game, finished_daily in (
        puzzles.load_finished_dailies(tx, finished_dailies.keys()).items() if finished_dailies else ()
    ):
        seat = finished_dailies[player_game]
        endings[seat.key] = _daily_ending(
            seat, finished_daily, _rating_change(finish_rows.get(seat.key)), now, tz
        )
    ended_seats = [seat for seat in seats if seat.key in endings]
    dailies = streaks.load_daily_progress(tx, {seat.player_id for seat in ended_seats}, local_day(now, tz))
    return {
        seat.key: _with_progress(
            seat, endings[seat.key], finish_rows.get(seat.key), dailies[seat.player_id].streak
        )
        for seat in ended_seats
    }


def _with_progress(seat: Seat, ending: Ending, finish: AnyRow | None, streak: int) -> Ending:
    """Return an ending with its par, the streak and, after a solo game, the level to suggest."""
    level, mode, result = seat.game.level, seat.game.mode, _duel_result(finish)
    is_solo = seat.kind is GameKind.SOLO
    return replace(
        ending,
        par=None if seat.kind is GameKind.GROUP else par_for(level, mode),
        streak=streak,
        next_level=harder_level(level, mode, result) if is_solo else None,
        easier_level=easier_level(level, result) if is_solo else None,
    )


def _closed_game_ending(seat: Seat, finish: AnyRow | None) -> Ending:
    """Return the ending of a closed game. For a daily, it assumes that the player did not finish."""
    game, is_daily = seat.game, seat.day is not None
    return Ending(
        reason=EndReason.DAY_OVER if is_daily or game.closed_reason is None else game.closed_reason,
        won=game.winner_id == seat.player_id,
        winner=None if is_daily else seat.winner,
        secret=game.secret or (),
        rating=_rating_change(finish),
        daily=None,
        duel=None,
        can_review=finish is not None and game.mode.spec.coach is not None,
        can_share=finish is not None and not is_daily,
        can_rematch=False,
    )


def _daily_ending(
    seat: Seat, finished_daily: FinishedDaily, rating: RatingChange | None, now: datetime, tz: str
) -> Ending:
    result = finished_daily.shared
    standing = DailyResult(
        streak=result.streak,
        best_streak=result.best_streak,
        players=finished_daily.players,
        rank=finished_daily.ahead + 1 if result.cracked and finished_daily.players else None,
        next_at=day_end(result.day, tz) if result.day == local_day(now, tz) else None,
        reminder=finished_daily.reminded,
    )
    return Ending(
        reason=EndReason.CRACKED if result.cracked else EndReason.OUT_OF_GUESSES,
        won=result.cracked,
        winner=None,
        secret=tuple(finished_daily.code),
        rating=rating,
        daily=standing,
        duel=None,
        can_review=seat.game.mode.spec.coach is not None,
        can_share=True,
        can_rematch=False,
    )


def _has_finished_daily(seat: Seat, guesses: Sequence[OwnGuess]) -> bool:
    if seat.day is None or not guesses or any(guess.pending for guess in guesses):
        return False
    return len(guesses) >= seat.game.guess_limit or any(
        each.score.exact == seat.game.places for each in guesses
    )


def _rating_change(finish: AnyRow | None) -> RatingChange | None:
    if finish is None or finish.moved is None or finish.rating is None:
        return None
    return RatingChange(finish.rating, finish.moved)


def _duel_result(finish: AnyRow | None) -> DuelResult:
    """Convert a row of `finishes` to a `DuelResult`. The row is None if the player gave up without guessing."""
    return (
        DuelResult(False, 0) if finish is None else DuelResult(finish.cracked, finish.guesses, finish.hints)
    )


_CURRENT_RATING = select(seasons.c.rating).where(
    seasons.c.scope == GLOBAL_SCOPE, seasons.c.period == ALL_TIME, seasons.c.player_id == finishes.c.player_id
)
_SELECT_FINISHES = (
    select(finishes.c.game_id, finishes.c.player_id, finishes.c.cracked, finishes.c.guesses, finishes.c.hints)
    .add_columns(finishes.c.moved, _CURRENT_RATING.label("rating"))
    .where(pair_in_list(finishes.c.game_id, finishes.c.player_id, "seats"))
)
