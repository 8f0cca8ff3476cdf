"""What players have gathered: promises about how games ended for them, and about the season boards.

Somebody who was forgotten has an id below 0: their ends are nobody's, and on no board.

Finished days: promises about who is through with the puzzle of a day, and about how many are.

Scored once, and won by the earliest crack: promises about scores and endings.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from typing import Any

from sqlalchemy import ColumnElement, and_, case, exists, func, or_, select

from codemojex.game.rating import START
from codemojex.game.scoring import HINT_COST
from codemojex.play.privacy.requests import RequestKind
from codemojex.play.results.periods import EVER, EVERYBODY, SHARED
from codemojex.play.results.standings import WORTH
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.upkeep.audit.check import (
    SINCE_DAY,
    SINCE_GUESS,
    Check,
    ago,
    another_open_game,
    games_where,
    guesses_of_games_where,
    guesses_where,
    is_kept_day,
    of_a_day,
    old,
)
from codemojex.store.schema import (
    AnySelect,
    days,
    finishes,
    games,
    guesses,
    hints,
    players,
    requests,
    rooms,
    seasons,
    sums,
    tallies,
)
from codemojex.store.statements import IS_CLOSED, IS_OPEN, is_crack, is_waiting, listed

_counted = (
    (guesses.c.game_id == finishes.c.game_id)
    & (guesses.c.player_id == finishes.c.player_id)
    & guesses.c.late.is_(False)
)


def gathering() -> Iterator[Check]:
    """A finish is written with the game's end, and added to the boards with it: nothing here takes time."""
    yield Check(
        "finish_missing",
        "Everybody who has guessed in a game that is closed has finished it.",
        _without_a_finish(),
    )
    yield Check(
        "finish_wrong",
        "A finish says what the guesses, the hints and the winner of its closed game say.",
        select(finishes.c.game_id).join(games, games.c.id == finishes.c.game_id).where(_differs()).distinct(),
    )
    yield Check(
        "season_not_the_sum",
        "The rating, games and wins of all time are what the games that are over come to, folded ones among them.",
        _seasons(or_(*(seasons.c[name] != _gathered(name) + _folded(name) for name in _SUMMED))),
    )
    yield Check(
        "season_missing",
        "Every game that counts for a rating counts among everybody, and every one in a group there.",
        _without_a_season(),
    )
    yield Check(
        "season_not_its_parts",
        "The months of a board add up to all time.",
        _apart(),
    )


def _without_a_finish() -> AnySelect:
    finished = exists().where(
        finishes.c.game_id == guesses.c.game_id, finishes.c.player_id == guesses.c.player_id
    )
    theirs = exists().where(
        guesses.c.game_id == games.c.id, guesses.c.player_id > 0, guesses.c.late.is_(False), ~finished
    )
    return games_where(games.c.state == IS_CLOSED, theirs)


def _differs() -> ColumnElement[bool]:
    number = select(func.count()).select_from(guesses).where(_counted).scalar_subquery()
    # What ended by older rules keeps what it brought: a game given up, and one of pegs, where hidden points counted.
    given_up = (games.c.closed_reason == EndReason.GAVE_UP) & (finishes.c.points == 0)
    hidden = finishes.c.points == _brings(guesses.c.points)
    asked = hints.c.game_id == finishes.c.game_id, hints.c.player_id == finishes.c.player_id
    won = func.coalesce(games.c.winner_id == finishes.c.player_id, False)
    return or_(
        games.c.state != IS_CLOSED,
        (finishes.c.points != _brings(WORTH)) & ~given_up & ~hidden,
        finishes.c.guesses != number,
        finishes.c.hints != select(func.count()).select_from(hints).where(*asked).scalar_subquery(),
        finishes.c.won != won,
        finishes.c.cracked != exists().where(_counted, is_crack()),
        (finishes.c.points > 0) != finishes.c.rank.is_not(None),
    )


def _brings(worth: ColumnElement[int]) -> ColumnElement[int]:
    """The best of what a player's guesses are worth, hints paid."""
    best = select(func.coalesce(func.max(worth), 0)).where(_counted).scalar_subquery()
    paid = best - HINT_COST * finishes.c.hints
    return case((paid > 0, paid), else_=0)


def _seasons(broken: ColumnElement[bool]) -> AnySelect:
    """Ids of players with a broken row on a board of all time."""
    query = select(seasons.c.player_id).where(seasons.c.period == EVER, broken)
    return query.where(~is_leaving(seasons.c.player_id)).distinct()


def is_leaving(player_id: ColumnElement[int]) -> ColumnElement[bool]:
    """They are being forgotten, game by game."""
    return exists().where(requests.c.player_id == player_id, requests.c.kind == RequestKind.FORGET)


