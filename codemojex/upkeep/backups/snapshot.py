"""Write one backup in a child process."""

from __future__ import annotations

import asyncio
import contextlib
from pathlib import Path

from codemojex.store.errors import StoreError
from codemojex.upkeep import child


async def write_snapshot(url: str, file: Path, watched_folders: list[Path], lock_descriptor: int) -> None:
    """Write a verified backup to ``file``. See `child.run` for cancellation and errors.

    Args:
        lock_descriptor: a locked file. The child inherits it, so the lock lasts for as long as the child can write.
    """
    await child.run(__name__, [url, str(file)], watched_folders, [lock_descriptor])


def _back_up(url: str, file: str) -> None:
    from codemojex.store import backups

    try:
        backups.back_up(url, Path(file), require_pg_dump=False)
    except backups.Unwritable:
        raise
    except StoreError:
        with contextlib.suppress(StoreError):
            asyncio.run(_record_any_damage(url))
        raise


async def _record_any_damage(url: str) -> None:
    """Check the database itself, because a damaged copy may also be the fault of the backup's disk."""
    from codemojex.store import revision
    from codemojex.store.engine import open_store
    from codemojex.store.integrity import check_integrity

    async with contextlib.aclosing(open_store(url)) as store:
        await revision.check(store)
        await check_integrity(store)


if __name__ == "__main__":
    child.serve(_back_up)
