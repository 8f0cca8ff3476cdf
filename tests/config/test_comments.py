"""A comment that Docker or Compose passes on as a value is never used as one."""

from __future__ import annotations

import os
from pathlib import Path
from unittest import mock

import pytest

from codemojex.config.settings import VARIABLE_NAMES, BadSettings, Settings, unknown_names
from tests.support.commands import run_codemojex

COMMENT = "# choose one before the launch"


@pytest.fixture(autouse=True)
def no_other_settings(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with mock.patch.dict(os.environ, clear=True):
        yield


# Compose strips the space before a comment. `docker run --env-file` keeps everything after the equals sign.
@pytest.mark.parametrize("value", [COMMENT, "#choose one", "##\tlater", "#", " #later", f'"" {COMMENT}\r'])
def test_a_comment_in_any_variable_selects_the_default(value):
    defaults = Settings()
    os.environ.update(dict.fromkeys([*VARIABLE_NAMES, "HTTPS_PROXY"], value))

    assert (Settings(), Settings().proxy()) == (defaults, None)


@pytest.mark.parametrize(
    ("value", "token"), [(COMMENT, None), (f" {COMMENT}", None), (f"'{COMMENT}'", COMMENT)]
)
def test_a_comment_in_the_settings_file_is_a_value_only_in_quotes(value, token):
    Path(".env").write_text(f"CONSOLE_TOKEN={value}\n")

    assert Settings().console_token == Settings(console_token=token).console_token


@pytest.mark.parametrize("token", ["#8fQ2!xLm0#pZr7w", "#8fQ2!xLm0#pZr7w\r", "four words # and a sign"])
def test_a_password_may_contain_a_number_sign(token):
    os.environ["CONSOLE_TOKEN"] = token

    assert Settings().console_token.get_secret_value() == token


def test_a_secret_file_with_only_a_comment_is_refused():
    Path("token").write_text(f"{COMMENT}\n")
    os.environ["CONSOLE_TOKEN_FILE"] = "./token"

    with pytest.raises(BadSettings, match="comment"):
        Settings()


def test_a_folder_that_an_earlier_version_named_after_a_comment_stays_in_use():
    Path(COMMENT).mkdir()
    os.environ.update(CODEMOJEX_HOME=COMMENT, BACKUP_DIR=f" {COMMENT}", CONSOLE_TOKEN=COMMENT)

    settings = Settings()

    assert (settings.home.name, settings.backup_dir.name, settings.console_token) == (COMMENT, COMMENT, None)


def test_an_ignored_value_is_reported_but_not_shown(tmp_path):
    Path(".env").write_text(f"SENTRY_DSN={COMMENT}\nDAILY_TZ= {COMMENT}\n")

    done = run_codemojex("db", "check", home=tmp_path, CONSOLE_TOKEN=COMMENT, LOG_FORMAT="json")

    first, second = (line for line in done.stderr.splitlines() if "settings.comment_ignored" in line)
    assert ("CONSOLE_TOKEN" in first, "SENTRY_DSN" in second, COMMENT in done.stderr) == (True, True, False)


def test_composes_own_variables_are_not_unknown_settings():
    Path(".env").write_text("COMPOSE_PROJECT_NAME=test\nCOMPOSE_PROFILES=proxy\n")

    assert unknown_names() == []
