"""Check rooms and their members, rematches, pseudonyms, and how daily puzzles end."""

from __future__ import annotations

from collections.abc import Iterator

from sqlalchemy import ColumnElement, bindparam, exists, or_, select

from codemojex.audit.check import (
    Check,
    games_where,
    guesses_with_games_where,
    is_daily,
)
from codemojex.audit.slices import Scope
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.predicates import IS_OPEN, is_crack
from codemojex.store.schema import (
    chats,
    games,
    guesses,
    members,
    pseudonyms,
    rooms,
)

_other = members.alias("other")


def room_checks() -> Iterator[Check]:
    yield Check(
        "room_misshapen",
        "A room has one identifier: a join code (link rooms), a date (daily puzzles) or a chat (all others).",
        select(rooms.c.id).where(~or_(*_valid_identifier_conditions())),
    )
    yield Check(
        "in_two_rooms",
        "A player is in at most one link room.",
        select(members.c.player_id)
        .where(members.c.left_at.is_(None))
        .where(
            exists().where(
                _other.c.player_id == members.c.player_id,
                _other.c.room_id != members.c.room_id,
                _other.c.left_at.is_(None),
            )
        )
        .distinct(),
    )
    yield Check(
        "member_of_no_link_room",
        "Only link rooms (rooms joined by an invite link) have members.",
        select(members.c.player_id)
        .join(rooms, rooms.c.id == members.c.room_id)
        .where(rooms.c.kind != RoomKind.LINK),
    )
    yield Check(
        "left_behind",
        "A group that became a supergroup has no room under its old ID.",
        select(rooms.c.id).join(chats, chats.c.id == rooms.c.chat_id).where(chats.c.moved_to.is_not(None)),
    )
    duel = games.alias("duel")
    follows_ended_challenge = exists().where(
        duel.c.id == games.c.rematch_of, duel.c.state != IS_OPEN, duel.c.challenge_id.is_not(None)
    )
    yield Check(
        "rematch_without_challenge",
        "A rematch follows a challenge that has ended.",
        games_where(games.c.rematch_of.is_not(None), ~follows_ended_challenge),
    )
    has_pseudonym = exists().where(
        pseudonyms.c.game_id == guesses.c.game_id, pseudonyms.c.player_id == guesses.c.player_id
    )
    yield Check(
        "forgotten_anew",
        "Deleting a player's data does not reset their guesses in an open multiplayer game.",
        guesses_with_games_where(games.c.state == IS_OPEN, guesses.c.player_id < MIN_CHAT_ID, ~has_pseudonym),
    )
    yield Check(
        "marked_too_long",
        "The marker that recognizes a deleted player is removed when the game ends.",
        select(pseudonyms.c.game_id)
        .join(games, games.c.id == pseudonyms.c.game_id)
        .where(games.c.state != IS_OPEN),
        Scope.WHOLE,
    )
    is_day_over = exists().where(rooms.c.id == games.c.room_id, rooms.c.day < bindparam("overdue_day"))
    yield Check(
        "day_not_closed_in_time",
        "A daily puzzle is closed within a day after its day ends.",
        games_where(games.c.state == IS_OPEN, is_day_over),
    )
    crack = guesses.alias("crack")
    has_solved_earlier = exists().where(
        crack.c.game_id == guesses.c.game_id,
        crack.c.player_id == guesses.c.player_id,
        is_crack(crack),
        crack.c.number < guesses.c.number,
    )
    yield Check(
        "guessed_on_after_solving",
        "A player makes no more guesses after cracking a daily puzzle.",
        guesses_with_games_where(has_solved_earlier, is_daily()),
    )


def _valid_identifier_conditions() -> Iterator[ColumnElement[bool]]:
    has_chat, has_code, has_day = (
        rooms.c.chat_id.is_not(None),
        rooms.c.code.is_not(None),
        rooms.c.day.is_not(None),
    )
    yield (
        rooms.c.kind.in_([RoomKind.PRIVATE, RoomKind.GROUP, RoomKind.TOPIC]) & has_chat & ~has_code & ~has_day
    )
    yield (rooms.c.kind == RoomKind.LINK) & ~has_chat & has_code & ~has_day
    yield (rooms.c.kind == RoomKind.DAILY) & ~has_chat & ~has_code & has_day
