"""Commands run in the service's build. `tests/systemd` does this with the previous release itself."""

from __future__ import annotations

import os
from dataclasses import replace

import pytest

from codemojex.store import revision
from tests.cli.deploy.upgrades import NEW, NEXT, OLD
from tests.support.commands import run_codemojex

pytestmark = [pytest.mark.slow, pytest.mark.thorough]


@pytest.fixture
def old(tmp_path):
    (tmp_path / "old/bin").mkdir(parents=True)
    (tmp_path / "old/bin/codemojex").touch()
    return replace(OLD, python=tmp_path / "old/bin/python")


@pytest.fixture
def service(deploy_old, old):
    """A service that was rolled back over a migration."""
    service = deploy_old(build=old)
    service.server.configure(TELEGRAM_API_URL="http://127.0.0.1:9")
    service.deploy("--yes")
    service.deploy("--yes", "--rollback")
    return service


@pytest.fixture
def run(server, monkeypatch):
    """Return a function that runs a command, and returns the interpreter that it is handed to and its stderr."""

    def run(*words, folder=server.folder, **variables):
        programs = []

        def execv(python, arguments):
            programs.append((python, list(map(os.fsdecode, arguments))))
            raise SystemExit

        monkeypatch.setattr(os, "execv", execv)
        done = run_codemojex(*words, home=folder, CODEMOJEX_HOME=str(server.folder / "data"), **variables)
        assert "Traceback" not in done.stderr
        if not programs:
            return None, done.stderr
        [(python, arguments)] = programs
        assert (arguments, done.stdout) == ([str(python), "-Pm", "codemojex", *words], "")
        return python, done.stderr

    return run


@pytest.mark.usefixtures("service")
def test_after_a_rollback_the_commands_that_need_the_schema_run_in_the_old_build(run, old):
    for command in ("doctor", "stats --json", "player find Zoë", "queue stats", "db copy sqlite:///copy"):
        python, note = run(*command.split())
        assert (python, "deploy --rollback`" in note) == (old.python, True), command


@pytest.mark.usefixtures("service")
def test_the_commands_of_an_upgrade_and_those_after_its_migration_stay_in_the_new_build(run):
    for command in ("settings", "backup a", "restore --replace a", "db check", "db upgrade", "stats"):
        assert run(*command.split())[0] is None, command


@pytest.mark.usefixtures("service")
def test_the_service_is_found_from_another_folder(run, old, server, tmp_path):
    (tmp_path / "link").symlink_to(server.folder)

    assert run("--env-file", "link/.env", "stats", folder=tmp_path)[0] == old.python
    assert run("stats", folder=tmp_path)[0] == old.python

    (tmp_path / ".env").write_text("TELEGRAM_TOKEN=8:token\n")
    assert run("stats", folder=tmp_path)[0] is None


def test_after_a_switch_back_the_advice_does_not_lead_to_a_third_build(service, run, old):
    working = service.installed[old.python] = replace(old, revision=revision.head())
    service.deploy("--yes", build=NEXT)
    service.deploy("--yes", build=working)
    service.server.machine.broken_programs.add(NEW.python)
    service.deploy("--yes", code=1)

    python, note = run("stats")

    assert (python, f"`{old.python.parent}/codemojex deploy`" in note) == (old.python, True)


def test_the_services_own_build_hands_nothing_over(service, run):
    service.deploy("--yes")

    assert run("stats") == (None, "")


@pytest.mark.usefixtures("service")
def test_this_build_reports_a_bad_setting_or_a_missing_database(run, tmp_path):
    assert "DAILY_TZ" in run("stats", DAILY_TZ="Europe/Berlinn")[1]
    assert "does not exist" in run("stats", DATABASE_URL=f"sqlite:///{tmp_path}/lost")[1]
    assert not (tmp_path / "lost").exists()


@pytest.mark.usefixtures("service")
def test_root_does_not_run_another_users_build(run, old, monkeypatch):
    os.chown(old.python.parent, os.geteuid() or 12345, -1)
    monkeypatch.setattr(os, "geteuid", lambda: 0)

    assert run("stats")[0] is None
