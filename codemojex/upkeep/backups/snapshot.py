"""Write one backup in a child process.

In a thread, a backup would compete with the event loop for the GIL, and could not be stopped at shutdown. The child
kills its process group, which includes pg_dump, if the bot dies or a disk gets low on space.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import select
import shutil
import signal
import sys
import threading
from pathlib import Path
from typing import cast

from codemojex.store.errors import StoreError

RESERVE_BYTES = 256 * 2**20
"""The disk space that a backup must leave free for the database and the logs."""

_WATCH_INTERVAL_S = 0.05
_TIMEOUT_HOURS = 12
_NICENESS = 10


class BackupFailed(Exception):
    """A daily backup was not written. The message is for the operator."""


def require_space(folder: Path, size_bytes: int = 0, reserve_bytes: int = RESERVE_BYTES) -> None:
    """Raise `BackupFailed` unless writing ``size_bytes`` to ``folder`` leaves the reserve free."""
    free_bytes, needed_bytes = shutil.disk_usage(folder).free, size_bytes + reserve_bytes
    if free_bytes < needed_bytes:
        raise BackupFailed(
            f"The disk of {folder} has {free_bytes / 1e6:,.0f} MB free, and a backup needs at least "
            f"{needed_bytes / 1e6:,.0f} MB. Free some space, lower BACKUPS_KEPT or move BACKUP_DIR to another disk."
        )


async def write_snapshot(url: str, file: Path, watched_folders: list[Path], lock_descriptor: int) -> None:
    """Write a verified backup to ``file``. Cancelling the call kills the child.

    Args:
        watched_folders: the backup fails as soon as the disk of any of them has less than the reserve free.
        lock_descriptor: a locked file. The child inherits it, so the lock lasts for as long as the child can write.

    Raises:
        BackupFailed: the message may contain secrets.
    """
    child = await asyncio.create_subprocess_exec(
        *(sys.executable, "-P", "-m", __name__),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
        env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path), "PYTHONIOENCODING": "utf-8"},
        pass_fds=[lock_descriptor],
        start_new_session=True,
    )
    requests, replies = cast("asyncio.StreamWriter", child.stdin), cast("asyncio.StreamReader", child.stdout)
    try:
        # The URL may hold a password, so it is not an argument, which would be visible in the process list.
        request = [url, str(file), list(map(str, watched_folders)), RESERVE_BYTES]
        requests.write(json.dumps(request).encode() + b"\n")
        async with asyncio.timeout(_TIMEOUT_HOURS * 3_600):
            output, exit_code = await replies.read(), await child.wait()
    except TimeoutError:
        raise BackupFailed(f"The backup did not finish within {_TIMEOUT_HOURS} hours.") from None
    finally:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(child.pid, signal.SIGKILL)
        requests.close()
        await child.wait()
    if exit_code:
        last_line = output.decode(errors="replace").strip().rpartition("\n")[2]
        raise BackupFailed(last_line or f"The backup process was killed (exit code {exit_code}).")


def _main() -> None:
    url, file, folders, reserve_bytes = json.loads(sys.stdin.readline())
    with contextlib.suppress(OSError):
        os.nice(_NICENESS)
    threading.Thread(target=_watch, args=(list(map(Path, folders)), reserve_bytes), daemon=True).start()
    from codemojex.store import backups

    try:
        backups.back_up(url, Path(file), require_pg_dump=False)
    except StoreError as error:
        sys.exit(" ".join(str(error).split()))


def _watch(folders: list[Path], reserve_bytes: int) -> None:
    """Kill this process group when the bot's end of stdin closes or a disk gets low on space."""
    try:
        while not select.select([sys.stdin], [], [], _WATCH_INTERVAL_S)[0]:
            for folder in folders:
                require_space(folder, reserve_bytes=reserve_bytes)
    except (BackupFailed, OSError) as error:
        print(f"The backup was stopped. {error}", flush=True)  # noqa: T201
    finally:
        os.killpg(os.getpid(), signal.SIGKILL)


if __name__ == "__main__":
    _main()
