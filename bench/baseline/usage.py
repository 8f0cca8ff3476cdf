"""Read the resource usage of a process and its descendants. This needs Linux."""

from __future__ import annotations

import contextlib
import ctypes
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from codemojex.swarm.monitor import resident_mib

_PROC = Path("/proc")


@dataclass(frozen=True, slots=True)
class Usage:
    """What a process tree has used so far.

    Attributes:
        at: when this was read, in monotonic seconds.
        wakeups: how often its threads have gone to sleep, and so how often they have been woken.
        mib: its resident memory now.
    """

    at: float
    cpu_s: float
    wakeups: int
    mib: float

    @classmethod
    def of(cls, root_pid: int) -> Usage:
        pids = process_tree(root_pid)
        return cls(
            time.monotonic(),
            sum(map(_cpu_s, pids)),
            sum(count for pid in pids for count in _wakeups_by_thread(pid)),
            sum(resident_mib(pid) or 0.0 for pid in pids),
        )


def process_tree(root_pid: int) -> list[int]:
    """Return the ids of a process and its descendants, parents first."""
    children: dict[int, list[int]] = {}
    for path in _PROC.glob("[0-9]*"):
        with contextlib.suppress(OSError):  # the process has exited
            parent = int((path / "stat").read_bytes().rpartition(b")")[2].split()[1])
            children.setdefault(parent, []).append(int(path.name))
    pids = [root_pid]
    for pid in pids:
        pids.extend(children.get(pid, ()))
    return pids


def _cpu_s(pid: int) -> float:
    """Read the process's CPU clock. /proc counts in steps of 10 ms, which is too coarse for an idle process."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        return 0.0
    return time.clock_gettime(clock.value)


def _wakeups_by_thread(pid: int) -> Iterator[int]:
    for path in _PROC.glob(f"{pid}/task/*/status"):
        with contextlib.suppress(OSError):
            if match := re.search(rb"\nvoluntary_ctxt_switches:\s*(\d+)", path.read_bytes()):
                yield int(match[1])
