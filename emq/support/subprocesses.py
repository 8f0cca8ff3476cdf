"""Helpers for child processes, used by tasks with ``process=True`` and by `emq work --processes`."""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import threading


def die_with_parent(lifeline: int) -> None:
    """Kill this process and its process group when the parent process dies.

    Args:
        lifeline: a socket whose other end only the parent holds, and on which nothing is ever sent.
    """

    def watch() -> None:
        with contextlib.suppress(OSError):
            os.read(lifeline, 1)
        os.killpg(0, signal.SIGKILL)

    os.set_inheritable(lifeline, False)
    if sys.platform == "linux":  # the kernel sends the signal, even while a C extension holds the GIL
        import fcntl
        import select

        fcntl.fcntl(lifeline, fcntl.F_SETOWN, -os.getpid())
        fcntl.fcntl(lifeline, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(lifeline, fcntl.F_SETFL, os.O_ASYNC)
        poller = select.poll()
        poller.register(lifeline, select.POLLIN)
        if poller.poll(0):  # the parent has died already
            watch()
    else:
        threading.Thread(target=watch, name="emq-lifeline", daemon=True).start()


def describe_exit(returncode: int) -> str:
    """Describe how a process ended, as in ``exited with status 1``."""
    if returncode >= 0:
        return f"exited with status {returncode}"
    return f"was killed by signal {-returncode} ({signal.strsignal(-returncode)})"
