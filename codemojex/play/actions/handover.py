"""Decide what the chat shows when a player taps Play, or leaves the Mini App for the chat."""

from __future__ import annotations

from contextlib import suppress
from enum import Enum, auto

from codemojex.game.refusals import NoSuchGame, NotYourGame
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp import views
from codemojex.play.actions.miniapp.sessions import DailyState
from codemojex.play.context import Context
from codemojex.play.views.miniapp.snapshots import GameKind


class ChatScreen(Enum):
    """What the chat shows."""

    CURRENT_GAME = auto()
    SOLO = auto()
    DAILY = auto()
    RACE = auto()
    LOBBY = auto()


@action(private_only=True, read_only=True)
def destination(ctx: Context, game_id: int | None) -> ChatScreen:
    """Return the way to the given game if the player can continue it, or else to what an ordinary launch opens.

    The exception is a finished daily: the app shows its result, but Play starts a game.
    """
    session, kind = views.session(ctx), _open_game_kind(ctx, game_id)
    if kind is GameKind.DAILY:
        return ChatScreen.DAILY
    if kind in (GameKind.SOLO, GameKind.CHALLENGE):
        return ChatScreen.SOLO
    if kind is GameKind.ROOM and session.room is not None and session.room.game_id == game_id:
        return ChatScreen.RACE
    if session.opens_daily and session.daily is not DailyState.FINISHED:
        return ChatScreen.DAILY
    if session.game is not None:
        return ChatScreen.CURRENT_GAME
    # In a room, a new game would start the other members' timer too.
    return ChatScreen.SOLO if session.room is None else ChatScreen.LOBBY


def _open_game_kind(ctx: Context, game_id: int | None) -> GameKind | None:
    if game_id is not None:
        with suppress(NoSuchGame, NotYourGame):
            game = views.game(ctx, game_id)
            return game.kind if game.ending is None else None
    return None
