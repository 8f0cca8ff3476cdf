"""Admission: turns a message into a guess exactly once, in a well-defined order.

`game.admission` decides whether a guess counts. A batch takes as many statements as a single guess, and each guess
is judged as if the earlier ones were already written. Game rows are locked before anything is read or minted, so a
game's guesses are serialized. ``ordinal`` records that order; ids follow it only if one process mints them.

Permission to play a game is checked by the callers, in `play.actions`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import Connection, Integer, bindparam, exists, func, select, true, update

from codemojex.game.admission import Facts, GameFacts, Guess, Pace, Rate, Tried, judge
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
from codemojex.store.statements import given, listed, upsert

__all__ = ["GuessJob", "Guesses", "Limits", "Receipt", "Source", "Submission", "guess_job"]


class GuessJob(NamedTuple):
    """An admitted guess, as a job for the scoring queue.

    Attributes:
        id: the job id, which is also the id of the guess.
        player_id: selects the lane.
        payload: names the game and holds nothing secret; the same bytes on every attempt.
        game_id: selects the shard.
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
        number: counts this player's guesses in this game, from 1.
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
            NotSix, Unknown, Repeated: the symbols are not a valid guess on this keyboard.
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
        progress = _Progress(
            lock_games(self.tx, {each.game_id for each in submissions}, self.now),
            Rate(self.limits.per_second, self.limits.burst),
        )
        rows = [_row(place, each) for place, each in enumerate(submissions)]
        found = fetch(self.tx, _known(self.tx.dialect.name), {"submitted": rows})
        before = self._before({id for known in found for id in (known.first, known.tried) if id})
        if puzzles := [row for row in rows if progress.games[row["game_id"]].day is not None]:
            cracks = self.tx.execute(_cracks(self.tx.dialect.name), {"submitted": puzzles}).all()
            progress.solved = {(each.game_id, each.player_id) for each in cracks if each.solved}
            progress.cracks = {(each.game_id, each.symbols) for each in cracks if each.cracks}
        results: list[Receipt | GuessRefused] = []
        admitted: list[dict[str, Any]] = []
        for each, row, known in zip(submissions, rows, found, strict=True):
            if known.first is not None:
                first = before[known.first]
                results.append(Receipt(first.id, first.number, True, first.game_id, each.player_id))
                continue
            facts = progress.facts(each, known, before.get(known.tried))
            decision = judge(facts, Guess(each.source.at, local_day(each.source.at, self.tz)))
            if decision.pace != facts.pace:
                progress.paces[each.player_id] = decision.pace
            if decision.refusal is not None:
                results.append(decision.refusal)
                continue
            ordinal, number = progress.add(each, known)
            id = self.mint("JOB")
            admitted.append(row | {"id": id, "ordinal": ordinal, "number": number})
            results.append(Receipt(id, number, False, each.game_id, each.player_id))
        self._remember(progress.paces)
        self._insert(admitted)
        return results

    admit = submit_many  # its name in 0.1.0

    def _before(self, ids: set[str]) -> dict[str, AnyRow]:
        """Return the earlier guesses that submissions repeat. Usually there are none."""
        if not ids:
            return {}
        return {row.id: row for row in self.tx.execute(_BEFORE, {"ids": ids})}

    def _remember(self, paces: Mapping[int, Pace]) -> None:
        """Save the players' rate limit state, and mark them as seen."""
        if self.limits.per_second > 0 and paces:
            kept = [
                {"id": id, "pace_tokens": pace.tokens, "pace_at": pace.at, "pace_told": pace.told}
                for id, pace in sorted(paces.items())
            ]
            self.tx.execute(_remember(self.tx.dialect.name), {"paces": kept, "now": self.now})

    def _insert(self, admitted: Sequence[dict[str, Any]]) -> None:
        if admitted:
            written = self.tx.execute(_insert(self.tx.dialect.name), {"admitted": admitted, "now": self.now})
            if written.rowcount < len(admitted):
                # An id collision has the same effect, if another process shares this one's node id.
                raise TryAgain("a message was admitted by another transaction")


