"""Show in the chat what the Mini App was showing, or would have opened. Play and "Play in chat" lead here."""

from __future__ import annotations

from codemojex.bot.handlers import daily, friend_rooms, games
from codemojex.bot.turn import Turn
from codemojex.play.actions import friend_rooms as room_actions
from codemojex.play.actions.games import show_board
from codemojex.play.actions.handover import ChatScreen, destination


def resume(turn: Turn, game_id: int | None = None) -> None:
    """Show the given game if the player can continue it. Otherwise show what an ordinary launch opens."""
    match destination(turn.ctx, game_id):
        case ChatScreen.CURRENT_GAME:
            show_board(turn.ctx)
        case ChatScreen.SOLO:
            games.play_solo(turn)
        case ChatScreen.DAILY:
            daily.play(turn)
        case ChatScreen.RACE:
            room_actions.start(turn.ctx)
        case ChatScreen.LOBBY:
            friend_rooms.show_room(turn)
