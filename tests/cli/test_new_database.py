"""A slip in the settings never starts a new, empty game in the default database."""

from __future__ import annotations

import os

import pytest

from codemojex.config.settings import BadSettings, Settings
from codemojex.monitoring.findings import Finding, Level
from codemojex.process.alerts import make_alerter
from codemojex.process.new_database import prepare_default_database
from tests.cli.stopped_bot import on_default_database
from tests.support.commands import run_codemojex


@pytest.fixture
def home(tmp_path, monkeypatch):
    """The default data folder of a user who has no settings."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(os, "environ", {"HOME": str(tmp_path)})
    return tmp_path / ".local/share/codemojex"


@pytest.mark.slow
@on_default_database
@pytest.mark.parametrize("command", ["up", "init", "db upgrade", "restore game.backup"])
@pytest.mark.parametrize("slip", ["misspelling", "unmounted disk", "XDG_DATA_HOME"])
async def test_command_refuses_and_creates_nothing(bot, command, slip):
    await bot.run("backup", "game.backup")
    elsewhere = bot.folder / "elsewhere"
    variables, remedy = {
        "misspelling": ({"HOME": str(elsewhere), "DATABSE_URL": bot.url}, "of DATABASE_URL"),
        "unmounted disk": ({"CODEMOJEX_HOME": str(elsewhere / "home")}, f"mkdir -p {elsewhere}"),
        "XDG_DATA_HOME": ({"XDG_DATA_HOME": str(elsewhere)}, f"set CODEMOJEX_HOME={bot.home}"),
    }[slip]

    assert remedy in await bot.run(*command.split(), code=1, **variables)

    assert not elsewhere.exists()


@pytest.mark.slow
@on_default_database
async def test_other_commands_and_alerts_do_not_create_the_folders_of_an_unmounted_disk(bot, telegram):
    home, operator = bot.folder / "disk/home", telegram.person("Ada")
    await operator.send("/start")
    values = {"telegram_token": telegram.token, "telegram_api_url": telegram.url, "database_url": None}
    alerter = make_alerter(Settings(None, codemojex_home=home, operator_chat_id=operator.id, **values))

    await bot.run("queue", "queues", code=1, CODEMOJEX_HOME=str(home))
    await alerter.update([Finding("bot", Level.FAILED, "cannot run")], [], urgent=True)

    await operator.wait_for("cannot run", timeout_s=60)
    assert not home.parent.exists()


@pytest.mark.parametrize(
    "name",
    ["DATABSE_URL", "DATBSE_URL", "DATABASE_ULR", "database_uri", "DATABASE_URL_FLIE", "CODEMOJEX_HOM"],
)
def test_misspelling_in_the_settings_file_is_refused_beside_an_empty_setting(home, tmp_path, name):
    (tmp_path / ".env").write_text(f"DATABASE_URL=\n{name}=hush\n")

    with pytest.raises(BadSettings, match=name) as refusal:
        prepare_default_database(Settings())

    assert ("hush" in str(refusal.value), home.exists()) == (False, False)


@pytest.mark.parametrize(
    "variables",
    [
        {},
        {"DATABSE_URL": ""},
        {"TEST_DATABASE_URL": "x", "CODEMOJEX_PORT": "1", "REDIS_ULR": "x"},
        {"DATABASE_USER": "game", "DATABASE_SSL": "1", "DATABASE_URL_TEST": "x", "CODEMOJEX_HOST": "x"},
        {"PG_DATABASE_URL": "x", "DATABASE_FILE": "x", "DATABASE_USER_FILE": "x"},
        {"CODEMOJEX_HOM": "x", "CODEMOJEX_HOME": "~/data"},
        {"CODEMOJEX_HOME": "~/.local/share/codemojex"},
        {"XDG_DATA_HOME": "{tmp_path}/new/share"},
    ],
    ids=str,
)
def test_correct_settings_get_their_folder(home, tmp_path, variables):
    os.environ.update({name: value.format(tmp_path=tmp_path) for name, value in variables.items()})

    prepare_default_database(settings := Settings())

    assert settings.home.is_dir()


def test_existing_or_configured_database_is_never_refused(home, tmp_path):
    os.environ.update(DATABSE_URL="x")
    settings = Settings(database_url="sqlite:///game", codemojex_home=tmp_path / "new/home")
    prepare_default_database(settings)
    assert settings.make_home().is_dir()

    home.mkdir(parents=True)
    (home / "codemojex.sqlite3").touch()
    prepare_default_database(Settings())


@pytest.mark.slow
def test_local_play_needs_neither_the_parent_folder_nor_correct_names(short_folder):
    variables = {"CODEMOJEX_HOME": str(short_folder / "new/home"), "DATABSE_URL": "x"}

    done = run_codemojex("play", home=short_folder, stdin="/help\n", **variables)

    assert done.returncode == 0, done.stderr


@pytest.mark.slow
def test_a_command_after_local_play_says_where_its_games_are(short_folder):
    saved_games = short_folder / "play"
    assert str(saved_games) not in run_codemojex("console", home=short_folder).stderr
    run_codemojex("play", home=short_folder, stdin="/help\n")

    refused = run_codemojex("console", home=short_folder)

    assert refused.returncode == 1
    assert f"CODEMOJEX_HOME={saved_games} codemojex console" in refused.stderr
