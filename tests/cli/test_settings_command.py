"""`codemojex settings` and `--env-file`."""

import json
import os
from pathlib import Path

import pytest

from codemojex.cli.redaction import redact_url
from codemojex.config.settings import settings_file
from tests.support.commands import run_codemojex


def test_settings_without_options_prints_the_template_even_if_the_env_file_is_broken(tmp_path):
    (tmp_path / ".env").write_text('DATABASE_URL="')
    assert (
        run_codemojex("settings", home=tmp_path).stdout
        == (Path(__file__).parents[2] / ".env.example").read_text()
    )


def test_effective_settings_show_sources_and_hide_secrets(tmp_path):
    file = tmp_path / "bot.env"
    file.write_text("TELEGRAM_TOKEN=7:hush\n\nREDIS_URL=redis://:hush@localhost\nLOG_LEVEL=DEBUG\n")
    (tmp_path / ".env").write_text("WORKER_BATCH=7")
    given = {"LOG_LEVEL": "error", "PORT": "81", "WEBHOOK_URL": "https://localhost/hush"}

    text, as_json = (
        run_codemojex("--env-file", "bot.env", "settings", flag, home=tmp_path, **given).stdout
        for flag in ("--effective", "--json")
    )

    found = {name: tuple(each.values()) for name, each in json.loads(as_json)["settings"].items()}
    assert found["REDIS_URL"] == ("redis://:***@localhost", "file", 3)
    assert found["LOG_LEVEL"] == ("ERROR", "environment", None)
    assert found["WORKER_BATCH"] == (100, "default", None)
    assert found["WEBHOOK_LISTEN"] == ("0.0.0.0:81", "PORT", None)
    assert str(file) in text
    assert "hush" not in text + as_json
    assert settings_file() != file, "the option lasts for one command"


def test_env_file_may_be_a_pipe(tmp_path):
    reading, writing = os.pipe()
    os.write(writing, b"WORKER_BATCH=7\n")
    os.close(writing)
    done = run_codemojex("--env-file", f"/dev/fd/{reading}", "settings", "--json", home=tmp_path)
    os.close(reading)
    assert json.loads(done.stdout)["settings"]["WORKER_BATCH"]["value"] == 7


@pytest.mark.parametrize(
    ("line", "command", "code"),
    [
        ('DATABASE_URL="postgresql://me:hush@127.0.0.1:1/x', "db upgrade", 1),
        ("DATABASE_URL=psql 'postgresql://me:hush@127.0.0.1:1/x'", "stats", 1),
        ("DATABASE_URL=sqlite:///x?timeout=1&timeout=2", "stats", 1),
        ("REDIS_URL=rdis://:hush@127.0.0.1:1", "player paused", 1),
        ("DATABASE_URL=${UNSET}", "settings --effective", 1),
        ("PORT=81", "settings --effective", 0),
    ],
)
def test_errors_and_warnings_name_the_line(tmp_path, line, command, code):
    (tmp_path / "bot.env").write_text(f"WEBHOOK_URL=https://localhost/x\n{line}\n")

    done = run_codemojex("--env-file", "bot.env", *command.split(), home=tmp_path)

    assert (done.returncode, done.stderr.count("\n")) == (code, 1)
    assert "bot.env, line 2" in done.stderr
    assert "hush" not in done.stderr
    assert [file.name for file in tmp_path.iterdir()] == ["bot.env"]


@pytest.mark.parametrize(
    ("url", "shown"),
    [
        ("sqlite:////var/my games/a.db", "sqlite:////var/my games/a.db"),
        ("sqlite:////home/me@work/a.db", "sqlite:////home/me@work/a.db"),
        ("redis+cluster://hush@a:1,[::1]:2", "redis+cluster://***@a:1,[::1]:2"),
        ("unix://me:hush@/run/socket?db=1", "unix://me:***@/run/socket?db=1"),
        ("postgres://me:hu/s@h#@db/x", "postgres://me:***@db/x"),
        ("postgres://db/x?sslmode=require&password=hu&sh", "postgres://db/x?sslmode=require&***&***"),
        ("postgres://db/x?password=hu@sh", "***"),
        ("postgres://db/x&password=hush", "***"),
        ("postgres://me:hush/x", "***"),
        ("host=db password=hush", "***"),
    ],
)
def test_redact_url_keeps_only_the_non_secret_parts(url, shown):
    assert redact_url(url) == shown
