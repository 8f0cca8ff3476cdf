"""A setting that was meant to be expanded, and was not, is refused with a remedy that loses no data."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path
from unittest import mock

import pytest

from codemojex.config.settings import BadSettings, Settings
from tests.support.commands import run_codemojex

PADDING = "hush" * 4  # a console token must have 16 characters


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    """Run in an empty folder, with only HOME and PATH set."""
    for name in ("bot", "my home"):
        (tmp_path / name).mkdir()
    monkeypatch.chdir(tmp_path / "bot")
    with mock.patch.dict(os.environ, {"HOME": str(tmp_path / "my home"), "PATH": os.defpath}, clear=True):
        yield tmp_path / "my home"


def read(text: str, **environment: str) -> Settings:
    Path(".env").write_text(text)
    with mock.patch.dict(os.environ, environment):
        return Settings()


def refusal(text: str, **environment: str) -> str:
    with pytest.raises(BadSettings) as error:
        read(text, **environment)
    assert "hush" not in str(error.value)
    return str(error.value)


@pytest.mark.parametrize(
    "line",
    [
        "CONSOLE_TOKEN=$(openssl rand -hex 16 hush)",
        "CONSOLE_TOKEN='$( cat hush )'",
        "WEBHOOK_SECRET=`cat hush`",
        "DATABASE_URL=postgresql://me:$PASSWORD@db.example/hush",
        "BACKUP_DIR=$HOME/backups",
        'BACKUP_DIR="$HOME"',
        "BACKUP_DIR=/a$HOME",
        "BACKUP_DIR=/$disk",
        "BACKUP_DIR=$unset/a",
        "BACKUP_DIR=${A:?b}",
        "BACKUP_DIR=${base}/b",
    ],
)
def test_shell_syntax_is_refused_by_name_and_line(line):
    message = refusal(f"disk=mnt\nbase=$HOME/a\n{line}\n")

    assert f".env, line 3: {line.partition('=')[0]}: must not have shell syntax" in message
    assert "${HOME}" in message


@pytest.mark.parametrize("value", ["$HOME/a", "${HOME}/a", '"$unset/a"', "$(DISK)/a", "${{volume.PATH}}"])
def test_shell_syntax_in_the_environment_is_refused(value):
    assert re.match("CODEMOJEX_HOME: must not .* In the environment", refusal("", CODEMOJEX_HOME=value))


@pytest.mark.parametrize(
    "password",
    ["pa$word", "PA$WORD", "pa$$word", "a$home", "$ecret", "a-$Q-b", "a-$QZx", "cost$", "a$(b", "a`b"],
)
def test_a_dollar_sign_in_a_password_is_kept(password):
    for settings in (
        read(f"CONSOLE_TOKEN={password}-{PADDING}"),
        read("", CONSOLE_TOKEN=f"{password}-{PADDING}"),
    ):
        assert settings.console_token.get_secret_value() == f"{password}-{PADDING}"


def test_a_password_that_resembles_shell_syntax_works_from_the_advised_file():
    password = f"$({PADDING})"
    assert "CONSOLE_TOKEN_FILE" in refusal(f"CONSOLE_TOKEN={password}")

    Path("secret").write_text(password)
    assert read("CONSOLE_TOKEN_FILE=secret").console_token.get_secret_value() == password


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("DATABASE_URL=${UNSET}", "DATABASE_URL"),
        ("DATABASE_URL_FILE=${UNSET}", "DATABASE_URL_FILE"),
        (f"CONSOLE_TOKEN='{PADDING}${{hush}}'", "CONSOLE_TOKEN"),
        ("BACKUP_DIR=${LATER}/backups\nLATER=/srv", "BACKUP_DIR"),
        ("BACKUP_DIR=${HOME-/srv}", "BACKUP_DIR"),
        ("BACKUP_DIR=${HOME:-${PATH}}", "BACKUP_DIR"),
        ("DATABASE_URL=${{Postgres.DATABASE_URL}}", "DATABASE_URL"),
        ("A=${UNSET}/a\nB=${A}/b\nBACKUP_DIR=${B:-/c}", "BACKUP_DIR"),
    ],
)
def test_a_reference_that_cannot_be_resolved_is_refused_at_its_line(text, name):
    message = refusal(f"# Settings\n{text}\n")

    assert f".env, line 2: {name}: " in message
    assert "${NAME:-}" in message


def test_what_is_expanded_or_belongs_to_another_program_is_accepted(home):
    settings = read(
        "OTHER=$(date) $HOME ${UNSET} ${{a.b}}\n"
        "TZ=\nDAILY_TZ=${TZ}\n"
        "A=${UNSET}\nA=cm\nGUESS_QUEUE=${A}${UNSET:-}\n"
        "CODEMOJEX_HOME=${HOME}/bot # not $HOME\n"
        "BACKUP_DIR=backups\n"
        "CONSOLE_TOKEN=# run $(openssl rand -hex 16), or use ${UNSET}\n"
        "REDIS_URL=${UNSET:-}\n"
    )

    assert (settings.home, settings.backup_folder) == (home / "bot", Path("backups").absolute())
    assert (settings.daily_tz, settings.guess_queue) == ("UTC", "cm")
    assert settings.console_token is settings.redis_url is None


def test_only_the_value_in_use_is_checked():
    text = "BACKUP_DIR=$HOME/a\nGUESS_QUEUE=${UNSET}\nGUESS_QUEUE=a\nREDIS_URL=${UNSET}\nDATABASE_URL_FILE=${UNSET}\n"

    assert read(text, BACKUP_DIR="/b", REDIS_URL="", DATABASE_URL="").backup_folder == Path("/b")
    assert len(refusal(text, DATABASE_URL="").splitlines()) == 2


def create(*files: str | Path) -> None:
    for file in map(Path, files):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(file.name)


def follow_advice(text: str) -> Settings:
    """Run the commands in the error for these settings, and read the settings that it advises."""
    message = refusal(text)
    for command in re.findall(r"run `(.*)`, then", message):
        subprocess.run(["sh", "-c", command], check=True)
    return read("\n".join(re.findall(r"then set (.*)", message)))


def test_the_advised_command_moves_a_folder_to_where_it_was_meant_to_be(home):
    create("$HOME/new/backups/game.backup")

    settings = follow_advice("BACKUP_DIR=$HOME/new/backups")

    assert settings.backup_folder == home / "new/backups"
    assert os.listdir(settings.backup_folder) == ["game.backup"]


@pytest.mark.parametrize("value", ["$HOME/taken", "$HOME", "$UNSET/a", "$(pwd)/a", "`pwd`/a"])
def test_the_advised_command_never_moves_data_into_an_existing_folder(home, value):
    create(f"{value}/game.backup", home / "taken/other", "backups/other")

    settings = follow_advice(f"BACKUP_DIR={value}")

    assert os.listdir(settings.backup_folder) == ["game.backup"]
    assert os.listdir(home / "taken") == os.listdir("backups") == ["other"]


def test_a_folder_inside_the_data_folder_moves_with_it(home):
    """`init` used to write the backups' folder as an absolute path inside the data folder."""
    create("$HOME/bot/codemojex.sqlite3", "$HOME/bot/backups/game.backup")

    settings = follow_advice(f"BACKUP_DIR={Path.cwd()}/$HOME/bot/backups\nCODEMOJEX_HOME=$HOME/bot")

    assert (settings.home, settings.backup_folder) == (home / "bot", home / "bot/backups")
    assert os.listdir(settings.backup_folder) == ["game.backup"]


