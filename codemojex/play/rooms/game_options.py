"""Resolve a new game's options from the command's arguments, the saved preferences and earlier games."""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import ColumnElement, Connection, bindparam, exists, select

from codemojex.game.keyboards import DEFAULT_THEME, THEMES, Level
from codemojex.game.modes import DEFAULT_MODE, Mode
from codemojex.game.refusals import BadOption
from codemojex.play.people.players import Player
from codemojex.play.people.preferences import ChosenSettings, chosen
from codemojex.play.rooms.games import GameOptions, check_minutes
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.store.schema import AnySelect, finishes, games, rooms


@dataclass(frozen=True, slots=True)
class RequestedOptions:
    """The options requested for a new game, as in `GameOptions`. None leaves an option unset."""

    level: Level | None = None
    mode: Mode | None = None
    theme: str | None = None
    minutes: int | None = None

    def check(self) -> None:
        """Raise `BadOption` for an unknown theme, or `BadMinutes` for an invalid time limit."""
        if self.theme is not None and self.theme not in THEMES:
            raise BadOption(self.theme)
        if self.minutes is not None:
            check_minutes(self.minutes)

    def with_defaults(self, defaults: RequestedOptions) -> RequestedOptions:
        """Return these options, with the unset ones taken from ``defaults``."""
        return RequestedOptions(
            self.level or defaults.level,
            self.mode or defaults.mode,
            self.theme or defaults.theme,
            self.minutes or defaults.minutes,
        )


def parse_options(words: str | None) -> RequestedOptions:
    """Parse the output of `games.format_options`. None leaves every option unset."""
    if words is None:
        return RequestedOptions()
    level, mode, theme, *minutes = words.split()
    return RequestedOptions(Level(level), Mode(mode), theme, int(minutes[0]) if minutes else None)


def resolve_options(
    tx: Connection, requested: RequestedOptions, room: Room, player: Player, defaults: RequestedOptions
) -> GameOptions:
    """Return the effective options for a new game that ``player`` starts in ``room``.

    Unset options come from the group's settings (outside a group, the player's), and then from ``defaults``. If still
    unset, the mode and theme are the built-in defaults, and the level is that of the group's or player's last game.
    """
    return options_for(tx, room, player.id, player.mode, defaults, requested)


def options_for(
    tx: Connection,
    room: Room,
    player_id: int,
    chosen_mode: str | None,
    defaults: RequestedOptions,
    requested: RequestedOptions | None = None,
    *,
    last_level: Level | None = None,
) -> GameOptions:
    """Return the same options as `resolve_options`, but for a player or a room that may not be stored yet.

    Args:
        last_level: the level of the last game, if it has already been read.
    """
    in_group = room.chat_id is not None and not room.alone
    if in_group and room.chat_id is not None:
        settings = chosen(tx, room.chat_id, room.thread_id)
    else:
        settings = {} if chosen_mode is None else {"mode": chosen_mode}
    options = (
        (requested or RequestedOptions()).with_defaults(_from_settings(settings)).with_defaults(defaults)
    )
    level = (
        options.level
        or last_level
        or (last_level_in_room(tx, room.id) if in_group else last_level_of_player(tx, player_id))
    )
    return GameOptions(level, options.mode or DEFAULT_MODE, options.theme or DEFAULT_THEME, options.minutes)


def _from_settings(settings: ChosenSettings) -> RequestedOptions:
    """Extract the game options from a chat's settings."""
    level, mode, clock = (settings.get(name) for name in ("level", "mode", "clock"))
    return RequestedOptions(
        None if level is None else Level(level),
        None if mode is None else Mode(mode),
        settings.get("theme"),
        None if clock is None else int(clock),
    )


def last_level_of_player(tx: Connection, player_id: int) -> Level:
    """Return the level of the player's last finished solo or friends' game, or `Level.FIRST`."""
    level = tx.execute(_SELECT_LAST_LEVEL_OF_PLAYER, {"player": player_id}).scalar_one_or_none()
    return Level.FIRST if level is None else Level(level)


def last_level_query(player_id: ColumnElement[int]) -> AnySelect:
    """Return the query of `last_level_of_player`, which can also be a subquery."""
    # Dailies and group games are left out, because the player did not choose their level.
    return (
        select(games.c.level)
        .join(finishes, finishes.c.game_id == games.c.id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(finishes.c.player_id == player_id)
        .where(rooms.c.kind.in_([RoomKind.PRIVATE, RoomKind.LINK]))
        .order_by(finishes.c.closed_at.desc(), finishes.c.game_id.desc())
        .limit(1)
    )


def last_level_in_room(tx: Connection, room_id: int) -> Level:
    """Return the level of the last game played in a group, or `Level.FIRST` if there is none."""
    level = tx.execute(_SELECT_LAST_LEVEL_IN_ROOM, {"room": room_id}).scalar_one_or_none()
    return Level.FIRST if level is None else Level(level)


_SELECT_LAST_LEVEL_IN_ROOM = (
    select(games.c.level)
    .where(games.c.room_id == bindparam("room"), exists().where(finishes.c.game_id == games.c.id))
    .order_by(games.c.id.desc())
    .limit(1)
)
_SELECT_LAST_LEVEL_OF_PLAYER = last_level_query(bindparam("player"))
