"""The backups that an operator may need to restore. Once some have been spared, the newest may be the wrong one."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

from codemojex.upkeep.backups.catalog import Entry, read_catalog
from codemojex.upkeep.backups.spared import read_spared


class Candidate(NamedTuple):
    """A backup and its folder."""

    folder: Path
    entry: Entry


def find_candidates(folders: Iterable[Path], bot_id: int | None) -> list[Candidate]:
    """Return the newest backup of each source in each spared set, and last the newest one in rotation.

    Only the operator can choose between several. This blocks on the file system, and skips an unreadable folder.
    """
    spared: list[Candidate] = []
    rotating: list[Candidate] = []
    for folder in folders:
        with contextlib.suppress(OSError):
            if (catalog := read_catalog(folder, bot_id)) and catalog.backups:
                rotating.append(Candidate(folder, catalog.backups[-1]))
            for mismatch in read_spared(folder, bot_id):
                newest_by_source = {entry.database: entry for entry in mismatch.backups}
                spared += [Candidate(folder, entry) for entry in newest_by_source.values()]
    return [*spared, *rotating[:1]]


def describe_candidates(candidates: Sequence[Candidate]) -> str:
    """List backups with their sources and dates. Each folder is named once, because an alert's length is limited."""
    return "; ".join(
        f"in {folder}, " + " or ".join(f"{entry.name} ({entry.describe_origin()})" for _, entry in group)
        for folder, group in groupby(candidates, lambda candidate: candidate.folder)
    )
