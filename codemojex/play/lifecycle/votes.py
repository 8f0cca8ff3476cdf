"""Give up a game. A solo game ends immediately; a shared game ends when a majority of its players vote for it.

A group admin can vote without having guessed, and can end a game that has no players. Friends who have left a room
neither vote nor count towards the majority, and nor do forgotten players. `recount` applies such a change.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import ColumnElement, Connection, bindparam, exists, select, union

from codemojex.game.refusals import (
    CannotGiveUpDaily,
    NotAPlayer,
    NothingToGiveUp,
    NotYoursToGiveUp,
    VoteCounted,
)
from codemojex.play.lifecycle.settlement import SettledGame, settle
from codemojex.play.outbox import kinds, outbox, payloads
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import PENDING, Mint, NoticeRef
from codemojex.play.people import players
from codemojex.play.people.players import Player
from codemojex.play.people.pseudonyms import is_pseudonym
from codemojex.play.rooms import games, members
from codemojex.play.rooms.games import EndReason, GameView
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.store import changes, schema
from codemojex.store.locks import lock_game
from codemojex.store.schema import guesses, notices, votes
from codemojex.store.statements import in_list, upsert


@dataclass(frozen=True, slots=True)
class Vote:
    """The number of votes to give up a game, and the number needed to end it.

    Attributes:
        votes: the number of players who have voted to give up.
        needed: a majority of the players who have guessed and are still in the room.
    """

    votes: int
    needed: int


def give_up(
    tx: Connection,
    room: Room,
    player: Player | None,
    now: datetime,
    mint: Mint,
    *,
    admin: bool = False,
    in_app: bool = False,
    sent_at: datetime | None = None,
    tz: str,
) -> SettledGame | Vote:
    """End a room's open game, or cast a vote to end it. A correct guess admitted earlier still wins.

    If the request came after the time limit, the game ends as timed out without a vote, regardless of who asks.

    Args:
        player: None for an anonymous admin.
        admin: the player is an admin of this group.
        in_app: the player is in the Mini App, so the ending is not sent to them.
        sent_at: when the player asked. Defaults to ``now``.
        tz: DAILY_TZ.

    Raises:
        NothingToGiveUp: the room has no open game.
        CannotGiveUpDaily: the game is the daily puzzle.
        NotYoursToGiveUp: others are playing, and this player has not guessed.
        NotAPlayer: others are playing, and the voter is anonymous.
        VoteCounted: the player has already voted, and more votes are needed.
    """
    if room.kind is RoomKind.DAILY:
        raise CannotGiveUpDaily
    game = games.find_open_game(tx, room)
    if game is None:
        raise NothingToGiveUp
    sent_at = sent_at or now
    within_time_limit = game.takes_guesses(sent_at)
    if within_time_limit and not room.alone:
        vote = _cast_vote(tx, game, room, player, sent_at, admin=admin and room.chat_id is not None)
        if vote.votes < vote.needed:
            return vote
    app_user = player.id if in_app and player is not None else None
    settled_game = settle(
        tx, game.id, now, mint, EndReason.GAVE_UP if within_time_limit else None, tz=tz, app_user=app_user
    )
    if settled_game is None:
        raise NothingToGiveUp
    return settled_game


def end(tx: Connection, game_id: int, now: datetime, mint: Mint, tz: str) -> SettledGame | None:
    """End a game for the operator. Return None if it is not open or is a daily.

    Unless its time is up, the game is stored as given up, but costs its players no rating.

    Args:
        tz: DAILY_TZ.
    """
    kind = select(schema.rooms.c.kind).join(schema.games).where(schema.games.c.id == game_id)
    if tx.scalar(kind) in (None, RoomKind.DAILY):
        return None
    if not lock_game(tx, game_id, now).open:
        return settle(tx, game_id, now, mint, tz=tz)
    return settle(tx, game_id, now, mint, EndReason.GAVE_UP, tz=tz, by_operator=True)


def recount(
    tx: Connection, game_id: int, player_id: int, now: datetime, mint: Mint, tz: str
) -> list[NoticeRef]:
    """Count a game's votes again, because a player has left its room, returned to it or been forgotten.

    The game ends if the votes are now a majority. Otherwise the messages that show the count are edited.

    Args:
        player_id: that player, or their pseudonym.
        tz: DAILY_TZ.
    """
    # Lock first, so that either this count sees a concurrent vote, or that vote's count sees this change.
    if not lock_game(tx, game_id, now).open or not (voter_ids := voters(tx, game_id)):
        return []
    if player_id not in (participant_ids := set(_participant_ids(tx, game_id))):
        return []
    room = tx.execute(_SELECT_ROOM, {"game": game_id}).one()
    member_ids = members.member_chat_ids(tx, room.id) if room.kind == RoomKind.LINK else None
    eligible_ids = eligible_voters(participant_ids, member_ids)
    vote = tally(voter_ids, eligible_ids)
    if vote.votes < vote.needed:
        return outbox.write_many(tx, mint, now, _count_edits(tx, game_id, vote, voter_ids & eligible_ids))
    settled_game = settle(tx, game_id, now, mint, EndReason.GAVE_UP, tz=tz)
    return [] if settled_game is None else settled_game.notices


def _count_edits(tx: Connection, game_id: int, vote: Vote, voter_ids: set[int]) -> list[NewNotice]:
    """Return the edits that show a new count. A message names its voter only if that vote still counts."""
    # A chat shows only the latest vote, because each vote replaces the message about the previous one.
    latest_notices = {
        row.chat_id: row for row in tx.execute(_SELECT_VOTE_NOTICES, {"game": game_id})
    }.values()
    named_ids = voter_ids.intersection(shown.player_id for shown in latest_notices)
    named_voters = {id: players.known_player(tx, id) for id in named_ids}
    edits = []
    for shown in latest_notices:
        message_id = json.loads(shown.data).get("edits") if shown.is_pending else shown.message_id
        if message_id is None:
            continue
        data = payloads.Vote(votes=vote.votes, needed=vote.needed, game=game_id, edits=message_id)
        data["voted"] = shown.chat_id in voter_ids
        if (voter := named_voters.get(shown.player_id)) is not None:
            data["name"], data["player_id"] = voter.name, voter.id
        edits.append(
            kinds.VOTE.to(
                shown.chat_id,
                data,
                thread_id=shown.thread_id,
                player_id=data.get("player_id"),
                game_id=game_id,
            )
        )
    return edits


def eligible_voters(participants: Iterable[int], member_ids: Iterable[int] | None = None) -> set[int]:
    """Return the players who count in a vote. Forgotten players, who have negative ids, do not.

    Args:
        participants: the players who have guessed or voted.
        member_ids: the current members, if the game is in a friends' room.
    """
    eligible_ids = {id for id in participants if id > 0}
    return eligible_ids if member_ids is None else eligible_ids.intersection(member_ids)


def tally(voter_ids: set[int], eligible_ids: set[int]) -> Vote:
    """Return the number of eligible players who have voted, and the number needed for a majority."""
    return Vote(len(voter_ids & eligible_ids), len(eligible_ids) // 2 + 1)


def count_votes(tx: Connection, game_ids: Collection[int]) -> dict[int, Vote]:
    """Return the vote counts of these group games, by game id. Games without votes are omitted."""
    vote_by_game = {}
    for game_id, voter_ids in voters_by_game(tx, game_ids).items():
        vote = tally(voter_ids, eligible_voters(_participant_ids(tx, game_id)))
        if vote.votes:
            vote_by_game[game_id] = vote
    return vote_by_game


def voters(tx: Connection, game_id: int) -> set[int]:
    """Return the ids of the players who have voted to give up a game."""
    return voters_by_game(tx, [game_id]).get(game_id, set())


def voters_by_game(tx: Connection, game_ids: Collection[int]) -> dict[int, set[int]]:
    """Return the voters' ids by game id, in at most one statement. Games without votes are omitted."""
    voter_ids_by_game: dict[int, set[int]] = {}
    for game_id, player_id in tx.execute(_SELECT_VOTERS, {"games": game_ids}) if game_ids else ():
        voter_ids_by_game.setdefault(game_id, set()).add(player_id)
    return voter_ids_by_game


