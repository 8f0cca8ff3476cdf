"""Reports logged errors to Sentry. Needs ``sentry-sdk``.

A report has the log message and its key, the IDs of updates and jobs, the exception type and the stack trace.
Exception messages and variable values may contain player data or secrets, so they are never sent.
"""

from __future__ import annotations

import atexit
import contextlib
import json
import linecache
import logging
import sys
import traceback
from collections.abc import Iterable, Iterator
from typing import Any

from sentry_sdk.client import Client
from sentry_sdk.transport import Transport
from sentry_sdk.utils import BadDsn
from structlog.contextvars import get_contextvars

import emq
from codemojex.config.settings import BadSettings
from codemojex.telemetry.redaction import redact_secrets

_TAG_FIELDS = ("event_key", "update", "guess", "job", "notice", "part", "kind", "error")
_APP_PACKAGES = ("codemojex", "emq")
_SDK_LOGGERS = ("sentry_sdk", "urllib3")
_FLUSH_TIMEOUT_S = 2.0


class SentryHandler(logging.Handler):
    """Sends every error-level record to Sentry, without blocking or raising.

    Args:
        dsn: SENTRY_DSN.
        secrets: values to redact from every report.
        transport: delivers the reports. The default is HTTPS.

    Raises:
        BadSettings: the DSN is invalid.
    """

    def __init__(self, dsn: str, secrets: Iterable[str], transport: Transport | None = None) -> None:
        super().__init__(logging.ERROR)
        self._secrets = tuple(secrets)
        try:
            # Turn off everything that would collect data about the machine or its libraries.
            self._client = Client(
                dsn,
                release=f"codemojex@{emq.__version__}",
                transport=transport,
                default_integrations=False,
                auto_enabling_integrations=False,
                attach_stacktrace=False,
                auto_session_tracking=False,
                enable_backpressure_handling=False,
                send_client_reports=False,
                max_breadcrumbs=0,
            )
        except BadDsn:
            raise BadSettings(
                "SENTRY_DSN is not a valid DSN. Copy it from Sentry: Settings, Projects, Client Keys."
            ) from None
        atexit.register(self._client.close, timeout=_FLUSH_TIMEOUT_S)

    def emit(self, record: logging.LogRecord) -> None:
        """Report one record."""
        if record.name.startswith(_SDK_LOGGERS):
            return
        with contextlib.suppress(Exception):  # the record is in the log even if reporting fails
            payload = json.dumps(_build_event(record), ensure_ascii=False)
            self._client.capture_event(json.loads(redact_secrets(payload, self._secrets)))


def _build_event(record: logging.LogRecord) -> dict[str, Any]:
    """Build a Sentry event. For a standard-library record, only the format string is sent, not its arguments."""
    fields = record.msg if isinstance(record.msg, dict) else {"event": record.msg, **get_contextvars()}
    if event_key := getattr(record, "event_key", None):
        fields = {**fields, "event_key": event_key}
    event: dict[str, Any] = {
        "level": record.levelname.lower(),
        "logger": record.name,
        "message": str(fields.get("event")),
        "tags": {name: str(fields[name]) for name in _TAG_FIELDS if name in fields},
    }
    error = sys.exception() if fields.get("exc_info") is True else (record.exc_info or (None, None))[1]
    if error is not None:
        event["exception"] = {
            "values": [_serialize_exception(cause) for cause in reversed(list(_cause_chain(error)))]
        }
    return event


def _cause_chain(error: BaseException) -> Iterator[BaseException]:
    """Yield an error and its chain of causes."""
    seen_ids: set[int] = set()
    current: BaseException | None = error
    while current is not None and id(current) not in seen_ids:
        seen_ids.add(id(current))
        yield current
        current = current.__cause__ or (None if current.__suppress_context__ else current.__context__)


def _serialize_exception(error: BaseException) -> dict[str, Any]:
    frames = []
    for frame, line in traceback.walk_tb(error.__traceback__):
        module = frame.f_globals.get("__name__", "")
        code = frame.f_code
        frames.append(
            {
                "module": module,
                "function": code.co_qualname,
                "lineno": line,
                "context_line": linecache.getline(code.co_filename, line).strip(),
                "in_app": module.split(".")[0] in _APP_PACKAGES,
            }
        )
    return {
        "type": type(error).__name__,
        "module": type(error).__module__,
        "stacktrace": {"frames": frames or [{}]},
    }
