"""Admit guesses: check each one, store it exactly once, and give it a position in its game's order.

`game.admission` decides whether a guess counts. A batch takes as many SQL statements as a single guess, and each guess
is judged as if the earlier ones were already written. Game rows are locked before any row is read or any id is
generated, so a game's guesses are serialized. ``ordinal`` records that order. Guess ids have the same order only if a
single process generates them.

Permission to play a game is checked by the callers, in `play.actions`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import Connection, Integer, bindparam, exists, func, select, true, update

from codemojex.game.admission import (
    AdmissionFacts,
    EarlierGuess,
    GameFacts,
    Guess,
    RateLimit,
    TokenBucket,
    judge,
)
from codemojex.game.calendar import local_day
from codemojex.game.parsing import check_guess
from codemojex.game.refusals import GuessRefused
from codemojex.play.outbox.outbox import Mint
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView, Limits
from codemojex.store.engine import TryAgain
from codemojex.store.locks import lock_games
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, UtcDateTime, games, guesses, players
from codemojex.store.statements import in_list, rows_from_json, upsert

__all__ = ["GuessJob", "Guesses", "Limits", "Receipt", "Source", "Submission", "guess_job"]


class GuessJob(NamedTuple):
    """An admitted guess, as a job for the scoring queue.

    Attributes:
        id: the job id, which is also the id of the guess.
        player_id: determines the job's lane in the queue.
        payload: names the game and holds nothing secret; the same bytes on every attempt.
        game_id: determines the queue shard that receives the job.
    """

    id: str
    player_id: int
    payload: bytes
    game_id: int = 0


def guess_job(id: str, player_id: int, game_id: int) -> GuessJob:
    """Return the job for a guess. The result is deterministic."""
    return GuessJob(id, player_id, b'{"v":1,"game":%d}' % game_id, game_id)


@dataclass(frozen=True, slots=True)
class Source:
    """The message that carried a guess. Its chat and message id are the idempotency key.

    Attributes:
        message_id: negative for a guess composed with buttons (see `drafts`) or made in the app (see `app_keys`).
        at: the message's date, in aware UTC. It decides the rate limit and the day of a daily.
        thread_id: the forum topic, or 0.
        update_id: the update that carried the message, if any.
        in_app: the guess was made in the Mini App, so its result is not sent to any chat.
    """

    chat_id: int
    message_id: int
    at: datetime
    thread_id: int = 0
    update_id: int | None = None
    in_app: bool = False


@dataclass(frozen=True, slots=True)
class Submission:
    """A guess for `Guesses.submit_many`. ``symbols`` must already have passed `check_guess`."""

    game_id: int
    player_id: int
    symbols: str
    source: Source


@dataclass(frozen=True, slots=True)
class Receipt:
    """An admitted guess.

    Attributes:
        id: the job id.
        number: the 1-based position among this player's guesses in this game.
        duplicate: the message had already been admitted, and nothing was written.
    """

    id: str
    number: int
    duplicate: bool
    game_id: int
    player_id: int

    @property
    def item(self) -> GuessJob:
        """The job to pass to `Bursts`."""
        return guess_job(self.id, self.player_id, self.game_id)


@dataclass(frozen=True, slots=True)
class Guesses:
    """Admits guesses within a single transaction, using ``now`` as the current time.

    ``tz`` is the DAILY_TZ time zone, which determines the day that a message belongs to.
    """

    tx: Connection
    now: datetime
    mint: Mint
    limits: Limits
    tz: str = "UTC"

    def submit(self, game: GameView, player: Player, symbols: Sequence[str], source: Source) -> Receipt:
        """Admit ``symbols`` as the player's next guess in ``game``.

        This is idempotent: submitting the same message again returns the original receipt, regardless of what has
        happened since.

        Raises:
            WrongLength, Unknown, Repeated: the symbols are not a valid guess on this keyboard.
            GameOver: the game is closed, or its time is up.
            DayOver: the daily puzzle is closed, or the message is from another day.
            AlreadySolved: the player has solved the daily puzzle, even if that guess has not been scored yet.
            OutOfGuesses: the player has no guesses left.
            AlreadyTried: the player has made this guess before. The repeated guess still counts against the rate limit.
            TooFast: the rate limit is exceeded. The rate limiter's state was updated, so commit the transaction.
            TryAgain: another transaction already stored a guess for this message.
                Let this exception propagate to `Store.transact`.
        """
        guess = "".join(check_guess(symbols, game.keyboard))
        [result] = self.submit_many([Submission(game.id, player.id, guess, source)])
        if isinstance(result, GuessRefused):
            raise result
        return result

    def submit_many(self, submissions: Sequence[Submission]) -> list[Receipt | GuessRefused]:
        """Admit guesses from distinct messages in order, using a constant number of SQL statements.

        Returns:
            For each submission, its receipt or the refusal that `submit` would raise.

        Raises:
            TryAgain: another transaction admitted one of the messages first.
        """
        state = _BatchState(
            lock_games(self.tx, {each.game_id for each in submissions}, self.now),
            RateLimit(self.limits.per_second, self.limits.burst),
        )
        rows = [_submission_row(place, each) for place, each in enumerate(submissions)]
        stored_rows = fetch(self.tx, _stored_state_query(self.tx.dialect.name), {"submitted": rows})
        earlier_guesses = self._load_earlier(
            {id for stored_row in stored_rows for id in (stored_row.first, stored_row.tried) if id}
        )
        if daily_rows := [row for row in rows if state.games[row["game_id"]].day is not None]:
            cracks = self.tx.execute(_cracks_query(self.tx.dialect.name), {"submitted": daily_rows}).all()
            state.solvers = {(each.game_id, each.player_id) for each in cracks if each.solved}
            state.cracks = {(each.game_id, each.symbols) for each in cracks if each.cracks}
        results: list[Receipt | GuessRefused] = []
        admitted_rows: list[dict[str, Any]] = []
        for each, row, stored_row in zip(submissions, rows, stored_rows, strict=True):
            if stored_row.first is not None:
                original = earlier_guesses[stored_row.first]
                results.append(Receipt(original.id, original.number, True, original.game_id, each.player_id))
                continue
            facts = state.facts(each, stored_row, earlier_guesses.get(stored_row.tried))
            decision = judge(facts, Guess(each.source.at, local_day(each.source.at, self.tz)))
            if decision.bucket != facts.bucket:
                state.buckets[each.player_id] = decision.bucket
            if decision.refusal is not None:
                results.append(decision.refusal)
                continue
            ordinal, number = state.add(each, stored_row)
            id = self.mint("JOB")
            admitted_rows.append(row | {"id": id, "ordinal": ordinal, "number": number})
            results.append(Receipt(id, number, False, each.game_id, each.player_id))
        self._save_buckets(state.buckets)
        self._insert(admitted_rows)
        return results

    admit = submit_many  # alias for the method's name in version 0.1.0

    def _load_earlier(self, ids: set[str]) -> dict[str, AnyRow]:
        """Return the earlier guesses that submissions repeat. Usually there are none."""
        if not ids:
            return {}
        return {row.id: row for row in self.tx.execute(_SELECT_EARLIER_GUESSES, {"ids": ids})}

    def _save_buckets(self, buckets: Mapping[int, TokenBucket]) -> None:
        """Save the players' rate limit state, and mark them as seen."""
        if self.limits.per_second > 0 and buckets:
            rows = [
                {"id": id, "pace_tokens": bucket.tokens, "pace_at": bucket.at, "pace_told": bucket.warned}
                for id, bucket in sorted(buckets.items())
            ]
            self.tx.execute(_update_buckets(self.tx.dialect.name), {"paces": rows, "now": self.now})

    def _insert(self, rows: Sequence[dict[str, Any]]) -> None:
        if rows:
            result = self.tx.execute(
                _insert_guesses(self.tx.dialect.name), {"admitted": rows, "now": self.now}
            )
            if result.rowcount < len(rows):
                # Rows are also skipped if a guess id collides, which can happen when two processes share a node id.
                raise TryAgain("a message was admitted by another transaction")


