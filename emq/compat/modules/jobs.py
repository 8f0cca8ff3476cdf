"""The import path ``emq.jobs``."""

from emq.queue.jobs import Jobs

__all__ = ["Jobs"]
