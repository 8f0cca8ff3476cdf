"""Giving up: alone at once, in company by a majority of those who play.

An admin of a group has a vote without having guessed, and ends alone what nobody plays. Of friends in a room, those who
have left it can neither vote nor be waited for.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, func, select, union

from codemojex.game.refusals import (
    DailyNotGivenUp,
    NotAPlayer,
    NothingToGiveUp,
    NotYoursToGiveUp,
    VoteCounted,
)
from codemojex.play.lifecycle.settlement import SettledGame, settle
from codemojex.play.outbox.outbox import Mint
from codemojex.play.people.players import Player
from codemojex.play.people.pseudonyms import is_pseudonym
from codemojex.play.rooms import games, members
from codemojex.play.rooms.games import EndReason, GameView
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.store import schema
from codemojex.store.locks import lock_game
from codemojex.store.schema import guesses, notices, votes
from codemojex.store.statements import listed, upsert


@dataclass(frozen=True, slots=True)
class Vote:
    """A vote that does not end the game yet.

    Attributes:
        votes: how many want to give up now.
        needed: how many it takes: more than half of those who have guessed and are still there.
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
    tz: str = "UTC",
) -> SettledGame | Vote:
    """End the open game of a room, or vote for it. A guess admitted before that cracks it still wins.

    One whose clock has run out ends by that, whoever asks.

    Args:
        player: None: an admin who writes as the group itself.
        admin: the player is an admin of this group.
        tz: DAILY_TZ.

    Raises:
        NothingToGiveUp: no game is open there.
        DailyNotGivenUp: it is the puzzle of a day.
        NotYoursToGiveUp: others play it, and this player has not guessed.
        NotAPlayer: others play it, and nobody knows who wants to give up.
        VoteCounted: they have voted already, and it takes more.
    """
    if room.kind is RoomKind.DAILY:
        raise DailyNotGivenUp
    game = games.running(tx, room)
    if game is None:
        raise NothingToGiveUp
    timely = game.takes_guesses(now)
    if timely and not room.alone:
        vote = _vote(tx, game, room, player, now, admin=admin and room.chat_id is not None)
        if vote.votes < vote.needed:
            return vote
    settled = settle(tx, game.id, now, mint, EndReason.GAVE_UP if timely else None, tz)
    if settled is None:
        raise NothingToGiveUp
    return settled


def end(tx: Connection, game_id: int, now: datetime, mint: Mint, tz: str = "UTC") -> SettledGame | None:
    """End a game that nobody ends, as if it had been given up.

    Args:
        tz: DAILY_TZ.

    Returns:
        None when it is not on, or is the puzzle of a day.
    """
    kind = select(schema.rooms.c.kind).join(schema.games).where(schema.games.c.id == game_id)
    if tx.scalar(kind) in (None, RoomKind.DAILY):
        return None
    return settle(tx, game_id, now, mint, EndReason.GAVE_UP, tz)


def so_far(tx: Connection, game_ids: Collection[int]) -> dict[int, Vote]:
    """How many want to give up each of these games of groups; without those that nobody wants to."""
    voted: dict[int, set[int]] = {}
    for game_id, player_id in tx.execute(_VOTED, {"games": game_ids}):
        voted.setdefault(game_id, set()).add(player_id)
    found = {}
    for game_id, who in voted.items():
        playing = _played(tx, game_id)
        if votes := len(who & playing):
            found[game_id] = Vote(votes, _needed(playing))
    return found


def asked(tx: Connection, game_id: int) -> list[tuple[int, int]]:
    """The messages that say who wants to give up a game, as (chat id, message id): a newer one makes them old."""
    return [(row.chat_id, row.message_id) for row in tx.execute(_ASKED, {"game": game_id})]


_ASKED = (
    select(notices.c.chat_id, notices.c.message_id)
    .where(notices.c.game_id == bindparam("game"), notices.c.kind == "vote")
    .where(notices.c.message_id.is_not(None))
    .distinct()
)


def _vote(
    tx: Connection, game: GameView, room: Room, player: Player | None, now: datetime, *, admin: bool
) -> Vote:
    """Count a player's vote. The game's row is locked: of two last votes at once, one sees the other."""
    held = lock_game(tx, game.id, now)
    if not held.open:
        raise NothingToGiveUp
    playing = _playing(tx, game.id, room)
    if player is None:
        if playing:
            raise NotAPlayer
        return Vote(1, 1)
    if not playing and (admin or player.id == game.opened_by or _is_gone(tx, game.opened_by, room)):
        return Vote(1, 1)
    if admin:
        playing.add(player.id)
    if player.id not in playing:
        raise NotYoursToGiveUp
    values = {"game_id": game.id, "player_id": player.id, "voted_at": now}
    new = tx.execute(_cast(tx.dialect.name), values).one_or_none()
    vote = _count(tx, game.id, playing)
    if new is None and vote.votes < vote.needed:
        raise VoteCounted(vote.votes, vote.needed)
    return vote


def _count(tx: Connection, game_id: int, playing: Collection[int]) -> Vote:
    counted = select(func.count()).where(votes.c.game_id == game_id, votes.c.player_id.in_(playing))
    return Vote(tx.execute(counted).scalar_one(), _needed(playing))


def _needed(playing: Collection[int]) -> int:
    return len(playing) // 2 + 1


def _playing(tx: Connection, game_id: int, room: Room) -> set[int]:
    """Who has a say and is still there."""
    played = _played(tx, game_id)
    return played.intersection(members.chats_of(tx, room.id)) if room.kind is RoomKind.LINK else played


def _played(tx: Connection, game_id: int) -> set[int]:
    """Who has guessed or voted, as admins may; without those who asked to be forgotten, whose ids are below 0."""
    return set(tx.execute(_HAVE_A_SAY, {"game": game_id}).scalars())


def _is_gone(tx: Connection, opener_id: int, room: Room) -> bool:
    """Whether who opened the game cannot end it any more: forgotten, or out of the room."""
    left = room.kind is RoomKind.LINK and opener_id not in members.chats_of(tx, room.id)
    return is_pseudonym(opener_id) or left


_HAVE_A_SAY = union(
    *(
        select(table.c.player_id).where(table.c.game_id == bindparam("game"), table.c.player_id > 0)
        for table in (guesses, votes)
    )
)
_VOTED = select(votes.c.game_id, votes.c.player_id).where(listed(votes.c.game_id, "games"))


@cache
def _cast(dialect: str) -> Any:
    return upsert(dialect, votes).on_conflict_do_nothing().returning(votes.c.player_id)
