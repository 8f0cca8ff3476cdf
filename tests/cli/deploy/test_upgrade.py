"""`codemojex deploy` after the installation of another build, and `deploy --rollback`."""

from __future__ import annotations

import itertools
import json
import signal
import sys
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

import emq
from codemojex.cli import downgrade
from codemojex.cli.deploy import bot, install
from codemojex.cli.deploy.build import Build
from codemojex.cli.deploy.caddy import CADDYFILE
from codemojex.cli.deploy.machine import CommandFailed
from codemojex.store import backups, deployment, heartbeats, revision
from codemojex.store.disk_space import RESERVE_BYTES
from codemojex.store.version_table import OLDEST_COMPATIBLE_REVISION, OLDEST_COMPATIBLE_VERSION
from tests.cli.deploy.conftest import PUBLIC, UNIT
from tests.cli.deploy.upgrades import NEW, NEXT, OLD
from tests.monitoring.makers import heartbeat
from tests.store.backups.support import connected
from tests.support.commands import run_codemojex

pytestmark = [pytest.mark.slow, pytest.mark.thorough]

LOSS = "every player's hat"


@pytest.fixture
def service(deploy_old):
    return deploy_old()


@pytest.fixture
def lossy_migration(monkeypatch):
    monkeypatch.setitem(downgrade.LOSSES, revision.head(), (LOSS,))


def answer_questions(monkeypatch, answer):
    """Give the command a terminal, and return the list of the questions that it asks."""
    questions = []

    class Terminal:
        stdin, stdout = SimpleNamespace(isatty=lambda: True), property(lambda _: sys.stdout)

    monkeypatch.setattr("codemojex.cli.deploy.command.sys", Terminal())
    monkeypatch.setattr("typer.confirm", lambda question: questions.append(question) or answer)
    return questions


def test_an_upgrade_makes_one_copy_migrates_beside_the_old_build_and_restarts_once(service, tmp_path):
    steps = []
    service.server.machine.hooks.append(lambda words: steps.append((*words[:2], service.schema)))

    output = service.deploy("--yes")

    assert [step for step in steps if step[1:2] in (("stop",), ("start",), ("restart",))] == [
        ("systemctl", "restart", NEW.revision)
    ]
    assert service.runs(NEW)
    [backup] = service.copies
    restored = backups.restore(f"sqlite:///{tmp_path}/restored", backup)
    assert (restored.revision, restored.players, str(backup) in output) == (OLD.revision, 1, True)

    service.deploy("--yes")
    assert service.copies == [backup]


def test_a_new_version_without_a_migration_makes_no_copy_and_deletes_none(deploy_old):
    service = deploy_old(build=replace(OLD, revision=NEW.revision))
    (earlier_copy := service.server.folder / "data/backups/before-0.8.0.backup").touch()

    assert "Back" not in service.deploy("--yes")
    assert "Back" not in service.deploy("--yes", "--rollback")
    assert service.copies == [earlier_copy]


def test_a_database_that_db_upgrade_has_migrated_is_not_copied_again(service):
    revision.upgrade(service.url)
    copies = service.copies

    service.deploy("--yes")

    assert (service.runs(NEW), service.copies) == (True, copies)


def test_a_migration_is_backed_up_even_if_the_backup_disk_is_missing(service):
    (service.server.folder / "data/backups").rmdir()

    service.deploy("--yes")

    assert [file.parent for file in service.copies] == [service.server.folder / "data"]


def test_nothing_changes_if_the_backup_would_use_the_disks_reserve(service, monkeypatch):
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=RESERVE_BYTES))

    assert "MB free" in service.deploy("--yes", code=1)
    assert (service.runs(OLD), service.copies) == (True, [])


def test_nothing_changes_if_the_backup_fails(service, monkeypatch):
    def refuse(*_, **__):
        raise backups.Unwritable("No space left on device")

    unit = service.server.text(UNIT)
    monkeypatch.setattr(backups, "back_up", refuse)

    assert "All changes were undone" in service.deploy("--yes", code=1)
    assert (service.runs(OLD), service.server.text(UNIT)) == (True, unit)


