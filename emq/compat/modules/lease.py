"""A backward-compatible alias that keeps imports from ``emq.lease`` working."""

from emq.clock import now
from emq.worker.lease import Lease

__all__ = ["Lease", "now"]
