"""Save and load the raw result of each benchmark section, with the commit and machine it was measured on."""

from __future__ import annotations

import json
import os
import platform
import subprocess
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

ROOT = Path(__file__).parents[1]

# The paths whose changes invalidate results. Each game run records its own options, so the code that chooses the
# options is not listed. Neither is the code that renders the page.
_PRODUCT_PATHS = ("codemojex", "emq", "lua", "native", "alembic", "requirements.txt")
_MEASURED_PATHS = (
    *_PRODUCT_PATHS,
    "bench/baseline",
    "bench/batches",
    "bench/crowd",
    "bench/distant",
    "bench/everyday",
    "bench/idle",
    "bench/peers",
    "bench/scaling",
    "bench/transactions",
    "bench/floor.py",
    "bench/rig.py",
    "bench/rounds.py",
    "tests/support/relay.py",
)

_REPORT_DETAILS = ("audit", "by_kind", "memory")  # a failed audit is also listed under "broken"

Raw = dict[str, Any]


@dataclass(frozen=True, slots=True)
class Record:
    """The saved result of one benchmark section.

    Attributes:
        smoke: whether this was a smoke test, whose numbers are meaningless.
        took_s: how long the section ran.
    """

    commit: str
    machine: str
    smoke: bool
    took_s: int
    data: Raw

    def without_details(self) -> Record:
        """Return a copy whose swarm reports lack the long parts that only help to investigate a run."""

        def shorten(value: Raw) -> Raw:
            for name in _REPORT_DETAILS:
                value.get("report", {}).pop(name, None)
            return value

        return replace(self, data=json.loads(json.dumps(self.data), object_hook=shorten))

    def save(self, folder: Path, section: str) -> None:
        text = json.dumps(asdict(self), indent=1, ensure_ascii=False)
        (folder / f"{section}.json").write_text(text + "\n", "utf-8")


def load(folder: Path) -> dict[str, Record]:
    """Return the saved results, by section."""
    return {
        path.stem: Record(**json.loads(path.read_text("utf-8"))) for path in sorted(folder.glob("*.json"))
    }


def commit() -> str:
    """Return the last commit that changed the measured code. Commits of results or docs are ignored."""
    last_commit = git(ROOT, "log", "-1", "--format=%h", "--", *_MEASURED_PATHS) or "unknown"
    return (
        f"{last_commit} with uncommitted changes"
        if git(ROOT, "status", "--porcelain", "--", *_MEASURED_PATHS)
        else last_commit
    )


def machine() -> str:
    """Describe this machine in a few words."""
    return f"{platform.system()} {platform.machine()}, {os.cpu_count()} cores, Python {platform.python_version()}"


def git(folder: Path, *args: str) -> str:
    """Return the output of a Git command, or an empty string outside a checkout."""
    try:
        result = subprocess.run(["git", *args], cwd=folder, capture_output=True, text=True, check=False)
    except OSError:
        return ""
    return result.stdout.strip()
