"""The monotonic clock that leases are measured on."""

import time

# macOS has no CLOCK_BOOTTIME; its CLOCK_MONOTONIC keeps running while the machine sleeps.
_CLOCK_ID: int | None = getattr(time, "CLOCK_BOOTTIME", getattr(time, "CLOCK_MONOTONIC", None))


def now() -> float:
    """Return the time in seconds on a monotonic clock that, where possible, includes time spent suspended."""
    return time.monotonic() if _CLOCK_ID is None else time.clock_gettime(_CLOCK_ID)
