"""Refuses to hold leases in a process that gevent or eventlet has monkey-patched.

If the patch replaces threads, the lease thread cannot start, so every job that outlasts a lease runs again. A patch
that spares threads is no safer. gevent's queues and selectors belong to one thread, so the threads of ``def`` tasks die
while they wait for work, and the lease thread's event loop can crash the interpreter.
"""

from __future__ import annotations

import sys

from ...connection import greenlets
from ...errors import EmqError


def patching_library() -> str | None:
    """Return the name of the library that has monkey-patched this process, if any."""
    if greenlets.is_patched():
        return "gevent"
    eventlet = sys.modules.get("eventlet.patcher")
    if eventlet and any(map(eventlet.is_monkey_patched, ("thread", "socket", "select"))):
        return "eventlet"
    return None


def require_unpatched(error: type[EmqError] = EmqError) -> None:
    """Raise ``error`` if this process is monkey-patched."""
    if library := patching_library():
        raise error(
            f"a worker cannot run in a process that {library} has monkey-patched, even with thread=False; "
            "apply the patch only in a module that the worker does not import, such as the web server's entry point. "
            "Some libraries, such as grequests, apply a patch when they are imported"
        )
