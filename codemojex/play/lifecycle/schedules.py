"""Schedule and run automatic starts in groups: the next round, and the daily post at a time the group chose.

A row of `schedules` records what is due in a room, and when. The row is deleted in the same transaction that starts
the round or writes the post, so each start happens only once, even with several processes or after a crash.
"""

from __future__ import annotations

import random
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import StrEnum
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, delete, select

from codemojex.game.calendar import local_day, next_at, read_clock
from codemojex.game.refusals import GameRunning
from codemojex.game.secret import RandomSource
from codemojex.play.daily import contests, posts
from codemojex.play.outbox import cards, outbox
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.people import preferences, pseudonyms
from codemojex.play.people.players import Player
from codemojex.play.rooms import game_options, games, rooms
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.games import Limits
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.store.schema import AnyRow, players, schedules
from codemojex.store.statements import upsert

ROUND_PAUSE = timedelta(minutes=1)
# A round that is overdue by more than this, for example because the bot was offline, is not started.
_MAX_DELAY = timedelta(minutes=30)
_MAX_ROUNDS_PER_BATCH = 200


class ScheduleKind(StrEnum):
    """The kind of a scheduled start."""

    ROUND = "round"
    DAILY = "daily"


@dataclass(frozen=True, slots=True)
class ScheduledStart:
    """A scheduled start in a room."""

    room_id: int
    kind: ScheduleKind
    due_at: datetime


@dataclass(frozen=True, slots=True)
class AutoStartConfig:
    """The configuration of games that start automatically.

    Attributes:
        defaults: the options for a group that has chosen none.
        rng: the source of randomness for the secret codes. It is `random.SystemRandom` in production.
    """

    defaults: RequestedOptions = field(default_factory=RequestedOptions)
    limits: Limits = field(default_factory=Limits)
    rng: random.Random = field(default_factory=random.SystemRandom)


def schedule_next_rounds(tx: Connection, ended_games: Sequence[AnyRow], now: datetime) -> set[int]:
    """Schedule the next round after these games, in the groups that want one.

    Args:
        ended_games: games that have just ended. The caller passes a game only if someone played in it, or if someone
            requested a next game. Each row includes its room's ``kind`` and ``thread_id`` and its group's ``settings``.

    Returns:
        The ids of the games after which a round was scheduled.
    """
    group_games = [game for game in ended_games if game.kind in (RoomKind.GROUP, RoomKind.TOPIC)]
    games_with_next_round = [
        game for game in group_games if game.next or preferences.is_chosen(game, "next", "on", game.thread_id)
    ]
    for game in games_with_next_round:
        _schedule(tx, game.room_id, ScheduleKind.ROUND, now + ROUND_PAUSE)
    return {game.id for game in games_with_next_round}


def find_due_starts(tx: Connection, now: datetime) -> list[ScheduledStart]:
    """Return the next batch of starts that are due: first the rounds and then the daily posts, each oldest first.

    Thousands of groups may choose the same time for their post. To keep them from flooding the outbox, this returns
    only as many posts as the outbox has room for. The others stay due.
    """
    if tx.execute(_SELECT_ANY_DUE, {"now": now}).first() is None:
        return []
    limits = {ScheduleKind.ROUND: _MAX_ROUNDS_PER_BATCH, ScheduleKind.DAILY: outbox.bulk_capacity(tx)}
    return [
        ScheduledStart(row.room_id, kind, row.due_at)
        for kind, limit in limits.items()
        for row in tx.execute(_SELECT_DUE_SCHEDULES, {"now": now, "kind": kind, "limit": limit})
    ]


def plan_daily(tx: Connection, room: Room, now: datetime, tz: str) -> bool:
    """Schedule the daily post at the time that a group or topic has chosen. If it has chosen none, cancel the post.

    Args:
        now: the earliest time for the post.
        tz: the time zone from the DAILY_TZ setting, in which the chosen time is interpreted.

    Returns:
        Whether today's post is already due, because the chosen time has passed today.
    """
    chosen_settings = {} if room.chat_id is None else preferences.chosen(tx, room.chat_id, room.thread_id)
    minute = read_clock(chosen_settings.get("daily", ""))
    if minute is None:
        tx.execute(_DELETE_SCHEDULE, {"room": room.id, "kind": ScheduleKind.DAILY})
        return False
    due_at = next_at(minute, now, tz)
    _schedule(tx, room.id, ScheduleKind.DAILY, due_at)
    return local_day(due_at, tz) != local_day(now, tz)


