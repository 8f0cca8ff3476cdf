"""Hints, each of which reveals one symbol of the secret and its position. A player gets two per game."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cache, partial
from itertools import accumulate
from random import Random
from typing import Any, Final

from sqlalchemy import ColumnElement, Connection, Label, bindparam, exists, func, insert, select, update

from codemojex.game.candidates import Pegs, Total
from codemojex.game.consistency import VisibleResult
from codemojex.game.hints import MAX_CLUES, Clue, RevealedSymbol, choose_position
from codemojex.game.keyboards import Keyboard
from codemojex.game.modes import feedback
from codemojex.game.refusals import AlreadySolved, GameOver, NoHintsLeft, OutOfGuesses
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import changes
from codemojex.store.locks import keep_game_open
from codemojex.store.merging import merged
from codemojex.store.pipelining import run_pipelined, together
from codemojex.store.predicates import is_published, is_seat
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, RowId, TelegramId, games, guesses, hints, rooms
from codemojex.store.statements import in_list, rows_from_json
from codemojex.store.threads import compute_in_thread

MAX_HINTS: Final = 2

_TICK: Final = timedelta(microseconds=1)  # the precision of a stored time
_COLUMN_NAMES: Final = [(f"hint_symbol_{n}", f"hint_position_{n}") for n in range(1, MAX_HINTS + 1)]
_SELECT_TIMES_ASKED: Final = (
    select(hints.c.asked_at)
    .where(is_seat(hints, bindparam("game"), bindparam("player")))
    .order_by(hints.c.number)
)
_SELECT_OWN_GUESSES: Final = (
    select(guesses.c.symbols, guesses.c.admitted_at)
    .where(guesses.c.game_id == bindparam("game"), guesses.c.player_id == bindparam("player"))
    .order_by(guesses.c.number)
)
_SELECT_VISIBLE: Final = select(*guesses.c["game_id", "symbols", "points", "exact", "misplaced"]).where(
    guesses.c.points.is_not(None), ~guesses.c.late, is_published()
)
_SELECT_GROUP_RESULTS: Final = _SELECT_VISIBLE.where(
    in_list(guesses.c.game_id, "games"), guesses.c.ordinal <= MAX_CLUES
).order_by(guesses.c.game_id, guesses.c.ordinal)
_SELECT_CLUES: Final = _SELECT_VISIBLE.where(guesses.c.game_id == bindparam("game")).limit(MAX_CLUES)
_SELECT_OWN_CLUES: Final = _SELECT_CLUES.where(guesses.c.player_id == bindparam("player"))
_SELECT_ROOM_KIND: Final = select(rooms.c.kind).where(rooms.c.id == bindparam("room"))
_CRACK: Final = exists().where(
    games.c.id == bindparam("game"), guesses.c.game_id == games.c.id, guesses.c.symbols == games.c.secret
)
_SELECT_ANY_CRACK: Final = select(_CRACK)
_SELECT_OWN_CRACK: Final = select(_CRACK.where(guesses.c.player_id == bindparam("player")))
_INSERT_HINT: Final = insert(hints)


@dataclass(frozen=True, slots=True)
class Hint:
    """A symbol of the secret, for one player only.

    Attributes:
        position: the symbol's 1-based position in the secret.
        number: the 1-based number among this player's hints in this game.
        remaining_count: the number of hints remaining.
    """

    symbol: str
    position: int
    number: int
    remaining_count: int


@dataclass(frozen=True, slots=True)
class Search:
    """The search for the position of a player's next hint. It needs neither the database nor the secret."""

    keyboard: Keyboard
    clues: Sequence[Clue]
    earlier_hints: Sequence[RevealedSymbol]
    last_guess: str | None
    locked: Sequence[str | None]

    def run(self) -> int:
        """Return the 1-based position. This takes milliseconds of CPU time, so call it in a thread."""
        return choose_position(
            self.keyboard, self.clues, self.earlier_hints, self.last_guess, Random, self.locked
        )


