"""A backward-compatible alias that keeps imports from ``emq.lease`` working."""

from emq.support.clock import now
from emq.worker.leasing.lease import Lease

__all__ = ["Lease", "now"]
