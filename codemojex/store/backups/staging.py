"""Write a file under a temporary name, and give it its real name only once it is complete and on disk."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from codemojex import durability
from codemojex.store.backups.errors import Unwritable


@contextmanager
def staged_file(file: Path) -> Iterator[Path]:
    """Yield an empty file, readable only by its owner, that replaces ``file`` unless the block raises."""
    try:
        # Use a temporary folder rather than a single file, because SQLite writes journal files beside the database.
        with TemporaryDirectory(prefix=f".{file.name[:50]}.", suffix=".part", dir=file.parent) as folder:
            temp_file = Path(folder, "data").absolute()
            temp_file.touch(mode=0o600)
            yield temp_file
            _sync(temp_file)
            temp_file.replace(file)
    except OSError as error:
        raise Unwritable(f"Cannot write {file}: {error.strerror}.") from None
    with suppress(OSError):  # some network file systems cannot sync a folder
        _sync(file.parent)


def _sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        durability.sync(descriptor)
    finally:
        os.close(descriptor)
