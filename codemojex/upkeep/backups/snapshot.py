"""Write one backup in a child process."""

from __future__ import annotations

from pathlib import Path

from codemojex.upkeep import child


async def write_snapshot(url: str, file: Path, watched_folders: list[Path], lock_descriptor: int) -> None:
    """Write a verified backup to ``file``. See `child.run` for cancellation and errors.

    Args:
        lock_descriptor: a locked file. The child inherits it, so the lock lasts for as long as the child can write.
    """
    await child.run(__name__, [url, str(file)], watched_folders, [lock_descriptor])


def _back_up(url: str, file: str) -> None:
    from codemojex.store import backups

    backups.back_up(url, Path(file), require_pg_dump=False)


if __name__ == "__main__":
    child.serve(_back_up)
