"""Rivalries: the duels between two players, their running score, and rematches.

A duel is a finished game that was opened from a challenge. Retention keeps both games of a duel, so scores are
computed from their results and are not stored.

A rematch is an ordinary solo game whose `rematch_of` names a duel. When it ends, it is offered to the rival as a
challenge. It remains pending until the rival opens it, and a player can have only one pending rematch per rival.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Any

from sqlalchemy import (
    ColumnElement,
    Connection,
    FromClause,
    Subquery,
    bindparam,
    exists,
    false,
    func,
    select,
    union_all,
    update,
)

from codemojex.game.duels import DuelResult, DuelScore, Outcome, outcome
from codemojex.play.friends.friendships import Contact
from codemojex.play.people.players import full_name
from codemojex.play.rooms.games import is_valid_id
from codemojex.store.predicates import IS_CLOSED
from codemojex.store.schema import AnyRow, AnySelect, challenges, finishes, games, players
from codemojex.store.statements import in_list


@dataclass(frozen=True, slots=True)
class Rivalry:
    """A player's record against one rival.

    Attributes:
        name: the rival's name. It is untrusted text and must be escaped.
        last_duel: the game id of their latest duel.
    """

    rival_id: int
    name: str
    score: DuelScore
    last_duel: int

    @property
    def rival(self) -> Contact:
        """The rival's id and name."""
        return Contact(self.rival_id, self.name)


@dataclass(frozen=True, slots=True)
class RivalStanding:
    """A rivalry with the results of its latest duel and its pending rematches.

    Attributes:
        challenger: the player sent the challenge for that duel, and the rival accepted it.
        received: a rematch from the rival is waiting for the player.
        sent: a rematch from the player is waiting for the rival.
    """

    rivalry: Rivalry
    mine: DuelResult
    theirs: DuelResult
    challenger: bool
    received: bool
    sent: bool


def find_opponent_id(tx: Connection, game_id: int, player_id: int) -> int | None:
    """Return the player's opponent in a challenge game or a rematch.

    Returns:
        None if the game is neither, the player is not one of its two sides, or the opponent was forgotten.
    """
    if not is_valid_id(game_id):
        return None
    sides = tx.execute(_SELECT_DUEL_SIDES, {"game": game_id}).one_or_none()
    if sides is None or player_id not in sides or min(sides) < 0:
        return None
    return int(sides.challenger if sides.friend == player_id else sides.friend)


def find_rivalry(tx: Connection, player_id: int, rival_id: int) -> Rivalry | None:
    """Return a player's record against a rival, or None if they have not finished a duel."""
    rows = tx.execute(_grouped_duels_query(pair=True), {"player": player_id, "rival": rival_id}).all()
    name = tx.execute(_SELECT_RIVAL_NAME, {"rival": rival_id}).one_or_none()
    if not rows or name is None:
        return None
    return Rivalry(rival_id, full_name(*name), _as_duel_score(rows), max(row.last for row in rows))


def scores(tx: Connection, pairs: Collection[tuple[int, int]]) -> dict[tuple[int, int], DuelScore]:
    """Return the score of each (player, rival) pair from the player's point of view, in at most one statement."""
    rows: dict[tuple[int, int], list[AnyRow]] = {pair: [] for pair in pairs}
    params = {"players": {player for player, _ in pairs}, "rivals": {rival for _, rival in pairs}}
    for row in tx.execute(_duels_by_pair_query(), params) if pairs else ():
        rows.get((row.player_id, row.rival_id), []).append(row)
    return {pair: _as_duel_score(duels) for pair, duels in rows.items()}


def recent_rivalries(tx: Connection, player_id: int, limit: int) -> list[Rivalry]:
    """Return up to ``limit`` rivalries, the most recently played first. Forgotten rivals are left out."""
    rivals = tx.execute(_recent_rivals_query(), {"player": player_id, "limit": limit}).scalars().all()
    return [rivalry for rival_id in rivals if (rivalry := find_rivalry(tx, player_id, rival_id)) is not None]


def players_with_duels(tx: Connection, player_ids: Collection[int]) -> set[int]:
    """Return those of the given players who have finished a duel, in at most one statement."""
    return set(tx.scalars(_duellists_query(), {"players": player_ids})) if player_ids else set()


