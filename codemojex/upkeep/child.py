"""Run long work on the database in a child process.

In a thread, it would compete with the event loop for the GIL, and could not be stopped at shutdown. The child kills its
process group, which may include pg_dump, if the bot dies or a disk gets low on space.
"""

from __future__ import annotations

import asyncio
import contextlib
import errno
import json
import os
import select
import signal
import sys
import threading
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import cast

from codemojex.store import disk_space
from codemojex.store.disk_space import RESERVE_BYTES
from codemojex.store.errors import StoreError

_WATCH_INTERVAL_S = 0.05
_TIMEOUT_HOURS = 12
_NICENESS = 10


class WorkFailed(Exception):
    """The work was not done. The message is for the operator."""


def require_space(folder: Path, size_bytes: int = 0, reserve_bytes: int = RESERVE_BYTES) -> None:
    """Raise `WorkFailed` unless writing ``size_bytes`` to ``folder`` leaves the reserve free."""
    try:
        disk_space.require_space(folder, size_bytes, reserve_bytes)
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        raise WorkFailed(f"Cannot write to {folder}: {error.strerror}, or lower BACKUPS_KEPT.") from None


async def run(
    module: str, arguments: Sequence[str], watched_folders: Sequence[Path], descriptors: Sequence[int] = ()
) -> None:
    """Run a module that calls `serve`. Cancelling the call kills the child.

    Args:
        watched_folders: the work fails as soon as the disk of any of them has less than the reserve free.
        descriptors: open files for the child to inherit.

    Raises:
        WorkFailed: the message may contain secrets.
    """
    child = await asyncio.create_subprocess_exec(
        *(sys.executable, "-P", "-m", module),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
        env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path), "PYTHONIOENCODING": "utf-8"},
        pass_fds=descriptors,
        start_new_session=True,
    )
    requests, replies = cast("asyncio.StreamWriter", child.stdin), cast("asyncio.StreamReader", child.stdout)
    try:
        # A URL may hold a password, which the process list would show if it were on the command line.
        request = [arguments, list(map(str, watched_folders)), RESERVE_BYTES]
        requests.write(json.dumps(request).encode() + b"\n")
        async with asyncio.timeout(_TIMEOUT_HOURS * 3_600):
            output, exit_code = await replies.read(), await child.wait()
    except TimeoutError:
        raise WorkFailed(f"It did not finish within {_TIMEOUT_HOURS} hours.") from None
    finally:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(child.pid, signal.SIGKILL)
        requests.close()
        await child.wait()
    if exit_code:
        last_line = output.decode(errors="replace").strip().rpartition("\n")[2]
        raise WorkFailed(last_line or f"Its process was killed (exit code {exit_code}).")


def serve(work: Callable[..., object]) -> None:
    """In the child, call ``work`` with the arguments of `run`."""
    arguments, folders, reserve_bytes = json.loads(sys.stdin.readline())
    with contextlib.suppress(OSError):
        os.nice(_NICENESS)
    threading.Thread(target=_watch, args=(list(map(Path, folders)), reserve_bytes), daemon=True).start()
    try:
        work(*arguments)
    except StoreError as error:
        sys.exit(" ".join(str(error).split()))


def _watch(folders: list[Path], reserve_bytes: int) -> None:
    """Kill this process group when the bot's end of stdin closes or a disk gets low on space."""
    try:
        while not select.select([sys.stdin], [], [], _WATCH_INTERVAL_S)[0]:
            for folder in folders:
                require_space(folder, reserve_bytes=reserve_bytes)
    except (WorkFailed, OSError) as error:
        print(f"It was stopped. {error}", flush=True)  # noqa: T201
    finally:
        os.killpg(os.getpid(), signal.SIGKILL)
