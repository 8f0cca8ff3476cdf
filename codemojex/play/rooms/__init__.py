"""Rooms, their members, and the games opened in them with their options."""

from codemojex.compat import earlier_names

__getattr__ = earlier_names(__name__, "play", "ChatRef", "Room", "RoomKind", "enter", "room")
