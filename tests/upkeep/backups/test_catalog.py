"""Which backups count as newer than a database, and the catalogs of earlier releases."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from codemojex.upkeep.backups.catalog import Catalog, Entry, catalog_file, read_catalog

AT = datetime(2026, 12, 21, 3, 30, tzinfo=UTC)
SOURCE = "sqlite:////data/game"

# The format of 0.10.0 and 0.11.0. The first entry was carried over from a release that recorded no source.
OLD_CATALOG = """{
  "created_at": "2026-12-20T03:29:30Z",
  "backups": [
    {"name": "codemojex-7-2026-12-20T0330Z.backup", "at": "2026-12-20T03:30:00Z", "size_bytes": 1, "database": null},
    {"name": "codemojex-7-2026-12-21T0330Z.backup", "at": "2026-12-21T03:30:00Z", "size_bytes": 1,
     "database": "sqlite:////data/game"}
  ],
  "elsewhere_at": null, "attempts": 0, "attempted_at": null, "failure": null
}"""


def catalog_of(**fields):
    return Catalog(created_at=AT, backups=[Entry(name="codemojex-7.backup", at=AT, size_bytes=1, **fields)])


@pytest.mark.parametrize(("source", "max_lag_s"), [(SOURCE, 300), (None, 300), ("sqlite:////other", 20)])
def test_backup_is_newer_only_beyond_the_lag_that_its_source_allows(source, max_lag_s):
    catalog = catalog_of(database=source)

    results = [catalog.newer_than(SOURCE, AT - timedelta(seconds=max_lag_s + extra), AT) for extra in (0, 1)]

    assert results == [[], catalog.backups]


def test_backup_from_the_future_is_not_newer():
    assert catalog_of().newer_than(SOURCE, AT - timedelta(days=1), AT - timedelta(seconds=1)) == []


def test_catalog_of_an_earlier_release_is_read_whole(tmp_path):
    catalog_file(tmp_path, 7).write_text(OLD_CATALOG)
    for day in (20, 21):
        (tmp_path / f"codemojex-7-2026-12-{day}T0330Z.backup").write_text("x")

    catalog = read_catalog(tmp_path, 7)

    assert [entry.database for entry in catalog.newer_than(SOURCE, AT - timedelta(days=2), AT)] == [
        None,
        SOURCE,
    ]
    assert not catalog.needs_early_backup(SOURCE, AT)
