"""The SQL of `Guesses`. Each function takes a whole batch, and runs a constant number of statements."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from functools import cache
from typing import NamedTuple

from sqlalchemy import (
    ColumnElement,
    Connection,
    Executable,
    Integer,
    bindparam,
    func,
    select,
    update,
)

from codemojex.game.admission import EarlierGuess, TokenBucket
from codemojex.store.engine import TryAgain
from codemojex.store.predicates import any_row
from codemojex.store.records import fetch
from codemojex.store.schema import AnySelect, UtcDateTime, drafts, games, guesses, players, pseudonyms
from codemojex.store.statements import in_list, rows_from_json, upsert_rows

Rows = Sequence[Mapping[str, object]]


class StoredState(NamedTuple):
    """What the database holds about one submission, before any guess of its batch is stored.

    Attributes:
        original: the id, number and game id of the guess that was already admitted from the same message, if any.
        earlier_guess: the player's first guess with the same symbols in this game.
        bucket: the player's rate limit state.
        daily: the date of the daily puzzle that the player is playing.
        ordinal: the position of the game's latest guess among the guesses of all its players, or 0.
        number: the player's last guess number in this game, or 0.
        draft_id: the id of the player's draft in this game, or None if they have no draft or it is empty.
        is_correct, has_solved: whether the submission is the game's secret, and whether a stored guess of the player
            is. The database compares them, so the secret is never loaded into this process.
        may_be_returning: this would be the player's first guess in a game that has a forgotten player's moves.
    """

    original: tuple[str, int, int] | None
    earlier_guess: EarlierGuess | None
    bucket: TokenBucket
    daily: str | None
    ordinal: int
    number: int
    draft_id: int | None
    is_correct: bool
    has_solved: bool
    may_be_returning: bool


def stored_states(tx: Connection, submitted: Rows) -> list[StoredState]:
    """Lock the players, and return the stored state of each submission's message, player and game, in order."""
    rows = fetch(tx, _stored_state_query(tx.dialect.name), {"submitted": submitted})
    # These ids name stored guesses that came from the same message or have the same symbols. Usually there are none,
    # and the second query is skipped.
    ids = {id for row in rows for id in (row.first, row.tried) if id}
    found = tx.execute(_SELECT_EARLIER_GUESSES, {"ids": ids}).all() if ids else []
    originals = {row.id: (row.id, row.number, row.game_id) for row in found}
    tried = {row.id: EarlierGuess(row.number, row.points, row.exact, row.misplaced) for row in found}
    return [
        StoredState(
            original=originals[row.first] if row.first else None,
            earlier_guess=tried.get(row.tried),
            bucket=TokenBucket(row.pace_tokens, row.pace_at, row.pace_told),
            daily=row.daily,
            ordinal=row.ordinal,
            number=row.number,
            draft_id=row.draft,
            is_correct=row.is_correct,
            has_solved=row.has_solved,
            may_be_returning=row.has_pseudonyms and not (row.number or row.first),
        )
        for row in rows
    ]


def save_buckets(tx: Connection, buckets: Mapping[int, TokenBucket], now: datetime) -> None:
    """Save the players' rate limit state, and mark them as seen."""
    if rows := [
        {"id": id, "pace_tokens": bucket.tokens, "pace_at": bucket.at, "pace_told": bucket.warned}
        for id, bucket in sorted(buckets.items())
    ]:
        tx.execute(_update_buckets(tx.dialect.name), {"paces": rows, "now": now})


def insert(tx: Connection, admitted: Rows, now: datetime) -> None:
    """Store guesses. Raise `TryAgain` if another transaction has admitted one of their messages."""
    if admitted:
        result = tx.execute(_insert_guesses(tx.dialect.name), {"admitted": admitted, "now": now})
        # The insert skips a row whose message is already stored. It also skips a row whose guess id is taken. That can
        # happen when two processes share a node id, which is the number that keeps their generated ids distinct. In
        # both cases the transaction must be retried.
        if result.rowcount < len(admitted):
            raise TryAgain("a message was admitted by another transaction")


def clear_drafts(tx: Connection, ids: Collection[int]) -> None:
    """Remove the symbols from these drafts.

    The drafts' versions are not changed, because a button works only for the version that it was made for, and the
    buttons on the player's screen must keep working.
    """
    if ids:
        tx.execute(_CLEAR_DRAFTS, {"ids": sorted(ids)})


