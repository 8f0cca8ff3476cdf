"""Read the opponents in challenges and rematches."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from sqlalchemy import Connection, case, func, select

from codemojex.game.duels import DuelResult
from codemojex.play.people.players import full_name
from codemojex.play.views.miniapp.seats import Seat
from codemojex.play.views.miniapp.snapshots import GameKind, Rival
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, challenges, finishes, games, players
from codemojex.store.statements import in_list


class Opponent(NamedTuple):
    """A rival, with their player id."""

    id: int
    rival: Rival


def read(tx: Connection, seats: Sequence[Seat]) -> dict[int, Opponent]:
    """Return the opponents in the challenges among these seats, by game id. Forgotten players are left out."""
    ids = {seat.game.id for seat in seats if seat.kind is GameKind.CHALLENGE}
    return (
        {row.game_id: _as_opponent(row) for row in fetch(tx, _SELECT_RIVALS, {"games": ids})} if ids else {}
    )


def _as_opponent(row: AnyRow) -> Opponent:
    result = None if row.guesses is None else DuelResult(row.cracked, row.guesses, row.hints)
    return Opponent(row.id, Rival(full_name(row.first_name, row.last_name), result))


# A rematch has the same two players as the duel that it answers, and either of them may have opened it.
_duel = games.alias("duel")
_rival = case((_duel.c.opened_by == games.c.opened_by, challenges.c.player_id), else_=_duel.c.opened_by)
_SELECT_RIVALS = (
    select(games.c.id.label("game_id"), players.c.id, players.c.first_name, players.c.last_name)
    .add_columns(finishes.c.cracked, finishes.c.guesses, finishes.c.hints)
    .join_from(games, _duel, _duel.c.id == func.coalesce(games.c.rematch_of, games.c.id))
    .join(challenges, challenges.c.id == _duel.c.challenge_id)
    .join(players, players.c.id == _rival)
    .outerjoin(finishes, (finishes.c.game_id == challenges.c.game_id) & games.c.rematch_of.is_(None))
    .where(in_list(games.c.id, "games"), players.c.id > 0)
)
