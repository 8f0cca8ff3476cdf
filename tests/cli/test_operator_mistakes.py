"""Common mistakes get a message that names the fix."""

import sys

import pytest

from tests.support.commands import run_codemojex


@pytest.mark.slow
@pytest.mark.parametrize("command", ["maintenance on", "player forget 1 --yes", "player trace 1", "audit"])
def test_default_database_is_announced_once(tmp_path, command):
    unconfigured = {"CODEMOJEX_HOME": "", "XDG_DATA_HOME": str(tmp_path), "TELEGRAM_TOKEN": "7:token"}
    run_codemojex("db", "upgrade", home=tmp_path, **unconfigured)

    def warnings():
        return run_codemojex(*command.split(), home=tmp_path, **unconfigured).stderr.count("no settings file")

    assert warnings() == 1
    (tmp_path / ".env").touch()
    assert warnings() == 0


def test_missing_database_suggests_env_file(tmp_path):
    home = tmp_path / "мой бот"
    home.mkdir()
    error = run_codemojex("maintenance", home=home).stderr
    assert "--env-file" in error
    assert str(home) in error


@pytest.mark.parametrize("path", [r"C:\Bot\data", "C:/Bot/data", r"\\server\bot"])
@pytest.mark.parametrize(("name", "form"), [("CODEMOJEX_HOME", "{}"), ("DATABASE_URL", "sqlite:///{}")])
def test_windows_path_is_refused(tmp_path, path, name, form):
    done = run_codemojex("db", "upgrade", home=tmp_path, **{name: form.format(path)})
    assert done.returncode == 1
    assert name in done.stderr
    assert "Windows path" in done.stderr
    assert not list(tmp_path.iterdir())


@pytest.mark.slow
def test_existing_folder_with_a_windows_name_still_works(tmp_path):
    (tmp_path / r"C:\Bot").mkdir()
    assert run_codemojex("db", "upgrade", home=tmp_path, CODEMOJEX_HOME=r"C:\Bot").returncode == 0


@pytest.mark.slow
@pytest.mark.parametrize("command", ["ban", "pause", "forget"])
def test_unknown_player_name_suggests_player_find(tmp_path, sqlite_url, command):
    done = run_codemojex("player", command, "@ada", home=tmp_path, DATABASE_URL=sqlite_url)
    assert done.returncode == 2
    assert "player find" in done.stderr


def test_effective_settings_are_shown_without_sentry_sdk(tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "codemojex.telemetry.sentry", None)
    done = run_codemojex("settings", "--effective", home=tmp_path, SENTRY_DSN="http://hush@127.0.0.1/1")
    assert "SENTRY_DSN" in done.stdout
    assert "sentry-sdk" in done.stderr
    assert "hush" not in done.stdout + done.stderr


@pytest.mark.parametrize(
    ("name", "value", "advice"),
    [
        ("TELEGRAM_TOKEN", "bot7:hunter2", 'prefix such as "bot"'),
        ("TELEGRAM_TOKEN", "Token: 7:hunter2", "prefix"),
        ("TELEGRAM_TOKEN", "https://api.telegram.org/bot7:hunter2/getMe", "prefix"),
        ("TELEGRAM_TOKEN", "7:hunter2 # prod", "comment"),
        ("TELEGRAM_TOKEN", "7:hunter2#prod", "comment"),
        ("GUESSES_PER_SECOND", "1,5", "like 2 or 1.5"),
        ("WORKER_LEASE_MS", "30 s", "whole number like 30000"),
        ("GAMES_KEPT_DAYS", "1,000", "whole number like 10"),
    ],
)
def test_a_pasted_value_is_refused_with_its_cause(tmp_path, name, value, advice):
    (tmp_path / "token").write_text(value)
    forms = [{name: value}, *([{f"{name}_FILE": "token"}] if name == "TELEGRAM_TOKEN" else [])]

    for form in forms:
        done = run_codemojex("settings", "--effective", home=tmp_path, **form)
        assert (done.returncode, name in done.stderr, advice in done.stderr) == (1, True, True), done
        assert "hunter2" not in done.stderr


def test_a_token_of_telegrams_test_environment_is_accepted(tmp_path):
    assert (
        run_codemojex("settings", "--effective", home=tmp_path, TELEGRAM_TOKEN="7:token/test").returncode == 0
    )