def prepare_search(
    tx: Connection, game: GameView, player_id: int, locked: Sequence[str | None] = ()
) -> Search:
    """Read what a player knows about a game's code. This writes and locks nothing.

    Args:
        locked: see `choose_position`.
    """
    earlier_hints = revealed_symbols(tx, game.id, player_id)
    clues, own_guesses = run_pipelined(
        tx, partial(_visible_clues, tx, game, player_id), partial(_own_guesses, tx, game.id, player_id)
    )
    return Search(
        game.keyboard, clues, earlier_hints, own_guesses[-1].symbols if own_guesses else None, locked
    )


def ask(
    tx: Connection,
    game: GameView,
    player: Player,
    now: datetime,
    today: str | None = None,
    position: int | None = None,
    pins: Sequence[str | None] = (),
) -> Hint:
    """Reveal the symbol at the position that `choose_position` picks from the player's visible results.

    The caller must have locked the player's row.

    Args:
        today: the current day, whose daily takes guesses while the hint is given.
        position: the result of this hint's `Search`. If it is None, the search runs now, while the locks are held.
        pins: the player's pins, which that search avoids.

    Raises:
        GameOver, DayOver: the game no longer takes guesses, or any further guess would be late.
        NoHintsLeft: they have used all their hints.
        OutOfGuesses, AlreadySolved: they have no further guess to make, so a hint would be useless.
    """
    # The lock ensures that no hint is given, or charged, after the game is settled.
    facts = keep_game_open(tx, game.id, game.room_id, now, today)
    facts.check_open()
    is_daily = facts.day is not None
    earlier_hints = revealed_symbols(tx, game.id, player.id)
    own_guesses, is_cracked = run_pipelined(
        tx,
        partial(_own_guesses, tx, game.id, player.id),
        partial(_is_cracked, tx, game.id, player.id if is_daily else None),
    )
    if len(earlier_hints) >= MAX_HINTS:
        raise NoHintsLeft(MAX_HINTS)
    if len(own_guesses) >= game.guess_limit:
        raise OutOfGuesses(game.guess_limit)
    if is_cracked:
        raise AlreadySolved if is_daily else GameOver
    position = position or together(_run_searches, tx, prepare_search(tx, game, player.id, pins))
    symbol = _read_symbols_at(tx, [game.id], position)[game.id]
    number = len(earlier_hints)
    if RevealedSymbol(symbol, None) in earlier_hints:
        # A hint from before version 0.3.0 named this symbol. A symbol is stored once per player, so that hint gains
        # the position at no charge.
        is_same_hint = hints.c.game_id == game.id, hints.c.player_id == player.id, hints.c.symbol == symbol
        tx.execute(update(hints).where(*is_same_hint).values(position=position))
    else:
        number += 1
        asked_at = move_times([*(guess.admitted_at for guess in own_guesses), now])[-1]
        values = {"number": number, "symbol": symbol, "position": position, "asked_at": asked_at}
        tx.execute(_INSERT_HINT, {"game_id": game.id, "player_id": player.id, **values})
    # In a shared game, a hint can change everyone's rank.
    changes.note(tx, changes.player(player.id) if is_daily else changes.game(game.id))
    return Hint(symbol, position, number, MAX_HINTS - number)


def move_times(times: Iterable[datetime]) -> list[datetime]:
    """Return the times of a player's moves, each delayed just enough to be later than the one before.

    All writes of a transaction have the same time, so the stored times alone cannot say whether a guess or a hint came
    first. A hint therefore stores the time that this function gives it after the player's earlier guesses. It came
    before a guess exactly if that time is not later than the one that this function gives the guess.
    """
    return list(accumulate(times, lambda earlier, time: max(time, earlier + _TICK)))


def revealed_symbols(tx: Connection, game_id: int, player_id: int) -> list[RevealedSymbol]:
    """Return the hints that a player was given in a game, in order."""
    return list(_revealed_by_seat(tx, [(game_id, player_id)])[game_id, player_id])


def times_asked(tx: Connection, game_id: int, player_id: int) -> Sequence[datetime]:
    """Return when a player took each of their hints in a game, in order."""
    return tx.scalars(_SELECT_TIMES_ASKED, {"game": game_id, "player": player_id}).all()