def has_voted(game_id: ColumnElement[int], player_id: ColumnElement[int]) -> ColumnElement[bool]:
    """Return the SQL condition that a player has voted to give up a game."""
    return exists().where(votes.c.game_id == game_id, votes.c.player_id == player_id)


def vote_messages(tx: Connection, game_id: int) -> list[tuple[int, int]]:
    """Return the (chat id, message id) of each sent message that shows a game's vote count."""
    return [(row.chat_id, row.message_id) for row in tx.execute(_SELECT_VOTE_MESSAGES, {"game": game_id})]


_SELECT_VOTE_MESSAGES = (
    select(notices.c.chat_id, notices.c.message_id)
    .where(notices.c.game_id == bindparam("game"), notices.c.kind == kinds.VOTE.name)
    .where(notices.c.message_id.is_not(None))
    .distinct()
)


def _cast_vote(
    tx: Connection, game: GameView, room: Room, player: Player | None, sent_at: datetime, *, admin: bool
) -> Vote:
    """Record a vote while holding the game's lock, so that concurrent votes are counted one after the other."""
    locked_game = lock_game(tx, game.id, sent_at)
    if not locked_game.open:
        raise NothingToGiveUp
    member_ids = members.member_chat_ids(tx, room.id) if room.kind is RoomKind.LINK else None
    eligible_ids = eligible_voters(_participant_ids(tx, game.id), member_ids)
    if player is None:
        if eligible_ids:
            raise NotAPlayer
        return Vote(1, 1)
    if not eligible_ids and (
        admin or player.id == game.opened_by or _is_opener_gone(tx, game.opened_by, room)
    ):
        return Vote(1, 1)
    if admin:
        eligible_ids.add(player.id)
    if player.id not in eligible_ids:
        raise NotYoursToGiveUp
    values = {"game_id": game.id, "player_id": player.id, "voted_at": sent_at}
    inserted_row = tx.execute(_insert_vote(tx.dialect.name), values).one_or_none()
    changes.note(tx, changes.game(game.id))
    vote = tally(voters(tx, game.id), eligible_ids)
    if inserted_row is None and vote.votes < vote.needed:
        raise VoteCounted(vote.votes, vote.needed)
    return vote


