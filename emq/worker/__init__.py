"""The worker: claims jobs, runs a handler on them, extends their leases and settles them."""

import os

from .. import compat
from .worker import Worker

__path__.append(os.path.join(compat.__path__[0], "worker_modules"))  # keeps earlier releases' imports working

__all__ = ["Worker"]
