"""Look up games by id, and decide whether a player may use them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from sqlalchemy import Connection, select

from codemojex.game.refusals import GameRefused, NoSuchGame, NotYourGame
from codemojex.play.people.players import full_name
from codemojex.play.rooms import members
from codemojex.play.rooms.game_access import may_use_game
from codemojex.play.rooms.games import COLUMNS, GameView, as_view, is_valid_id
from codemojex.play.rooms.members import Member
from codemojex.play.rooms.rooms import RoomKind, supergroup_ids
from codemojex.play.views.miniapp.snapshots import GameKind
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, games, guesses, players, rooms
from codemojex.store.statements import in_list, pair_in_list_by_index


class Claim(NamedTuple):
    """A player's request to use a game. ``chat_id`` is their private chat, or a group that they are a member of."""

    player_id: int
    chat_id: int
    game_id: int


class Seat(NamedTuple):
    """A player together with a game that they are allowed to access.

    Attributes:
        chat_id, thread_id: the chat and topic of a group's game.
        day: the day of a daily.
        winner: the winner's name, once the game is closed.
        members: the current members, if the game is in a friends' room.
    """

    player_id: int
    game: GameView
    kind: GameKind
    chat_id: int | None
    thread_id: int
    day: str | None
    winner: str | None
    members: Sequence[Member]

    @property
    def key(self) -> tuple[int, int]:
        """The ids of the game and the player."""
        return self.game.id, self.player_id

    @property
    def shared(self) -> bool:
        """Whether its players see each other's progress."""
        return self.kind in (GameKind.ROOM, GameKind.GROUP)


def find(tx: Connection, claims: Sequence[Claim]) -> list[Seat | GameRefused]:
    """Return a `Seat` for each claim that is allowed, and `NoSuchGame` or `NotYourGame` for each that is not.

    `may_use_game` decides. Only the player sees the app, so their own games are available from any chat.
    A former member of a friends' room may still see a finished game that they played.
    A claim for a group also holds for the supergroup that it has become, because the app may have stayed open.
    """
    ids = {claim.game_id for claim in claims if is_valid_id(claim.game_id)}
    rows = {row.id: row for row in fetch(tx, _SELECT_GAMES, {"games": ids})} if ids else {}
    views = {id: as_view(row) for id, row in rows.items()}
    members_by_room = members.members_by_room(
        tx, {row.room_id for row in rows.values() if row.kind == RoomKind.LINK}
    )
    memberships = {
        (room_id, member.player_id)
        for room_id, room_members in members_by_room.items()
        for member in room_members
    }
    outsiders = [
        (row.id, claim.player_id)
        for claim in claims
        if (row := rows.get(claim.game_id)) is not None
        and row.kind == RoomKind.LINK
        and not views[row.id].open
        and (row.room_id, claim.player_id) not in memberships
    ]
    played_seats = set(fetch(tx, _SELECT_PLAYED_SEATS, {"seats": outsiders})) if outsiders else set()
    group_id_by_game = {id: row.chat_id for id, row in rows.items() if _game_kind(row) is GameKind.GROUP}
    mismatched_chat_ids = (
        each.chat_id for each in claims if group_id_by_game.get(each.game_id) not in (None, each.chat_id)
    )
    migrated_chat_ids = supergroup_ids(tx, mismatched_chat_ids)

    def seat(claim: Claim) -> Seat | GameRefused:
        row = rows.get(claim.game_id)
        if row is None:
            return NoSuchGame()
        chat_ids = claim.player_id, migrated_chat_ids.get(claim.chat_id, claim.chat_id)
        is_member = (row.room_id, claim.player_id) in memberships or (row.id, claim.player_id) in played_seats
        if not may_use_game(
            RoomKind(row.kind), row.chat_id, chat_ids=chat_ids, private=True, is_member=is_member
        ):
            return NotYourGame()
        winner = None if row.first_name is None else full_name(row.first_name, row.last_name)
        room_members = members_by_room.get(row.room_id, ())
        return Seat(
            claim.player_id,
            views[row.id],
            _game_kind(row),
            row.chat_id,
            row.thread_id,
            row.day,
            winner,
            room_members,
        )

    return [seat(claim) for claim in claims]


def _game_kind(row: AnyRow) -> GameKind:
    return (
        _GAME_KIND_BY_ROOM_KIND[row.kind]
        if row.challenge_id is None and row.rematch_of is None
        else GameKind.CHALLENGE
    )


_GAME_KIND_BY_ROOM_KIND = {
    RoomKind.PRIVATE: GameKind.SOLO,
    RoomKind.DAILY: GameKind.DAILY,
    RoomKind.LINK: GameKind.ROOM,
    RoomKind.GROUP: GameKind.GROUP,
    RoomKind.TOPIC: GameKind.GROUP,
}
_SELECT_GAMES = (
    select(*COLUMNS, games.c.challenge_id, games.c.rematch_of)
    .add_columns(rooms.c.kind, rooms.c.chat_id, rooms.c.thread_id, rooms.c.day)
    .add_columns(players.c.first_name, players.c.last_name)
    .join(rooms, rooms.c.id == games.c.room_id)
    .outerjoin(players, players.c.id == games.c.winner_id)
    .where(in_list(games.c.id, "games"))
)
_SELECT_PLAYED_SEATS = select(guesses.c.game_id, guesses.c.player_id).where(
    pair_in_list_by_index(guesses.c.game_id, guesses.c.player_id, "seats")
)
