"""Redraw the messages of open games that name a player who is being forgotten. Other sent messages stay as they are."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from sqlalchemy import Connection, select, union

from codemojex.play.lifecycle import votes
from codemojex.play.outbox import cards, kinds, outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.rooms import members
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import schema
from codemojex.store.predicates import IS_OPEN, is_still_open
from codemojex.store.schema import drafts, games, guesses, hints, notices, rooms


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
    tx: Connection, game_ids: Collection[int], pseudonym_id: int, now: datetime, mint: Mint
) -> list[NoticeRef]:
    """Redraw the cards and vote counts of these games, in which ``pseudonym_id`` has just replaced the player."""
    edits = [
        edit
        for game_id, voter_ids in votes.voters_by_game(tx, game_ids).items()
        if pseudonym_id in voter_ids
        for edit in _vote_edits(tx, game_id, voter_ids, pseudonym_id)
    ]
    return cards.refresh_games(tx, mint, now, game_ids) + outbox.write_many(tx, mint, now, edits)


def _vote_edits(tx: Connection, game_id: int, voter_ids: set[int], pseudonym_id: int) -> list[NewNotice]:
    """Return the edits that reduce each message about the player's vote to the count of the remaining votes."""
    room = tx.execute(
        select(rooms.c.id, rooms.c.kind).join_from(rooms, games).where(games.c.id == game_id)
    ).one()
    member_ids = members.member_chat_ids(tx, room.id) if room.kind == RoomKind.LINK else None
    guesser_ids = tx.scalars(select(guesses.c.player_id).where(guesses.c.game_id == game_id))
    vote = votes.tally(voter_ids, votes.eligible_voters([*guesser_ids, *voter_ids], member_ids))

    # A chat shows only the latest vote, because each vote replaces the message about the previous one.
    query = select(*notices.c["chat_id", "thread_id", "player_id", "message_id"]).order_by(notices.c.id)
    rows = tx.execute(query.where(notices.c.game_id == game_id, notices.c.kind == kinds.VOTE.name))
    return [
        kinds.VOTE.to(
            shown.chat_id,
            {
                "votes": vote.votes,
                "needed": vote.needed,
                "game": game_id,
                "voted": shown.chat_id in voter_ids,
                "edits": shown.message_id,
            },
            thread_id=shown.thread_id,
            game_id=game_id,
        )
        for shown in {row.chat_id: row for row in rows}.values()
        if shown.player_id == pseudonym_id and shown.message_id is not None
    ]
