"""Secrets that are given as NAME_FILE."""

import json
import os
from pathlib import Path

import pytest
from pydantic import SecretStr

from codemojex.config.secret_files import SECRET_NAMES
from codemojex.config.settings import VARIABLE_NAMES, BadSettings, Settings, misspelt_names, unknown_names
from codemojex.telemetry.redaction import collect_secrets
from tests.support.commands import run_codemojex

TOKEN = "7:hush"
VALUES = {
    "TELEGRAM_TOKEN": TOKEN,
    "TELEGRAM_API_URL": "https://ada:hush-api@api.invalid",
    "TELEGRAM_PROXY": "socks5://ada:hush-proxy@proxy.invalid:1",
    "DATABASE_URL": "postgresql://ada:hush-database@db.invalid/game",
    "REDIS_URL": "redis://:hush-queue@queue.invalid/0",
    "WEBHOOK_URL": "https://ada:hush-webhook@bot.invalid/hush",
    "WEBHOOK_SECRET": "hush-secret",
    "CONSOLE_TOKEN": "hush-console-token",
    "SENTRY_DSN": "https://hush@sentry.invalid/1",
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    for name in VARIABLE_NAMES:
        monkeypatch.delenv(name, raising=False)
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def token_file(monkeypatch):
    monkeypatch.setenv("TELEGRAM_TOKEN_FILE", "token")
    return Path("token")


def error():
    with pytest.raises(BadSettings) as raised:
        Settings()
    assert "hush" not in str(raised.value)
    return str(raised.value)


def test_every_secret_can_come_from_a_file_and_is_redacted():
    for name, value in VALUES.items():
        Path(name).write_text(f"{value}\n")
    Path(".env").write_text("".join(f"{name}_FILE={name}\n" for name in VALUES))
    expected = Settings(None, **{name.lower(): value for name, value in VALUES.items()})

    assert (Settings(), unknown_names()) == (expected, [])
    assert sum("hush" in secret for secret in set(collect_secrets(Settings()))) == len(VALUES)
    assert set(SECRET_NAMES) == set(VALUES)
    assert {name.upper() for name, value in expected if isinstance(value, SecretStr)} < set(SECRET_NAMES)


@pytest.mark.slow
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("text", ["{}", "{}\n", "{} \r\n\r\n", '\n"{}"\r'])
def test_file_is_read_however_it_was_saved(token_file, encoding, text):
    token_file.write_bytes(text.format(TOKEN).encode(encoding))

    assert Settings().token() == TOKEN


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        (b"", "empty"),
        (b"\xef\xbb\xbf \r\n", "empty"),
        (b"hush" * 20_000, "at most"),
        (b"7:hush\xff", "UTF-8"),
        (b"7:hush\0", "UTF-8"),
        (b"7:hush\r\n\x1a", "UTF-8"),
        ("\u200b7:hush".encode(), "invisible"),
        ("7:hush".encode("utf-16-be"), "must be in UTF-8"),
        ("7:hush".encode("utf-32"), "must be in UTF-8"),
        ("7:hush".encode("utf-16") + b"\n", "UTF-8"),
        (b"7:hush\n8:hush", "one line"),
        (b"TELEGRAM_TOKEN=7:hush", "only the value"),
        (b"'7:hush", "quotes"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_unusable_file_is_named_but_not_quoted(token_file, data, cause):
    token_file.write_bytes(data)

    assert cause in error()
    assert str(token_file.absolute()) in error()


@pytest.mark.parametrize(
    ("location", "cause"),
    [
        ("/missing/token", "/missing/token: No such file"),
        (".", "Is a directory"),
        ("/dev/zero", "at most"),
        (TOKEN, "set TELEGRAM_TOKEN instead"),
        ("hush" * 100, "set TELEGRAM_TOKEN instead"),
        (VALUES["DATABASE_URL"], "set TELEGRAM_TOKEN instead"),
    ],
)
def test_bad_location_is_reported_unless_it_may_be_the_secret(monkeypatch, location, cause):
    monkeypatch.setenv("TELEGRAM_TOKEN_FILE", location)

    assert error().startswith("TELEGRAM_TOKEN_FILE")
    assert cause in error()


@pytest.mark.parametrize(
    ("environment", "lines", "token"),
    [
        ({"TELEGRAM_TOKEN": "8:hush", "TELEGRAM_TOKEN_FILE": "token"}, "", None),
        ({}, "TELEGRAM_TOKEN=8:hush\nTELEGRAM_TOKEN_FILE=token", None),
        ({"TELEGRAM_TOKEN": TOKEN, "TELEGRAM_TOKEN_FILE": "token"}, "", TOKEN),
        ({}, "TELEGRAM_TOKEN=\nTELEGRAM_TOKEN_FILE=token", TOKEN),
        ({"TELEGRAM_TOKEN_FILE": "token"}, "TELEGRAM_TOKEN=8:hush", TOKEN),
        ({"TELEGRAM_TOKEN_FILE": ""}, "TELEGRAM_TOKEN=8:hush", "8:hush"),
        ({"TELEGRAM_TOKEN": "8:hush"}, "TELEGRAM_TOKEN_FILE=missing", "8:hush"),
    ],
)
def test_environment_overrides_the_settings_file_and_two_values_in_one_place_conflict(
    monkeypatch, environment, lines, token
):
    Path("token").write_text(TOKEN)
    Path(".env").write_text(lines)
    for name, value in environment.items():
        monkeypatch.setenv(name, value)

    if token is None:
        assert "both set" in error()
    else:
        assert Settings().token() == token


def test_pipe_is_read_once(monkeypatch):
    reader, writer = os.pipe()
    os.write(writer, TOKEN.encode())
    os.close(writer)
    monkeypatch.setenv("TELEGRAM_TOKEN_FILE", f"/dev/fd/{reader}")

    assert Settings().token() == Settings().token() == TOKEN
    os.close(reader)


def test_file_variable_is_no_misspelling_but_can_be_misspelt():
    assert misspelt_names({"TELEGRAM_TOKEN_FILE": "", "WEBHOOK_SECRET_FILE": ""}) == []
    assert misspelt_names({"TELEGRAM_TOKEN_FLIE": ""})[0].suggestion == "TELEGRAM_TOKEN_FILE"


def test_settings_command_shows_the_file_and_hides_its_value(tmp_path):
    names = [name for name in VALUES if name != "SENTRY_DSN"]
    for name in names:
        Path(name).write_text(VALUES[name])

    table, as_json = (
        run_codemojex("settings", option, home=tmp_path, **{f"{name}_FILE": name for name in names})
        for option in ("--effective", "--json")
    )

    assert (table.returncode, table.stderr) == (0, "")
    assert "hush" not in table.stdout + as_json.stdout
    assert json.loads(as_json.stdout)["settings"]["REDIS_URL"]["secret_file"] == str(tmp_path / "REDIS_URL")
