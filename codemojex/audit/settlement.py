"""Check that each guess was scored once and each game was won by its earliest correct guess."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from sqlalchemy import and_, exists, or_, select

from codemojex.audit.check import (
    GRACE_PERIOD,
    Check,
    ago,
    games_where,
    guesses_where,
    guesses_with_games_where,
    has_other_open_game,
    is_daily,
    is_overdue,
)
from codemojex.audit.slices import Scope
from codemojex.game.deadlines import MAX_WAIT
from codemojex.play.rooms.games import EndReason
from codemojex.store.predicates import IS_CLOSED, IS_OPEN, is_crack, is_waiting
from codemojex.store.schema import (
    games,
    guesses,
)
from codemojex.store.statements import in_list

NOT_SCORED = "not_scored_in_time"

# Each player's lane is normally served within moments. Recovery from a dead worker, by lease expiry or the sweep,
# takes under a minute.
_STARVED_BEFORE = ago(timedelta(minutes=3))
_RECENT_SINCE = ago(timedelta(minutes=1))
_UNSETTLED_BEFORE = ago(MAX_WAIT + GRACE_PERIOD)

_other_guess = guesses.alias("served")
# Ids sort by admission time, so this reads only the newest guesses.
_last_scored_admission = (
    select(_other_guess.c.admitted_at)
    .where(_other_guess.c.scored_at.is_not(None))
    .order_by(_other_guess.c.id.desc())
    .limit(1)
    .scalar_subquery()
)


def scoring_checks() -> Iterator[Check]:
    yield Check(
        "half_scored",
        "A guess has both a score and a scoring time, or neither.",
        guesses_where(guesses.c.scored_at.is_(None) != guesses.c.points.is_(None)),
    )
    yield Check(
        NOT_SCORED,
        "Every admitted guess is scored within ten minutes.",
        guesses_where(
            is_waiting(),
            guesses.c.scored_at.is_(None),
            is_overdue(guesses.c.admitted_at),
            ~in_list(guesses.c.player_id, "paused"),
        ),
        Scope.WHOLE,
    )
    yield Check(
        "passed_over",
        "No guess waits three minutes while other players' later guesses are scored.",
        guesses_where(
            is_waiting(),
            guesses.c.scored_at.is_(None),
            guesses.c.admitted_at < _STARVED_BEFORE,
            ~in_list(guesses.c.player_id, "paused"),
            ~exists().where(
                _other_guess.c.player_id == guesses.c.player_id, _other_guess.c.scored_at > _RECENT_SINCE
            ),
            _last_scored_admission > _RECENT_SINCE,
        ),
        Scope.WHOLE,
    )
    yield Check(
        "unscored_in_a_closed_game",
        "Every guess in a closed game is scored.",
        guesses_with_games_where(games.c.state == IS_CLOSED, guesses.c.scored_at.is_(None)),
    )


def settlement_checks() -> Iterator[Check]:
    crack, winning_guess = guesses.alias("crack"), guesses.alias("won")
    has_crack = exists().where(crack.c.game_id == games.c.id, is_crack(crack))
    is_closed = games.c.state == IS_CLOSED
    yield Check(
        "two_games_in_a_room",
        "A room has at most one open game.",
        games_where(games.c.state == IS_OPEN, has_other_open_game()),
    )
    yield Check(
        "crack_without_a_winner",
        "A closed game with a correct guess has a winner.",
        games_where(
            is_closed, has_crack, or_(games.c.winner_id.is_(None), games.c.closed_reason != EndReason.CRACKED)
        ),
    )
    yield Check(
        "winner_without_a_crack",
        "Only a correct guess wins.",
        games_where(
            or_(games.c.winner_id.is_not(None), games.c.winning_guess_id.is_not(None)),
            ~exists().where(
                winning_guess.c.id == games.c.winning_guess_id,
                winning_guess.c.game_id == games.c.id,
                winning_guess.c.player_id == games.c.winner_id,
                is_crack(winning_guess),
            ),
        ),
    )
    earlier_crack_conditions = (
        crack.c.game_id == winning_guess.c.game_id,
        is_crack(crack),
        crack.c.ordinal < winning_guess.c.ordinal,
    )
    yield Check(
        "won_by_a_later_crack",
        "The earliest admitted correct guess wins.",
        select(games.c.id)
        .join(winning_guess, winning_guess.c.id == games.c.winning_guess_id)
        .where(exists().where(*earlier_crack_conditions)),
    )
    is_after_winner = exists().where(
        winning_guess.c.id == games.c.winning_guess_id, winning_guess.c.ordinal < guesses.c.ordinal
    )
    yield Check(
        "late_flag_wrong",
        "A guess is marked late if and only if it was admitted after the winning guess, except in daily puzzles.",
        guesses_with_games_where(is_closed, guesses.c.late != and_(~is_daily(), is_after_winner)),
    )
    yield Check(
        "half_closed",
        "A closed game has a closing time and reason; an open game has no closing time, reason or winner.",
        games_where(
            or_(
                is_closed & or_(games.c.closed_at.is_(None), games.c.closed_reason.is_(None)),
                ~is_closed & or_(games.c.closed_at.is_not(None), games.c.winner_id.is_not(None)),
            )
        ),
    )
    yield Check(
        "not_settled_in_time",
        "A game is closed once it is cracked, and within a day after its time is up.",
        games_where(
            games.c.state == IS_OPEN,
            or_(
                games.c.closes_at < _UNSETTLED_BEFORE,
                ~is_daily()
                & games.c.id.in_(
                    select(crack.c.game_id).where(
                        is_waiting(crack), is_crack(crack), is_overdue(crack.c.scored_at)
                    )
                ),
            ),
        ),
    )