@dataclass(slots=True)
class _BatchState:
    """The state of games and players, including the guesses admitted so far in this batch.

    Attributes:
        ordinals: the last ordinal, by game.
        numbers: the last guess number, by game and player.
        earlier_guesses: earlier guesses, by game, player and symbols.
        solvers: the (game id, player id) pairs of players who have cracked a daily.
        cracks: the (game id, symbols) pairs of the submissions that crack a daily.
        buckets: the rate limit state, by player.
    """

    games: Mapping[int, GameFacts]
    rate: RateLimit
    ordinals: dict[int, int] = field(default_factory=dict)
    numbers: dict[tuple[int, int], int] = field(default_factory=dict)
    earlier_guesses: dict[tuple[int, int, str], EarlierGuess] = field(default_factory=dict)
    solvers: set[tuple[int, int]] = field(default_factory=set)
    cracks: set[tuple[int, str]] = field(default_factory=set)
    buckets: dict[int, TokenBucket] = field(default_factory=dict)

    def facts(self, submission: Submission, stored_row: AnyRow, earlier_row: AnyRow | None) -> AdmissionFacts:
        """Return the input for `judge`. ``earlier_row`` is the player's first guess with the same symbols."""
        key = submission.game_id, submission.player_id
        earlier_guess = self.earlier_guesses.get((*key, submission.symbols))
        if earlier_guess is None and earlier_row is not None:
            earlier_guess = EarlierGuess(
                earlier_row.number, earlier_row.points, earlier_row.exact, earlier_row.misplaced
            )
        bucket = self.buckets.get(submission.player_id) or TokenBucket(
            stored_row.pace_tokens, stored_row.pace_at, stored_row.pace_told
        )
        number = self.numbers.get(key, stored_row.number)
        return AdmissionFacts(
            self.games[submission.game_id], number, earlier_guess, key in self.solvers, bucket, self.rate
        )

    def add(self, submission: Submission, stored_row: AnyRow) -> tuple[int, int]:
        """Count an admitted guess, and return its ordinal and number."""
        key = submission.game_id, submission.player_id
        ordinal = self.ordinals[submission.game_id] = (
            self.ordinals.get(submission.game_id, stored_row.ordinal) + 1
        )
        number = self.numbers[key] = self.numbers.get(key, stored_row.number) + 1
        self.earlier_guesses[*key, submission.symbols] = EarlierGuess(number)
        if (submission.game_id, submission.symbols) in self.cracks:
            self.solvers.add(key)
        return ordinal, number