def standings(tx: Connection, player_id: int, limit: int) -> list[RivalStanding]:
    """Return up to ``limit`` of a player's rivalries with their details, in at most three statements.

    Rivals who have sent a pending rematch come first, followed by the most recently played.
    """
    rivals = tx.execute(_rivals_by_priority_query(), {"player": player_id, "limit": limit}).all()
    if not rivals:
        return []
    params = {"player": player_id, "games": {each.last for each in rivals}}
    duels = {row.game_id: row for row in tx.execute(_duel_details_query(), params)}
    score = scores(tx, [(player_id, each.rival_id) for each in rivals])
    results = []
    for rival_id, last_duel_id, received, sent in rivals:
        if (duel := duels.get(last_duel_id)) is not None:
            name = full_name(duel.first_name, duel.last_name)
            rivalry = Rivalry(rival_id, name, score[player_id, rival_id], last_duel_id)
            is_challenger = duel.opened_by == rival_id
            results.append(
                RivalStanding(rivalry, *_as_duel_results(duel), is_challenger, bool(received), bool(sent))
            )
    return results


def total_score(tx: Connection, player_id: int) -> DuelScore:
    """Return a player's score over all their duels, whoever sent the challenge."""
    return _as_duel_score(tx.execute(_grouped_duels_query(pair=False), {"player": player_id}).all())


def duel_results(
    tx: Connection, game_id: int, player_id: int, rival_id: int
) -> tuple[DuelResult, DuelResult]:
    """Return the player's result and the rival's in one of their duels."""
    return _as_duel_results(
        tx.execute(_single_duel_query(), {"player": player_id, "rival": rival_id, "game": game_id}).one()
    )


def has_lost(tx: Connection, game_id: int, player_id: int) -> bool:
    """Return whether a game is a finished duel that the player lost."""
    params = {"player": player_id, "rival": find_opponent_id(tx, game_id, player_id), "game": game_id}
    row = None if params["rival"] is None else tx.execute(_single_duel_query(), params).one_or_none()
    return row is not None and outcome(*_as_duel_results(row)) is Outcome.LOST


def pending_rematches(tx: Connection, player_id: int, rival_id: int) -> dict[int, int]:
    """Return the game ids of a pair's pending rematches, keyed by the player who sent them."""
    rows = tx.execute(_pending_rematches_query(), {"player": player_id, "rival": rival_id})
    return {row.opened_by: row.id for row in rows}


def mark_rematch(tx: Connection, game_id: int, rivalry: Rivalry) -> None:
    """Make a newly opened solo game a rematch."""
    tx.execute(update(games).where(games.c.id == game_id).values(rematch_of=rivalry.last_duel))


def _as_duel_results(row: AnyRow) -> tuple[DuelResult, DuelResult]:
    return (
        DuelResult(row.my_cracked, row.my_guesses, row.my_hints),
        DuelResult(row.their_cracked, row.their_guesses, row.their_hints),
    )


def _as_duel_score(rows: Sequence[AnyRow]) -> DuelScore:
    outcomes: Counter[Outcome] = Counter()
    for row in rows:
        outcomes[outcome(*_as_duel_results(row))] += row.duels
    return DuelScore.of(outcomes)


def _result_columns(finish: FromClause, prefix: str) -> list[ColumnElement[Any]]:
    """Return a duel result's columns, with defaults: a player who gave up without guessing has no `finishes` row."""
    return [
        func.coalesce(finish.c.cracked, false()).label(f"{prefix}_cracked"),
        func.coalesce(finish.c.guesses, 0).label(f"{prefix}_guesses"),
        func.coalesce(finish.c.hints, 0).label(f"{prefix}_hints"),
    ]


def _duels_subquery(*, pair: bool, many: bool = False) -> Subquery:
    """Build a subquery that lists a player's duels, with their result in ``my_*`` and the rival's in ``their_*``.

    Args:
        pair: select only the duels against one rival.
        many: the player and the rival are given as lists.
    """

    def matches_param(column: ColumnElement[int], name: str) -> ColumnElement[bool]:
        return in_list(column, f"{name}s") if many else column == bindparam(name)

    challenger_finish, friend_finish = finishes.alias("sent"), finishes.alias("answered")
    tables = (
        games.join(challenges, challenges.c.id == games.c.challenge_id)
        .outerjoin(challenger_finish, challenger_finish.c.game_id == challenges.c.game_id)
        .outerjoin(friend_finish, friend_finish.c.game_id == games.c.id)
    )
    challenger, friend = (challenges.c.player_id, challenger_finish), (games.c.opened_by, friend_finish)
    sides = []
    for (own_id, own_finish), (rival, rival_finish) in ((challenger, friend), (friend, challenger)):
        side = (
            select(games.c.id.label("game_id"), own_id.label("player_id"), rival.label("rival_id"))
            .add_columns(*_result_columns(own_finish, "my"), *_result_columns(rival_finish, "their"))
            .select_from(tables)
            .where(
                matches_param(own_id, "player"), games.c.state == IS_CLOSED, games.c.challenge_id.is_not(None)
            )
        )
        sides.append(side.where(matches_param(rival, "rival")) if pair else side)
    return union_all(*sides).subquery()


