"""Check scores, commitments, streaks and the symbols in each guess against the game rules.

These checks read secrets, including those of open games. Only ids leave this module.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby
from typing import Any

from sqlalchemy import ColumnElement, select

from codemojex.audit.check import SINCE_DAY
from codemojex.game.keyboards import Level
from codemojex.game.scoring import score
from codemojex.game.secret import verify
from codemojex.game.streaks import extend_run
from codemojex.play.daily.streaks import as_run
from codemojex.store.predicates import any_row
from codemojex.store.schema import (
    AnyRow,
    AnySelect,
    days,
    games,
    guesses,
)

RULES = {
    "secret_does_not_match": "A game's commitment matches its secret and nonce.",
    "malformed_guess": "A guess has the right number of distinct symbols from its game's keyboard.",
    "scored_wrongly": "Every score follows the scoring rules.",
    "streak_wrong": "A streak's length matches the player's preceding days.",
}

Verdicts = Iterator[tuple[str, Any]]
"""The name of a broken rule and the id of the row that breaks it, for each such row."""


def rule_checks() -> Iterator[tuple[AnySelect, ColumnElement[Any], Callable[[Sequence[AnyRow]], Verdicts]]]:
    """Yield the queries for `RULES`, each with the column that slices it and the function that judges its rows."""
    game_columns = games.c["secret", "keyboard", "level"]
    yield select(games.c.id, games.c.nonce, games.c.commitment, *game_columns), games.c.id, _judge_games
    guess_rows = select(*guesses.c["id", "symbols", "points", "exact", "misplaced"], *game_columns)
    yield guess_rows.join(games, games.c.id == guesses.c.game_id), guesses.c.id, _judge_guesses
    recent = days.alias("recent")
    has_played = any_row(recent.c.day, recent.c.player_id == days.c.player_id, recent.c.day >= SINCE_DAY)
    yield (
        select(days).where(has_played).order_by(days.c.player_id, days.c.day),
        days.c.player_id,
        _judge_streaks,
    )


def _judge_games(rows: Sequence[AnyRow]) -> Verdicts:
    for id, nonce, commitment, secret, keyboard, level in rows:
        if not (_is_well_formed(secret, keyboard, level) and verify(secret, nonce, commitment)):
            yield "secret_does_not_match", id


def _judge_guesses(rows: Sequence[AnyRow]) -> Verdicts:
    for id, symbols, points, exact, misplaced, secret, keyboard, level in rows:
        if not _is_well_formed(symbols, keyboard, level):
            yield "malformed_guess", id
        elif points is not None and (points, exact, misplaced) != _expected_score(secret, symbols):
            yield "scored_wrongly", id


def _judge_streaks(rows: Sequence[AnyRow]) -> Verdicts:
    """Find the players whose streak on some day is inconsistent with their previous finished day."""
    for player_id, player_rows in groupby(rows, lambda row: row.player_id):
        runs = list(map(as_run, player_rows))
        if any(
            run != extend_run(previous, run.day) for previous, run in zip([None, *runs], runs, strict=False)
        ):
            yield "streak_wrong", player_id


def _is_well_formed(symbols: str, keyboard: str, level: str) -> bool:
    distinct_symbols = frozenset(symbols)
    return len(symbols) == Level(level).places == len(distinct_symbols) and distinct_symbols <= _symbol_set(
        keyboard
    )


# Worth caching, because a deployment has few distinct keyboards.
_symbol_set: Callable[[str], frozenset[str]] = lru_cache(maxsize=1_024)(frozenset)


def _expected_score(secret: str, symbols: str) -> tuple[int, int, int] | None:
    if len(secret) != len(symbols):
        return None
    expected = score(secret, symbols)
    return expected.total, expected.exact, expected.misplaced
