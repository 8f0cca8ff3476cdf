"""Helpers for child processes, used by tasks with ``process=True`` and by `emq work --processes`."""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import threading

_FLAG_LETTERS = {
    "optimize": "O",
    "bytes_warning": "b",
    "dont_write_bytecode": "B",
    "no_user_site": "s",
    "ignore_environment": "E",
    "isolated": "I",
    "safe_path": "P",
}
"""This omits ``-S``, because the child may need ``site`` for imports that its parent set up in another way."""


def python_command() -> list[str]:
    """Return the command that starts this interpreter with the same options, such as ``-O``, ``-W`` and ``-X``."""
    command = [sys.executable]
    for name, letter in _FLAG_LETTERS.items():
        command += [f"-{letter}"] * getattr(sys.flags, name)
    for option in sys.warnoptions:
        command += ["-W", option]
    for name, value in sys._xoptions.items():
        command += ["-X", name if value is True else f"{name}={value}"]
    return command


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
