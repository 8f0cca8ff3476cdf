"""The import path ``codemojex.testing.waiting``."""

from codemojex.testing.game import until_none

__all__ = ["until_none"]