def turn_on_daily(
    tx: Connection, room: Room, is_due: bool, now: datetime, mint: Mint, rng: RandomSource, tz: str
) -> list[NoticeRef]:
    """Resume a room's daily posts if they were paused, and publish today's post at once if ``is_due`` is true."""
    # A room's daily posts pause after several in a row get no response. `idle_posts` counts those posts, so setting it
    # to 1 restarts the count, with today's post as the first.
    contests.activate(tx, room.id, now, tz, idle_posts=1)
    return posts.publish(tx, room, placeholder_player(tx, now), now, mint, rng, tz) if is_due else []


def run_scheduled(
    tx: Connection, start: ScheduledStart, now: datetime, mint: Mint, config: AutoStartConfig, tz: str
) -> list[NoticeRef]:
    """Carry out a scheduled start, unless another process already has, and return the resulting notices.

    Args:
        tz: the time zone from the DAILY_TZ setting, in which a group's chosen time for its post is interpreted.
    """
    params = {"room": start.room_id, "kind": start.kind, "due": start.due_at}
    if tx.execute(_CLAIM_SCHEDULE, params).one_or_none() is None:
        return []
    room = rooms.room(tx, start.room_id)
    if room is None or room.chat_id is None:
        return []
    if start.kind is ScheduleKind.DAILY:
        # Schedule the next post, and find out whether today's is due. It normally is. But if the bot has been offline
        # for days, `start` belongs to an earlier day, whose post is skipped. Today's post is then published instead,
        # but only if today's chosen time has already passed.
        is_due = plan_daily(tx, room, now + timedelta.resolution, tz)
        if not (is_due and rooms.is_bot_in_group(tx, room.chat_id)):
            return []
        return posts.publish_scheduled(tx, room, placeholder_player(tx, now), now, mint, config.rng, tz)
    if now - start.due_at > _MAX_DELAY or not rooms.is_bot_in_group(tx, room.chat_id):
        return []
    return _open_next_round(tx, room, room.chat_id, now, mint, config)


def _open_next_round(
    tx: Connection, room: Room, chat_id: int, now: datetime, mint: Mint, config: AutoStartConfig
) -> list[NoticeRef]:
    """Open the next round of a group.

    The game records a placeholder, and not a real player, as the person who started it. As a result, any member may end
    the round before the first guess.
    """
    player = placeholder_player(tx, now)
    requested_options = game_options.parse_options(games.next_game_options(tx, room))
    options = game_options.resolve_options(tx, requested_options, room, player, config.defaults)
    nonce = secrets.token_hex(16)
    try:
        game = games.open_game(tx, room, player, options, now, config.rng, nonce, config.limits)
    except GameRunning:
        # A player has started a game in the meantime, so no automatic round is needed.
        return []
    card = cards.get_or_create_board(tx, game.id, chat_id, room.thread_id)
    notice = cards.refresh(tx, mint, now, card)
    return [] if notice is None else [notice]


def placeholder_player(tx: Connection, now: datetime) -> Player:
    """Return the placeholder player who opens automatic games, creating their row if necessary."""
    values = {"id": pseudonyms.SYSTEM_PLAYER_ID, "first_name": "", "created_at": now, "seen_at": now}
    tx.execute(_insert_player(tx.dialect.name), values)
    return Player(pseudonyms.SYSTEM_PLAYER_ID, "", None, None, None, created_at=now, seen_at=now)


def _schedule(tx: Connection, room_id: int, kind: ScheduleKind, at: datetime) -> None:
    tx.execute(_upsert_schedule(tx.dialect.name), {"room_id": room_id, "kind": kind, "due_at": at})


_IS_DUE = schedules.c.due_at <= bindparam("now")
_SELECT_ANY_DUE = select(schedules.c.room_id).where(_IS_DUE).limit(1)
# The query selects one kind at a time, so it ignores any unknown kind that a newer version has scheduled.
_SELECT_DUE_SCHEDULES = (
    select(schedules)
    .where(schedules.c.kind == bindparam("kind"), _IS_DUE)
    .order_by(schedules.c.due_at)
    .limit(bindparam("limit"))
)
_DELETE_SCHEDULE = delete(schedules).where(
    schedules.c.room_id == bindparam("room"), schedules.c.kind == bindparam("kind")
)
_CLAIM_SCHEDULE = _DELETE_SCHEDULE.where(schedules.c.due_at == bindparam("due")).returning(
    schedules.c.room_id
)


@cache
def _upsert_schedule(dialect: str) -> Any:
    statement = upsert(dialect, schedules)
    changes = {"due_at": statement.excluded.due_at}
    return statement.on_conflict_do_update(index_elements=["room_id", "kind"], set_=changes)


@cache
def _insert_player(dialect: str) -> Any:
    return upsert(dialect, players).on_conflict_do_nothing(index_elements=["id"])
