"""Helpers that inspect processes, through /proc on Linux and with ps elsewhere."""

from __future__ import annotations

import contextlib
import subprocess
import sys
from pathlib import Path

HAS_PROC = sys.platform == "linux"


def alive(pid: int) -> bool:
    """Return whether the process is running. A zombie is not."""
    return _state(pid) not in "ZX"


def stopped(pid: int) -> bool:
    """Return whether all the process's threads are stopped. False once it has exited."""
    threads = [int(each.name) for each in Path(f"/proc/{pid}/task").glob("*")] if HAS_PROC else [pid]
    return bool(threads) and all(_state(each) in "Tt" for each in threads)


def _state(pid: int) -> str:
    """Return the letter of a process's or thread's state; X if it does not exist."""
    if not HAS_PROC:
        return _ps("state").get(pid, "X")[0]
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return "X"


def _ps(column: str) -> dict[int, str]:
    """Return one column for each process, except for ps itself. A test may have emptied PATH."""
    with subprocess.Popen(
        ["/bin/ps", "-A", "-o", "pid=", "-o", f"{column}="], stdout=subprocess.PIPE, text=True
    ) as ps:
        return {int(pid): value for pid, value in map(str.split, ps.stdout) if int(pid) != ps.pid}


def children(pid: int) -> list[int]:
    """Return the pids of the children started by any thread of ``pid``."""
    if not HAS_PROC:
        return [child for child, parent in _ps("ppid").items() if int(parent) == pid]
    found: list[int] = []
    for listing in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # that thread has just ended
            found += [int(child) for child in listing.read_text().split()]
    return found
