"""The import path ``emq.admin``."""

from emq.queue.admin import Admin

__all__ = ["Admin"]
