"""Typed models of the JSON that the Mini App's API sends. See ``miniapp/static/types.js`` for the fields.

A list of symbols becomes one string of emojis. Undeclared fields are also available as attributes.
"""

from __future__ import annotations

from typing import Annotated, Any

from pydantic import BaseModel, BeforeValidator, ConfigDict

Symbols = Annotated[str, BeforeValidator("".join)]


class _Snapshot(BaseModel):
    model_config = ConfigDict(frozen=True, extra="allow", strict=True, defer_build=True)


class _Score(_Snapshot):
    exact: int | None
    misplaced: int | None
    points: int | None


class Guess(_Score):
    """One of the player's own guesses. A score is None while it is pending, or if the mode hides it."""

    number: int
    symbols: Symbols
    pending: bool


class FeedEntry(_Score):
    """A guess on a group's board."""

    name: str
    symbols: Symbols


class Standing(_Score):
    """A player's progress in a room or a group."""

    name: str
    you: bool
    guesses: int
    rank: int | None


class Ending(_Snapshot):
    """The end screen."""

    reason: str
    won: bool
    winner: str | None
    secret: Symbols
    rating: dict[str, Any] | None
    daily: dict[str, Any] | None
    duel: dict[str, Any] | None


class Board(_Snapshot):
    """A game as one player sees it."""

    id: int
    kind: str
    level: str
    mode: str
    places: int
    keys: Symbols
    limit: int
    playing: bool
    guesses: list[Guess]
    feed: list[FeedEntry]
    players: list[Standing]
    hints: Symbols
    notes: dict[str, Any]
    vote: dict[str, Any] | None
    rival: dict[str, Any] | None
    ending: Ending | None


class Member(_Snapshot):
    """A member of a room."""

    name: str
    you: bool


class Room(_Snapshot):
    """A room in which friends play together. ``game_id`` is the id of its open game, if any."""

    code: str
    link: str
    owner: bool
    members: list[Member]
    game_id: int | None