@pytest.mark.usefixtures("lossy_migration")
@pytest.mark.parametrize("old", [OLD, NEXT], ids=["earlier release", "same version"])
def test_a_build_that_does_not_start_is_replaced_by_the_old_one(deploy_old, old):
    service = deploy_old(build=old)
    unit = service.server.text(UNIT)
    service.server.machine.broken_programs.add(NEW.python)

    assert "All changes were undone" in service.deploy("--yes", code=1)
    assert (service.runs(old), service.server.text(UNIT)) == (True, unit)


@pytest.mark.usefixtures("lossy_migration")
def test_the_plan_says_what_switching_back_would_delete(service):
    assert LOSS in service.deploy("--yes").partition("Backing up")[0]


def test_a_failure_is_not_called_undone_if_the_old_program_was_overwritten(deploy_old):
    service = deploy_old(build=replace(OLD, python=NEW.python))
    service.server.machine.broken_programs.add(NEW.python)

    output = service.deploy("--yes", code=1)

    assert ("All changes were undone" in output, str(service.copies[0]) in output) == (False, True)
    assert service.schema == NEW.revision
    assert "no earlier build" in service.deploy("--yes", "--rollback", code=1)


def test_after_a_kill_at_any_step_a_build_runs_and_the_command_can_be_repeated(service):
    def assert_usable():
        state = service.server.machine.units["codemojex"]
        assert state.is_ready
        assert service.installed[state.program].revision <= service.schema

    for step in itertools.count():
        was_killed = service.kill_deploy(after=step)
        assert_usable()
        service.deploy("--yes")
        assert service.runs(NEW)

        was_killed |= service.kill_deploy("--rollback", after=step)
        assert_usable()
        service.deploy("--yes", "--rollback")
        assert service.runs(OLD)
        if not was_killed:
            break


@pytest.mark.parametrize("last_command", ["daemon-reload", "restart"])
def test_the_database_is_not_downgraded_if_sudo_refuses_after_a_hangup(service, monkeypatch, last_command):
    def refuse(*_, **__):
        raise CommandFailed("systemctl", "sudo: a terminal is required to read the password")

    def hang_up(words):
        if last_command in words:
            patch.setattr(type(service.server.machine), "run", refuse)
            signal.raise_signal(signal.SIGHUP)

    service.server.machine.hooks.append(hang_up)
    with monkeypatch.context() as patch:
        patch.setattr(signal, "getsignal", lambda _: signal.SIG_DFL)  # the tests may run under nohup
        assert "could not be undone" in service.deploy("--yes", code=130)

    assert (service.server.machine.units["codemojex"].is_ready, service.schema) == (True, NEW.revision)


@pytest.mark.parametrize("words", [(), ("--rollback",)], ids=["deploy", "rollback"])
def test_the_next_run_recovers_from_a_kill_that_left_a_broken_build(service, monkeypatch, words):
    monkeypatch.setattr(downgrade, "LOSSES", {})
    service.server.machine.broken_programs.add(NEW.python)
    assert service.kill_deploy(after="restart")

    service.deploy("--yes", *words, code=0 if words else 1)

    assert service.runs(OLD)


def test_a_broken_builds_own_port_and_process_do_not_prevent_a_rollback(service, monkeypatch):
    def restart_by_itself(_):
        units["codemojex"] = replace(units["codemojex"], pid=3)
        return [SimpleNamespace(pid=3)]

    units = service.server.machine.units
    service.server.configure(OPS_LISTEN="127.0.0.1:9100")
    service.deploy("--yes")
    units["codemojex"] = replace(units["codemojex"], is_ready=False, pid=2)
    service.server.machine.ports.add(9100)
    monkeypatch.setattr(bot, "local_bots", restart_by_itself)

    service.deploy("--yes", "--rollback")

    assert service.runs(OLD)


@pytest.mark.usefixtures("lossy_migration")
def test_switching_back_deletes_no_data_from_before_this_run(service):
    assert service.kill_deploy(after="daemon-reload")
    service.server.machine.broken_programs.add(NEW.python)

    assert "--rollback" in service.deploy("--yes", code=1)

    assert (service.server.machine.units["codemojex"].program, service.schema) == (OLD.python, NEW.revision)


