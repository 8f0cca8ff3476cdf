"""No log line contains a secret, in any format, including tracebacks."""

from __future__ import annotations

import io
import json
import logging
from functools import partial
from urllib.parse import quote, quote_plus

import pytest
import structlog

from codemojex.config.settings import read_settings
from codemojex.telemetry.logs import start_logs
from codemojex.telemetry.redaction import collect_secrets, redact_secrets
from tests.support.commands import restoring_process_state

TOKEN = "7000000001:plantedTokenOfNoBotInTheWorld0000"
HOOK_SECRET = "plantedWebhookSecret-0001"
HOSTILE = "\x1bevil\x07\x9b\u202e\r"


@pytest.fixture(autouse=True)
def _restore_logging():
    with restoring_process_state():
        yield


def _settings(**given):
    return read_settings(_env_file=None, telegram_token=TOKEN, webhook_secret=HOOK_SECRET, **given)


URLS = {
    "postgresql://me:hush-1@10.0.0.1/x": {"hush-1"},
    "postgresql://me:hu%2Fsh@10.0.0.1/x": {"hu%2Fsh"},
    "postgresql://me:hu/s@h:2@10.0.0.1/x": {"hu/s@h:2"},
    "postgresql://me:hush-1@[10.0.0.1/x": {"hush-1"},
    "postgresql://10.0.0.1/x?user=me&password=hush-1": {"hush-1"},
    "redis://:hush-1@10.0.0.1:6379?sentinel_password=hush-2": {"hush-1", "hush-2"},
    "sqlite+aiosqlite:///game.sqlite3": set(),
}


@pytest.mark.parametrize("url", URLS)
def test_passwords_are_found_in_every_url_that_has_one(url):
    found = set(collect_secrets(_settings(database_url=url))) - {TOKEN, HOOK_SECRET}
    assert found >= URLS[url]
    assert bool(found) is bool(URLS[url])
    assert found == set(collect_secrets(_settings(redis_url=url))) - {TOKEN, HOOK_SECRET}


def test_passwords_in_the_api_and_webhook_urls_are_secrets():
    url = "https://me:hush-1@10.0.0.1"
    assert "hush-1" in collect_secrets(_settings(telegram_api_url=url))
    assert "hush-1" in collect_secrets(_settings(webhook_url=url))


AWKWARD_PASSWORD = "hu\"s'h\\ é/%1"


@pytest.mark.parametrize(
    "escape",
    [
        str,
        quote,
        quote_plus,
        repr,
        json.dumps,
        partial(json.dumps, ensure_ascii=False),
        lambda word: repr({"it's": [word]}),
    ],
)
@pytest.mark.parametrize("form", ["text", "json"])
def test_secret_is_redacted_in_every_escaped_form(form, escape):
    output = io.StringIO()
    start_logs(
        _settings(redis_url=f"redis://:{quote(AWKWARD_PASSWORD, safe='')}@10.0.0.1", log_format=form), output
    )

    structlog.get_logger("planted").warning(
        "asked", about=f"<{escape(AWKWARD_PASSWORD)}>", more=[AWKWARD_PASSWORD]
    )

    assert output.getvalue().count("[secret]") == 2
    assert "hu" not in output.getvalue()


@pytest.mark.parametrize("form", ["text", "json"])
def test_log_lines_contain_no_terminal_control_characters(form):
    output = io.StringIO()
    start_logs(_settings(log_format=form), output)

    log = structlog.get_logger("planted")
    try:
        raise ValueError(HOSTILE)
    except ValueError:
        log.exception(HOSTILE, name=HOSTILE, more=[HOSTILE])

    assert "evil" in output.getvalue()
    assert not set(output.getvalue()) & (set(HOSTILE) - set("evil"))


