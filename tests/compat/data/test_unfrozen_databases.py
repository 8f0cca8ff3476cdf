"""A release that changed no table has no frozen database, so it writes its revision and its backups during the test."""

from __future__ import annotations

import sys
from contextlib import nullcontext
from pathlib import Path

import pytest

from codemojex.store import revision
from tests.compat.data.installation import Installation
from tests.compat.data.record import Release
from tests.compat.data.recordings import for_releases, has_database
from tests.compat.data.rows import losses, read_tables
from tests.compat.frozen import RELEASES
from tests.support import releases
from tests.support.pooler import PGBOUNCER, pooler
from tests.support.requirements import missing

without_database = for_releases(lambda release: not has_database(release))


@pytest.fixture
def check_upgrade_and_restore(release, emq_server, tmp_path):
    [source] = [each for each in releases.EARLIER if each.root.name.startswith(release)]
    releases.require(source)
    old, backup = Release(Path(sys.executable), source.root, tmp_path), tmp_path / "game.backup"
    *_, with_same_tables = filter(has_database, RELEASES[: RELEASES.index(release)])

    def check(url, backup_route):
        installation = Installation(with_same_tables, url, emq_server, tmp_path)
        old.run("codemojex", "db", "upgrade", DATABASE_URL=url)
        with backup_route as routed:
            old.run("codemojex", "backup", backup, DATABASE_URL=routed(url))
        assert revision.revision_at(url) == revision.RELEASE_REVISIONS[source.version]

        installation.command("db", "upgrade")
        installation.command("db", "check")
        upgraded = read_tables(url)
        assert losses(installation.expected, upgraded) == {}

        installation.command("maintenance", "off")  # for the restore to undo
        installation.command("restore", "--replace", str(backup))
        installation.command("db", "upgrade")
        installation.command("db", "check")
        restored = read_tables(url)
        assert losses(upgraded, restored, ignore={"heartbeats"}) == losses(restored, upgraded) == {}

    return check


@without_database
def test_database_and_backup_open_with_every_value(check_upgrade_and_restore, empty_database_url):
    check_upgrade_and_restore(empty_database_url, nullcontext(lambda url: url))


@pytest.mark.thorough
@without_database
def test_backup_through_a_pooler_opens_with_every_value(
    check_upgrade_and_restore, empty_postgres_url, short_folder
):
    if PGBOUNCER is None:
        missing("PgBouncer")
    check_upgrade_and_restore(empty_postgres_url, pooler(empty_postgres_url, short_folder))