def _participant_ids(tx: Connection, game_id: int) -> Iterable[int]:
    return tx.scalars(_SELECT_PARTICIPANTS, {"game": game_id}).all()


def _is_opener_gone(tx: Connection, opener_id: int, room: Room) -> bool:
    """Return whether the player who opened a game has had their data deleted or has left the room."""
    has_left = room.kind is RoomKind.LINK and opener_id not in members.member_chat_ids(tx, room.id)
    return is_pseudonym(opener_id) or has_left


_SELECT_PARTICIPANTS = union(
    *(select(table.c.player_id).where(table.c.game_id == bindparam("game")) for table in (guesses, votes))
)
_SELECT_ROOM = (
    select(*schema.rooms.c["id", "kind"]).join(schema.games).where(schema.games.c.id == bindparam("game"))
)
_SELECT_VOTE_NOTICES = (
    select(*notices.c["chat_id", "thread_id", "player_id", "message_id", "data"])
    .add_columns(PENDING.label("is_pending"))
    .where(notices.c.game_id == bindparam("game"), notices.c.kind == kinds.VOTE.name)
    .order_by(notices.c.id)
)
_SELECT_VOTERS = select(votes.c.game_id, votes.c.player_id).where(in_list(votes.c.game_id, "games"))


@cache
def _insert_vote(dialect: str) -> Any:
    return upsert(dialect, votes).on_conflict_do_nothing().returning(votes.c.player_id)
