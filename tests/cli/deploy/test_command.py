"""`codemojex deploy` changes what its plan says, or nothing."""

from __future__ import annotations

import itertools
import json
import os
import signal
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from dotenv import dotenv_values

from codemojex.cli.deploy import bot, install, machine, plan
from codemojex.cli.deploy.caddy import CADDYFILE, Served
from codemojex.cli.deploy.machine import CommandFailed, Machine, UnitState
from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config import env_file
from codemojex.config.errors import CommandError
from codemojex.monitoring.checks import sources
from tests.cli.deploy.conftest import DOMAIN, OTHER_SITES, PUBLIC, RUNNING, UNIT
from tests.support.commands import run_codemojex

MANUAL_UNIT = (Path(__file__).parents[3] / "deploy/systemd/codemojex.service").read_text()

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("needs_caddy")]


def test_deploy_keeps_other_sites_and_is_safe_to_repeat(server):
    server.deploy(*PUBLIC)
    server.machine.ports.update({443, 8090})
    deployed = server.snapshot()
    server.deploy("--yes")

    assert server.snapshot() == deployed
    assert server.text(CADDYFILE).startswith(f"{OTHER_SITES}\n")
    state = server.machine.units["codemojex"]
    assert (state.is_enabled, state.is_ready) == (True, True)
    settings = dotenv_values(server.folder / ".env")
    assert settings["MINIAPP_URL"] == f"https://{DOMAIN}/"
    assert "BACKUP_DIR" not in settings
    assert "WEBHOOK_URL" not in settings


def test_the_undo_steps_cover_the_service_the_site_and_the_buttons_in_telegram(server):
    undo = server.deploy(*PUBLIC).partition("Undo:")[2]

    for subject in (str(UNIT), "MINIAPP_URL", str(CADDYFILE), "codemojex up", "@BotFather"):
        assert subject in undo


def test_deploying_again_routes_a_new_webhook_and_does_not_strand_it_on_an_old_domain(server):
    server.deploy(*PUBLIC)
    server.configure(WEBHOOK_URL=f"https://{DOMAIN.upper()}/", WEBHOOK_LISTEN=":8181")
    server.deploy("--yes")

    assert "\treverse_proxy @webhook 127.0.0.1:8181\n" in server.text(CADDYFILE)
    assert "WEBHOOK_URL" in server.deploy("--yes", "--domain", "new.example.test", code=1)


def test_a_second_bot_gets_its_own_service_site_and_port(server):
    server.deploy(*PUBLIC)
    first_unit, first_sites = server.text(UNIT), server.text(CADDYFILE)
    second = replace(server, folder=server.folder.with_name("test bot"))
    second.folder.mkdir()
    second.configure(TELEGRAM_TOKEN="8:token", CODEMOJEX_HOME=str(second.folder / "data"))

    assert "already has a site" in second.deploy(*PUBLIC, code=1)
    second.deploy("--yes", "--domain", "second.example.test")

    assert (server.text(UNIT), server.text(CADDYFILE)[: len(first_sites)]) == (first_unit, first_sites)
    assert server.machine.units["codemojex-8"].is_ready
    assert dotenv_values(second.folder / ".env")["MINIAPP_LISTEN"] == "127.0.0.1:8091"


def test_a_unit_installed_by_hand_is_never_overwritten(server):
    server.machine.units["codemojex"] = RUNNING
    server.machine.write(UNIT, MANUAL_UNIT.replace("/etc/codemojex", str(server.folder)))
    assert "`sudo systemctl try-restart codemojex`" in server.deploy("--yes", code=1)

    server.machine.write(UNIT, MANUAL_UNIT)
    assert "installed by hand" in server.deploy("--yes")
    assert server.text(UNIT) == MANUAL_UNIT
    assert server.machine.units["codemojex-7"].is_ready


def test_the_service_finds_data_that_only_the_shell_located(server):
    (server.folder / ".env").write_text("TELEGRAM_TOKEN=7:token\n")

    server.deploy("--yes", CODEMOJEX_HOME="", XDG_DATA_HOME=str(server.folder))

    assert dotenv_values(server.folder / ".env")["CODEMOJEX_HOME"] == str(server.folder / "codemojex")


def test_root_option_writes_only_under_its_folder(server, tmp_path):
    before = server.snapshot()

    server.deploy("--root", str(tmp_path), "--domain", "unresolved.test")

    assert server.snapshot() == before
    written = Machine(tmp_path)
    assert "ExecStart=" in written.read(UNIT)
    assert "unresolved.test {" in written.read(CADDYFILE)
    assert "MINIAPP_URL=https://unresolved.test/" in written.read(server.folder / ".env")
    assert written.locate(server.folder / ".env").stat().st_mode & 0o777 == 0o600


