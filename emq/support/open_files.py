"""Raises the limit on open files, which is only 256 by default on macOS."""

from __future__ import annotations

import contextlib
import sys


def allow_open_files(wanted: int) -> int:
    """Raise this process's soft limit to ``wanted``, or as far as is allowed. Return how many of them it may open."""
    if sys.platform == "win32":
        return wanted
    import resource

    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    allowed, ceiling = (wanted if limit == resource.RLIM_INFINITY else min(limit, wanted) for limit in limits)
    while allowed < ceiling:
        with contextlib.suppress(ValueError, OSError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (ceiling, limits[1]))
            return ceiling
        ceiling //= 2  # try a lower limit, because macOS allows fewer files than it reports
    return allowed
