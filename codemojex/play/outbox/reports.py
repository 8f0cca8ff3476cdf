"""Record the news that a player is told about: a friend has accepted their link, or has finished the daily.

Either event only notes pending news in the friend's own row of `friendships`, so a crowd never waits for one player's
row. The sweep turns that news into messages, called reports; see `lifecycle.friend_reports`.
"""

from __future__ import annotations

from collections.abc import Collection

from sqlalchemy import Connection, bindparam, select, update

from codemojex.play.people.preferences import PERSONAL_SETTINGS, chosen_values
from codemojex.store.merging import merged
from codemojex.store.predicates import any_row
from codemojex.store.schema import AnyRow, days, friendships, games, guesses, players, reminders, rooms
from codemojex.store.statements import in_list

SETTING = "friends"
"""The personal setting that turns reports off."""


def mark_joined(tx: Connection, player_id: int, sender_id: int, day: str) -> None:
    """Record that a player has become the friend of a link's sender."""
    tx.execute(_MARK_JOINED, {"player": player_id, "other": sender_id, "day": day})


def mark_finished(tx: Connection, player_ids: Collection[int], day: str) -> None:
    """Record that these players have finished a daily, for their friends who had already finished it.

    A win also calls the friends who have not made a guess, unless they have a reminder, which names the leader anyway.
    """
    tx.execute(_MARK_FINISHED, {"players": player_ids, "day": day})


@merged
def record_interest(tx: Connection, player_ids: Collection[int]) -> None:
    """Record that players have shared a link or asked about their friends, which answers all earlier reports."""
    tx.execute(_RESET_IGNORED, {"players": player_ids})


def joined_ids(tx: Connection, player_id: int, friend_ids: Collection[int], day: str) -> set[int]:
    """Return those of a player's friends who accepted the player's link on ``day``."""
    return set(tx.scalars(_SELECT_JOINED, {"players": friend_ids, "other": player_id, "day": day}))


def is_wanted(tx: Connection, player_id: int) -> bool:
    """Return whether a player exists and accepts reports."""
    player = tx.execute(_SELECT_PLAYER, {"player": player_id}).one_or_none()
    return player is not None and accepts_reports(player)


def accepts_reports(player: AnyRow) -> bool:
    """Return whether the player in a row of `players` can and wants to get reports."""
    is_off = chosen_values(player, PERSONAL_SETTINGS).get(SETTING) == "off"
    return not is_off and player.unreachable_at is None and player.banned_at is None


IS_PAIR = (friendships.c.player_id == bindparam("player")) & (friendships.c.friend_id == bindparam("other"))
_MARK_JOINED = (
    update(friendships).where(IS_PAIR).values(joined_day=bindparam("day"), unreported_day=bindparam("day"))
)
_IS_THAT_DAY = days.c.day == bindparam("day")
_DAILY_ID = (
    select(games.c.id).join(rooms, rooms.c.id == games.c.room_id).where(rooms.c.day == bindparam("day"))
)
_IS_FRIENDS_TURN = (
    any_row(days.c.day, days.c.player_id == friendships.c.player_id, _IS_THAT_DAY, days.c.guesses > 0)
    & ~any_row(
        guesses.c.number,
        guesses.c.game_id == _DAILY_ID.scalar_subquery(),
        guesses.c.player_id == friendships.c.friend_id,
    )
    & ~any_row(
        reminders.c.player_id,
        reminders.c.player_id == friendships.c.friend_id,
        reminders.c.due_at.is_not(None),
    )
)
# A report about a friend who joined today is updated even if its reader has not finished.
_MARK_FINISHED = (
    update(friendships)
    .where(in_list(friendships.c.player_id, "players"), friendships.c.agreed)
    .where(
        (friendships.c.joined_day == bindparam("day"))
        | any_row(days.c.day, days.c.player_id == friendships.c.friend_id, _IS_THAT_DAY)
        | _IS_FRIENDS_TURN
    )
    .values(unreported_day=bindparam("day"))
)
_SELECT_JOINED = select(friendships.c.player_id).where(
    in_list(friendships.c.player_id, "players"),
    friendships.c.friend_id == bindparam("other"),
    friendships.c.joined_day == bindparam("day"),
)
_IS_PLAYER = players.c.id == bindparam("player")
_SELECT_PLAYER = select(players).where(_IS_PLAYER)
_RESET_IGNORED = (
    update(players)
    .where(in_list(players.c.id, "players"), players.c.reports_ignored > 0)
    .values(reports_ignored=0)
)
