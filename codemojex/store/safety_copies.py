"""Delete the copies that were made before a migration or an overwrite, once the daily backups have replaced them.

They hold players who may since have deleted their data. An operator's own files can have the same kind of name, so a
copy is recognized only by the hidden label that was written beside it. Every function blocks on the file system.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Collection, Iterable, Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

_LABEL_SUFFIX = ".safety-copy"


class _Label(NamedTuple):
    """A label's file, the copy that it describes, and that copy's time and `_fingerprint` when it was made."""

    file: Path
    copy: Path
    at: datetime
    fingerprint: list[int]


def label(copy: Path, bot_id: int | None) -> None:
    """Record that a new file is a safety copy of a bot's game. If that fails, or there is no bot, the copy is kept."""
    file = copy.with_name(f".{copy.name}{_LABEL_SUFFIX}")
    with contextlib.suppress(OSError):
        file.unlink(missing_ok=True)
        if bot_id is not None:
            fields = {"bot": bot_id, "at": datetime.now(UTC).isoformat(), "fingerprint": _fingerprint(copy)}
            with file.open("x") as stream:
                json.dump(fields, stream)
            file.chmod(0o644)  # root may write it for a bot under another account


def delete_outdated(
    folders: Iterable[Path], bot_id: int, backup_times: Collection[datetime], kept: int
) -> None:
    """Delete a bot's copies that are older than ``kept`` of its backups. Raises `OSError` if one cannot be deleted.

    A copy that has been changed or replaced belongs to the operator, so only its label is deleted.
    """
    for each in _labels(folders, bot_id):
        if sum(at > each.at for at in backup_times) >= kept:
            with contextlib.suppress(FileNotFoundError):
                if _fingerprint(each.copy) == each.fingerprint:
                    each.copy.unlink()
            each.file.unlink(missing_ok=True)


def keep_all(folders: Iterable[Path], bot_id: int) -> None:
    """Leave a bot's present copies to the operator, by deleting their labels."""
    for each in _labels(folders, bot_id):
        each.file.unlink(missing_ok=True)


def _labels(folders: Iterable[Path], bot_id: int) -> Iterator[_Label]:
    for file in [file for folder in folders for file in folder.glob(f".?*{_LABEL_SUFFIX}")]:
        with contextlib.suppress(OSError, ValueError, KeyError, TypeError):  # it is damaged, or not ours
            fields = json.loads(file.read_bytes())
            if fields["bot"] == bot_id:
                copy = file.with_name(file.name[1:].removesuffix(_LABEL_SUFFIX))
                at = datetime.fromisoformat(fields["at"]).astimezone(UTC)
                yield _Label(file, copy, at, fields["fingerprint"])


def _fingerprint(file: Path) -> list[int]:
    status = file.lstat()
    return [status.st_size, status.st_mtime_ns]