@pytest.mark.parametrize("was_killed", [False, True])
def test_the_fallback_is_the_last_build_that_started(service, was_killed):
    service.kill_deploy(after="restart" if was_killed else -1)
    service.server.machine.broken_programs.add(NEXT.python)

    service.deploy("--yes", code=1, build=NEXT)

    assert service.runs(NEW)


def test_a_build_that_has_started_is_not_blamed_for_a_later_failure(service):
    service.deploy("--yes")
    service.server.machine.broken_programs.add(NEW.python)
    service.server.machine.run("systemctl", "restart", "codemojex")

    service.deploy("--yes", code=1)

    assert (f"ExecStart={NEW.python} " in service.server.text(UNIT), service.schema) == (True, NEW.revision)


@pytest.mark.usefixtures("lossy_migration")
def test_a_rollback_lists_its_losses_asks_and_backs_up(service, monkeypatch):
    service.deploy("--yes")
    assert "--yes" in service.deploy("--rollback", code=1)
    answer_questions(monkeypatch, False)
    service.deploy("--rollback", code=1)
    assert service.runs(NEW)

    answer_questions(monkeypatch, True)
    output = service.deploy("--rollback")

    assert (service.runs(OLD), LOSS in output.partition("Starting")[0]) == (True, True)
    [backup] = (file for file in service.copies if f"before-{OLD.version}" in file.name)
    assert revision.revision_at(f"sqlite:///{backup}") == NEW.revision


@pytest.mark.usefixtures("needs_caddy")
def test_a_rollback_does_not_depend_on_the_certificate(service, monkeypatch):
    service.deploy(*PUBLIC)
    caddyfile = service.server.text(CADDYFILE)
    monkeypatch.setattr(install, "has_certificate", lambda _: False)
    monkeypatch.setattr(install, "CERTIFICATE_TIMEOUT_S", 0)

    service.deploy("--yes", "--rollback")

    assert (service.runs(OLD), service.server.text(CADDYFILE)) == (True, caddyfile)


def test_a_second_rollback_says_that_it_stays_and_how_to_reach_an_earlier_build(deploy_old, tmp_path):
    good, bad, worse = (
        replace(build, python=tmp_path / f"codemojex-{name}/bin/python", commit=commit)
        for build, name, commit in (
            (OLD, "0.9.0-20260101T000000.000", "aaaaaaa"),
            (NEW, "0.10.0-20260102T000000.000", "bbbbbbb"),
            (NEW, "0.10.0-20260103T000000.000", "ccccccc"),
        )
    )
    service = deploy_old(build=good)
    for build in (good, bad, worse):
        build.python.parent.mkdir(parents=True)
        service.installed[build.python] = build
        service.deploy("--yes", build=build)

    first, second = (service.deploy("--yes", "--rollback", build=worse) for _ in range(2))

    assert (f"Switch the service to {bad}" in first, "stayed" in first) == (True, False)
    assert (f"stayed on {bad}" in second, "Switch" in second) == (True, False)
    [offer] = (line for line in second.splitlines() if "--to " in line)
    assert (str(good.folder) in offer, good.commit in offer, bad.commit in second) == (True, True, True)

    result = service.deploy("--yes", "--json", "--rollback", "--to", str(good.folder), build=worse)
    assert (service.runs(good), json.loads(result)["build"]) == (True, str(good.folder))
    assert "make install" in service.deploy("--yes", "--rollback", build=worse)
    assert service.runs(good)


def test_a_rollback_refuses_a_folder_without_a_build_and_a_build_that_needs_a_migration(service):
    assert "/opt/none" in service.deploy("--yes", "--rollback", "--to", "/opt/none", code=1)
    assert NEXT.revision in service.deploy("--yes", "--rollback", "--to", str(NEXT.folder), code=1)
    assert "--rollback" in service.deploy("--yes", "--to", str(OLD.folder), code=2)
    assert service.runs(OLD)


def test_applying_settings_after_a_completed_rollback_does_not_switch_builds(service):
    service.deploy("--yes")
    service.deploy("--yes", build=OLD)  # its previous build is now the newer one

    for _ in range(2):
        service.deploy("--yes", "--rollback")
        assert service.runs(OLD)