# These statements are built once, because on SQLite building one takes longer than running it.
_LOOKUP_COLUMNS = ("game_id", "player_id", "chat_id", "message_id", "symbols")
_INSERT_COLUMNS = (*_LOOKUP_COLUMNS, "id", "thread_id", "update_id", "ordinal", "number", "in_app")


@cache
def _stored_state_query(dialect: str) -> AnySelect:
    row = rows_from_json(
        dialect, "submitted", place=Integer(), **{name: guesses.c[name].type for name in _LOOKUP_COLUMNS}
    )
    # OFFSET 0 makes SQLite parse the JSON once, instead of once per column reference.
    submission = select(*row.values()).offset(0).subquery("submitted").c
    this_game = guesses.c.game_id == submission.game_id
    this_player = guesses.c.player_id == submission.player_id
    same_symbols = guesses.c.symbols == submission.symbols
    same_message_query = select(guesses.c.id).where(
        guesses.c.chat_id == submission.chat_id, guesses.c.message_id == submission.message_id
    )
    # Take the first match. There may be several, because older releases let a player repeat a guess.
    same_symbols_query = select(guesses.c.id).where(this_game, this_player, same_symbols)
    same_symbols_query = same_symbols_query.order_by(guesses.c.number).limit(1)
    draft_query = select(drafts.c.id).where(
        drafts.c.game_id == submission.game_id,
        drafts.c.player_id == submission.player_id,
        drafts.c.symbols != "",
    )
    secret = (
        select(games.c.secret)
        .where(games.c.id == submission.game_id)
        .correlate_except(games)
        .scalar_subquery()
    )
    has_solved = any_row(guesses.c.number, this_game, this_player, guesses.c.symbols == secret)
    has_pseudonyms = any_row(pseudonyms.c.game_id, pseudonyms.c.game_id == submission.game_id)
    # Use subqueries instead of joins. PostgreSQL assumes that the JSON parameter holds 100 rows, however few it has,
    # and to join that many rows it would scan the whole `guesses` table.
    return (
        select(players.c.pace_tokens, players.c.pace_at, players.c.pace_told, players.c.daily)
        .add_columns(same_message_query.scalar_subquery().label("first"))
        .add_columns(same_symbols_query.scalar_subquery().label("tried"))
        .add_columns(_max_or_zero(guesses.c.ordinal, this_game).label("ordinal"))
        .add_columns(_max_or_zero(guesses.c.number, this_game, this_player).label("number"))
        .add_columns(draft_query.scalar_subquery().label("draft"))
        .add_columns((submission.symbols == secret).label("is_correct"), has_solved.label("has_solved"))
        .add_columns(has_pseudonyms.label("has_pseudonyms"))
        .join_from(players, submission.place.table, players.c.id == submission.player_id)
        .order_by(submission.place)
        .with_for_update(of=players, key_share=True)
    )


_SELECT_EARLIER_GUESSES = select(
    guesses.c.id, guesses.c.game_id, guesses.c.number, guesses.c.points, guesses.c.exact, guesses.c.misplaced
).where(in_list(guesses.c.id, "ids"))
_CLEAR_DRAFTS = update(drafts).where(in_list(drafts.c.id, "ids")).values(symbols="")


def _max_or_zero(column: ColumnElement[int], *conditions: ColumnElement[bool]) -> ColumnElement[int]:
    return select(func.coalesce(func.max(column), 0)).where(*conditions).scalar_subquery()


_BUCKET_COLUMNS = ("id", "pace_tokens", "pace_at", "pace_told")


@cache
def _update_buckets(dialect: str) -> Executable:
    row = rows_from_json(dialect, "paces", **{name: players.c[name].type for name in _BUCKET_COLUMNS})
    return update(players).where(players.c.id == row.pop("id")).values(seen_at=bindparam("now"), **row)


@cache
def _insert_guesses(dialect: str) -> Executable:
    row = rows_from_json(dialect, "admitted", **{name: guesses.c[name].type for name in _INSERT_COLUMNS})
    row["admitted_at"] = bindparam("now", type_=UtcDateTime)
    statement = upsert_rows(dialect, guesses, row)
    insert_new: Executable = statement.on_conflict_do_nothing()
    return insert_new.execution_options(preserve_rowcount=True)