def group_results(tx: Connection, group_games: Collection[GameView]) -> dict[int, list[VisibleResult]]:
    """Return the results on each group's board, oldest first, by game id, in at most one statement."""
    modes = {game.id: game.mode for game in group_games}
    results: dict[int, list[VisibleResult]] = {id: [] for id in modes}
    for row in fetch(tx, _SELECT_GROUP_RESULTS, {"games": modes.keys()}) if modes else ():
        results[row.game_id].append(
            (row.symbols, feedback(modes[row.game_id], row.points, row.exact, row.misplaced))
        )
    return results


def hint_columns(game_id: ColumnElement[int], player_id: ColumnElement[int]) -> list[Label[Any]]:
    """Return the columns that add a player's hints to a query. Read them with `hints_in_row`."""
    return [
        select(column).where(is_seat(hints, game_id, player_id), hints.c.number == number).label(name)
        for number, names in enumerate(_COLUMN_NAMES, 1)
        for column, name in zip((hints.c.symbol, hints.c.position), names, strict=True)
    ]


def hints_in_row(row: AnyRow) -> tuple[RevealedSymbol, ...]:
    """Return the hints in a row that has the `hint_columns`, in order."""
    return tuple(
        RevealedSymbol(symbol, getattr(row, position_name))
        for symbol_name, position_name in _COLUMN_NAMES
        if (symbol := getattr(row, symbol_name)) is not None
    )


@merged
def _revealed_by_seat(
    tx: Connection, seats: Collection[tuple[int, int]]
) -> dict[tuple[int, int], tuple[RevealedSymbol, ...]]:
    given = [{"game": game_id, "player": player_id} for game_id, player_id in seats]
    rows = fetch(tx, _select_hints(tx.dialect.name), {"seats": given})
    return {(row.game, row.player): hints_in_row(row) for row in rows}


@cache
def _select_hints(dialect: str) -> AnySelect:
    row = rows_from_json(dialect, "seats", game=RowId, player=TelegramId())
    seat = select(*row.values()).offset(0).subquery("seat")
    return select(*seat.c, *hint_columns(*seat.c))


def _run_searches(_: Connection, searches: list[Search]) -> list[int]:
    # One thread serves a whole batch, because each wait for a thread lasts several turns of a busy event loop.
    return compute_in_thread(lambda: [search.run() for search in searches])


def _own_guesses(tx: Connection, game_id: int, player_id: int) -> Sequence[AnyRow]:
    return tx.execute(_SELECT_OWN_GUESSES, {"game": game_id, "player": player_id}).all()


def _is_cracked(tx: Connection, game_id: int, player_id: int | None = None) -> bool:
    """Return whether anyone, or the given player, has cracked a game, even if that guess is not scored yet.

    The comparison runs in the database, so the secret is not read.
    """
    query = _SELECT_ANY_CRACK if player_id is None else _SELECT_OWN_CRACK
    return bool(tx.execute(query, {"game": game_id, "player": player_id}).scalar_one())


def _visible_clues(tx: Connection, game: GameView, player_id: int) -> list[Clue]:
    """Return the results that a player can see: their own, or everyone's in a group."""
    answer_type = game.mode.spec.coach
    if answer_type is None:
        return []
    return [
        Clue(row.symbols, Pegs(row.exact, row.misplaced) if answer_type is Pegs else Total(row.points))
        for row in _visible_guesses(tx, game, player_id)
    ]


def _visible_guesses(tx: Connection, game: GameView, player_id: int) -> Sequence[AnyRow]:
    room_kind = tx.execute(_SELECT_ROOM_KIND, {"room": game.room_id}).scalar_one()
    query = _SELECT_CLUES if room_kind in (RoomKind.GROUP, RoomKind.TOPIC) else _SELECT_OWN_CLUES
    return tx.execute(query, {"game": game.id, "player": player_id}).all()


@merged
def _read_symbols_at(tx: Connection, game_ids: Collection[int], position: int) -> dict[int, str]:
    """Return one symbol of each game's secret. The rest of the secret stays in the database."""
    query = select(games.c.id, func.substr(games.c.secret, position, 1)).where(in_list(games.c.id, "games"))
    return {row[0]: row[1] for row in tx.execute(query, {"games": game_ids})}
