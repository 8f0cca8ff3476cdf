"""The backups of each release that changed no table restore with every value. test_history.py covers the others."""

from __future__ import annotations

import pytest
from sqlalchemy import make_url

from tests.compat.data.installation import Installation
from tests.compat.data.recordings import data_of, for_releases, has_database, last_with_database, read
from tests.compat.data.rows import RESTORED_AT, gains_of_restore, losses, read_tables

without_database = for_releases(lambda release: not has_database(release))


@pytest.fixture
def check_restore(release, emq_server, tmp_path):
    def check(url, name):
        backup = tmp_path / "game.backup"
        backup.write_bytes(read(data_of(release) / "backups" / make_url(url).get_backend_name() / name))
        installation = Installation(last_with_database(release), url, emq_server, tmp_path)
        installation.command("db", "upgrade")
        upgraded = read_tables(url)
        assert losses(installation.expected, upgraded) == {}
        installation.command("maintenance", "off")  # for the restore to undo

        installation.command("restore", "--replace", str(backup))
        installation.command("db", "upgrade")

        installation.command("db", "check")
        restored = read_tables(url)
        assert losses(upgraded, restored, ignore={"heartbeats", RESTORED_AT}) == {}
        assert gains_of_restore(upgraded, restored) == {}

    return check


@without_database
def test_backup_restores_with_every_value(check_restore, empty_database_url):
    check_restore(empty_database_url, "backup.gz")


@pytest.mark.thorough
@without_database
def test_backup_through_a_pooler_restores_with_every_value(check_restore, empty_postgres_url):
    check_restore(empty_postgres_url, "backup-pooled.gz")
