"""Stores drafts and pins.

A draft is a guess that a player is composing with buttons. Its ``version`` counts the guesses that have been submitted
from it. Each button carries the version that it was made for, so a late or repeated tap on a draft that has since been
submitted changes nothing. The module `draft_edits` applies the taps.

The version does not change with each tap. If it did, the keys on the screen would be outdated until the bot had edited
them, and a fast player would lose taps.

A pin keeps a symbol at one position in every guess that the player makes, until the game ends.

A hint reveals the symbol at one position, and that symbol fills the position in the player's drafts. Unlike a pin, a
hint has no effect on a guess that the player types.

A draft stores only the symbols for the positions that pins and hints leave free, in order.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime
from functools import cache
from typing import Any, Final

from sqlalchemy import Connection, Text, bindparam, cast, delete, func, select, update

from codemojex.game.pins import Slots, check_position, with_hints, with_pin
from codemojex.game.refusals import GameOver
from codemojex.play.aids import hints
from codemojex.play.aids.hints import Hint
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView
from codemojex.store.locks import lock_player
from codemojex.store.pipelining import together
from codemojex.store.predicates import is_seat
from codemojex.store.schema import AnySelect, RowId, TelegramId, drafts, pins
from codemojex.store.statements import rows_from_json, upsert


def pin(tx: Connection, game: GameView, player: Player, position: int, text: str, now: datetime) -> Slots:
    """Pin the symbol in ``text`` at ``position``, and return all pins.

    Raises:
        GameOver: the game no longer takes guesses.
        BadPosition, NotOneSymbol, NotOnKeyboard, PinTaken: the pin is invalid.
    """
    if not game.takes_guesses(now):
        raise GameOver
    lock_player(tx, player.id)
    earlier_pins = load_pins(tx, game, player.id)
    slots = with_pin(earlier_pins, position, text, game.keyboard)
    values = {"game_id": game.id, "player_id": player.id, "position": position, "pinned_at": now}
    tx.execute(_upsert_pin(tx.dialect.name), {**values, "symbol": slots[position - 1]})
    _realign(tx, game, player.id, with_hints(earlier_pins, hints.revealed_symbols(tx, game.id, player.id)))
    return slots


def unpin(tx: Connection, game: GameView, player: Player, position: int | None = None) -> Slots:
    """Remove the pin at ``position``, or all pins, and return those that remain. A missing pin is not an error.

    Raises:
        BadPosition: the code has no such position.
    """
    condition = (pins.c.game_id == game.id) & (pins.c.player_id == player.id)
    if position is not None:
        check_position(position, game.places)
        condition &= pins.c.position == position
    lock_player(tx, player.id)
    earlier_pins = load_pins(tx, game, player.id)
    tx.execute(delete(pins).where(condition))
    _realign(tx, game, player.id, with_hints(earlier_pins, hints.revealed_symbols(tx, game.id, player.id)))
    return load_pins(tx, game, player.id)


def load_pins(tx: Connection, game: GameView, player_id: int) -> Slots:
    """Return the symbol that a player has pinned at each position, with None for a position that has no pin."""
    return together(_pins_of_all, tx, (game, player_id))


def _pins_of_all(tx: Connection, seats: list[tuple[GameView, int]]) -> list[Slots]:
    found = load_many_pins(tx, seats)
    return [found[game.id, player_id] for game, player_id in seats]


def load_many_pins(tx: Connection, seats: Collection[tuple[GameView, int]]) -> dict[tuple[int, int], Slots]:
    """Return the pins of several players, using at most one SQL statement.

    Each seat is a pair of a game and the id of one of its players. The result is keyed by (game id, player id).
    """
    given = [{"game": game.id, "player": player_id} for game, player_id in seats]
    rows = tx.execute(_select_pins(tx.dialect.name), {"seats": given}) if seats else ()
    symbols = {
        (game_id, player_id, int(position)): symbol
        for game_id, player_id, text in rows
        for position, _, symbol in (pin.partition(":") for pin in (text or "").split())
    }
    return {
        (game.id, player_id): tuple(symbols.get((game.id, player_id, n)) for n in range(1, game.places + 1))
        for game, player_id in seats
    }


def fixed_slots(tx: Connection, game: GameView, player_id: int) -> Slots:
    """Return the symbol that the player's pins and hints fix at each position, with None for a free position."""
    return with_hints(load_pins(tx, game, player_id), hints.revealed_symbols(tx, game.id, player_id))


