"""Sentry receives the location of an error, but no secrets or player data."""

from __future__ import annotations

import io
import json
import logging
import sys
from collections.abc import Iterator

import pytest
import structlog
from sentry_sdk.envelope import Envelope
from sentry_sdk.transport import Transport

from codemojex.config.settings import BadSettings, Settings, read_settings
from codemojex.telemetry.logs import id_fields, start_logs
from codemojex.telemetry.redaction import collect_secrets
from codemojex.telemetry.sentry import SentryHandler
from tests.support.commands import restoring_process_state

pytestmark = pytest.mark.slow

TOKEN = "7000000001:plantedTokenOfNoBotInTheWorld0000"
DSN = "https://plantedKey0001@127.0.0.1:9/5"
PLAYER_TEXT = "Ada Lovelace wrote 🍎🍌🍇"


class RecordingTransport(Transport):
    """A Sentry transport that records events instead of sending them."""

    def __init__(self) -> None:
        super().__init__()
        self.bodies: list[str] = []

    def capture_envelope(self, envelope: Envelope) -> None:
        self.bodies.append(envelope.serialize().decode())


def _settings(**given: object) -> Settings:
    urls = {"database_url": "postgresql://me:hush-1@10.0.0.1/x", "redis_url": "redis://:hush-2@10.0.0.1"}
    return read_settings(_env_file=None, telegram_token=TOKEN, **urls, **given)


@pytest.fixture(autouse=True)
def _restore_logging() -> Iterator[None]:
    with restoring_process_state():
        yield


def _fail(asked: str) -> None:
    try:
        raise ValueError(f"https://example.org/bot{TOKEN}/getMe {asked}")
    except ValueError as error:
        raise RuntimeError(f"hush-1 {PLAYER_TEXT}") from error


def test_sentry_event_has_the_stack_trace_but_no_secrets_or_player_data() -> None:
    start_logs(_settings(), io.StringIO())
    transport = RecordingTransport()
    logging.getLogger().addHandler(SentryHandler(DSN, collect_secrets(_settings(sentry_dsn=DSN)), transport))
    log = structlog.get_logger("codemojex.planted")

    # Log sensitive data in a field, the message, a chained traceback with locals, and another library's logger.
    log.warning("this is no error")
    with structlog.contextvars.bound_contextvars(**id_fields(guess=["JOB0KHTOWnGLuA"])):
        try:
            _fail(PLAYER_TEXT)
        except RuntimeError:
            log.exception(
                "a part failed",
                event_key="part.failed",
                part=f"asked {TOKEN}",
                chat=5_000_000_001,
                name=PLAYER_TEXT,
            )
        log.error(f"asked redis://:hush-2@10.0.0.1 with {DSN}")
        logging.getLogger("another").error("%s was seen with %s", PLAYER_TEXT, TOKEN, exc_info=sys.exc_info())

    assert len(transport.bodies) == 3
    first = json.loads(transport.bodies[0].splitlines()[-1])
    assert (first["message"], first["tags"]["guess"]) == ("a part failed", "JOB0KHTOWnGLuA")
    assert first["tags"]["event_key"] == "part.failed"
    assert [each["type"] for each in first["exception"]["values"]] == ["ValueError", "RuntimeError"]
    assert first["exception"]["values"][-1]["stacktrace"]["frames"][-1]["function"] == "_fail"
    everything = "".join(transport.bodies)
    for secret in (
        TOKEN,
        TOKEN.partition(":")[2],
        "hush-",
        "plantedKey",
        "Ada",
        "🍎",
        "5000000001",
        '"vars"',
    ):
        assert secret not in everything, secret


def test_sentry_needs_a_valid_dsn_and_the_sdk(monkeypatch: pytest.MonkeyPatch) -> None:
    for given, handlers in (({}, []), ({"sentry_dsn": DSN}, [SentryHandler])):
        start_logs(_settings(**given), io.StringIO())
        assert [type(each) for each in logging.getLogger().handlers[1:]] == handlers
    with pytest.raises(BadSettings, match="SENTRY_DSN is not a valid"):
        start_logs(_settings(sentry_dsn="nonsense"))
    monkeypatch.setitem(sys.modules, "codemojex.telemetry.sentry", None)
    with pytest.raises(BadSettings, match="pip install 'sentry-sdk"):
        start_logs(_settings(sentry_dsn=DSN))