@pytest.mark.parametrize("last_command", ["daemon-reload", "restart"])
def test_a_rollback_after_a_kill_says_whether_the_running_build_changes(service, last_command):
    service.deploy("--yes")
    assert service.kill_deploy("--rollback", after=last_command)

    assert ("stayed" in service.deploy("--yes", "--rollback")) == (last_command == "restart")


def test_a_rollback_that_fails_leaves_the_new_build_and_its_schema(service):
    service.deploy("--yes")
    service.server.machine.broken_programs.add(OLD.python)
    assert "All changes were undone" in service.deploy("--yes", "--rollback", code=1)

    del service.installed[OLD.python]
    assert str(OLD.python) in service.deploy("--yes", "--rollback", code=1)
    assert service.runs(NEW)


def test_the_database_is_not_downgraded_under_another_machines_new_process(service):
    service.deploy("--yes")
    with connected(service.url) as tx:
        heartbeats.record(tx, [replace(heartbeat("worker", pid=7), version=emq.__version__)])
        tx.commit()

    assert "process 7 on host" in service.deploy("--yes", "--rollback", code=1)
    assert service.schema == NEW.revision


def test_a_rollback_to_the_oldest_compatible_release_needs_no_separate_downgrade(deploy_old):
    oldest = replace(OLD, version=OLDEST_COMPATIBLE_VERSION, revision=OLDEST_COMPATIBLE_REVISION)
    service = deploy_old(build=oldest)
    service.deploy("--yes")

    service.deploy("--yes", "--rollback")

    assert (service.runs(oldest), service.schema) == (True, oldest.revision)


def test_a_rollback_to_a_build_that_cannot_use_the_schema_names_a_backup(deploy_old):
    service = deploy_old(build=replace(OLD, version="0.2.0", revision="0030"))
    service.deploy("--yes")

    assert "restore a backup" in service.deploy("--yes", "--rollback", code=1)
    assert service.runs(NEW)


def test_an_older_builds_own_deploy_points_to_the_rollback(service):
    service.deploy("--yes")

    assert "--rollback` instead" in service.deploy("--yes", build=OLD)


@pytest.mark.parametrize("command", ["doctor", "stats", "db copy sqlite:///copy"])
def test_commands_advise_deploy_if_the_services_build_has_been_deleted(service, command):
    folder = service.server.folder
    service.server.configure(TELEGRAM_API_URL="http://127.0.0.1:9")

    done = run_codemojex(*command.split(), home=folder, CODEMOJEX_HOME=str(folder / "data"))

    assert "Run `codemojex deploy`" in done.stdout + done.stderr


def test_another_bots_database_is_not_migrated(service):
    with connected(service.url) as tx:
        deployment.claim_owner(tx, 8)

    assert "belongs to bot 8" in service.deploy("--yes", code=1)
    assert service.runs(OLD)


def test_the_service_keeps_running_if_a_process_of_version_0_2_prevents_the_migration(service):
    with connected(service.url) as tx:
        heartbeats.record(tx, [heartbeat("worker", pid=7)])
        tx.commit()

    assert "process 7 on host, version 0.2.0 (worker)" in service.deploy("--yes", code=1)
    assert (service.runs(OLD), service.copies) == (True, [])


def test_a_database_servers_schema_changes_only_after_its_own_question(
    deploy_old, own_postgres_url, monkeypatch
):
    service = deploy_old(own_postgres_url)
    assert "db upgrade" in service.deploy("--yes", code=1)
    assert service.runs(OLD)

    questions = answer_questions(monkeypatch, True)
    service.deploy()
    assert (len(questions), service.runs(NEW)) == (2, True)

    assert "db downgrade" in service.deploy("--yes", "--rollback", code=1)
    service.deploy("--rollback")
    assert (len(questions), service.runs(OLD)) == (4, True)


def test_an_interpreter_describes_its_build(tmp_path):
    build = Build.at(Path(sys.executable))

    assert replace(build, folders=()) == replace(NEW, folders=())
    assert set(NEW.folders) <= set(build.folders)
    assert Build.at(tmp_path / "python") is None
