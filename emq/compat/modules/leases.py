"""A backward-compatible alias that keeps imports from ``emq.leases`` working."""

from emq.worker.lease import Lease
from emq.worker.lease_keeper import LeaseKeeper

__all__ = ["Lease", "LeaseKeeper"]