@dataclass(slots=True)
class _Progress:
    """The state of games and players, including the guesses admitted so far in this batch.

    Attributes:
        ordinals: the last ordinal, by game.
        numbers: the last guess number, by game and player.
        tried: earlier guesses, by game, player and symbols.
        solved: the games and players with a cracked daily.
        cracks: the games and symbols of the submissions that crack a daily.
        paces: the rate limit state, by player.
    """

    games: Mapping[int, GameFacts]
    rate: Rate
    ordinals: dict[int, int] = field(default_factory=dict)
    numbers: dict[tuple[int, int], int] = field(default_factory=dict)
    tried: dict[tuple[int, int, str], Tried] = field(default_factory=dict)
    solved: set[tuple[int, int]] = field(default_factory=set)
    cracks: set[tuple[int, str]] = field(default_factory=set)
    paces: dict[int, Pace] = field(default_factory=dict)

    def facts(self, each: Submission, known: AnyRow, before: AnyRow | None) -> Facts:
        """Return the input for `judge`. ``before`` is the player's first guess with the same symbols."""
        seat = each.game_id, each.player_id
        tried = self.tried.get((*seat, each.symbols))
        if tried is None and before is not None:
            tried = Tried(before.number, before.points, before.exact, before.misplaced)
        pace = self.paces.get(each.player_id) or Pace(known.pace_tokens, known.pace_at, known.pace_told)
        number = self.numbers.get(seat, known.number)
        return Facts(self.games[each.game_id], number, tried, seat in self.solved, pace, self.rate)

    def add(self, each: Submission, known: AnyRow) -> tuple[int, int]:
        """Count an admitted guess, and return its ordinal and number."""
        seat = each.game_id, each.player_id
        ordinal = self.ordinals[each.game_id] = self.ordinals.get(each.game_id, known.ordinal) + 1
        number = self.numbers[seat] = self.numbers.get(seat, known.number) + 1
        self.tried[*seat, each.symbols] = Tried(number)
        if (each.game_id, each.symbols) in self.cracks:
            self.solved.add(seat)
        return ordinal, number


def _row(place: int, each: Submission) -> dict[str, Any]:
    """Return a submission as a row. ``place`` is its index in the batch."""
    return {
        "place": place,
        "game_id": each.game_id,
        "player_id": each.player_id,
        "chat_id": each.source.chat_id,
        "message_id": each.source.message_id,
        "thread_id": each.source.thread_id,
        "update_id": each.source.update_id,
        "in_app": each.source.in_app,
        "symbols": each.symbols,
    }


# These statements are built once, because on SQLite building one takes longer than running it.
_ASKED = ("game_id", "player_id", "chat_id", "message_id", "symbols")
_WRITTEN = (*_ASKED, "id", "thread_id", "update_id", "ordinal", "number", "in_app")


@cache
def _known(dialect: str) -> Any:
    """Build the query for the stored state of each submission's message, player and game, in order."""
    row = given(dialect, "submitted", place=Integer(), **{name: guesses.c[name].type for name in _ASKED})
    # OFFSET 0 makes SQLite parse the JSON once, instead of once per column reference.
    it = select(*row.values()).offset(0).subquery("submitted").c
    this_game, mine = guesses.c.game_id == it.game_id, guesses.c.player_id == it.player_id
    first = select(guesses.c.id).where(guesses.c.chat_id == it.chat_id, guesses.c.message_id == it.message_id)
    # Take the first: a database from before repeats were refused may hold several.
    tried = select(guesses.c.id).where(this_game, mine, guesses.c.symbols == it.symbols)
    tried = tried.order_by(guesses.c.number).limit(1)
    # Subqueries, not joins: PostgreSQL estimates 100 input rows, and would scan all guesses to join them.
    return (
        select(players.c.pace_tokens, players.c.pace_at, players.c.pace_told)
        .add_columns(first.scalar_subquery().label("first"), tried.scalar_subquery().label("tried"))
        .add_columns(_last(guesses.c.ordinal, this_game).label("ordinal"))
        .add_columns(_last(guesses.c.number, this_game, mine).label("number"))
        .join_from(players, it.place.table, players.c.id == it.player_id)
        .order_by(it.place)
        .with_for_update(of=players, key_share=True)
    )


_BEFORE = select(
    guesses.c.id, guesses.c.game_id, guesses.c.number, guesses.c.points, guesses.c.exact, guesses.c.misplaced
).where(listed(guesses.c.id, "ids"))


@cache
def _cracks(dialect: str) -> Any:
    """Build the query for which submissions crack their game, and whose player already has. It returns no secret."""
    row = given(dialect, "submitted", **{name: guesses.c[name].type for name in _ASKED})
    it = select(*row.values()).offset(0).subquery("submitted").c
    solved = exists().where(
        guesses.c.game_id == it.game_id,
        guesses.c.player_id == it.player_id,
        guesses.c.symbols == games.c.secret,
    )
    return (
        select(it.game_id, it.player_id, it.symbols)
        .add_columns((it.symbols == games.c.secret).label("cracks"), solved.label("solved"))
        .join(games, games.c.id == it.game_id)
    )


def _last(column: Any, *conditions: Any) -> Any:
    return select(func.coalesce(func.max(column), 0)).where(*conditions).scalar_subquery()


_PACE = ("id", "pace_tokens", "pace_at", "pace_told")


@cache
def _remember(dialect: str) -> Any:
    row = given(dialect, "paces", **{name: players.c[name].type for name in _PACE})
    return update(players).where(players.c.id == row.pop("id")).values(seen_at=bindparam("now"), **row)


@cache
def _insert(dialect: str) -> Any:
    row = given(dialect, "admitted", **{name: guesses.c[name].type for name in _WRITTEN})
    row["admitted_at"] = bindparam("now", type_=UtcDateTime)
    # Without a WHERE clause, SQLite parses ON CONFLICT as a join condition.
    written = upsert(dialect, guesses).from_select(list(row), select(*row.values()).where(true()))
    return written.on_conflict_do_nothing().execution_options(preserve_rowcount=True)
