"""Drafts, guesses that a player puts together with buttons, and pins, symbols that keep their place in them.

A draft's ``version`` says how many guesses were made of it. Buttons carry the version they were made for, so a
button of a guess that was submitted changes nothing, however late or often it is tapped. Pins end with their game.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime
from functools import cache
from typing import Any, Final, Literal

from sqlalchemy import Connection, bindparam, delete, insert, select, update

from codemojex.game.pins import Slots, check_position, merge, placed
from codemojex.game.refusals import GameOver, NotOnKeyboard, StaleDraft
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView
from codemojex.store.locks import lock_player
from codemojex.store.schema import AnyRow, drafts, guesses, pins
from codemojex.store.statements import upsert


def pin(tx: Connection, game: GameView, player: Player, position: int, text: str, now: datetime) -> Slots:
    """Keep the symbol in ``text`` at ``position``; all slots as they are then.

    Raises:
        GameOver: the game takes no guesses any more.
        BadPosition, NotOneSymbol, NotOnKeyboard, PinTaken: it cannot be pinned there.
    """
    if not game.takes_guesses(now):
        raise GameOver
    lock_player(tx, player.id)
    slots = placed(pinned(tx, game, player.id), position, text, game.keyboard)
    values = {"game_id": game.id, "player_id": player.id, "position": position, "pinned_at": now}
    tx.execute(_keep(tx.dialect.name), {**values, "symbol": slots[position - 1]})
    return slots


def unpin(tx: Connection, game: GameView, player: Player, position: int | None = None) -> Slots:
    """Let go of the pin at ``position``, or of all; the slots that are left. Where there is none, it is fine.

    Raises:
        BadPosition: the code has no such position.
    """
    theirs = (pins.c.game_id == game.id) & (pins.c.player_id == player.id)
    if position is not None:
        check_position(position, game.places)
        theirs &= pins.c.position == position
    tx.execute(delete(pins).where(theirs))
    return pinned(tx, game, player.id)


def pinned(tx: Connection, game: GameView, player_id: int) -> Slots:
    """A player's slots, one for each position; None where nothing is pinned."""
    found = tx.execute(_PINNED, {"game": game.id, "player": player_id})
    kept = {row.position: row.symbol for row in found}
    return tuple(kept.get(position) for position in range(1, game.places + 1))


_PINNED = select(pins.c.position, pins.c.symbol).where(
    pins.c.game_id == bindparam("game"), pins.c.player_id == bindparam("player")
)


@cache
def _keep(dialect: str) -> Any:
    kept = upsert(dialect, pins)
    changed = {name: kept.excluded[name] for name in ("symbol", "pinned_at")}
    here = ["game_id", "player_id", "position"]
    return kept.on_conflict_do_update(index_elements=here, set_=changed)


Key = int | Literal["del", "clear"]

_VERSIONS: Final = 10_000  # of one draft; far more than a game has guesses


@dataclass(frozen=True, slots=True)
class DraftView:
    """A player's draft in a game.

    Attributes:
        symbols: those chosen so far, in order; they fill the positions without a pin.
        version: how many guesses were made of it.
    """

    game_id: int
    player_id: int
    id: int
    symbols: tuple[str, ...]
    version: int

    @property
    def message_id(self) -> int:
        """What stands for the message of the guess made of this version: below 0, where no message is."""
        return -(self.id * _VERSIONS + self.version)


def tap(
    tx: Connection, game: GameView, player: Player, key: Key, version: int | None, now: datetime
) -> DraftView:
    """Add the keyboard's symbol number ``key`` (from 0), or take the last one or all of them away.

    A symbol that is in the draft or pinned already, or one too many, changes nothing.

    Args:
        version: the one the button was made for; None on buttons that several people share.

    Raises:
        GameOver: the game takes no guesses any more.
        NotOnKeyboard: there is no such key.
        StaleDraft: a guess was made of that version.
    """
    if not game.takes_guesses(now):
        raise GameOver
    draft = _lock(tx, game, player, version, now)
    symbols = _tapped(draft.symbols, key, game, pinned(tx, game, player.id))
    if symbols == draft.symbols:
        return draft
    changed = {"symbols": "".join(symbols), "changed_at": now}
    tx.execute(update(drafts).where(drafts.c.id == draft.id).values(**changed))
    return replace(draft, symbols=symbols)


def ready(
    tx: Connection, game: GameView, player: Player, version: int | None, now: datetime
) -> tuple[tuple[str, ...], DraftView]:
    """The guess that the draft makes with the player's pins. Submit it, then `bump` the draft.

    Raises:
        StaleDraft: a guess was made of that version already, or just this one of pins alone.
        Empty, NotSix, NotFilling, Repeated: it is no guess yet.
    """
    draft = _lock(tx, game, player, version, now)
    guess = merge(draft.symbols, pinned(tx, game, player.id), game.keyboard)
    if version is None and not draft.symbols and _made_last(tx, draft) == "".join(guess):
        raise StaleDraft  # every place is pinned, and shared buttons do not tell a second tap by their version
    return guess, draft


def bump(tx: Connection, draft: DraftView) -> DraftView:
    """A guess was made of ``draft``: the next version of it, empty."""
    bumped = replace(draft, symbols=(), version=draft.version + 1)
    tx.execute(update(drafts).where(drafts.c.id == draft.id).values(symbols="", version=bumped.version))
    return bumped


def draft_of(tx: Connection, game_id: int, player_id: int) -> DraftView | None:
    """A player's draft in a game; None before their first tap."""
    query = select(drafts).where(drafts.c.game_id == game_id, drafts.c.player_id == player_id)
    row = tx.execute(query).one_or_none()
    return None if row is None else _view(row)


def _lock(tx: Connection, game: GameView, player: Player, version: int | None, now: datetime) -> DraftView:
    """The draft, begun if there is none, and nobody else's until the transaction ends."""
    lock_player(tx, player.id)
    draft = draft_of(tx, game.id, player.id)
    if version not in (None, 0 if draft is None else draft.version):
        raise StaleDraft
    if draft is not None:
        return draft
    values = {"game_id": game.id, "player_id": player.id, "changed_at": now}
    return _view(tx.execute(insert(drafts).values(**values).returning(drafts)).one())


def _made_last(tx: Connection, draft: DraftView) -> str | None:
    """The symbols of the last guess that was made of a draft; None before the first."""
    last = replace(draft, version=draft.version - 1).message_id
    query = select(guesses.c.symbols).where(
        guesses.c.game_id == draft.game_id,
        guesses.c.player_id == draft.player_id,
        guesses.c.message_id == last,
    )
    return tx.execute(query).scalar_one_or_none()


def _tapped(symbols: tuple[str, ...], key: Key, game: GameView, pins: Slots) -> tuple[str, ...]:
    if key == "clear":
        return ()
    if key == "del":
        return symbols[:-1]
    if not 0 <= key < len(game.keyboard.chars):
        raise NotOnKeyboard(key)
    symbol = game.keyboard.chars[key]
    full = len(symbols) + sum(pin is not None for pin in pins) >= game.places
    return symbols if full or symbol in symbols or symbol in pins else (*symbols, symbol)


def _view(row: AnyRow) -> DraftView:
    return DraftView(row.game_id, row.player_id, row.id, tuple(row.symbols), row.version)
