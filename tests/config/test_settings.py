"""Reading and validating settings, and their agreement with `.env.example`."""

import re
from pathlib import Path

import pytest

from codemojex.config.settings import BadSettings, Settings, misspelt_names, read_settings
from codemojex.telemetry.redaction import collect_secrets

ROOT = Path(__file__).parents[2]
LINE = re.compile(r"^#?([A-Z_]+)=(.*)$", re.MULTILINE)


def test_example_file_lists_every_setting_with_its_default():
    documented = dict(LINE.findall((ROOT / ".env.example").read_text()))

    defaults = {}
    for name, field in Settings.model_fields.items():
        default = field.default
        defaults[name.upper()] = "" if default is None else str(getattr(default, "value", default))

    assert documented == defaults


def test_example_file_is_a_valid_configuration(monkeypatch):
    for name in Settings.model_fields:
        monkeypatch.delenv(name.upper(), raising=False)

    settings = read_settings(_env_file=ROOT / ".env.example")

    assert settings == read_settings(_env_file=None)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("WORKER_BATCH", "many"),
        ("GUESS_QUEUE", "a b"),
        ("NOTIFY_QUEUE", "emq"),
        ("TELEGRAM_API_URL", "nonsense"),
        ("WORKER_LEASE_MS", "0"),
        ("LOG_LEVEL", "LOUD"),
        ("SWEEP_SECONDS", "-1"),
        ("WEBHOOK_URL", "example.org/hook"),
        ("WEBHOOK_URL", "https://example.org/hook?x=1"),
        ("WEBHOOK_URL", "https:///hook"),
        ("WEBHOOK_URL", "https://example.org:99999/hook"),
        ("WEBHOOK_LISTEN", "8080"),
        ("WEBHOOK_LISTEN", "127.0.0.1:99999"),
        ("WEBHOOK_LISTEN", "::1:8080"),
        ("MINIAPP_URL", "play.example.org"),
        ("MINIAPP_URL", "http://play.example.org/"),
        ("MINIAPP_URL", "http://localhost.example.org/"),
        ("MINIAPP_URL", "https://user:password@play.example.org/"),
        ("MINIAPP_URL", "https://user:pass/word@play.example.org/"),
        ("MINIAPP_URL", "https://play.example.org/?"),
        ("MINIAPP_URL", "https://play.example.org/#game"),
        ("MINIAPP_URL", "https://play.example.org/my app"),
        ("MINIAPP_URL", "https:///app"),
        ("MINIAPP_LISTEN", "8090"),
        ("OPS_LISTEN", "9090"),
        ("OPS_LISTEN", "127.0.0.1:99999"),
        ("WEBHOOK_SECRET", "not a secret"),
        ("WEBHOOK_SECRET", "x" * 257),
        ("DAILY_TZ", "Europe/Berln"),
        ("DAILY_TZ", "Europe"),
        ("DAILY_TZ", "../../etc/passwd"),
    ],
)
def test_invalid_value_is_reported_with_the_name_of_its_setting(monkeypatch, name, value):
    monkeypatch.setenv(name, value)

    with pytest.raises(BadSettings) as raised:
        read_settings(_env_file=None)

    assert str(raised.value).startswith(f"{name}: ")
    assert "codemojex settings" in str(raised.value)


def test_empty_environment_variable_overrides_the_file_with_the_default(monkeypatch, tmp_path):
    file = tmp_path / ".env"
    file.write_text("REDIS_URL=redis://elsewhere\nWORKER_BATCH=7\nGUESS_QUEUE=theirs\n")
    monkeypatch.delenv("GUESS_QUEUE", raising=False)

    monkeypatch.setenv("REDIS_URL", "")
    monkeypatch.setenv("WORKER_BATCH", "")
    settings = read_settings(_env_file=file)

    assert (settings.redis_url, settings.worker_batch, settings.guess_queue) == (None, 100, "theirs")


def test_misspelt_names_finds_typos_and_ignores_unrelated_variables():
    environment = [
        "TELEGRAM_TOKN",
        "TELEGRAM_BOT_TOKEN",
        "HOME",
        "REDIS_HOST",
        "LOG_LEVEL",
        "LOG_LEVELS",
        "TOKEN",
    ]
    found = misspelt_names(dict.fromkeys(environment, "x"))
    assert [(each.name, each.suggestion) for each in found] == [
        ("TELEGRAM_TOKN", "TELEGRAM_TOKEN"),
        ("TELEGRAM_BOT_TOKEN", "TELEGRAM_TOKEN"),
    ]


def test_unknown_time_zone_error_gives_an_example(monkeypatch):
    monkeypatch.setenv("DAILY_TZ", "CEST")

    with pytest.raises(
        BadSettings, match=r"^DAILY_TZ: there is no such time zone; use a name like Europe/Berlin"
    ):
        read_settings(_env_file=None)


