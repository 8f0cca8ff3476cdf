"""The import path ``codemojex.testing.clock``."""

from codemojex.testing.game import MovableClock

__all__ = ["MovableClock"]
