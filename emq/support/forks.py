"""Resets emq's state in a forked process, even if the fork skipped Python's hooks, as uWSGI's does."""

from __future__ import annotations

import os
from _thread import RLock
from collections.abc import Callable

_pid = os.getpid()
_resets: list[Callable[[], None]] = []
_lock_by_pid: dict[int, RLock] = {}  # an inherited lock may be held by a thread that no longer exists


def after_fork(reset: Callable[[], None]) -> Callable[[], None]:
    """Register a function to call once in each forked child."""
    _resets.append(reset)
    return reset


def notice_fork() -> None:
    """Call the registered functions if a fork has skipped them. This must precede any use of their state."""
    if _pid != (pid := os.getpid()):
        with _lock_by_pid.setdefault(pid, RLock()):
            if _pid != pid:
                _reset()


def _reset() -> None:
    global _pid
    for reset in _resets:
        reset()
    _pid = os.getpid()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset)
