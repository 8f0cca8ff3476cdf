"""A web console for queues.

Run it with ``emq console``, mount it in a web application with :func:`asgi` or :func:`blueprint`, or serve it from your
own program with :func:`serving`.
"""

from .mounts.flask import blueprint
from .mounts.starlette import asgi
from .server import serving
from .site import Site

__all__ = ["Site", "asgi", "blueprint", "serving"]
