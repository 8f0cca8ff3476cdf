"""The import path ``codemojex.testing.transcript``."""

from codemojex.testing.chats import Transcript

__all__ = ["Transcript"]
