"""Check scores, commitments, streaks and the symbols in each guess against the game rules.

These checks read secrets, including those of open games. Only ids leave this module.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any

from sqlalchemy import Connection, exists, select, tuple_

from codemojex.game.keyboards import Level
from codemojex.game.scoring import score
from codemojex.game.secret import verify
from codemojex.game.streaks import extend_run
from codemojex.play.daily.streaks import as_run
from codemojex.store.schema import (
    AnyRow,
    days,
    games,
    guesses,
)
from codemojex.store.statements import chunks, in_list

_BATCH_SIZE = 2_000

RULES = {
    "secret_does_not_match": "A game's commitment matches its secret and nonce.",
    "malformed_guess": "A guess has the right number of distinct symbols from its game's keyboard.",
    "scored_wrongly": "Every score follows the scoring rules.",
    "streak_wrong": "A streak's length matches the player's preceding days.",
}

Finding = tuple[str, str, list[str]]


def check_rules(tx: Connection, changes: Mapping[str, Any] | None = None) -> list[Finding]:
    """Run the checks in `RULES` and return (name, promise, ids) for each one that fails.

    Args:
        changes: the result of `find_changes`, or None to check everything.
    """
    ids_per_rule = [
        _invalid_games(tx, changes),
        *_invalid_guesses(tx, changes),
        _invalid_streaks(tx, changes),
    ]
    return [
        (name, promise, ids) for (name, promise), ids in zip(RULES.items(), ids_per_rule, strict=True) if ids
    ]


def _invalid_games(tx: Connection, changes: Mapping[str, Any] | None) -> list[str]:
    query = select(
        games.c.id, games.c.secret, games.c.nonce, games.c.commitment, games.c.keyboard, games.c.level
    )
    if changes is not None:
        query = query.where(in_list(games.c.id, "games"))
    invalid_ids: list[str] = []
    page = query = query.order_by(games.c.id).limit(_BATCH_SIZE)
    while True:
        rows = tx.execute(page, changes).all()
        invalid_ids += [str(row.id) for row in rows if not _is_intact(row)]
        if len(rows) < _BATCH_SIZE:
            return invalid_ids
        page = query.where(games.c.id > rows[-1].id)


def _is_intact(row: AnyRow) -> bool:
    return _is_well_formed(row.secret, row) and verify(row.secret, row.nonce, row.commitment)


def _invalid_guesses(tx: Connection, changes: Mapping[str, Any] | None) -> tuple[list[str], list[str]]:
    """Return the sorted ids of malformed guesses, and those of valid guesses with a wrong score."""
    malformed_ids: list[str] = []
    misscored_ids: list[str] = []
    for row in _all_guesses(tx) if changes is None else _guesses_in_games(tx, changes["games"]):
        if not _is_well_formed(row.symbols, row):
            malformed_ids.append(row.id)
        elif row.points is not None and not _is_scored_correctly(row):
            misscored_ids.append(row.id)
    return sorted(malformed_ids), sorted(misscored_ids)


def _all_guesses(tx: Connection) -> Iterator[AnyRow]:
    last_id = ""
    while rows := tx.execute(
        _SELECT_GUESSES.where(guesses.c.id > last_id).order_by(guesses.c.id).limit(_BATCH_SIZE)
    ).all():
        yield from rows
        last_id = rows[-1].id


def _guesses_in_games(tx: Connection, game_ids: Sequence[int]) -> Iterator[AnyRow]:
    for batch in chunks(game_ids, _BATCH_SIZE // 10):
        yield from tx.execute(_SELECT_GUESSES.where(in_list(guesses.c.game_id, "games")), {"games": batch})


def _invalid_streaks(tx: Connection, changes: Mapping[str, Any] | None) -> list[str]:
    """Return the ids of players whose streak on some day is inconsistent with their previous finished day."""
    invalid_player_ids: dict[int, None] = {}
    previous: AnyRow | None = None
    last_key = (0, "")
    query = select(days)
    if changes is not None:
        recent_days = days.alias("theirs")
        query = query.where(
            exists().where(
                recent_days.c.player_id == days.c.player_id, recent_days.c.day >= changes["since_day"]
            )
        )
    while True:
        page = query.where(tuple_(days.c.player_id, days.c.day) > tuple_(*last_key))
        rows = tx.execute(page.order_by(days.c.player_id, days.c.day).limit(_BATCH_SIZE)).all()
        for row in rows:
            is_same_player = previous is not None and previous.player_id == row.player_id
            if as_run(row) != extend_run(
                as_run(previous) if is_same_player and previous is not None else None, as_run(row).day
            ):
                invalid_player_ids[row.player_id] = None
            previous = row
        if len(rows) < _BATCH_SIZE:
            return [str(id) for id in invalid_player_ids]
        last_key = rows[-1].player_id, rows[-1].day


_SELECT_GUESSES = (
    select(guesses.c.id, guesses.c.symbols, guesses.c.points, guesses.c.exact, guesses.c.misplaced)
    .add_columns(games.c.secret, games.c.keyboard, games.c.level)
    .join(games, games.c.id == guesses.c.game_id)
)


def _is_well_formed(symbols: str, game: AnyRow) -> bool:
    distinct_symbols = frozenset(symbols)
    return len(symbols) == Level(game.level).places == len(
        distinct_symbols
    ) and distinct_symbols <= _symbol_set(game.keyboard)


# Worth caching, because a deployment has few distinct keyboards.
_symbol_set: Callable[[str], frozenset[str]] = lru_cache(maxsize=1_024)(frozenset)


def _is_scored_correctly(row: AnyRow) -> bool:
    if len(row.secret) != len(row.symbols):
        return False
    expected = score(row.secret, row.symbols)
    return (row.points, row.exact, row.misplaced) == (expected.total, expected.exact, expected.misplaced)
