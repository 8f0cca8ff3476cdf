"""The disk space that every copy of the database leaves free, so that the running game can still write."""

from __future__ import annotations

import errno
import shutil
from pathlib import Path

RESERVE_BYTES = 256 * 2**20
"""The space that stays free for the database and the logs."""

STEP_BYTES = 8 * 2**20
"""About the most that a copy writes between two checks of the disk."""


def measure_free_bytes(folder: Path) -> int | None:
    """Return the free space on a folder's disk, or None if it reports no size, as some network mounts do."""
    try:
        usage = shutil.disk_usage(folder)
    except OSError as error:
        if error.errno in (errno.ENOSYS, errno.ENOTSUP):
            return None
        raise
    return usage.free if usage.free or usage.total else None


def require_space(folder: Path, size_bytes: int = 0, reserve_bytes: int = RESERVE_BYTES) -> None:
    """Raise the `OSError` of a full disk if writing ``size_bytes`` to ``folder`` is known to use the reserve."""
    free_bytes = measure_free_bytes(folder)
    if free_bytes is not None and free_bytes < size_bytes + reserve_bytes:
        raise OSError(
            errno.ENOSPC,
            f"The disk has {free_bytes / 1e6:,.0f} MB free, which is too little to write another "
            f"{max(size_bytes / 1e6, 1):,.0f} MB and still leave the reserve of {reserve_bytes / 1e6:,.0f} MB. "
            "Free some space, or use a larger disk",
            str(folder),
        )


def require_step(file: Path) -> None:
    """Call `require_space` for the next part of a file whose final size is unknown."""
    require_space(file.parent, STEP_BYTES)
