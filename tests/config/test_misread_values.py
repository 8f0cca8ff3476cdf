"""Values that mean something else to their author: a thousand written as 1.000, and a shell's dollar syntax."""

from __future__ import annotations

import json
import os
from pathlib import Path
from unittest import mock

import pytest

from codemojex.config.settings import BadSettings, Settings, unexpanded_names
from tests.support.commands import run_codemojex

KEPT_NAMES = [name.upper() for name in Settings.model_fields if "kept" in name]


@pytest.fixture(autouse=True)
def _empty_environment(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with mock.patch.dict(os.environ, {"HOME": str(tmp_path), "_": "codemojex"}, clear=True):
        yield


def error_for(name, value):
    os.environ[name] = value
    with pytest.raises(BadSettings) as caught:
        Settings()
    return str(caught.value)


@pytest.mark.parametrize("name", KEPT_NAMES)
def test_a_point_between_thousands_is_refused_like_a_comma(name):
    expected = error_for(name, "1,000")

    assert name in expected
    for value in ("1.000", "36.000", "365.000", "+1.000", "01.000", '" 1.000 "'):
        assert error_for(name, value) == expected


def test_other_decimal_zeros_keep_their_meaning():
    for value, days in {"30.0": 30, "30.00": 30, "30.0000": 30, "1000.000": 1_000, "0.000": 0}.items():
        os.environ.update(GAMES_KEPT_DAYS=value, GUESSES_GROUP="30.000")
        assert (Settings().games_kept_days, Settings().guesses_group) == (days, 30)


@pytest.mark.parametrize(
    "value",
    [
        "$HOME/backups",
        '"$HOME"',
        "/srv/$UNSET_NAME",
        "/a$HOME",
        "/$disk",
        "$unset/a",
        "/$(date)",
        "/`date`",
        "${A:?b}",
    ],
)
def test_shell_syntax_is_reported_and_keeps_its_meaning(value):
    Path(".env").write_text(f"disk=mnt\nBACKUP_DIR={value}\n")

    assert (unexpanded_names(), str(Settings().backup_dir)) == (["BACKUP_DIR"], value.strip('"'))


@pytest.mark.parametrize(
    "value",
    [
        "pa$word",
        "PA$WORD",
        "pa$$word",
        "$ecret",
        "a-$Q-b",
        "a-$QZx",
        "cost$",
        "a$_",
        "a$(b",
        "${HOME}",
        "a # $HOME",
    ],
)
def test_a_dollar_sign_in_a_password_is_not_reported(value):
    Path(".env").write_text(f"CONSOLE_TOKEN={value}\nOTHER_PROGRAM=$HOME\n")

    assert unexpanded_names() == []


def test_only_the_value_in_use_is_reported():
    Path("secret").write_text("$(this is a password)")
    Path(".env").write_text("BACKUP_DIR=$HOME/a\nCONSOLE_TOKEN_FILE=secret\n")
    os.environ.update(BACKUP_DIR="/backups", CODEMOJEX_HOME="$HOME/from-docker")

    assert unexpanded_names() == ["CODEMOJEX_HOME"]


@pytest.mark.slow
def test_a_command_warns_with_the_fix_and_without_the_secret(tmp_path):
    Path(".env").write_text("BACKUP_DIR=$HOME/backups\nCONSOLE_TOKEN=$(openssl rand -hex 16)\n")

    done = run_codemojex("settings", "--effective", home=tmp_path, LOG_FORMAT="json")

    warnings = [json.loads(line) for line in done.stderr.splitlines() if "settings.not_expanded" in line]
    assert [each["name"] for each in warnings] == ["BACKUP_DIR", "CONSOLE_TOKEN"]
    assert ("${HOME}" in done.stderr, "openssl" in done.stdout + done.stderr) == (True, False)


@pytest.mark.slow
def test_doctor_has_a_note_with_the_fix_and_without_the_secret(tmp_path):
    Path(".env").write_text("CONSOLE_TOKEN=$(openssl rand -hex 16)\n")

    done = run_codemojex("doctor", "--preflight", "--json", home=tmp_path)

    [note] = [each for each in json.loads(done.stdout)["findings"] if "CONSOLE_TOKEN" in each["seen"]]
    assert (note["level"], "${HOME}" in note["cure"], "openssl" in done.stdout) == ("note", True, False)