@cache
def _grouped_duels_query(*, pair: bool) -> AnySelect:
    """Build a query that counts duels with identical results, so that it returns few rows even for many duels."""
    duels = _duels_subquery(pair=pair)
    columns = [column for column in duels.c if column.name not in ("game_id", "player_id", "rival_id")]
    return select(*columns, func.count().label("duels"), func.max(duels.c.game_id).label("last")).group_by(
        *columns
    )


@cache
def _duels_by_pair_query() -> AnySelect:
    duels = _duels_subquery(pair=True, many=True)
    columns = [column for column in duels.c if column.name != "game_id"]
    return select(*columns, func.count().label("duels")).group_by(*columns)


@cache
def _single_duel_query() -> AnySelect:
    duels = _duels_subquery(pair=True)
    return select(duels).where(duels.c.game_id == bindparam("game"))


@cache
def _recent_rivals_query() -> AnySelect:
    duels = _duels_subquery(pair=False)
    return (
        select(duels.c.rival_id)
        .where(duels.c.rival_id > 0)
        .group_by(duels.c.rival_id)
        .order_by(func.max(duels.c.game_id).desc())
        .limit(bindparam("limit"))
    )


@cache
def _rivals_by_priority_query() -> AnySelect:
    duels, rematch = _duels_subquery(pair=False), games.alias("rematch")
    pending = (rematch.c.rematch_of == duels.c.game_id) & _is_pending(rematch, duels.c.rival_id)
    last_duel_id = func.max(duels.c.game_id).label("last")
    received_count = func.count().filter(rematch.c.opened_by == duels.c.rival_id)
    sent_count = func.count().filter(rematch.c.opened_by == duels.c.player_id)
    return (
        select(duels.c.rival_id, last_duel_id, received_count, sent_count)
        .outerjoin_from(duels, rematch, pending)
        .where(duels.c.rival_id > 0)
        .group_by(duels.c.rival_id)
        .order_by(received_count.desc(), last_duel_id.desc())
        .limit(bindparam("limit"))
    )


@cache
def _duellists_query() -> AnySelect:
    return select(_duels_subquery(pair=False, many=True).c.player_id).distinct()


@cache
def _duel_details_query() -> AnySelect:
    duels = _duels_subquery(pair=False)
    return (
        select(duels, games.c.opened_by, players.c.first_name, players.c.last_name)
        .join_from(duels, games, games.c.id == duels.c.game_id)
        .join(players, players.c.id == duels.c.rival_id)
        .where(in_list(duels.c.game_id, "games"))
    )


@cache
def _pending_rematches_query() -> AnySelect:
    rematch = games.alias("rematch")
    return select(rematch.c.id, rematch.c.opened_by).where(
        rematch.c.rematch_of.in_(select(_duels_subquery(pair=True).c.game_id)),
        _is_pending(rematch, bindparam("rival")),
    )


def _is_pending(rematch: FromClause, rival: ColumnElement[int]) -> ColumnElement[bool]:
    """Build the condition for a pending rematch: it is finished, and neither player has opened it as a challenge."""
    answer = games.alias("answer")
    is_opened = exists().where(
        challenges.c.root_id == rematch.c.id,
        answer.c.challenge_id == challenges.c.id,
        answer.c.opened_by.in_([bindparam("player"), rival]),
    )
    is_finished = exists().where(finishes.c.game_id == rematch.c.id)
    return is_finished.correlate_except(finishes) & ~is_opened.correlate_except(challenges, answer)


_duel = games.alias("duel")
_SELECT_DUEL_SIDES = (
    select(challenges.c.player_id.label("challenger"), _duel.c.opened_by.label("friend"))
    .join_from(games, _duel, _duel.c.id == func.coalesce(games.c.rematch_of, games.c.id))
    .join(challenges, challenges.c.id == _duel.c.challenge_id)
    .where(games.c.id == bindparam("game"))
)
_SELECT_RIVAL_NAME = select(players.c.first_name, players.c.last_name).where(
    players.c.id == bindparam("rival")
)
