"""The child process of the daily check."""

from __future__ import annotations

import asyncio
from pathlib import Path

from codemojex.process.connections import open_database_at
from codemojex.upkeep import child
from codemojex.upkeep.daily_check.inspection import inspect


async def inspect_in_child(url: str, file: Path | None) -> None:
    """Call `inspect` in a new process. ``file`` is the SQLite file, whose log grows for as long as the check reads."""
    await child.run(__name__, [url], [file.parent] if file else [])


async def _inspect(url: str) -> None:
    async with open_database_at(url) as store:
        await inspect(store)


if __name__ == "__main__":
    child.serve(lambda url: asyncio.run(_inspect(url)))
