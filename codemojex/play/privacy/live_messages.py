"""Redraw the messages of open games that name a player who is being forgotten. Other sent messages stay as they are."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from sqlalchemy import Connection, select, union

from codemojex.play.lifecycle import votes
from codemojex.play.outbox import cards
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import schema
from codemojex.store.predicates import IS_OPEN, is_still_open
from codemojex.store.schema import drafts, games, guesses, hints, rooms


def find_games(tx: Connection, player_id: int) -> list[int]:
    """Return the ids of the open games whose cards may show a player to others. A daily's cards show nobody."""
    membership = schema.members.c
    room_games = (
        select(games.c.id)
        .join(schema.members, membership.room_id == games.c.room_id)
        .where(membership.player_id == player_id, games.c.state == IS_OPEN)
    )
    tables = guesses, hints, schema.votes, drafts
    played_games = (select(table.c.game_id).where(table.c.player_id == player_id) for table in tables)
    query = select(games.c.id).join(rooms, rooms.c.id == games.c.room_id)
    query = query.where(games.c.id.in_(union(room_games, *played_games)), is_still_open())
    return list(tx.scalars(query.where(rooms.c.kind != RoomKind.DAILY)))


def redraw(
    tx: Connection, game_ids: Collection[int], pseudonym_id: int, now: datetime, mint: Mint, tz: str
) -> list[NoticeRef]:
    """Redraw the cards and recount the votes of these games, in which ``pseudonym_id`` has just replaced the player."""
    refs = cards.refresh_games(tx, mint, now, game_ids)
    for game_id in sorted(votes.voters_by_game(tx, game_ids)):
        refs += votes.recount(tx, game_id, pseudonym_id, now, mint, tz)
    return refs
