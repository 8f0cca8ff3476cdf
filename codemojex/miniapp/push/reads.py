"""Read the state of many streams together, in a constant number of SQL statements."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from codemojex.game.refusals import GameRefused
from codemojex.play.actions.miniapp import views
from codemojex.play.actions.miniapp.access import access_refusal, game_snapshots
from codemojex.play.actions.miniapp.types import GameSnapshot, RoomSnapshot, Version
from codemojex.play.actions.types import Actor, Session


class Watch(NamedTuple):
    """What a stream follows: the actor's friends' room and, optionally, one game."""

    actor: Actor
    game_id: int | None


class Outline(NamedTuple):
    """The part of a stream's state that is cheap to read.

    If it is the same as at the previous read, the full `Snapshot` has not changed either.
    """

    version: Version
    room: RoomSnapshot | None


class Snapshot(NamedTuple):
    """The full state that a stream sends to its client."""

    outline: Outline
    game: GameSnapshot | None


def read_outlines(session: Session, watches: Sequence[Watch]) -> list[Outline | GameRefused]:
    """Return an `Outline` for each `Watch`, or `Banned` or `UnderMaintenance` if its actor is refused."""
    rooms = views.room_snapshots(session, {watch.actor.id for watch in watches})
    return [
        access_refusal(session, watch.actor) or Outline(version, rooms.get(watch.actor.id))
        for watch, version in zip(watches, views.versions(session, watches), strict=True)
    ]


def snapshots(session: Session, watches: Sequence[Watch]) -> list[Snapshot | GameRefused]:
    """Return a `Snapshot` for each `Watch`, or the refusal if its actor has no access."""
    games = iter(game_snapshots(session, [(actor, id) for actor, id in watches if id is not None]))
    results: list[Snapshot | GameRefused] = []
    for watch, outline in zip(watches, read_outlines(session, watches), strict=True):
        game = None if watch.game_id is None else next(games)
        if isinstance(outline, GameRefused):
            results.append(outline)
        else:
            results.append(game if isinstance(game, GameRefused) else Snapshot(outline, game))
    return results
