"""Read what the app's first screens need to know about many players, in a constant number of statements."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import BigInteger, Connection, Text, func, select

from codemojex.game.keyboards import Level
from codemojex.play.admission.senders import SenderState
from codemojex.play.friends import rivalries
from codemojex.play.people.preferences import PERSONAL_SETTINGS, chosen_values
from codemojex.play.rooms.game_options import last_level_query
from codemojex.play.rooms.games import GameState
from codemojex.play.views.cards import is_learning_condition
from codemojex.store.merging import merged
from codemojex.store.predicates import IS_OPEN, any_row, is_crack
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, friendships, games, guesses, members, players, rooms
from codemojex.store.statements import in_list, rows_from_json


@dataclass(frozen=True, slots=True)
class Profile:
    """A player's stored state. The defaults describe a person who has never played.

    Attributes:
        language: the one that Telegram last reported.
        settings: see `preferences.chosen`.
        sender: what decides where their guesses go. Their name and their pins are not read.
        solo_game_id: the open game of their private chat, if any.
        last_level: see `game_options.last_level_of_player`.
        has_contacts: they have decided whether to compare with someone, or someone has agreed to compare with them.
    """

    registered_at: datetime | None = None
    language: str | None = None
    settings: Mapping[str, str] = field(default_factory=dict)
    sender: SenderState = field(default_factory=SenderState)
    solo_game_id: int | None = None
    last_level: Level = Level.FIRST
    has_contacts: bool = False
    has_rivals: bool = False


class DailyAttempt(NamedTuple):
    """A player's progress in the daily of one day. ``game_id`` is None until someone has opened that daily."""

    game_id: int | None = None
    is_open: bool = False
    guess_count: int = 0
    has_finished: bool = False


class Experience(NamedTuple):
    """How much a person has played.

    Attributes:
        is_learning: see `CardView.learning`. It is about their current game, or their next one if they have none.
        has_played: they have guessed in their private chat or in the Mini App.
        guessed_at: when the latest guess of their current game was admitted.
    """

    is_learning: bool
    has_played: bool
    guessed_at: datetime | None


@merged
def read(tx: Connection, player_ids: Collection[int]) -> dict[int, Profile]:
    """Return the profiles by player id, in two statements, or in one if nobody is registered."""
    rows = tx.execute(_SELECT_PROFILES, {"players": player_ids}).all() if player_ids else []
    duellist_ids = rivalries.players_with_duels(tx, [row.id for row in rows])
    return dict.fromkeys(player_ids, Profile()) | {
        row.id: _as_profile(row, row.id in duellist_ids) for row in rows
    }


@merged
def daily_attempts(tx: Connection, keys: Collection[tuple[int, str]]) -> dict[tuple[int, str], DailyAttempt]:
    """Return the attempts by (player id, day), in at most one statement."""
    wanted = [{"player_id": player_id, "day": day} for player_id, day in keys]
    rows = fetch(tx, _attempts_query(tx.dialect.name), {"attempts": wanted}) if wanted else []
    return {
        (row.player_id, row.day): DailyAttempt()
        if row.game_id is None
        else DailyAttempt(
            row.game_id, row.state == GameState.OPEN, row.used, row.cracked or row.used >= row.guess_limit
        )
        for row in rows
    }


@merged
def experiences(
    tx: Connection, keys: Collection[tuple[int, int | None]]
) -> dict[tuple[int, int | None], Experience]:
    """Return the experiences by (player id, id of their current game or None), in at most one statement."""
    wanted = [{"player_id": player_id, "game_id": game_id or 0} for player_id, game_id in keys]
    rows = fetch(tx, _experience_query(tx.dialect.name), {"seats": wanted}) if wanted else []
    return {
        (row.player_id, row.game_id or None): Experience(row.is_learning, row.has_played, row.guessed_at)
        for row in rows
    }


def _as_profile(row: AnyRow, has_rivals: bool) -> Profile:
    return Profile(
        registered_at=row.created_at,
        language=row.language,
        settings=chosen_values(row, PERSONAL_SETTINGS),
        sender=SenderState(reachable=row.unreachable_at is None, daily=row.daily, is_in_room=row.is_in_room),
        solo_game_id=row.solo_game_id,
        last_level=Level(row.last_level or Level.FIRST),
        has_contacts=row.has_decided or row.was_asked,
        has_rivals=has_rivals,
    )


# These queries use subqueries, not joins, so that every table is read by index, once for each player.


def _profiles_query() -> AnySelect:
    player_id = players.c.id
    private_room_id = select(rooms.c.id).where(rooms.c.chat_id == player_id, rooms.c.thread_id == 0)
    solo_game_id = select(games.c.id).where(
        games.c.room_id == private_room_id.correlate(players).scalar_subquery(), games.c.state == IS_OPEN
    )
    is_in_room = any_row(members.c.player_id, members.c.player_id == player_id, members.c.left_at.is_(None))
    has_decided = any_row(friendships.c.friend_id, friendships.c.player_id == player_id)
    was_asked = any_row(friendships.c.friend_id, friendships.c.friend_id == player_id, friendships.c.agreed)
    return (
        select(players, solo_game_id.label("solo_game_id"), last_level_query(player_id).label("last_level"))
        .add_columns(is_in_room.label("is_in_room"))
        .add_columns(has_decided.label("has_decided"), was_asked.label("was_asked"))
        .where(in_list(player_id, "players"))
    )


_SELECT_PROFILES = _profiles_query()


@cache
def _attempts_query(dialect: str) -> Any:
    given = rows_from_json(dialect, "attempts", player_id=BigInteger(), day=Text())
    wanted = select(*given.values()).offset(0).subquery("wanted")
    room_id = select(rooms.c.id).where(rooms.c.day == wanted.c.day).correlate(wanted).scalar_subquery()
    game_id = select(func.max(games.c.id)).where(games.c.room_id == room_id).label("game_id")
    seat = select(wanted, game_id).offset(0).subquery("seat").c
    is_own = guesses.c.game_id == seat.game_id, guesses.c.player_id == seat.player_id
    return select(
        *seat,
        *(
            select(games.c[name]).where(games.c.id == seat.game_id).label(name)
            for name in ("state", "guess_limit")
        ),
        select(func.count()).where(*is_own).label("used"),
        any_row(guesses.c.number, *is_own, is_crack()).label("cracked"),
    )


@cache
def _experience_query(dialect: str) -> Any:
    given = rows_from_json(dialect, "seats", player_id=BigInteger(), game_id=BigInteger())
    seat = select(*given.values()).offset(0).subquery("seat").c
    latest_guess = select(guesses.c.admitted_at).where(guesses.c.game_id == seat.game_id)
    return select(
        *seat,
        is_learning_condition(seat.game_id, seat.player_id).label("is_learning"),
        any_row(guesses.c.chat_id, guesses.c.chat_id == seat.player_id).label("has_played"),
        latest_guess.order_by(guesses.c.ordinal.desc()).limit(1).label("guessed_at"),
    )
