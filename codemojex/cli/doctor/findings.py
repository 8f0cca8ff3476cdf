"""The result of one check of `codemojex doctor`."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum


class Level(StrEnum):
    """The severity of a finding. The command exits with 1 if any finding is FAILED."""

    OK = "ok"
    NOTE = "note"
    FAILED = "failed"


@dataclass(frozen=True, slots=True)
class Finding:
    """The result of one check: what was checked, what was found, and the fix if one is needed.

    The field names are also the keys in the output of `--json`.
    """

    what: str
    level: Level
    seen: str
    cure: str = ""
