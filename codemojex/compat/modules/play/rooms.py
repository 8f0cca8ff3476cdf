"""Backward-compatible alias that keeps ``codemojex.play.rooms`` importable."""

from codemojex.compat.transactions import awaitable_in_async
from codemojex.play.rooms import rooms
from codemojex.play.rooms.rooms import ChatRef, Room, RoomKind

__all__ = ["ChatRef", "Room", "RoomKind", "enter", "room"]

enter = awaitable_in_async(rooms.enter)
room = awaitable_in_async(rooms.room)
