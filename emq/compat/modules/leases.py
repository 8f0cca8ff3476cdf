"""A backward-compatible alias that keeps imports from ``emq.leases`` working."""

from emq.worker.leasing.lease import Lease
from emq.worker.leasing.lease_keeper import LeaseKeeper

__all__ = ["Lease", "LeaseKeeper"]
