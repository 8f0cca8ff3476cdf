"""The import path ``emq.lanes``."""

from emq.queue.lanes import Lanes

__all__ = ["Lanes"]
