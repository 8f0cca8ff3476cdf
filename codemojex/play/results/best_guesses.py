"""Read the best guess of each player in a closed daily, a page at a time.

Pages are ranges of the admission order, for two reasons. That order breaks ties, so ranks can be assigned as the pages
are read. And it never changes, whereas a player's id changes when they are forgotten.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from functools import cache
from typing import NamedTuple

from sqlalchemy import Connection, bindparam, func, select

from codemojex.game.modes import Mode
from codemojex.game.scoring import net_points
from codemojex.play.results.standings import PlayerStanding, guess_value
from codemojex.store.predicates import any_row, is_crack
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, guesses, hints
from codemojex.store.statements import in_list, pair_in_list_by_index


class BestGuess(NamedTuple):
    """A player's best guess: its position in the admission order, and the standing that it gives, without a rank."""

    ordinal: int
    standing: PlayerStanding


def count_by_points(tx: Connection, game: AnyRow, after: int, until: int) -> Counter[int]:
    """Count, by their points, the players whose best guess has an ordinal in the range ``(after, until]``."""
    counts: Counter[int] = Counter()
    for value, hint_count, players in tx.execute(
        _count_query(Mode(game.mode)), {"game": game.id, "after": after, "until": until}
    ):
        counts[net_points(value, hint_count)] += players
    return counts


def lock_page(tx: Connection, game: AnyRow, after: int, until: int, limit: int) -> list[BestGuess]:
    """Return the first ``limit`` best guesses with an ordinal in the range ``(after, until]``; see `_lock`."""
    params = {"game": game.id, "after": after, "until": until, "limit": limit}
    return _lock(tx, fetch(tx, _page_query(Mode(game.mode)), params))


def lock_for_players(tx: Connection, game: AnyRow, player_ids: Collection[int]) -> list[BestGuess]:
    """Return the best guesses of these players; see `_lock`."""
    params = {"seats": [(game.id, player_id) for player_id in player_ids]}
    return _lock(tx, fetch(tx, _players_query(Mode(game.mode)), params)) if player_ids else []


def _lock(tx: Connection, rows: Sequence[AnyRow]) -> list[BestGuess]:
    """Lock these guesses, so that their players cannot be forgotten before this transaction ends.

    Forgetting moves a player's guesses first, in every release. It therefore either waits and then finds what this
    transaction wrote, or has already given the guess the pseudonym that is returned here.
    """
    owners = {row.id: row.player_id for row in rows}
    if rows and tx.dialect.name == "postgresql":
        owners = {row.id: row.player_id for row in fetch(tx, _LOCK_GUESSES, {"ids": owners.keys()})}
    return [BestGuess(row.ordinal, _standing(row, owners[row.id])) for row in rows if row.id in owners]


def _standing(row: AnyRow, player_id: int) -> PlayerStanding:
    return PlayerStanding(
        player_id=player_id,
        name="",
        rank=None,
        best=row.value,
        exact=row.exact,
        misplaced=row.misplaced,
        cracked=row.cracked,
        guesses=row.guesses,
        scored=row.guesses,
        hints=row.hints,
    )


_other = guesses.alias("other")
_SAME_SEAT = _other.c.game_id == guesses.c.game_id, _other.c.player_id == guesses.c.player_id
_HINT_COUNT = (
    select(func.count())
    .where(hints.c.game_id == guesses.c.game_id, hints.c.player_id == guesses.c.player_id)
    .scalar_subquery()
)
_GUESS_COUNT = select(func.count()).select_from(_other).where(*_SAME_SEAT).scalar_subquery()
_IN_RANGE = (
    guesses.c.game_id == bindparam("game"),
    guesses.c.ordinal > bindparam("after"),
    guesses.c.ordinal <= bindparam("until"),
)
_LOCK_GUESSES = (
    select(guesses.c.id, guesses.c.player_id)
    .where(in_list(guesses.c.id, "ids"))
    .order_by(guesses.c.id)
    .with_for_update(key_share=True)
)


def _select_best(mode: Mode) -> AnySelect:
    """Select the guesses that no other guess of the same player beats. The earlier of two equal guesses wins."""
    value, other_value = guess_value(mode.spec), guess_value(mode.spec, _other)
    is_better = (other_value > value) | ((other_value == value) & (_other.c.number < guesses.c.number))
    is_beaten = any_row(_other.c.number, *_SAME_SEAT, is_better)
    return select(value.label("value"), _HINT_COUNT.label("hints")).where(~is_beaten)


def _select_details(mode: Mode) -> AnySelect:
    return _select_best(mode).add_columns(
        *guesses.c["id", "player_id", "ordinal", "exact", "misplaced"],
        is_crack().label("cracked"),
        _GUESS_COUNT.label("guesses"),
    )


@cache
def _count_query(mode: Mode) -> AnySelect:
    best = _select_best(mode).where(*_IN_RANGE).subquery()
    return select(best.c.value, best.c.hints, func.count()).group_by(best.c.value, best.c.hints)


@cache
def _page_query(mode: Mode) -> AnySelect:
    return _select_details(mode).where(*_IN_RANGE).order_by(guesses.c.ordinal).limit(bindparam("limit"))


@cache
def _players_query(mode: Mode) -> AnySelect:
    return _select_details(mode).where(pair_in_list_by_index(guesses.c.game_id, guesses.c.player_id, "seats"))
