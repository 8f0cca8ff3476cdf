"""Read the files that `record` wrote."""

from __future__ import annotations

import gzip
import json
import sqlite3
from collections.abc import Callable, Iterable
from contextlib import closing
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from tests.compat.frozen import FOLDER, PREVIOUS_COMMIT, RELEASES

DOWNTIME = timedelta(minutes=5)
"""How long after a recorded game system stopped the tests start it again."""


def data_of(release: str) -> Path:
    """Return the folder with a release's recorded data."""
    return FOLDER / release / "data"


def as_parameters(releases: Iterable[str]) -> list[Any]:
    """Return releases as test parameters. The previous release's data is checked at every landing."""
    return [
        pytest.param(release, marks=[pytest.mark.smoke] if PREVIOUS_COMMIT.startswith(release) else [])
        for release in releases
    ]


def for_releases(has_scene: Callable[[str], bool]) -> Callable[[Any], Any]:
    """Run a test once for each release that recorded its scene. Until one has, the test is not collected."""

    def decorate(test: Any) -> Any:
        releases = as_parameters(filter(has_scene, RELEASES))
        test.__test__ = bool(releases)
        return pytest.mark.parametrize("release", releases)(test)

    return decorate


def read(file: Path) -> bytes:
    """Return a file's content, decompressed if necessary."""
    return gzip.decompress(file.read_bytes()) if file.suffix == ".gz" else file.read_bytes()


def read_json(file: Path) -> Any:
    return json.loads(read(file))


def unpack_saved_games(release: str, home: Path) -> None:
    """Put into ``home`` what the release's `codemojex play` left in CODEMOJEX_HOME."""
    recorded = data_of(release) / "play"
    for packed in recorded.rglob("*.gz"):
        file = home / packed.relative_to(recorded).with_suffix("")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch(mode=0o600)
        file.write_bytes(read(packed))
        if file.suffix == ".sqlite3":
            _backdate_cards(file)


def _backdate_cards(database: Path) -> None:
    """`play` uses the real clock. If that is behind the recording, edits of a card would wait for it to catch up."""
    with closing(sqlite3.connect(database)) as connection, connection:
        connection.execute("UPDATE cards SET shown_at = '2000-01-01 00:00:00.000000'")
