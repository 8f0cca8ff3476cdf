"""Drafts, which a player composes with buttons, and pins, which keep a symbol at a position in every guess.

A draft's ``version`` counts the guesses submitted from it. Buttons carry the version they were made for, so a late
or repeated tap on a submitted draft changes nothing. Pins last until their game ends.

A hint fills its position in the draft. Unlike a pin, it never changes a typed guess.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cache
from typing import Any, Final, Literal

from sqlalchemy import Connection, bindparam, delete, insert, select, update

from codemojex.game.pins import Slots, check_position, merge, with_hints, with_pin
from codemojex.game.refusals import GameOver, NotOnKeyboard, StaleDraft, WrongLength, WrongLengthWithPins
from codemojex.play.aids import hints
from codemojex.play.aids.hints import Hint
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView
from codemojex.store.locks import lock_player
from codemojex.store.schema import AnyRow, drafts, guesses, pins
from codemojex.store.statements import upsert


def pin(tx: Connection, game: GameView, player: Player, position: int, text: str, now: datetime) -> Slots:
    """Pin the symbol in ``text`` at ``position``, and return all pins.

    Raises:
        GameOver: the game no longer takes guesses.
        BadPosition, NotOneSymbol, NotOnKeyboard, PinTaken: the pin is invalid.
    """
    if not game.takes_guesses(now):
        raise GameOver
    lock_player(tx, player.id)
    slots = with_pin(load_pins(tx, game, player.id), position, text, game.keyboard)
    values = {"game_id": game.id, "player_id": player.id, "position": position, "pinned_at": now}
    tx.execute(_upsert_pin(tx.dialect.name), {**values, "symbol": slots[position - 1]})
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
    tx.execute(delete(pins).where(condition))
    return load_pins(tx, game, player.id)


def load_pins(tx: Connection, game: GameView, player_id: int) -> Slots:
    """Return a player's pin for each position; None where there is none."""
    rows = tx.execute(_SELECT_PLAYER_PINS, {"game": game.id, "player": player_id})
    symbol_by_position = {row.position: row.symbol for row in rows}
    return tuple(symbol_by_position.get(position) for position in range(1, game.places + 1))


def fixed_slots(tx: Connection, game: GameView, player_id: int) -> Slots:
    """Return the positions of a draft that the player's pins and hints fill."""
    return with_hints(load_pins(tx, game, player_id), hints.revealed_symbols(tx, game.id, player_id))


_SELECT_PLAYER_PINS = select(pins.c.position, pins.c.symbol).where(
    pins.c.game_id == bindparam("game"), pins.c.player_id == bindparam("player")
)


@cache
def _upsert_pin(dialect: str) -> Any:
    statement = upsert(dialect, pins)
    changes = {name: statement.excluded[name] for name in ("symbol", "pinned_at")}
    key_columns = ["game_id", "player_id", "position"]
    return statement.on_conflict_do_update(index_elements=key_columns, set_=changes)


@dataclass(frozen=True, slots=True)
class Remove:
    """Take the symbol at this index of the keyboard out of a draft, leaving a `GAP`."""

    index: int


Key = int | Remove | Literal["del", "clear", "last"]

GAP: Final = "⬜"
"""Marks an empty position within a draft. The next symbol fills the first gap."""

_MAX_VERSIONS: Final = 10_000  # per draft; far above any game's guess limit


@dataclass(frozen=True, slots=True)
class DraftView:
    """A player's draft in a game.

    Attributes:
        symbols: the symbols chosen so far, which fill the gaps in `fixed_slots` in order. May contain `GAP`.
        version: the number of guesses submitted from it.
        changed_at: the time of the latest tap.
        gap_s: set by `tap` to the time since the previous one, unless this one starts a guess.
    """

    game_id: int
    player_id: int
    id: int
    symbols: tuple[str, ...]
    version: int
    changed_at: datetime = field(compare=False)
    gap_s: float | None = field(default=None, compare=False)

    @property
    def message_id(self) -> int:
        """The idempotency key of this version's guess. It is negative, so no real message has it."""
        return -(self.id * _MAX_VERSIONS + self.version)


def tap(
    tx: Connection, game: GameView, player: Player, key: Key, version: int | None, now: datetime
) -> DraftView:
    """Add the symbol at index ``key`` of the keyboard, remove symbols, or copy the player's last guess.

    A symbol that is already chosen or pinned, or that does not fit, changes nothing.

    Args:
        version: the version the button was made for; None for buttons that a group shares.

    Raises:
        GameOver: the game no longer takes guesses.
        NotOnKeyboard: there is no such key.
        StaleDraft: that version was already submitted.
    """
    if not game.takes_guesses(now):
        raise GameOver
    draft = _lock_draft(tx, game, player, version)
    slots = fixed_slots(tx, game, player.id)
    symbols = _last_guess(tx, draft, slots) if key == "last" else _apply_key(draft.symbols, key, game, slots)
    tx.execute(_UPDATE_DRAFT, {"draft": draft.id, "symbols": "".join(symbols), "changed_at": now})
    # The time before a guess's first tap is spent thinking, so it says nothing about the next tap. But a player who
    # copies a guess waits for the keys that edit it.
    gap_s = (now - draft.changed_at).total_seconds() if draft.symbols or key == "last" else None
    return replace(draft, symbols=symbols, changed_at=now, gap_s=gap_s)


