"""A web console for queues. Run it with ``emq console``, or from your own program with :func:`serving`."""

from .server import serving
from .site import Site

__all__ = ["Site", "serving"]
