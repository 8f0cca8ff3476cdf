"""A backward-compatible alias that keeps imports from ``emq.worker.lease_keeper`` working."""

from emq import Lease, LeaseKeeper

__all__ = ["Lease", "LeaseKeeper"]
