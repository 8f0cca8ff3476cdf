"""Load the stored player state that determines which game a guess is routed to."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from sqlalchemy import Connection, select

from codemojex.play.people.players import Person, profile_of
from codemojex.store.predicates import any_row, is_still_open
from codemojex.store.records import fetch
from codemojex.store.schema import AnySelect, games, members, pins, players
from codemojex.store.statements import in_list


@dataclass(frozen=True, slots=True)
class SenderState:
    """A player's state, as far as it affects their next guess.

    Attributes:
        profile: the stored name and language; None for an unknown player.
        reachable: they have not blocked the bot.
        daily: the date of the daily puzzle that they have started and not left, if any.
        is_in_room: they are in a friends' room.
        has_pins: they have pinned a symbol in an open game. A pin keeps that symbol at one position in every guess.
    """

    profile: Mapping[str, Any] | None = None
    reachable: bool = True
    daily: str | None = None
    is_in_room: bool = False
    has_pins: bool = False

    def qualifies_for_fast_path(self, person: Person) -> bool:
        """Return whether the fast path in `batches` can handle this player's guesses.

        The player must be reachable, must have no pins, and must not be in a friends' room. Their stored profile must
        also match ``person``.
        """
        return (
            self.reachable and not (self.is_in_room or self.has_pins) and self.profile == profile_of(person)
        )


def senders(tx: Connection, ids: Collection[int], *, lock: bool = False) -> dict[int, SenderState]:
    """Return the state of each registered player among ``ids``, using one statement.

    Pass ``lock`` to also lock their rows. They are locked in id order to avoid deadlocks; see `store.locks`.
    """
    rows = fetch(tx, _SELECT_LOCKED_SENDERS if lock else _SELECT_SENDERS, {"players": sorted(ids)})
    return {
        row.id: SenderState(
            {name: getattr(row, name) for name in ("first_name", "last_name", "username", "language")},
            row.unreachable_at is None,
            row.daily,
            row.joined,
            row.pinned,
        )
        for row in rows
    }


def _senders_query() -> AnySelect:
    is_in_room = any_row(
        members.c.player_id, members.c.player_id == players.c.id, members.c.left_at.is_(None)
    )
    has_pins = any_row(
        pins.c.player_id, pins.c.player_id == players.c.id, games.c.id == pins.c.game_id, is_still_open()
    )
    row = players.c
    return (
        select(
            row.id, row.first_name, row.last_name, row.username, row.language, row.unreachable_at, row.daily
        )
        .add_columns(is_in_room.label("joined"), has_pins.label("pinned"))
        .where(in_list(row.id, "players"))
        .order_by(row.id)
    )


_SELECT_SENDERS = _senders_query()
_SELECT_LOCKED_SENDERS = _SELECT_SENDERS.with_for_update(of=players, key_share=True)
