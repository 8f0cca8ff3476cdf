"""Generate players and groups, with their bans, reminders and friends."""

from __future__ import annotations

from datetime import timedelta

from sqlalchemy import Connection, String, case, cast

from bench.population.spec import (
    FIRST_GROUP_ID,
    FIRST_PLAYER_ID,
    MEMBERS_PER_GROUP,
    Population,
    Trait,
)
from bench.population.sql import base62, chance, draw, insert_rows, numbers, timestamp
from codemojex.game.calendar import next_at
from codemojex.store import schema

_REMINDER_MINUTES = range(0, 24 * 60, 60)
_CIRCLE_SIZE = 4  # the players in a circle are all friends with each other


def insert_people(tx: Connection, population: Population) -> None:
    """Insert the rows that depend on no game."""
    _insert_players(tx, population)
    _insert_reminders(tx, population)
    _insert_friends(tx, population)
    _insert_groups(tx, population)


def _insert_players(tx: Connection, population: Population) -> None:
    n, joined_at = numbers(0, population.players), population.midnight - timedelta(days=30)
    is_banned = chance(n, Trait.IS_BANNED, population.banned_share)
    insert_rows(
        tx,
        schema.players,
        id=n + FIRST_PLAYER_ID,
        first_name="Player " + cast(n, String),
        username="player" + cast(n, String),
        language="en",
        named=n % 2 == 0,
        daily=case((chance(n, Trait.PLAYS_TODAY, population.daily_share), population.today)),
        created_at=joined_at,
        seen_at=population.earlier_at,
        banned_at=case((is_banned, timestamp(population.recent_at))),
        unreachable_at=case((chance(n, Trait.IS_UNREACHABLE, 0.05), timestamp(population.recent_at))),
    )
    insert_rows(tx, schema.bans, is_banned, mark=base62(n, 5), banned_at=population.recent_at)
    tip = {"chat_id": n + FIRST_PLAYER_ID, "subject": "edited", "told_at": joined_at}
    insert_rows(tx, schema.told_once, chance(n, Trait.USES_AIDS, 0.1), **tip)


def _insert_reminders(tx: Connection, population: Population) -> None:
    n = numbers(0, population.players)
    minute = draw(n, Trait.RATING, len(_REMINDER_MINUTES)) * _REMINDER_MINUTES.step
    earliest_at = population.now + timedelta(minutes=1)
    due_times = {each: timestamp(next_at(each, earliest_at, population.tz)) for each in _REMINDER_MINUTES}
    insert_rows(
        tx,
        schema.reminders,
        chance(n, Trait.HAS_REMINDER, population.reminder_share),
        player_id=n + FIRST_PLAYER_ID,
        minute=minute,
        due_at=case(due_times, value=minute),
    )


def _insert_friends(tx: Connection, population: Population) -> None:
    n = numbers(0, population.players // _CIRCLE_SIZE * _CIRCLE_SIZE)
    has_friends = chance(n // _CIRCLE_SIZE, Trait.HAS_FRIENDS, population.friends_share)
    player_id, at = n + FIRST_PLAYER_ID, population.yesterday_at
    token = "link000" + base62(n, 5)
    insert_rows(tx, schema.friend_links, has_friends, token=token, player_id=player_id, created_at=at)
    for offset in range(1, _CIRCLE_SIZE):
        friend_id = player_id - n % _CIRCLE_SIZE + (n + offset) % _CIRCLE_SIZE
        pair = {"player_id": player_id, "friend_id": friend_id}
        insert_rows(tx, schema.friendships, has_friends, **pair, agreed=True, decided_at=at)


def _insert_groups(tx: Connection, population: Population) -> None:
    n, at = numbers(0, population.groups), population.yesterday_at
    group = {"id": FIRST_GROUP_ID - n, "kind": "supergroup", "title": "Group " + cast(n, String)}
    insert_rows(tx, schema.chats, **group, settings='{"daily": "00:00"}', created_at=at)
    n = numbers(0, population.groups * MEMBERS_PER_GROUP)
    member = {"mark": base62(n, 5), "chat_id": FIRST_GROUP_ID - n // MEMBERS_PER_GROUP}
    insert_rows(tx, schema.sightings, **member, presence="present", seen_at=at)