def test_a_database_moves_with_its_log(home):
    create("$HOME/game.db", "$HOME/game.db-wal")

    settings = follow_advice("DATABASE_URL=sqlite:///$HOME/game.db?timeout=5")

    assert settings.database_url == f"sqlite:///{home}/game.db?timeout=5"
    assert {file.name: file.read_text() for file in home.iterdir()} == {
        n: n for n in ("game.db", "game.db-wal")
    }


def test_data_beside_the_settings_file_is_found_from_another_folder(home):
    create(home / "$HOME/a/game.backup")
    (home / "bot.env").write_text("BACKUP_DIR=$HOME/a")

    with pytest.raises(BadSettings, match="mv "):
        Settings(home / "bot.env")


def test_an_empty_folder_needs_no_move():
    Path("$HOME/a").mkdir(parents=True)
    assert "mv " not in refusal("BACKUP_DIR=$HOME/a")


def test_data_at_the_path_that_an_unset_variable_left_is_named():
    create("data/codemojex.sqlite3")
    assert f"{Path('data').absolute()} already holds data" in refusal("CODEMOJEX_HOME=${UNSET}data")


@pytest.mark.slow
@pytest.mark.parametrize("command", ["up", "init", "doctor", "console"])
def test_a_command_stops_before_it_creates_anything(command):
    Path(".env").write_text("BACKUP_DIR=$HOME/backups\nCONSOLE_TOKEN=$(openssl rand -hex 16)\n")

    done = run_codemojex(command, home=Path.cwd())

    assert (done.returncode, os.listdir(), "openssl" in done.stdout + done.stderr) == (1, [".env"], False)
    assert re.findall(r"line \d: (\w+)", done.stdout + done.stderr) == ["BACKUP_DIR", "CONSOLE_TOKEN"]