def _submission_row(index: int, submission: Submission) -> dict[str, Any]:
    """Return a submission as a row. ``index`` is its position in the batch."""
    return {
        "place": index,
        "game_id": submission.game_id,
        "player_id": submission.player_id,
        "chat_id": submission.source.chat_id,
        "message_id": submission.source.message_id,
        "thread_id": submission.source.thread_id,
        "update_id": submission.source.update_id,
        "in_app": submission.source.in_app,
        "symbols": submission.symbols,
    }


# These statements are built once, because on SQLite building one takes longer than running it.
_LOOKUP_COLUMNS = ("game_id", "player_id", "chat_id", "message_id", "symbols")
_INSERT_COLUMNS = (*_LOOKUP_COLUMNS, "id", "thread_id", "update_id", "ordinal", "number", "in_app")


@cache
def _stored_state_query(dialect: str) -> Any:
    """Build the query for the stored state of each submission's message, player and game, in order."""
    row = rows_from_json(
        dialect, "submitted", place=Integer(), **{name: guesses.c[name].type for name in _LOOKUP_COLUMNS}
    )
    # OFFSET 0 makes SQLite parse the JSON once, instead of once per column reference.
    submission = select(*row.values()).offset(0).subquery("submitted").c
    this_game, this_player = (
        guesses.c.game_id == submission.game_id,
        guesses.c.player_id == submission.player_id,
    )
    same_message_query = select(guesses.c.id).where(
        guesses.c.chat_id == submission.chat_id, guesses.c.message_id == submission.message_id
    )
    # Take the first match: older versions accepted repeated guesses, so there may be several.
    same_symbols_query = select(guesses.c.id).where(
        this_game, this_player, guesses.c.symbols == submission.symbols
    )
    same_symbols_query = same_symbols_query.order_by(guesses.c.number).limit(1)
    # Use subqueries instead of joins, because PostgreSQL estimates 100 input rows, and would scan all guesses to join
    # them.
    return (
        select(players.c.pace_tokens, players.c.pace_at, players.c.pace_told)
        .add_columns(
            same_message_query.scalar_subquery().label("first"),
            same_symbols_query.scalar_subquery().label("tried"),
        )
        .add_columns(_max_or_zero(guesses.c.ordinal, this_game).label("ordinal"))
        .add_columns(_max_or_zero(guesses.c.number, this_game, this_player).label("number"))
        .join_from(players, submission.place.table, players.c.id == submission.player_id)
        .order_by(submission.place)
        .with_for_update(of=players, key_share=True)
    )


_SELECT_EARLIER_GUESSES = select(
    guesses.c.id, guesses.c.game_id, guesses.c.number, guesses.c.points, guesses.c.exact, guesses.c.misplaced
).where(in_list(guesses.c.id, "ids"))


@cache
def _cracks_query(dialect: str) -> Any:
    """Build a query that reports whether each submission is correct, and whether its player already cracked the code.

    The query does not return the secret.
    """
    row = rows_from_json(dialect, "submitted", **{name: guesses.c[name].type for name in _LOOKUP_COLUMNS})
    submission = select(*row.values()).offset(0).subquery("submitted").c
    has_solved = exists().where(
        guesses.c.game_id == submission.game_id,
        guesses.c.player_id == submission.player_id,
        guesses.c.symbols == games.c.secret,
    )
    return (
        select(submission.game_id, submission.player_id, submission.symbols)
        .add_columns((submission.symbols == games.c.secret).label("cracks"), has_solved.label("solved"))
        .join(games, games.c.id == submission.game_id)
    )


def _max_or_zero(column: Any, *conditions: Any) -> Any:
    return select(func.coalesce(func.max(column), 0)).where(*conditions).scalar_subquery()


_BUCKET_COLUMNS = ("id", "pace_tokens", "pace_at", "pace_told")


@cache
def _update_buckets(dialect: str) -> Any:
    row = rows_from_json(dialect, "paces", **{name: players.c[name].type for name in _BUCKET_COLUMNS})
    return update(players).where(players.c.id == row.pop("id")).values(seen_at=bindparam("now"), **row)


@cache
def _insert_guesses(dialect: str) -> Any:
    row = rows_from_json(dialect, "admitted", **{name: guesses.c[name].type for name in _INSERT_COLUMNS})
    row["admitted_at"] = bindparam("now", type_=UtcDateTime)
    # Without a WHERE clause, SQLite parses ON CONFLICT as a join condition.
    statement = upsert(dialect, guesses).from_select(list(row), select(*row.values()).where(true()))
    return statement.on_conflict_do_nothing().execution_options(preserve_rowcount=True)
