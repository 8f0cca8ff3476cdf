"""Tracks which game each player is in: their own, the daily puzzle or their room's."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Sequence
from datetime import datetime

from sqlalchemy import Connection

from codemojex.game.refusals import DayOver
from codemojex.play.admission import routing
from codemojex.play.admission.senders import SenderState, senders
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.testing import facts
from codemojex.testing.facts import StoredGame


class Whereabouts:
    """Compares the database with its state after the previous action. The bot's own routing says where guesses go."""

    def __init__(self, clock: Callable[[], datetime], tz: str) -> None:
        self._clock, self._tz = clock, tz
        self._games: dict[int, StoredGame] = {}
        self._guesses: set[tuple[int, int, str]] = set()
        self._played_ids: dict[int, int] = {}
        self._plays_apart: dict[int, bool] = {}
        self._targets: dict[int, StoredGame | None] = {}

    def played_by(self, player_id: int) -> StoredGame | None:
        """Return the game outside a group that a player last entered, guessed in or ended."""
        return self._games.get(self._played_ids.get(player_id, 0))

    def target_of(self, player_id: int) -> StoredGame | None:
        """Return the open game that takes the guesses from a player's private chat."""
        return self._targets.get(player_id)

    def has_cracked_daily(self, player_id: int, game: StoredGame) -> bool:
        """Return whether ``game`` is a daily puzzle that the player has cracked."""
        return game.day is not None and (game.id, player_id, game.secret) in self._guesses

    def update(self, tx: Connection, games: Sequence[StoredGame], player_ids: Collection[int]) -> None:
        """Follow these players. ``games`` are all stored games, oldest first."""
        by_id, guesses = {game.id: game for game in games}, set(facts.guess_times(tx))
        guessed_in = {(game_id, player_id) for game_id, player_id, _ in guesses - self._guesses}
        for player_id, sender in senders(tx, player_ids).items():
            target, old_target = self._find_target(tx, games, player_id, sender), self.target_of(player_id)
            played_ids = [
                game.id
                for game in games
                if ((game.id, player_id) in guessed_in and game.chat_id in (None, player_id))
                or (
                    self._has_just_ended(game)
                    and (game.chat_id == player_id or (old_target and old_target.id == game.id))
                )
            ]
            if target is not None and target.id not in self._games:
                # A game that a friend starts does not hide the result of a member who has been playing alone.
                if (
                    target.code is None
                    or target.opened_by == player_id
                    or not self._plays_apart.get(player_id)
                ):
                    played_ids.append(target.id)
            elif target is not None and target != old_target:
                # Ending one game may return the player to another, but the result comes first.
                played_ids.insert(0, target.id)
            if played_ids:
                self._played_ids[player_id] = played_ids[-1]
                self._plays_apart[player_id] = (
                    sender.is_in_room and by_id[played_ids[-1]].chat_id == player_id
                )
            self._targets[player_id] = target
        self._games, self._guesses = by_id, guesses

    def _has_just_ended(self, game: StoredGame) -> bool:
        return not game.open and (game.id not in self._games or self._games[game.id].open)

    def _find_target(
        self, tx: Connection, games: Sequence[StoredGame], player_id: int, sender: SenderState
    ) -> StoredGame | None:
        room = Room(0, RoomKind.PRIVATE, player_id, 0, "")
        with contextlib.suppress(DayOver):
            room = routing.find_room(tx, player_id, room, self._clock(), self._tz, sender)
        open_games = (each for each in games if each.open)
        return next(
            (
                each
                for each in open_games
                if each.room_id == room.id or each.chat_id == room.chat_id == player_id
            ),
            None,
        )
