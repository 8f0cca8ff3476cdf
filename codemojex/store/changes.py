"""Record what a transaction changes, so that live views can be refreshed after its commit.

This works like PostgreSQL's NOTIFY, on either database: code that writes calls `note`, and the `Store` passes the
topics to its listeners when the transaction has ended. A topic is only a hint to read again. It may be reported for a
write that was rolled back, and it is lost if the process dies.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import NewType

from sqlalchemy import Connection

Topic = NewType("Topic", str)
Listener = Callable[[Collection[Topic]], None]
"""Receives the topics of one transaction. It must not block or raise."""

_TOPICS_KEY = "codemojex_changes"


def player(player_id: int) -> Topic:
    """Return the topic for changes that are visible only to this player."""
    return Topic(f"p{player_id}")


def game(game_id: int) -> Topic:
    """Return the topic for changes that are visible to all players in a game."""
    return Topic(f"g{game_id}")


def room(room_id: int) -> Topic:
    """Return the topic for changes to a room's members, join code or open game."""
    return Topic(f"r{room_id}")


def note(tx: Connection, *topics: Topic) -> None:
    """Record that this transaction changes ``topics``. It runs no statement."""
    tx.info.get(_TOPICS_KEY, set()).update(topics)


def collect(tx: Connection, topics: set[Topic]) -> None:
    """Make `note` add to ``topics`` for the transaction that has just begun."""
    tx.info[_TOPICS_KEY] = topics