def build_guess(
    tx: Connection, game: GameView, player: Player, version: int | None
) -> tuple[tuple[str, ...], DraftView]:
    """Return the guess made of the draft and the `fixed_slots`. Submit it, then call `start_next_version`.

    Raises:
        StaleDraft: that version was already submitted, or the guess is all pins and repeats the last one.
        Empty, WrongLength, WrongLengthWithPins, Repeated: the draft is not a valid guess.
    """
    draft = _lock_draft(tx, game, player, version)
    slots = fixed_slots(tx, game, player.id)
    if GAP in draft.symbols:
        symbol_count = len(draft.symbols) - draft.symbols.count(GAP)
        raise (
            WrongLengthWithPins(symbol_count, game.places, slots.count(None))
            if any(slots)
            else WrongLength(symbol_count, game.places)
        )
    guess = merge(draft.symbols, slots, game.keyboard)
    if version is None and not draft.symbols and _last_submitted_symbols(tx, draft) == "".join(guess):
        raise StaleDraft  # Assume a double tap: all positions are pinned, and shared buttons have no version.
    return guess, draft


def complete_draft(symbols: Sequence[str], slots: Slots) -> list[str] | None:
    """Return the guess that a draft makes with the `fixed_slots`; None if it has a gap or repeats a symbol."""
    chosen_symbols = iter(symbols)
    row = [slot or next(chosen_symbols, GAP) for slot in slots]
    return row if len(set(row) - {GAP}) == len(slots) and next(chosen_symbols, None) is None else None


def place_hint(tx: Connection, game: GameView, player_id: int, hint: Hint, earlier_slots: Slots) -> None:
    """Remove the pins that a new hint contradicts, and keep the draft's other symbols in their positions.

    Args:
        earlier_slots: the `fixed_slots` before the hint.
    """
    is_contradicted = (pins.c.position == hint.position) != (pins.c.symbol == hint.symbol)
    tx.execute(delete(pins).where(pins.c.game_id == game.id, pins.c.player_id == player_id, is_contradicted))
    draft = draft_of(tx, game.id, player_id)
    if draft is not None and draft.symbols:
        chosen_symbols = iter(draft.symbols)
        row = [slot or next(chosen_symbols, GAP) for slot in earlier_slots]
        symbols = "".join(_around(fixed_slots(tx, game, player_id), row)).rstrip(GAP)
        tx.execute(_UPDATE_DRAFT, {"draft": draft.id, "symbols": symbols})


def start_next_version(tx: Connection, draft: DraftView) -> DraftView:
    """Start the next, empty version of a draft that has been submitted."""
    next_draft = replace(draft, symbols=(), version=draft.version + 1)
    tx.execute(_UPDATE_DRAFT, {"draft": draft.id, "symbols": "", "version": next_draft.version})
    return next_draft


def draft_of(tx: Connection, game_id: int, player_id: int) -> DraftView | None:
    """Return a player's draft in a game; None before their first tap."""
    row = tx.execute(_SELECT_DRAFT, {"game": game_id, "player": player_id}).one_or_none()
    return None if row is None else _as_draft_view(row)


def _lock_draft(tx: Connection, game: GameView, player: Player, version: int | None) -> DraftView:
    """Lock the player and return their draft, creating it if necessary."""
    lock_player(tx, player.id)
    draft = draft_of(tx, game.id, player.id)
    if version not in (None, 0 if draft is None else draft.version):
        raise StaleDraft
    if draft is not None:
        return draft
    values = {"game_id": game.id, "player_id": player.id, "changed_at": game.opened_at}
    return _as_draft_view(tx.execute(_INSERT_DRAFT, values).one())


def _last_submitted_symbols(tx: Connection, draft: DraftView) -> str | None:
    """Return the symbols of the last guess submitted from a draft, if any."""
    last_message_id = replace(draft, version=draft.version - 1).message_id
    query = select(guesses.c.symbols).where(
        guesses.c.game_id == draft.game_id,
        guesses.c.player_id == draft.player_id,
        guesses.c.message_id == last_message_id,
    )
    return tx.execute(query).scalar_one_or_none()


def _last_guess(tx: Connection, draft: DraftView, pins: Slots) -> tuple[str, ...]:
    """Return the unpinned positions of the player's last guess, or the draft's symbols if there is none."""
    last_symbols = hints.last_guess_of(tx, draft.game_id, draft.player_id)
    return draft.symbols if last_symbols is None else _around(pins, last_symbols)


def _around(slots: Slots, symbols: Sequence[str]) -> tuple[str, ...]:
    """Return the draft that keeps each of a whole row of ``symbols`` in its position, unless ``slots`` overrides it."""
    return tuple(
        GAP if symbol in slots else symbol for symbol, slot in zip(symbols, slots, strict=True) if not slot
    )


def _apply_key(
    symbols: tuple[str, ...], key: int | Remove | Literal["del", "clear"], game: GameView, pins: Slots
) -> tuple[str, ...]:
    if key == "clear":
        return ()
    if key == "del":
        return tuple("".join(symbols).rstrip(GAP)[:-1].rstrip(GAP))
    index = key.index if isinstance(key, Remove) else key
    if not 0 <= index < len(game.keyboard.chars):
        raise NotOnKeyboard(index)
    symbol = game.keyboard.chars[index]
    if isinstance(key, Remove):
        return tuple(GAP if each == symbol else each for each in symbols)
    if symbol in symbols or symbol in pins:
        return symbols
    if GAP in symbols:
        return tuple("".join(symbols).replace(GAP, symbol, 1))
    return (*symbols, symbol) if len(symbols) < pins.count(None) else symbols


def _as_draft_view(row: AnyRow) -> DraftView:
    return DraftView(row.game_id, row.player_id, row.id, tuple(row.symbols), row.version, row.changed_at)


_SELECT_DRAFT = select(drafts).where(
    drafts.c.game_id == bindparam("game"), drafts.c.player_id == bindparam("player")
)
_INSERT_DRAFT = insert(drafts).returning(drafts)
_UPDATE_DRAFT = update(drafts).where(drafts.c.id == bindparam("draft"))