def test_json_is_the_only_standard_output(server):
    result = json.loads(server.deploy("--yes", "--json"))

    assert (result["ok"], result["service"], result["started"]) == (True, "codemojex", True)


def _refuse_sudo(words):
    raise CommandFailed("true", "ada is not in the sudoers file.")


def _use_home_for_data(server, _):
    server.configure(DATABASE_URL=f"sqlite:///{server.folder.parent}/game.db")


def _take_miniapp_port(server, _):
    server.configure(MINIAPP_LISTEN="127.0.0.1:9000")
    server.machine.ports.add(9000)


OBSTACLES = {
    "port 443": lambda server, _: server.machine.ports.add(443),
    "port 80": lambda server, _: server.machine.units.update(
        caddy=replace(server.machine.units["caddy"], is_ready=False)
    ),
    "port 9000": _take_miniapp_port,
    "apt install caddy": lambda server, _: server.machine.units.pop("caddy"),
    "does not read": lambda server, _: server.machine.units.update(caddy=RUNNING),
    "Caddy rejects it": lambda server, _: server.machine.write(CADDYFILE, ":80 {\n\tnonsense\n}\n"),
    "lacks its braces": lambda server, _: server.machine.write(CADDYFILE, ":80\nfile_server\n"),
    "already has a site": lambda server, _: server.machine.write(CADDYFILE, f"http://{DOMAIN}/x {{\n}}\n"),
    "has lost the line": lambda server, _: server.machine.write(CADDYFILE, "# END codemojex.service\n"),
    "sudoers": lambda server, _: server.machine.hooks.append(_refuse_sudo),
    "without sudo": lambda _, patch: patch.setattr(os, "geteuid", lambda: os.getuid() + 1),
    "codemojex init": lambda server, _: (server.folder / ".env").unlink(),
    "must be writable": lambda server, patch: patch.setattr(
        os, "access", lambda path, mode, real=os.access: path != server.folder and real(path, mode)
    ),
    "folder of its own": _use_home_for_data,
    "process 99": lambda _, patch: patch.setattr(bot, "local_bots", lambda _: [SimpleNamespace(pid=99)]),
    "no trusted certificate": lambda _, patch: (
        patch.setattr(install, "has_certificate", lambda _: False),
        patch.setattr(install, "CERTIFICATE_TIMEOUT_S", 0),
    ),
    "did not start": lambda _, patch: (
        patch.setattr(install, "local_bots", lambda _: []),
        patch.setattr(install, "START_TIMEOUT_S", 0),
    ),
}


@pytest.mark.parametrize("cause", OBSTACLES)
def test_an_obstacle_is_named_and_changes_nothing(server, monkeypatch, cause):
    OBSTACLES[cause](server, monkeypatch)
    before = server.snapshot()

    assert cause in server.deploy(*PUBLIC, code=1)
    assert server.snapshot() == before


@pytest.mark.parametrize(
    "not_ready", [{"state": "starting"}, {"pid": 2}], ids=["starting", "another process"]
)
def test_deploy_succeeds_only_once_the_services_bot_is_running(server, monkeypatch, not_ready):
    [running] = install.local_bots(None)
    reports = [replace(running, **not_ready)]
    monkeypatch.setattr(install, "local_bots", lambda _: reports)
    monkeypatch.setattr(install, "START_TIMEOUT_S", 0)

    assert "did not start" in server.deploy("--yes", code=1)

    reports.append(running)
    server.deploy("--yes")


def test_bad_arguments_and_variables_change_nothing(server):
    before = server.snapshot()

    assert "does not resolve" in server.deploy("--yes", "--domain", "play.exmaple.test", code=1)
    assert "--domain must be" in server.deploy("--yes", "--domain", "", code=1)
    assert "--yes" in server.deploy(code=1)
    assert "REDIS_URL" in server.deploy("--yes", code=1, REDIS_URL="redis://queue")
    assert "TELEGRAM_PROXY" in server.deploy("--yes", code=1, HTTPS_PROXY="http://proxy:3128")
    assert server.snapshot() == before