@cache
def _select_pins(dialect: str) -> AnySelect:
    """Build a query that returns the pins of each given player in a game, as text such as ``1:🍎 3:🍌``.

    It uses a subquery for each pair of game and player, because with a join the database might scan all of `pins`.
    """
    row = rows_from_json(dialect, "seats", game=RowId, player=TelegramId())
    seat = select(*row.values()).offset(0).subquery("seat")
    text = func.aggregate_strings(cast(pins.c.position, Text) + ":" + pins.c.symbol, " ")
    return select(*seat.c, select(text).where(is_seat(pins, *seat.c)).scalar_subquery())


@cache
def _upsert_pin(dialect: str) -> Any:
    statement = upsert(dialect, pins)
    changes = {name: statement.excluded[name] for name in ("symbol", "pinned_at")}
    key_columns = ["game_id", "player_id", "position"]
    return statement.on_conflict_do_update(index_elements=key_columns, set_=changes)


GAP: Final = "⬜"
"""Marks an empty position within a draft. The next symbol fills the first gap."""


def complete_draft(symbols: Sequence[str], slots: Slots) -> list[str] | None:
    """Return the guess that results from filling the free positions of ``slots`` with a draft's symbols.

    ``slots`` comes from `fixed_slots`. Return None if the draft does not fill those positions exactly, or if the
    guess would repeat a symbol.
    """
    chosen_symbols = iter(symbols)
    row = [slot or next(chosen_symbols, GAP) for slot in slots]
    return row if len(set(row) - {GAP}) == len(slots) and next(chosen_symbols, None) is None else None


def place_hint(tx: Connection, game: GameView, player_id: int, hint: Hint, earlier_slots: Slots) -> None:
    """Remove the pins that contradict a new hint, and realign the player's draft.

    Args:
        earlier_slots: what `fixed_slots` returned before the hint was given.
    """
    params = {"game": game.id, "player": player_id, "position": hint.position, "symbol": hint.symbol}
    tx.execute(_DELETE_CONTRADICTED_PINS, params)
    _realign(tx, game, player_id, earlier_slots)


def _realign(tx: Connection, game: GameView, player_id: int, earlier_slots: Slots) -> None:
    """Rewrite a draft after its player's pins or hints have changed, so that its symbols stay in their positions.

    A draft stores only the symbols of the free positions, so they would otherwise shift. A position that has become
    free is left empty.
    """
    draft = tx.execute(_SELECT_DRAFT, {"game": game.id, "player": player_id}).one_or_none()
    if draft is not None and draft.symbols:
        chosen_symbols = iter(draft.symbols)
        row = [GAP if slot else next(chosen_symbols, GAP) for slot in earlier_slots]
        symbols = "".join(around_slots(fixed_slots(tx, game, player_id), row)).rstrip(GAP)
        tx.execute(_UPDATE_DRAFT, {"draft": draft.id, "symbols": symbols})


def around_slots(slots: Slots, symbols: Sequence[str]) -> tuple[str, ...]:
    """Convert a full row, with one symbol for each position, to the symbols that a draft stores.

    The positions that ``slots`` fixes are left out. If a free position holds a symbol that ``slots`` fixes elsewhere,
    the guess would contain that symbol twice. The symbol is replaced with a gap instead of being dropped, so that all
    other symbols stay in their positions.
    """
    return tuple(
        GAP if symbol in slots else symbol for symbol, slot in zip(symbols, slots, strict=True) if not slot
    )


_DELETE_CONTRADICTED_PINS = delete(pins).where(
    pins.c.game_id == bindparam("game"),
    pins.c.player_id == bindparam("player"),
    (pins.c.position == bindparam("position")) != (pins.c.symbol == bindparam("symbol")),
)
_SELECT_DRAFT = select(drafts.c.id, drafts.c.symbols).where(
    drafts.c.game_id == bindparam("game"), drafts.c.player_id == bindparam("player")
)
_UPDATE_DRAFT = update(drafts).where(drafts.c.id == bindparam("draft"))
