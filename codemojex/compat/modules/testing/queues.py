"""The import path ``codemojex.testing.queues``."""

from codemojex.testing.servers import contents, paused

__all__ = ["contents", "paused"]
