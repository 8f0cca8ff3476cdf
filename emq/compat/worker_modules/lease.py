"""A backward-compatible alias that keeps imports from ``emq.worker.lease`` working."""

from emq import Lease

__all__ = ["Lease"]
