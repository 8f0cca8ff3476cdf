"""The import path ``codemojex.play.limits``."""

from codemojex.play.rooms.games import Limits

__all__ = ["Limits"]
