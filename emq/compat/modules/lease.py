"""The import path ``emq.lease``."""

from emq.clock import now
from emq.worker.lease import Lease

__all__ = ["Lease", "now"]
