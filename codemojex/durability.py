"""Wait until a file's contents would survive a power failure."""

from __future__ import annotations

import errno
import fcntl
import os

# Network file systems, among others, refuse F_FULLFSYNC with one of these errors.
_UNSUPPORTED_ERRNOS = (errno.ENOTSUP, errno.EOPNOTSUPP, errno.ENOTTY, errno.EINVAL)


def sync(descriptor: int, *, data_only: bool = False) -> None:
    """Write an open file or folder to disk. On macOS, `os.fsync` alone would leave the data in the drive's cache.

    Args:
        data_only: skip the file's timestamps if the system can, which is faster.
    """
    if hasattr(fcntl, "F_FULLFSYNC"):
        try:
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
            return
        except OSError as error:
            if error.errno not in _UNSUPPORTED_ERRNOS:
                raise
    if data_only and hasattr(os, "fdatasync"):
        os.fdatasync(descriptor)
    else:
        os.fsync(descriptor)