@pytest.mark.parametrize(
    ("value", "where"),
    [
        ("127.0.0.1:8080", ("127.0.0.1", 8080)),
        ("[::1]:80", ("::1", 80)),
        ("bot.internal:0", ("bot.internal", 0)),
    ],
)
def test_webhook_listen_is_parsed_into_host_and_port(monkeypatch, value, where):
    monkeypatch.setenv("WEBHOOK_LISTEN", value)
    assert read_settings(_env_file=None).webhook_address == where


@pytest.mark.parametrize(
    ("value", "where"), [("", None), ("127.0.0.1:9090", ("127.0.0.1", 9090)), ("[::1]:0", ("::1", 0))]
)
def test_ops_listen_is_parsed_into_host_and_port_or_none(monkeypatch, value, where):
    monkeypatch.setenv("OPS_LISTEN", value)
    assert read_settings(_env_file=None).ops_address == where


@pytest.mark.parametrize(
    "url",
    ["https://play.example.org", "https://example.org:8443/app/", "http://localhost:8090/", "http://[::1]/"],
)
def test_miniapp_url_is_https_or_on_loopback(url):
    assert read_settings(_env_file=None, miniapp_url=url).miniapp_address == ("127.0.0.1", 8090)


_APP = {"miniapp_url": "https://play.example.org/"}
_WEBHOOK = {"webhook_url": "https://example.org/hook"}


@pytest.mark.parametrize(
    ("given", "other"),
    [
        (_WEBHOOK | {"miniapp_listen": "127.0.0.1:8080"}, "WEBHOOK_LISTEN"),
        (_WEBHOOK | {"webhook_listen": ":8090"}, "WEBHOOK_LISTEN"),
        ({"ops_listen": "localhost:8090"}, "OPS_LISTEN"),
    ],
)
def test_miniapp_cannot_share_a_port(given, other):
    with pytest.raises(BadSettings, match=f"MINIAPP_LISTEN and {other} both use port"):
        read_settings(_env_file=None, **_APP, **given)
    assert read_settings(_env_file=None, **given).miniapp_address is None


@pytest.mark.parametrize(
    "given",
    [
        {"miniapp_listen": "127.0.0.1:8080"},  # the bot polls
        {"miniapp_listen": "127.0.0.1:0", "ops_listen": "127.0.0.1:0"},
        {"ops_listen": "127.0.0.2:8090"},
        {"ops_listen": "[::]:8090"},
    ],
)
def test_listeners_that_can_coexist_are_accepted(given):
    assert read_settings(_env_file=None, **_APP, **given).miniapp_address is not None


def test_webhook_secret_is_hidden_from_repr_and_logs(monkeypatch):
    monkeypatch.setenv("WEBHOOK_SECRET", "aSecretOfThisTest")
    settings = read_settings(_env_file=None)

    assert "aSecretOfThisTest" not in repr(settings)
    assert "aSecretOfThisTest" in collect_secrets(settings)


def test_missing_token_error_says_where_to_get_one():
    with pytest.raises(BadSettings, match="@BotFather"):
        read_settings(_env_file=None).token()


def test_same_name_for_both_queues_is_rejected(monkeypatch):
    monkeypatch.setenv("GUESS_QUEUE", "x")
    monkeypatch.setenv("NOTIFY_QUEUE", "x")

    with pytest.raises(BadSettings, match="GUESS_QUEUE and NOTIFY_QUEUE are the same"):
        read_settings(_env_file=None)


def test_make_home_creates_a_folder_only_its_owner_can_access(monkeypatch, tmp_path):
    monkeypatch.setenv("CODEMOJEX_HOME", str(tmp_path / "home"))

    home = read_settings(_env_file=None).make_home()

    assert home.stat().st_mode & 0o777 == 0o700


def test_make_home_raises_bad_settings_if_the_folder_cannot_be_created(monkeypatch, tmp_path):
    (tmp_path / "file").write_text("")
    monkeypatch.setenv("CODEMOJEX_HOME", str(tmp_path / "file" / "home"))

    with pytest.raises(BadSettings, match=r"CODEMOJEX_HOME: cannot create"):
        read_settings(_env_file=None).make_home()


def test_home_defaults_to_xdg_data_home(monkeypatch, tmp_path):
    monkeypatch.delenv("CODEMOJEX_HOME", raising=False)
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    assert read_settings(_env_file=None).home == tmp_path / "codemojex"
    assert read_settings(_env_file=None, codemojex_home="/elsewhere").home == Path("/elsewhere")


def test_database_in_the_default_home_is_detected_when_xdg_data_home_overrides_it(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    for name in ("CODEMOJEX_HOME", "DATABASE_URL"):
        monkeypatch.delenv(name, raising=False)
    default = tmp_path / ".local/share/codemojex"
    assert read_settings(_env_file=None).overlooked_home is None

    for folder, expected in ((default, default), (tmp_path / "data/codemojex", None)):
        folder.mkdir(parents=True)
        (folder / "codemojex.sqlite3").touch()
        assert read_settings(_env_file=None).overlooked_home == expected
