"""One bot's append-only file of decisions. Reading and appending block on the file system and may raise `OSError`."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Set
from pathlib import Path

from codemojex import durability
from codemojex.config.settings import Settings
from codemojex.play.people import decisions
from codemojex.play.people.decisions import Decision

_HEADER = (
    "# codemojex applies these deletions and bans again after a restore. Copy this file with the backups."
)

_TAIL_BYTES = 4_096  # about a hundred lines


def file_in(folder: Path, bot_id: int) -> Path:
    """Return the path of a bot's file in a folder. The name is visible, so that it is copied with the backups."""
    return folder / f"codemojex-{bot_id}-deletions-and-bans.txt"


def own_file(settings: Settings, bot_id: int) -> Path:
    """Return the file beside the daily backups. If they are off, it is in the folder that they would use by default."""
    return file_in(settings.backup_folder or settings.default_backup_folder, bot_id)


def read(file: Path) -> set[Decision]:
    """Return the decisions in a file. A missing file has none."""
    try:
        return _parse(file.read_bytes())
    except (FileNotFoundError, NotADirectoryError):
        return set()


def append(file: Path, wanted: Set[Decision]) -> None:
    """Add decisions to a file, and create it if necessary. Its folder must exist.

    Processes need no lock. Each adds its lines in one write, and a line that appears twice does no harm. Only the end
    of the file is read, which finds a decision that another process has just added.
    """
    with open(file, "a+b", opener=_open_privately) as stream:
        start = stream.seek(max(0, stream.seek(0, os.SEEK_END) - _TAIL_BYTES))
        tail = stream.read()
        whole_lines = tail.partition(b"\n")[2] if start else tail  # the end of "unbanned" reads as "banned"
        lines = sorted(decision.line for decision in wanted - _parse(whole_lines))
        if not tail:
            _give_to_parent_owner(file)
            lines.insert(0, _HEADER)
        elif not lines:
            return
        elif not tail.endswith(b"\n"):  # a crash has cut the last line short
            lines.insert(0, "")
        stream.write("".join(f"{line}\n" for line in lines).encode())
        stream.flush()
        durability.sync(stream.fileno())


def make_folder(file: Path) -> None:
    """Create the folder of a file if it is missing."""
    with contextlib.suppress(FileExistsError):
        file.parent.mkdir(mode=0o700, parents=True)
        _give_to_parent_owner(file.parent)


def _give_to_parent_owner(path: Path) -> None:
    """Let the owner of its folder own what root has created, so that a bot under that account can write to it."""
    if os.geteuid() == 0:
        parent = path.parent.stat()
        os.lchown(path, parent.st_uid, parent.st_gid)


def _open_privately(path: str, flags: int) -> int:
    # Root must not follow a link that the bot's account has put in its own folder.
    return os.open(path, flags | os.O_NOFOLLOW, 0o600)


def _parse(content: bytes) -> set[Decision]:
    return decisions.parse(content.decode(errors="replace").splitlines())
