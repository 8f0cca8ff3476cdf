"""Who plays where: rooms, members, games, the daily code, votes."""

from codemojex.compat import earlier_names

__getattr__ = earlier_names(__name__, "ChatRef", "Room", "RoomKind", "enter", "room")
