"""The import path ``emq.leases``."""

from emq.worker.lease import Lease
from emq.worker.lease_keeper import LeaseKeeper

__all__ = ["Lease", "LeaseKeeper"]
