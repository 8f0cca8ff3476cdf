"""Decide whether a player may access a game. The chat bot and the Mini App apply the same rule."""

from __future__ import annotations

from collections.abc import Collection

from codemojex.play.rooms.rooms import RoomKind


def may_use_game(
    kind: RoomKind, room_chat_id: int | None, *, chat_ids: Collection[int], private: bool, is_member: bool
) -> bool:
    """Return whether a player may use a game in a room of this kind.

    A game in a chat is open to that chat's members, the daily to everyone, and a game in a friends' room to its
    members. The last two cannot be accessed from a group chat.

    Args:
        room_chat_id: the room's chat; None for the daily and for a friends' room.
        chat_ids: the chats that the player is verified to be in.
        private: only the player sees the response.
        is_member: the player counts as a member of this friends' room.
    """
    if room_chat_id is not None:
        return room_chat_id in chat_ids
    return private and (kind is RoomKind.DAILY or is_member)