def _gathered(name: str) -> Any:
    """What the finishes that count on a row of `seasons` come to."""
    among_all = seasons.c.scope == EVERYBODY
    first = case((among_all, finishes.c.cracked), else_=finishes.c.won)
    value: ColumnElement[Any] = {
        "rating": case((among_all, START + func.coalesce(func.sum(finishes.c.moved), 0))),
        "games": func.count(),
        "wins": func.coalesce(func.sum(case((first, 1), else_=0)), 0),
    }[name]
    return (
        select(value)
        .select_from(finishes)
        .join(games, games.c.id == finishes.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(finishes.c.player_id == seasons.c.player_id)
        .where(or_(among_all & finishes.c.moved.is_not(None), seasons.c.scope == _group()))
        .correlate(seasons)
        .scalar_subquery()
    )


# What a row of `seasons` has, and the same in `sums`.
_SUMMED = {"rating": "moved", "games": "games", "wins": "wins"}


def _folded(name: str) -> Any:
    """What the games that are gone have come to on a row of `seasons`."""
    theirs = sums.c.scope == seasons.c.scope, sums.c.player_id == seasons.c.player_id
    return select(func.coalesce(func.sum(sums.c[_SUMMED[name]]), 0)).where(*theirs).scalar_subquery()


def _group() -> ColumnElement[Any]:
    """The group whose board a game counts on; null where there is none."""
    return case((rooms.c.kind.in_(SHARED), rooms.c.chat_id))


def _without_a_season() -> AnySelect:
    """Ids of players with a finish that no board has."""

    def on_board(scope: Any) -> ColumnElement[bool]:
        return exists().where(
            seasons.c.scope == scope,
            seasons.c.period == EVER,
            seasons.c.player_id == finishes.c.player_id,
        )

    query = (
        select(finishes.c.player_id)
        .join(games, games.c.id == finishes.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(finishes.c.player_id > 0, ~is_leaving(finishes.c.player_id))
        .where(
            or_(
                finishes.c.moved.is_not(None) & ~on_board(EVERYBODY),
                _group().is_not(None) & ~on_board(_group()),
            )
        )
    )
    return query.distinct()


def _apart() -> AnySelect:
    """Ids of players whose games of all time are not those of their months on some board.

    One pass over the boards: asked of each row by itself, a planner may walk the board for every player on it.
    """
    parts = case((seasons.c.period == EVER, -seasons.c.games), else_=seasons.c.games)
    query = select(seasons.c.player_id).group_by(seasons.c.scope, seasons.c.player_id)
    return query.having(func.sum(parts) != 0).distinct()


_cracked = func.count().filter(is_crack()) > 0
# Said first, or SQLite begins with every guess there is.
_puzzles = select(games.c.id).join(rooms, rooms.c.id == games.c.room_id).where(rooms.c.day >= SINCE_DAY)
# Who is through with which day, as the guesses say it.
_finished = (
    select(guesses.c.player_id, rooms.c.day, func.min(guesses.c.admitted_at).label("began_at"))
    .add_columns(case((_cracked, func.count()), else_=0).label("guesses"))
    .join(games, games.c.id == guesses.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(guesses.c.game_id.in_(_puzzles), rooms.c.kind == RoomKind.DAILY)
    .group_by(guesses.c.player_id, rooms.c.day, games.c.guess_limit)
    .having(func.count(guesses.c.points) == func.count())
    .having(or_(_cracked, func.count() >= games.c.guess_limit))
    .subquery()
)


def finishing() -> Iterator[Check]:
    """A day is finished with the score that finishes it: nothing here takes time.

    Somebody who was forgotten has no days, and gets none back with their guesses; whoever is being forgotten loses
    guesses first.
    """
    same = (days.c.player_id == _finished.c.player_id) & (days.c.day == _finished.c.day)
    yield Check(
        "finished_day_missing",
        "Whoever has finished the puzzle of a day has that day in their streak.",
        select(_finished.c.player_id)
        .join(players, players.c.id == _finished.c.player_id)
        .where(players.c.id > 0, players.c.created_at <= _finished.c.began_at)
        .where(~exists().where(same, days.c.guesses == _finished.c.guesses)),
    )
    leaving = exists().where(requests.c.player_id == days.c.player_id, requests.c.kind == RequestKind.FORGET)
    yield Check(
        "day_not_finished",
        "A day counts for a streak when its puzzle was finished.",
        select(days.c.player_id).where(
            days.c.day >= SINCE_DAY, ~exists().where(same), ~leaving, is_kept_day(days.c.day)
        ),
    )
    yield Check(
        "tally_wrong",
        "How many have finished a day, and in how many guesses, is what their guesses say.",
        select(rooms.c.id).where(
            rooms.c.day >= SINCE_DAY,
            is_kept_day(rooms.c.day),
            or_(
                _tallied(tallies.c.players) != _of_day(func.count()),
                _tallied(tallies.c.players * tallies.c.guesses)
                != _of_day(func.coalesce(func.sum(_finished.c.guesses), 0)),
            ),
        ),
    )


def _tallied(what: ColumnElement[int]) -> ColumnElement[int]:
    """The sum over the tallies of a room's day."""
    return select(func.coalesce(func.sum(what), 0)).where(tallies.c.day == rooms.c.day).scalar_subquery()


def _of_day(what: ColumnElement[int]) -> ColumnElement[int]:
    """What those make who have finished a room's day."""
    return select(what).select_from(_finished).where(_finished.c.day == rooms.c.day).scalar_subquery()


NOT_SCORED = "not_scored_in_time"

# A turn is taken in moments; a lease that died with its worker, and the sweep, in less than a minute.
_A_WHILE_AGO = ago(timedelta(minutes=3))
_LATELY = ago(timedelta(minutes=1))

_served = guesses.alias("served")


def scoring() -> Iterator[Check]:
    yield Check(
        "half_scored",
        "A score and the time of scoring are written together.",
        guesses_where(guesses.c.scored_at.is_(None) != guesses.c.points.is_(None)),
    )
    yield Check(
        NOT_SCORED,
        "Every admitted guess gets a score.",
        guesses_where(
            is_waiting(),
            guesses.c.scored_at.is_(None),
            old(guesses.c.admitted_at),
            ~listed(guesses.c.player_id, "paused"),
        ),
    )
    yield Check(
        "passed_over",
        "Nobody waits long for a score while others who came later are served.",
        guesses_where(
            is_waiting(),
            guesses.c.scored_at.is_(None),
            guesses.c.admitted_at < _A_WHILE_AGO,
            ~listed(guesses.c.player_id, "paused"),
            ~exists().where(_served.c.player_id == guesses.c.player_id, _served.c.scored_at > _LATELY),
            exists().where(
                _served.c.id > SINCE_GUESS, _served.c.admitted_at > _LATELY, _served.c.scored_at.is_not(None)
            ),
        ),
    )
    yield Check(
        "unscored_in_a_closed_game",
        "A game closes only when all its guesses have their score.",
        guesses_of_games_where(games.c.state == IS_CLOSED, guesses.c.scored_at.is_(None)),
    )


def settlement() -> Iterator[Check]:
    crack, won = guesses.alias("crack"), guesses.alias("won")
    cracked = exists().where(crack.c.game_id == games.c.id, is_crack(crack))
    closed = games.c.state == IS_CLOSED
    yield Check(
        "two_games_in_a_room",
        "One game at a time is open in a room.",
        games_where(games.c.state == IS_OPEN, another_open_game()),
    )
    yield Check(
        "crack_without_a_winner",
        "A game that somebody cracked has a winner once it is closed.",
        games_where(
            closed, cracked, or_(games.c.winner_id.is_(None), games.c.closed_reason != EndReason.CRACKED)
        ),
    )
    yield Check(
        "winner_without_a_crack",
        "Only a crack wins.",
        games_where(
            or_(games.c.winner_id.is_not(None), games.c.winning_guess_id.is_not(None)),
            ~exists().where(
                won.c.id == games.c.winning_guess_id,
                won.c.game_id == games.c.id,
                won.c.player_id == games.c.winner_id,
                is_crack(won),
            ),
        ),
    )
    earlier = crack.c.game_id == won.c.game_id, is_crack(crack), crack.c.ordinal < won.c.ordinal
    yield Check(
        "won_by_a_later_crack",
        "The earliest admitted crack wins.",
        select(games.c.id).join(won, won.c.id == games.c.winning_guess_id).where(exists().where(*earlier)),
    )
    after_the_winner = exists().where(won.c.id == games.c.winning_guess_id, won.c.ordinal < guesses.c.ordinal)
    yield Check(
        "late_flag_wrong",
        "Exactly the guesses admitted after the winning one are late; in the puzzle of a day none is.",
        guesses_of_games_where(closed, guesses.c.late != and_(~of_a_day(), after_the_winner)),
    )
    yield Check(
        "half_closed",
        "A closed game has its time and its reason, an open one has neither nor a winner.",
        games_where(
            or_(
                closed & or_(games.c.closed_at.is_(None), games.c.closed_reason.is_(None)),
                ~closed & or_(games.c.closed_at.is_not(None), games.c.winner_id.is_not(None)),
            )
        ),
    )
    yield Check(
        "not_settled_in_time",
        "A game that was cracked, or whose time is up, is closed.",
        games_where(
            games.c.state == IS_OPEN,
            or_(
                old(games.c.closes_at),
                ~of_a_day()
                & games.c.id.in_(
                    select(crack.c.game_id).where(is_waiting(crack), is_crack(crack), old(crack.c.scored_at))
                ),
            ),
        ),
    )
