"""Helpers for signals' default actions, which differ for a container's first process.

The kernel drops any signal for which PID 1 has no handler, so there the default action does nothing.
"""

from __future__ import annotations

import contextlib
import os
import signal
import time
from collections.abc import Callable
from types import FrameType
from typing import NoReturn, TypeAlias

Handler: TypeAlias = Callable[[int, FrameType | None], None] | signal.Handlers

_ECHO_S = 0.05


def wait_for_echo() -> None:
    """Pause briefly after a stop signal, before the next one is allowed to kill the process.

    One request to stop can arrive twice. ``timeout`` signals its child and then the whole process group, and a wrapper
    script may forward a Ctrl-C that the terminal has already delivered.
    """
    time.sleep(_ECHO_S)


def killing_handler() -> Handler:
    """Return the handler with which a signal ends this process at once."""
    return _exit_as_if_killed if os.getpid() == 1 else signal.SIG_DFL


def let_sigterm_kill() -> None:
    """Make SIGTERM end the process until it sets a handler of its own. This changes nothing unless it is PID 1."""
    if os.getpid() == 1 and signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
        with contextlib.suppress(ValueError):  # only the main thread can handle signals
            signal.signal(signal.SIGTERM, _exit_as_if_killed)


def hangup_would_kill() -> bool:
    """Return whether SIGHUP would kill this process. It would not under ``nohup``, as PID 1, or with a handler."""
    return (
        hasattr(signal, "SIGHUP") and os.getpid() != 1 and signal.getsignal(signal.SIGHUP) is signal.SIG_DFL
    )


def _exit_as_if_killed(signum: int, frame: FrameType | None) -> NoReturn:
    os._exit(128 + signum)
