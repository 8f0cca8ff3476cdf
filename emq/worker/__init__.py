"""The worker: claims jobs, runs a handler on them, extends their leases and settles them."""

from .worker import Worker

__all__ = ["Worker"]
