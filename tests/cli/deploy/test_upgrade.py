"""`codemojex deploy` after the installation of another version."""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

import emq
from codemojex.cli.deploy import install
from codemojex.store import backups, deployment, heartbeats, revision
from tests.cli.deploy.test_command import UNIT
from tests.commands import run_codemojex
from tests.monitoring.makers import heartbeat
from tests.store.backups.support import add_player, connected

pytestmark = pytest.mark.slow


def deploy_old_version(server, url=None, *, version="0.3.0", schema="0037"):
    """Leave a service of version 0.3.0, whose unit names no version, with one player. Return its database's URL."""
    if url:
        server.configure(DATABASE_URL=url)
    url = url or f"sqlite:///{server.folder}/data/codemojex.sqlite3"
    revision.upgrade(url)
    server.deploy("--yes")
    (server.folder / "data/backups").mkdir()  # as the running service would
    (server.folder / "data/owner").write_text("7\n")
    add_player(url, 1)
    revision.downgrade(url, to=schema)
    line = "" if version == "0.3.0" else f"# Version: {version}\n"
    server.machine.write(UNIT, re.sub("# Version: .*\n", line, server.text(UNIT)))
    return url


def saved_backups(server):
    return list((server.folder / "data").rglob("before-*.backup"))


def test_an_upgrade_backs_up_then_migrates_while_the_service_is_stopped(server, tmp_path):
    url, revisions = deploy_old_version(server), {}
    server.machine.hooks.append(
        lambda words: revisions.update({words[1 % len(words)]: revision.revision_at(url)})
    )

    output = server.deploy("--yes")

    assert f"from version 0.3.0 to {emq.__version__}" in output
    assert (revisions["stop"], revisions["start"]) == ("0037", revision.head())
    [backup] = saved_backups(server)
    restored = backups.restore(f"sqlite:///{tmp_path}/restored", backup)
    assert (restored.revision, restored.players, str(backup) in output) == ("0037", 1, True)

    assert "Rollback" not in server.deploy("--yes")
    assert saved_backups(server) == [backup]


def test_a_new_version_without_a_migration_is_backed_up_even_if_the_backup_disk_is_missing(server):
    deploy_old_version(server, version="0.3.9", schema=revision.head())
    (server.folder / "data/backups").rmdir()

    output = server.deploy("--yes")

    assert ("from version 0.3.9" in output, "Migrate" in output) == (True, False)
    assert [file.parent for file in saved_backups(server)] == [server.folder / "data"]


def test_nothing_changes_if_the_backup_fails(server, monkeypatch):
    def refuse(*_, **__):
        raise backups.Unwritable("No space left on device")

    url = deploy_old_version(server)
    unit = server.text(UNIT)
    monkeypatch.setattr(backups, "back_up", refuse)

    assert "All changes were undone" in server.deploy("--yes", code=1)
    assert (revision.revision_at(url), server.text(UNIT)) == ("0037", unit)
    assert server.machine.units["codemojex"].is_ready


@pytest.mark.parametrize("schema", ["0024", "0037"])
def test_a_version_that_does_not_start_prints_the_way_back(server, monkeypatch, tmp_path, schema):
    url = deploy_old_version(server, schema=schema)
    old_program = Path(f"{tmp_path}/codemojex-0.3.0/bin/codemojex")
    old_program.parent.mkdir(parents=True)
    old_program.touch()
    monkeypatch.setattr(
        "codemojex.cli.deploy.upgrade.sys", type("sys", (), {"prefix": f"{tmp_path}/codemojex"})
    )
    monkeypatch.setattr(install, "local_bots", lambda _: [])
    monkeypatch.setattr(install, "START_TIMEOUT_S", 0)

    for _ in range(2 if schema == "0037" else 1):  # a second attempt still knows the old version
        output = server.deploy("--yes", code=1)
        stop, *downgrade, deploy = (line.strip() for line in output.splitlines() if line.startswith("    "))
        assert (stop, deploy) == ("sudo systemctl stop codemojex", f"{old_program} deploy")
        assert "All changes were undone" not in output

    assert len(downgrade) == (schema == "0024")
    for command in downgrade:
        assert run_codemojex(*command.split()[1:], home=server.folder / "data").returncode == 0
        assert revision.revision_at(url) == schema


def test_another_bots_database_is_not_migrated(server):
    url = deploy_old_version(server)
    with connected(url) as tx:
        deployment.claim_owner(tx, 8)

    assert "belongs to bot 8" in server.deploy("--yes", code=1)
    assert revision.revision_at(url) == "0037"


def test_the_service_keeps_running_if_a_process_of_version_0_2_prevents_the_migration(server):
    url, commands = deploy_old_version(server), []
    with connected(url) as tx:
        heartbeats.record(tx, [heartbeat("worker", pid=7)])
        tx.commit()
    server.machine.hooks.append(commands.extend)

    assert "process 7 on host, version 0.2.0 (worker)" in server.deploy("--yes", code=1)
    assert (revision.revision_at(url), saved_backups(server), "stop" in commands) == ("0037", [], False)


def test_a_database_server_is_migrated_only_after_its_own_question(server, own_postgres_url, monkeypatch):
    url, questions = deploy_old_version(server, own_postgres_url), []

    assert "db upgrade" in server.deploy("--yes", code=1)
    assert revision.revision_at(url) == "0037"

    terminal = type("sys", (), {"stdin": type("stdin", (), {"isatty": lambda: True}), "stdout": sys.stdout})
    monkeypatch.setattr("codemojex.cli.deploy.command.sys", terminal)
    monkeypatch.setattr("typer.confirm", lambda question: questions.append(question) or True)
    server.deploy()
    assert (len(questions), revision.revision_at(url)) == (2, revision.head())
