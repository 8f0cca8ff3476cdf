"""A checksum for SQLite backups, because SQLite itself cannot detect a corrupt value.

It is stored in one extra page at the end of the file. SQLite takes the page count from the file's header and ignores
that page, so the backup remains an ordinary database. See https://www.sqlite.org/fileformat.html#the_database_header.
"""

from __future__ import annotations

import hashlib
from pathlib import Path
from typing import BinaryIO

_LABEL = b"codemojex sha256"
_PAGE_SIZES = [2**power for power in range(9, 17)]


def append(file: Path) -> None:
    """Add the checksum page to a SQLite file that no connection has open."""
    with file.open("r+b") as stream:
        page_size, label = _read_header(stream)
        digest = _digest(stream, page_size, file.stat().st_size // page_size)
        stream.write((label + digest).ljust(page_size, b"\0"))


def is_present(file: Path) -> bool:
    """Return whether a file ends with a checksum page, even if its header is destroyed."""
    with file.open("rb") as stream:
        stream.seek(max(0, file.stat().st_size - max(_PAGE_SIZES)))
        tail = stream.read()
    return any(tail[-size:].startswith(_LABEL) for size in _PAGE_SIZES)


def is_mismatched(file: Path) -> bool:
    """Return whether a valid SQLite file has a checksum that does not match it."""
    with file.open("rb") as stream:
        page_size, label = _read_header(stream)
        digest = _digest(stream, page_size, file.stat().st_size // page_size - 1)
        last_page = stream.read()
    return last_page.startswith(label) and not last_page.startswith(label + digest)


def _read_header(file: BinaryIO) -> tuple[int, bytes]:
    """Return the page size and the bytes that identify the checksum page.

    Those bytes include SQLite's change counter, so a backup that was later edited with SQLite counts as having no
    checksum, rather than a wrong one.
    """
    header = file.read(28)
    page_size, change_counter = int.from_bytes(header[16:18]), header[24:28]
    return 65_536 if page_size == 1 else page_size, _LABEL + change_counter


def _digest(file: BinaryIO, page_size: int, pages: int) -> bytes:
    """Hash the first ``pages`` pages, and leave the file positioned after them."""
    file.seek(0)
    digest = hashlib.sha256()
    for _ in range(pages):
        digest.update(file.read(page_size))
    return digest.digest()
