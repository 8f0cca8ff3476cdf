"""Backward-compatible alias that keeps ``codemojex.play.limits`` importable."""

from codemojex.play.rooms.games import Limits

__all__ = ["Limits"]
