"""Start a solo game in the Mini App without leaving a friends' room."""

from __future__ import annotations

from codemojex.play.actions import games
from codemojex.play.actions.action import action
from codemojex.play.actions.games import IfRunning, Queued
from codemojex.play.actions.miniapp.access import in_private, snapshot
from codemojex.play.context import Context
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.views.miniapp.snapshots import GameSnapshot


@action()
def start(ctx: Context, requested_options: RequestedOptions) -> GameSnapshot:
    """Start a solo game, or resume the open one."""
    with in_private(ctx) as chat_ctx:
        if_running = IfRunning.RESUME | IfRunning.DISCARD_MISMATCHED
        result = games.start(chat_ctx, requested_options, if_running, solo=True)
    if isinstance(result, Queued):
        raise TypeError("a game was queued without IfRunning.QUEUE")
    return snapshot(ctx, result.game.id)
