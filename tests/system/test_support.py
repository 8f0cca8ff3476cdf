"""Unsupported systems and server versions are reported in one sentence, at startup and by `doctor`."""

from __future__ import annotations

import platform
import re
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest

import emq
from codemojex.cli.doctor import support as support_checks
from codemojex.cli.doctor.checks import run_checks
from codemojex.cli.doctor.findings import Level
from codemojex.config import support
from codemojex.config.settings import read_settings
from tests.support.commands import run_codemojex


@pytest.fixture
def doctor(tmp_path):
    async def findings(**settings):
        found = await run_checks(read_settings(_env_file=None, codemojex_home=tmp_path, **settings))
        return {finding.what: finding for finding in found}

    return findings


def test_running_on_windows_gives_a_one_line_error():
    program = """
import platform, runpy, sys
platform.system = lambda: "Windows"
sys.modules["fcntl"] = None
runpy.run_module("codemojex", run_name="__main__")
"""
    done = subprocess.run(
        [sys.executable, "-c", program, "play"], capture_output=True, text=True, timeout=200
    )

    assert done.returncode == 1
    assert re.fullmatch(r"codemojex: Windows is not supported: .+\n", done.stderr)


@pytest.mark.parametrize("command", ["db upgrade", "play --ephemeral", "worker"])
def test_old_sqlite_gives_a_one_line_error(command, short_folder, monkeypatch):
    monkeypatch.setattr(sqlite3, "sqlite_version", "3.34.1")

    done = run_codemojex(*command.split(), home=short_folder)

    assert done.returncode == 1
    assert re.fullmatch(r"codemojex: SQLite must be .+ but is 3\.34\.1: .+\n", done.stderr)
    assert list(short_folder.rglob("*.sqlite3")) == []


@pytest.mark.parametrize(
    ("system", "level"), [("Linux", Level.OK), ("Darwin", Level.OK), ("FreeBSD", Level.NOTE)]
)
async def test_doctor_checks_system_requirements(doctor, system, level, monkeypatch):
    monkeypatch.setattr(platform, "system", lambda: system)
    assert (await doctor())["system"].level is level


async def test_doctor_does_not_create_a_database(doctor, tmp_path):
    assert "database version" not in await doctor()
    assert list(tmp_path.rglob("*.sqlite3")) == []


async def test_doctor_checks_the_database_version(doctor, database_url, monkeypatch):
    finding = (await doctor(database_url=database_url))["database version"]
    assert finding.level is Level.OK
    product, version = finding.seen.split()

    monkeypatch.setitem(support.MINIMUM_VERSIONS, product, "99")

    findings = await doctor(database_url=database_url)
    (failure,) = (each for each in findings.values() if each.level is Level.FAILED)
    assert f"{product} must be version 99 or later, but is {version}" in failure.seen


@pytest.mark.parametrize(
    ("info", "level", "seen"),
    [
        ("redis_version:6.2.6", Level.FAILED, "but is 6.2.6"),
        ("redis_version:7.0.0", Level.OK, "Redis 7.0.0"),
        ("redis_version:10.0.0", Level.OK, "Redis 10.0.0"),
        ("redis_version:7.2.4\r\nvalkey_version:8.0.1", Level.OK, "Valkey 8.0.1"),
        ("proxy:yes", Level.OK, "unknown"),
    ],
)
async def test_doctor_checks_the_queue_server_version(doctor, valkey_url, info, level, seen, monkeypatch):
    command = emq.Connector.command

    async def with_info(conn, *words):
        return info.encode() if words[0] == "INFO" else await command(conn, *words)

    monkeypatch.setattr(emq.Connector, "command", with_info)

    finding = (await doctor(redis_url=valkey_url))["queue"]
    assert finding.level is level
    assert seen in finding.seen


async def test_doctor_notes_a_standalone_emq_installation_that_shares_files_with_the_game(
    doctor, monkeypatch
):
    assert "installation" not in await doctor()
    monkeypatch.setattr(support_checks, "installed_version", {"emq": "0.1.0"}.get)
    assert (await doctor())["installation"].level is Level.NOTE


def test_installation_guide_states_the_minimum_versions_that_doctor_checks():
    page = (Path(__file__).parents[2] / "docs/operating/install.md").read_text("utf-8")
    assert dict(re.findall(r"^\| (\w+) \| ([\d.]+) \|", page, re.MULTILINE)) == support.MINIMUM_VERSIONS
