"""A settings file gives the intended settings, or an error that names the line."""

import os
from pathlib import Path
from unittest import mock

import pytest
from dotenv import dotenv_values

from codemojex.config.env_file import EnvFile, EnvFileError
from codemojex.config.settings import BadSettings, read_settings, unknown_names
from codemojex.config.sources import current_file, using_file
from codemojex.store.urls import database_url

URL = "postgresql://me:hush@127.0.0.1/game"
CLEAN = f"DATABASE_URL={URL}\n# Café\nLOG_LEVEL=ERROR\nLOG_FORMAT=json\nWEBHOOK_LISTEN=0.0.0.0:81\n"


@pytest.fixture
def read(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def read(content, **environment):
        (tmp_path / ".env").write_bytes(content.encode() if isinstance(content, str) else content)
        with mock.patch.dict(os.environ, environment, clear=True):
            return read_settings()

    return read


@pytest.mark.slow
@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize(
    ("encoding", "bom"),
    [("utf-8", ""), ("utf-8", "\ufeff"), ("utf-16-le", "\ufeff"), ("utf-16-be", "\ufeff")],
)
def test_utf8_and_marked_utf16_give_the_same_settings(read, encoding, bom, newline):
    assert read((bom + CLEAN.replace("\n", newline)).encode(encoding)) == read(CLEAN)


@pytest.mark.parametrize("start", ["", "# A comment\n", "\n"])
@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be", "utf-32"])
def test_other_encodings_are_refused(read, encoding, start):
    with pytest.raises(BadSettings, match=r"\.env, line [12]: the file must be in UTF-8.*NUL"):
        read((start + CLEAN).encode(encoding))


@pytest.mark.parametrize(
    "content",
    [
        CLEAN.encode("cp1252"),
        CLEAN.lower(),
        CLEAN.replace("json", "JSON"),
        CLEAN.replace("=", " = ").replace("\n", " \t\n"),
        CLEAN.replace("=0.0.0.0", "="),
        CLEAN.replace("LOG_", "export LOG_"),
        f"{CLEAN}export DATABASE_URL\n",
        f"{CLEAN}other=\nexport OTHER\n",
        f"{CLEAN}A='1 BACKUPS_KEPT=3'\nB= \"1 BACKUPS_KEPT=3\"\n",
        f"{CLEAN}A=1 # BACKUPS_KEPT=3\nB= # or BACKUPS_KEPT=3\n# C=1 BACKUPS_KEPT=3\n",
        f"{CLEAN}A=-x MY_BACKUPS_KEPT=3 b=2\nB=/?BACKUPS_KEPT=3\n",
        CLEAN.replace(URL, f'"{URL}" # pooled'),
        CLEAN.replace(URL, f'"{URL}\\n"'),
        f"#\u200b A comment\nOTHER_PROGRAM=é\nPORT=3000\n{CLEAN}",
    ],
)
def test_common_spellings_give_the_same_settings(read, content):
    assert read(content) == read(CLEAN)


@pytest.mark.parametrize(
    "line",
    [
        f'DATABASE_URL="{URL}',
        f"DATABASE_URL='{URL}",
        f'DATABASE_URL="{URL}\nOTHER="x"',
        f'DATABASE_URL="{URL}\nOTHER=x"',
        f"DATABASE_URL=“{URL}”",
        f'"DATABASE_URL={URL}"',
        f"DATABASE_URL: {URL}",
        f"DATABASE_URL\t{URL}",
        f'  "DATABASE_URL": "{URL}",',
        f"- DATABASE_URL={URL}",
        f"set DATABASE_URL={URL}",
        f'$env:DATABASE_URL="{URL}"',
        "DATABASE_URL=${{Postgres.DATABASE_URL}}",
        f"DATABASE_URL={URL}é".encode("cp1252"),
        f"DATABASE_URL={URL}\r\n".encode("utf-16-le"),
        f"\ufeffDATABASE_URL={URL}",
        f"\u200bDATABASE_URL={URL}",
        f"DATABASE_URL={URL}\u200b",
        f"DATABASE_URL={URL}\x1a",
        f"D\u0410TABASE_URL={URL}",
        'BACKUP_DIR="/hush\\backups"',
        'OTHER_PROGRAM="hush\nhush"',
        "GAMES_KEPT_DAYS365",
        "BACKUPS_KEPT",
        "export BACKUPS_KEPT # hush",
        "export FOO=hush BACKUPS_KEPT=3",
        "FOO=hush; BACKUPS_KEPT=3\nFOO=2",
        "FOO= BACKUPS_KEPT=3",
        "foo=hush\tbackups_kept = 3",
        "BACKUP_DIR=/hush#1 TELEGRAM_TOKEN_FILE=/hush",
        "OTHER=hush\u200dhush",
        "OTHER=hush👨\u200d",
        "OTHER=hush\u200d👨",
        "OTHER=hush\U000e0067\U000e007f",
        "=== hush",
        "123:hush",
        f"{URL}?a=b",
        "WORKER_BATCH=hush",
        "CONSOLE_TOKEN=hush",
        "WEBHOOK_URL=https://me:hush/hook",
        "CODEMOJEX_HOME=~no-such-user/data",
    ],
)
def test_an_invalid_line_is_reported_without_revealing_its_value(read, line):
    with pytest.raises(BadSettings, match=r"\.env, line 3: ") as error:
        read(b"LOG_LEVEL=INFO\r\n\r\n" + (line.encode() if isinstance(line, str) else line))
    assert "hush" not in str(error.value)


@pytest.mark.parametrize("end", ['B="b"', 'B=b"'])
def test_a_setting_swallowed_by_an_earlier_quote_is_reported(read, end):
    with pytest.raises(BadSettings, match=r"line 1: .*(close its|matching) quote"):
        read(f'A="a\nDATABASE_URL={URL}\n{end}\n')


@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_utf8_appended_to_utf16_is_reported(read, end):
    with pytest.raises(BadSettings, match=r"line 2: .*UTF-8"):
        read("LOG_LEVEL=INFO\r\n".encode("utf-16") + f"DATABASE_URL={URL}{end}".encode())


def test_an_invalid_line_is_refused_even_if_it_is_overridden(read):
    with pytest.raises(BadSettings, match="line 1: "):
        read('DATABASE_URL="x\n', DATABASE_URL=URL)
    with pytest.raises(BadSettings, match="line 1: "):
        read(f'DATABASE_URL="x\nDATABASE_URL={URL}')


@pytest.mark.parametrize(
    "value",
    [
        "{}#b # c",
        "'{} # b'",
        r'"{}\t\"b"',
        r"{}\new$b",
        "${{A}}{}${{NO_SUCH:-c}}",
        "'\"{}\"'",
        "' {} '",
        "“{}”",
    ],
)
def test_values_are_parsed_the_same_way_as_in_python_dotenv(read, value):
    settings = read(f"A=a\nB=b\nCONSOLE_TOKEN=first\nB\nCONSOLE_TOKEN={value.format('x' * 16)}\n")
    assert settings.console_token.get_secret_value() == dotenv_values(".env")["CONSOLE_TOKEN"]


def test_the_size_is_limited_before_and_after_expansion(read):
    assert read(CLEAN.encode().ljust(2**20, b"#")) == read(CLEAN)
    for content in (CLEAN.encode().ljust(2**20 + 1, b"#"), "A=x\n" + "A=${A}${A}\n" * 22):
        with pytest.raises(BadSettings, match="1 MiB"):
            read(content)


def test_virtual_environment_named_dot_env_is_ignored(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / ".env").mkdir()
    assert read_settings() == read_settings(_env_file=None)


def test_a_secret_pasted_on_its_own_line_is_refused_without_being_shown(read):
    with pytest.raises(BadSettings, match="line 1: ") as error:
        read("hush\nTELEGRAM_TOKN=x\n")
    assert "hush" not in str(error.value)


def test_an_unknown_name_without_a_value_is_not_listed(read):
    read("hush=\nTELEGRAM_TOKN=x\n")
    assert [each.name for each in unknown_names()] == ["TELEGRAM_TOKN"]


def test_a_bare_name_is_refused_even_if_the_environment_sets_it(read):
    with pytest.raises(BadSettings, match="line 1: "):
        read("BACKUPS_KEPT\n", BACKUPS_KEPT="3")


@pytest.mark.parametrize(
    "emoji",
    [
        "👨\u200d👩\u200d👧",
        "👩🏽\u200d💻",
        "🏳\ufe0f\u200d🌈",
        "🏃\u200d♀\ufe0f",
        "1\ufe0f\u20e3",
        "🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f",
    ],
)
def test_an_emoji_sequence_is_accepted_in_a_value_and_in_a_secret_file(read, tmp_path, emoji):
    url = f"sqlite:///{tmp_path}/{emoji}.db"
    (tmp_path / "secret").write_bytes(url.encode())

    assert read(f"OTHER={emoji}\nDATABASE_URL={url}").database_url == url
    assert read("DATABASE_URL_FILE=secret").database_url == url


def test_quotes_and_carriage_returns_passed_on_by_docker_are_removed(read):
    settings = read("", DATABASE_URL=f'"{URL}"\r', LOG_LEVEL="'warn'", REDIS_URL='""')
    assert (settings.database_url, settings.log_level, settings.redis_url) == (URL, "WARNING", None)


def test_port_in_the_environment_is_the_default_for_webhook_listen(read):
    assert read("", PORT="5000").webhook_listen == "0.0.0.0:5000"
    assert read("WEBHOOK_LISTEN=127.0.0.1:81", PORT="5000").webhook_address == ("127.0.0.1", 81)
    assert (
        read("", PORT="/dev/ttyS0").webhook_address
        == read("PORT=5000").webhook_address
        == ("127.0.0.1", 8080)
    )


def test_port_variable_applies_to_the_mini_app_unless_a_webhook_is_configured(read):
    app = "MINIAPP_URL=https://play.example.org/\n"
    assert read(f"{app}WEBHOOK_URL=", PORT="5000").miniapp_listen == "0.0.0.0:5000"
    assert read(f"{app}MINIAPP_LISTEN=127.0.0.1:81", PORT="5000").miniapp_address == ("127.0.0.1", 81)
    both = read(f"{app}WEBHOOK_URL=https://example.org/hook", PORT="5000")
    assert (both.webhook_listen, both.miniapp_listen) == ("0.0.0.0:5000", "127.0.0.1:8090")


@pytest.mark.parametrize(
    "options",
    ["pgbouncer=true&connection_limit=1&sslmode=require", "schema=public&ssl=true", "sslmode=require&supa=x"],
)
def test_url_options_for_other_drivers_are_understood(options):
    assert database_url(f"{URL}?{options}") == database_url(f"{URL}?sslmode=require")


@pytest.mark.parametrize("value", ["a b # c", "it's", "C:\\new\\", "${HOME}", '"é"'])
def test_update_writes_a_value_that_reads_back_and_keeps_other_lines(tmp_path, value):
    path = tmp_path / ".env"
    path.write_bytes(b"# Caf\xe9\r\n\r\nexport a = 1\r\nA=2\r\nB='x'")

    EnvFile.read(path).update({"A": value, "C": "3"})

    assert {name: each.value for name, each in EnvFile.read(path).entries.items()} == {
        "A": value,
        "B": "x",
        "C": "3",
    }
    assert path.read_bytes().startswith(b"# Caf\xe9\r\n\r\nexport A=")
    assert list(tmp_path.iterdir()) == [path]


def test_a_pipe_with_an_invalid_line_is_refused_each_time_that_it_is_read():
    reading, writing = os.pipe()
    os.write(writing, b'DATABASE_URL="postgresql://db.example/game\n')
    os.close(writing)

    with os.fdopen(reading), using_file(Path(f"/dev/fd/{reading}")):
        for _ in range(2):
            with pytest.raises(EnvFileError, match="line 1"):
                current_file()