@pytest.mark.parametrize("form", ["text", "json"])
@pytest.mark.parametrize("level", ["DEBUG", "INFO"])
def test_secret_is_redacted_in_messages_fields_and_tracebacks(form, level):
    output = io.StringIO()
    url = "postgresql://me:hu%2Fsh@10.0.0.1/x"
    start_logs(_settings(database_url=url, log_format=form, log_level=level), output)

    # Log secrets in a field, in the message, in a chained traceback, and through another library's logger.
    log = structlog.get_logger("planted")
    log.warning(f"asked {url}", token=TOKEN, about={"secret": HOOK_SECRET})
    try:
        try:
            raise ValueError(f"https://example.org/bot{TOKEN}/getMe")
        except ValueError as error:
            raise RuntimeError(f"hu/sh or {HOOK_SECRET}") from error
    except RuntimeError:
        log.exception("it failed")
    logging.getLogger("another").error("seen %s", TOKEN)

    text = output.getvalue()
    assert text.count("[secret]") >= 6
    assert [secret for secret in (TOKEN, HOOK_SECRET, "hu%2Fsh", "hu/sh") if secret in text] == []


def test_json_lines_carry_the_event_key_of_structlog_and_stdlib_events():
    output = io.StringIO()
    start_logs(_settings(log_format="json"), output)

    structlog.get_logger("game").warning("first", event_key="game.first")
    logging.getLogger("emq.worker").warning("second", extra={"event_key": "emq.second"})

    lines = [json.loads(line) for line in output.getvalue().splitlines()]
    assert [(line["event"], line["event_key"]) for line in lines] == [
        ("first", "game.first"),
        ("second", "emq.second"),
    ]


ADVICE = (
    "The database at postgresql://codemojex:***@localhost/codemojex is too old; run `codemojex db upgrade`. "
    'password authentication failed for user "codemojex"; /var/lib/codemojex/emq.sock; Redis 7.2'
)


@pytest.mark.parametrize("password", ["codemojex", "code", "postgres", "password", "db", "a", "7", "upgrade"])
def test_a_password_that_is_part_of_the_programs_own_text_leaves_advice_readable(password):
    secrets = collect_secrets(
        _settings(database_url=f"postgresql://codemojex:{password}@localhost/codemojex")
    )

    assert redact_secrets(ADVICE, secrets) == ADVICE


@pytest.mark.parametrize("password", ["codemojex", "password", "secret", "a", "upgrade", "sunshine"])
@pytest.mark.parametrize(
    "text",
    [
        "postgresql://me:{}@localhost/x",
        "redis://:{}@localhost",
        "next=redis%3A%2F%2F%3A{}%40localhost",
        "?user=me&sslpassword={}&port=1",
        "host=db password='{}' port=1",
        "PGPASSWORD={}",
        "{{'password': '{}'}}",
        '"{{\\"password\\": \\"{}\\"}}"',
        "/?token={}",
        "Authorization: Bearer {}",
        "unknown command 'AUTH', with args beginning with: '{}' ",
        "unknown command 'HELLO', with args beginning with: '3' 'AUTH' 'me' '{}' ",
        "`codemojex db copy postgresql://me:{}@localhost/x`",
    ],
)
def test_any_password_is_redacted_where_a_credential_belongs(text, password):
    assert redact_secrets(text.format(password), [password]) == text.format("[secret]")


@pytest.mark.parametrize("password", ["sunshine", "upgrade", "x9z", "codemojex1", "my-codemojex", "a!"])
def test_any_other_password_is_redacted_even_inside_a_word(password):
    text = f"run `codemojex doctor`: bad{password}here"

    assert redact_secrets(text, [password]) == "run `codemojex doctor`: bad[secret]here"


def test_a_secret_is_redacted_although_it_begins_like_a_command_or_a_public_password():
    secrets = ["codemojex", "hush", "hush-1", "codemojex-2"]

    assert (
        redact_secrets("`codemojex hush-1` me:codemojex-2@", secrets) == "`codemojex [secret]` me:[secret]@"
    )