@pytest.mark.parametrize(
    ("owners", "name", "words"),
    [
        ((env_file, install), "replace_settings_file", PUBLIC),  # only a domain changes the settings
        ((Machine,), "write", ["--yes"]),
    ],
)
def test_a_write_that_keeps_failing_is_not_reported_as_a_change(server, monkeypatch, owners, name, words):
    def refuse(*_):
        raise CommandError("Read-only file system")

    for owner in owners:
        monkeypatch.setattr(owner, name, refuse)
    before = server.snapshot()

    assert "All changes were undone" in server.deploy(*words, code=1)
    assert server.snapshot() == before


def test_doctor_reports_the_units_real_state(server, monkeypatch):
    def role_finding(status):
        return Finding(status.role, Level.FAILED, "down", f"start `codemojex {status.role}`")

    def doctor(state):
        server.machine.units["codemojex"] = state
        findings = json.loads(run_codemojex("doctor", "--json", home=server.folder).stdout)["findings"]
        return {each["what"]: Finding(**each) for each in findings}

    server.deploy("--yes")
    assert run_codemojex("db", "upgrade", home=server.folder).returncode == 0
    monkeypatch.setattr(sources, "role_finding", role_finding)
    server.configure(TELEGRAM_API_URL="http://127.0.0.1:9")

    assert "sudo systemctl restart codemojex`" in doctor(RUNNING)["worker"].cure
    for state, level, words in [
        (RUNNING, Level.OK, "is running"),
        (replace(RUNNING, is_enabled=False), Level.NOTE, "not start at boot"),
        (replace(RUNNING, is_ready=False), Level.NOTE, "is starting"),
        (replace(RUNNING, is_ready=False, restarts=9), Level.FAILED, "restarted 9 times"),
        (replace(RUNNING, is_ready=False, has_failed=True, exit_status=226), Level.FAILED, "226/NAMESPACE"),
        (UnitState(exists=True), Level.FAILED, "is stopped"),
    ]:
        finding = doctor(state)["service"]
        assert (finding.level, words in finding.seen) == (level, True), finding

    assert doctor(UnitState(exists=True))["worker"].cure == ""

    server.machine.write(UNIT, None)
    findings = doctor(UnitState())
    assert ("service" in findings, findings["worker"].cure) == (False, "start `codemojex worker`")


def test_a_new_folder_is_announced_and_one_that_has_disappeared_is_not_created_again(server):
    folder = server.folder.parent / "disk/backups"
    server.configure(BACKUP_DIR=str(folder))
    assert f"Create {folder}" in server.deploy("--yes")
    assert f"BindPaths=-{folder}\n" in server.text(UNIT)

    folder.rmdir()
    assert f"{folder} has disappeared" in server.deploy("--yes")
    assert not folder.exists()


def test_without_systemd_the_error_points_to_compose(server, monkeypatch):
    monkeypatch.setattr(machine, "Machine", Machine)
    monkeypatch.setattr(machine, "find_program", lambda _: None)

    assert "compose.yaml" in server.deploy("--yes", code=1)


def test_under_nohup_a_hangup_is_ignored(server):
    server.machine.hooks.append(lambda _: signal.raise_signal(signal.SIGHUP))
    previous_handler = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    try:
        server.deploy("--yes")
    finally:
        signal.signal(signal.SIGHUP, previous_handler)

    assert server.machine.units["codemojex"].is_ready


@pytest.mark.parametrize(
    ("stop_signal", "is_first_time"), [(signal.SIGINT, True), (signal.SIGTERM, False), (None, True)]
)
def test_an_interruption_or_failure_at_any_step_restores_everything(
    server, monkeypatch, stop_signal, is_first_time
):
    monkeypatch.setattr(plan.caddy, "validate", lambda *_: Served(ports=frozenset({80})))  # it takes longest
    if is_first_time:
        server.machine.ports.clear()
        server.machine.units["caddy"] = UnitState(exists=True, command=f"{CADDYFILE} ;")
    else:
        server.deploy("--yes", "--domain", "old.example.test")
        server.machine.write(UNIT, f"{server.text(UNIT)}# From an earlier version\n")
    before, commands = server.snapshot(), []

    def stop(words):
        commands.append(words)
        if stop_signal and len(commands) > step:  # an impatient operator also interrupts the rollback
            signal.raise_signal(stop_signal)
        elif len(commands) == step + 1:
            raise CommandFailed(words[0], "No space left on device")

    server.machine.hooks.append(stop)
    for step in itertools.count():
        commands.clear()
        output = server.deploy(*PUBLIC, code=130 if stop_signal else 1)

        assert len(output.strip().splitlines()) <= 2, output
        assert server.snapshot() == before, step
        if commands[step][:3] == ["systemctl", "restart", "--no-block"]:
            break
