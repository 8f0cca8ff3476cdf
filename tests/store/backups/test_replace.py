"""What `--replace` may overwrite, and what `restore` reports about it."""

import json
import sqlite3
from contextlib import closing

import pytest

from codemojex.store import backups
from tests.store.backups.support import add_player
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("kind", ["settings", "other database"])
def test_backup_does_not_replace_other_files(sqlite_url, file, kind):
    if kind == "settings":
        file.write_text("TELEGRAM_TOKEN=7:token\n")
    else:
        with closing(sqlite3.connect(file)) as other:
            other.execute("CREATE TABLE alembic_version (version_num)")
    before = file.read_bytes()

    for replace in (True, False):
        with pytest.raises(backups.BadBackup, match="not a codemojex backup"):
            backups.back_up(sqlite_url, file, replace=replace)

    assert file.read_bytes() == before


def test_backup_replaces_empty_files_and_damaged_backups(sqlite_url, file):
    backups.back_up(sqlite_url, file)
    intact = file.read_bytes()
    truncated = [intact[:size] for size in (0, 7, 50, 5000)]

    for content in (intact, *truncated, bytes(4096) + intact[4096:], b"PGDMP\x01"):
        file.write_bytes(content)
        assert backups.back_up(sqlite_url, file, replace=True).size_bytes == len(intact)


def test_restore_reports_replaced_data_and_maintenance_mode(own_database_url, tmp_path):
    def run(command):
        done = run_codemojex(*command.split(), "--json", home=tmp_path, DATABASE_URL=own_database_url)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    for command in ("maintenance on", "backup a", "maintenance off"):
        run(command)
    add_player(own_database_url, 1)

    result = run("restore --replace a")

    assert (result["players"], result["replaced_players"], result["maintenance"]) == (0, 1, True)
    assert "(players: 1)" in result["message"]
    assert "codemojex maintenance off" in result["message"]
