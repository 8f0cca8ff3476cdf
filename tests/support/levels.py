"""Give each test one level, from its folder and its markers. ``pytest -m LEVEL`` selects it.

The innermost folder in `FOLDERS` applies. A folder of the level "full" is called a whole-system folder.
To stay short, `.ci/run` runs only a sample of the cases of a parametrized flow, and of a test's repeats on other
servers. A sample is the same in every run, and never depends on what has changed.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from functools import cache
from pathlib import Path

import pytest

LEVELS = {
    "quick": "runs in `make test`",
    "landing": "runs in `.ci/run`, after the quick tests",
    "full": "runs only in `.ci/run full` and `make test-all`",
}

MARKERS = {
    "core": "checks what the product is for, so it runs in `make test` however long it takes",
    "slow": "is costly for what it shows, alone or in all its cases, so `make test` leaves it to `.ci/run`",
    "matrix": "needs a server other than Valkey, or PostgreSQL, so `make test` leaves it to `.ci/run`",
    "thorough": "is too costly for every landing, so `.ci/run` leaves it to `.ci/run full`",
    "sampled(count)": "has many similar cases, so `.ci/run` runs only `count` of them on each server or database",
    "smoke": "stands in for its whole-system folder in `.ci/run`",
    "whole_system": "is added to each test in a whole-system folder, so that the runs on other versions can omit it",
}

# The level of a test without markers. In all other folders, it is "quick".
FOLDERS = {
    "tests/bench": "full",
    "tests/compat": "landing",
    "tests/compat/data": "full",
    "tests/compat/rolling": "full",
    "tests/emq/native": "full",
    "tests/examples": "full",
    "tests/faults": "full",
    "tests/flows": "landing",
    "tests/flows/long": "full",
    "tests/growth": "landing",
    "tests/install": "full",
    "tests/limits": "full",
    "tests/local/web": "full",
    "tests/miniapp/page": "full",
    "tests/site": "full",
    "tests/swarm": "full",
    "tests/system": "full",
}

# Here, `.ci/run` repeats every case of a test on PostgreSQL and the other servers. Elsewhere, it repeats one case.
FULLY_REPEATED = (
    "tests/emq/outbox",
    "tests/play/admission",
    "tests/play/outbox",
    "tests/play/test_indexes.py",
    "tests/scoring",
    "tests/store",
)

_PYTESTMARK = re.compile(r"^pytestmark = \[?(.*?)\]?$", re.MULTILINE)


def level_of(path: Path, markers: Collection[str] = ()) -> str:
    """Return the level of a test with these markers, given its path in the repository."""
    if "core" in markers:
        return "landing" if "matrix" in markers else "quick"
    if "thorough" in markers:
        return "full"
    folders = (folder.as_posix() for folder in (path, *path.parents))
    level = next((FOLDERS[folder] for folder in folders if folder in FOLDERS), "quick")
    if level == "full":
        return "landing" if "smoke" in markers else "full"
    return "landing" if "slow" in markers or "matrix" in markers else level


def pytest_configure(config: pytest.Config) -> None:
    for name, meaning in (LEVELS | MARKERS).items():
        config.addinivalue_line("markers", f"{name}: {meaning}")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    levels = {
        item: level_of(_path_of(item), {marker.name for marker in item.iter_markers()}) for item in items
    }
    for item in _unsampled([item for item in items if levels[item] == "landing"]):
        levels[item] = "full"
    for item, level in levels.items():
        item.add_marker(level)
        if level_of(_path_of(item)) == "full":
            item.add_marker("whole_system")


def _path_of(item: pytest.Item) -> Path:
    return Path(item.nodeid.partition("::")[0])


def _unsampled(items: Iterable[pytest.Item]) -> Iterator[pytest.Item]:
    """Yield the cases that `.ci/run` leaves out. Those that it runs are evenly spaced, and include the first."""
    groups = defaultdict(list)
    for item in items:
        # `in_matrix` passes the server or the database of a repeat to its marker.
        servers = tuple(str(server) for marker in item.iter_markers("matrix") for server in marker.args)
        groups[item.nodeid.partition("[")[0], servers].append(item)
    for (_, servers), cases in groups.items():
        count = _sample_size(cases[0], is_repeat=bool(servers)) or len(cases)
        chosen = {number * len(cases) // count for number in range(count)}
        yield from (case for index, case in enumerate(cases) if index not in chosen)


def _sample_size(item: pytest.Item, *, is_repeat: bool) -> int | None:
    """Return how many cases of a test `.ci/run` runs on one server or database, or None for all of them."""
    if marker := item.get_closest_marker("sampled"):
        return int(marker.args[0])
    path = _path_of(item)
    if item.get_closest_marker("core") or any(map(path.is_relative_to, FULLY_REPEATED)):
        return None
    return 1 if is_repeat or path.is_relative_to("tests/flows") else None


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Save `make test` and `.ci/run` from importing the files and folders that cannot have a test of their level."""
    selected = config.option.markexpr
    if selected not in ("quick", "landing") or not collection_path.is_relative_to(config.rootpath):
        return None
    levels = ("quick",) if selected == "quick" else ("quick", "landing")
    path = collection_path.relative_to(config.rootpath)
    if level_of(path) in levels and not collection_path.match("test_*.py"):
        return None
    files = collection_path.rglob("test_*.py") if collection_path.is_dir() else [collection_path]
    if any(level_of(path, _earliest_markers(file)) in levels for file in files if file.match("test_*.py")):
        return None
    return True


def _earliest_markers(file: Path) -> set[str]:
    """Return the markers that give the earliest level that a test in ``file`` can have, without importing the file."""
    source = file.read_text("utf-8")
    markers = {
        each.removeprefix("pytest.mark.") for line in _PYTESTMARK.findall(source) for each in line.split(", ")
    }
    # A test can also get its marker from a parameter that a helper in the same folder creates.
    helpers = _helpers_source(file.parent)
    return markers | {name for name in ("core", "smoke") if f"mark.{name}" in source + helpers}


@cache
def _helpers_source(folder: Path) -> str:
    return "".join(file.read_text("utf-8") for file in folder.glob("*.py") if not file.match("test_*.py"))
