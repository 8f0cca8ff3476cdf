"""What a request writes, which decides the requests that it can share a round with; see `rounds`."""

from __future__ import annotations

from enum import Enum, auto


class Touches(Enum):
    """Whose rows a request writes. A command or an action of the Mini App declares one of the first three."""

    PLAYER = auto()
    """The actor's own, and shared rows only if the order of the writes does not matter, as when joining a contest."""
    CHAT = auto()
    """Also those of the actor's chat or friends' room, such as its game."""
    OTHERS = auto()
    """Also those of other people, such as a friend's or a rival's. Each request pays for its own round trips."""

    GUESS = auto()
    """A guess that was typed or made in the Mini App. It adds a row to its game, or is refused."""
    DRAFT = auto()
    """A tap that edits the actor's draft."""
    TAPPED_GUESS = auto()
    """The tap that submits a draft as a guess."""
