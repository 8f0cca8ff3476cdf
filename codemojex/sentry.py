"""Errors of the log, told to Sentry as well, where an operator wants that. Needs ``sentry-sdk``.

What leaves the machine is what went wrong and where: the words of the line, the ids of updates and jobs, the kind of
the error and its way through the code. The text of an error may quote a player, and values in the code are theirs or
secret: those stay here.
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
from codemojex.redaction import redacted
from codemojex.settings import BadSettings

_ABOUT = ("event_key", "update", "guess", "job", "notice", "part", "kind", "error")
_OURS = ("codemojex", "emq")
_ITS_OWN = ("sentry_sdk", "urllib3")
_LAST_S = 2.0


class SentryHandler(logging.Handler):
    """Tells Sentry of every line that is an error; never waits for it, and never fails.

    Args:
        dsn: SENTRY_DSN.
        secrets: what must not be in anything that is told.
        transport: carries it there; None: over HTTPS.

    Raises:
        BadSettings: the address is none.
    """

    def __init__(self, dsn: str, secrets: Iterable[str], transport: Transport | None = None) -> None:
        super().__init__(logging.ERROR)
        self._secrets = tuple(secrets)
        try:
            # Whatever it finds out by itself, about the machine or its libraries, it is not to look for.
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
                "SENTRY_DSN is no address of a project. Copy it from Sentry: Settings, Projects, Client Keys."
            ) from None
        atexit.register(self._client.close, timeout=_LAST_S)

    def emit(self, record: logging.LogRecord) -> None:
        """Tell of one line."""
        if record.name.startswith(_ITS_OWN):
            return
        with contextlib.suppress(Exception):  # the line itself is in the log, whatever becomes of this
            told = json.dumps(_event(record), ensure_ascii=False)
            self._client.capture_event(json.loads(redacted(told, self._secrets)))


def _event(record: logging.LogRecord) -> dict[str, Any]:
    """What Sentry is told of a line: of another library's only the pattern, not what was filled in."""
    said = record.msg if isinstance(record.msg, dict) else {"event": record.msg, **get_contextvars()}
    if event_key := getattr(record, "event_key", None):
        said = {**said, "event_key": event_key}
    event: dict[str, Any] = {
        "level": record.levelname.lower(),
        "logger": record.name,
        "message": str(said.get("event")),
        "tags": {name: str(said[name]) for name in _ABOUT if name in said},
    }
    error = sys.exception() if said.get("exc_info") is True else (record.exc_info or (None, None))[1]
    if error is not None:
        event["exception"] = {"values": [_exception(each) for each in reversed(list(_chain(error)))]}
    return event


def _chain(error: BaseException) -> Iterator[BaseException]:
    """An error, and each that led to the one before."""
    seen: set[int] = set()
    at: BaseException | None = error
    while at is not None and id(at) not in seen:
        seen.add(id(at))
        yield at
        at = at.__cause__ or (None if at.__suppress_context__ else at.__context__)


def _exception(error: BaseException) -> dict[str, Any]:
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
                "in_app": module.split(".")[0] in _OURS,
            }
        )
    return {
        "type": type(error).__name__,
        "module": type(error).__module__,
        "stacktrace": {"frames": frames or [{}]},
    }
