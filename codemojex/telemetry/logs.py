"""Structured logging, with secrets redacted from every line.

Each call passes a plain message and a stable key, as in ``log.info("webhook set", event_key="webhook.set")``.
Run ``make docs`` after adding one.
"""

from __future__ import annotations

import logging
import sys
from collections.abc import Iterable
from typing import Any, TextIO

import structlog

from codemojex.config.settings import BadSettings, LogFormat, Settings
from codemojex.telemetry.redaction import Redactor, collect_secrets
from emq.support.escaping import printable

# Loggers whose routine messages are suppressed. The HTTP libraries log request URLs, and a Bot API URL contains the
# token. Alembic logs routine progress at INFO.
_NOISY_LOGGERS = ("alembic", "httpx", "httpcore", "telegram", "aiohttp.access", "asyncio")


def id_fields(**ids: Iterable[str | int]) -> dict[str, str]:
    """Return the log fields that identify what an event concerns, so that a guess can be traced by its ID.

    Args:
        ids: the IDs for ``update``, ``guess``, ``job`` or ``notice``. Several are joined with spaces.
    """
    joined_ids = {name: " ".join(map(str, values)) for name, values in ids.items()}
    return {name: values for name, values in joined_ids.items() if values}


def is_tracing() -> bool:
    """Return whether per-guess debug events are enabled. Call this first, to avoid building an event needlessly."""
    return logging.getLogger().isEnabledFor(logging.DEBUG)


def _escape_controls(_: Any, __: str, event: Any) -> Any:
    """Escape terminal control characters in a rendered line or in an event's values."""
    if isinstance(event, str):
        return printable(event)
    return {name: printable(value) if isinstance(value, str) else value for name, value in event.items()}


def _sentry_handlers(settings: Settings, secrets: Iterable[str]) -> list[logging.Handler]:
    """Return the Sentry handler, if SENTRY_DSN is set."""
    if settings.sentry_dsn is None:
        return []
    try:
        from codemojex.telemetry.sentry import SentryHandler
    except ModuleNotFoundError:
        raise BadSettings(
            f"SENTRY_DSN is set, but sentry-sdk is not installed. Run `{sys.executable} -m pip install "
            "'sentry-sdk>=3,<4'`, or unset SENTRY_DSN."
        ) from None
    return [SentryHandler(settings.sentry_dsn.get_secret_value().strip(), secrets)]


def start_logs(settings: Settings, stream: TextIO | None = None) -> None:
    """Send every log line of this process to ``stream`` (stderr by default) in the configured format.

    Raises:
        BadSettings: SENTRY_DSN is set, but is invalid or sentry-sdk is missing.
    """
    stream = stream or sys.stderr
    shared_processors: list[Any] = [
        structlog.contextvars.merge_contextvars,
        structlog.stdlib.add_log_level,
        structlog.stdlib.add_logger_name,
        structlog.stdlib.ExtraAdder(),
        structlog.processors.TimeStamper(fmt="iso", utc=True),
    ]
    renderers: list[Any] = (
        [structlog.processors.JSONRenderer(ensure_ascii=False), _escape_controls]
        if settings.log_format is LogFormat.JSON
        # Use plain tracebacks, because the rich ones print local variables, which may hold secrets.
        else [
            _escape_controls,
            structlog.dev.ConsoleRenderer(
                colors=stream.isatty(), exception_formatter=structlog.dev.plain_traceback
            ),
        ]
    )
    formatter = structlog.stdlib.ProcessorFormatter(
        foreign_pre_chain=shared_processors,
        processors=[
            structlog.stdlib.ProcessorFormatter.remove_processors_meta,
            structlog.processors.format_exc_info,
            *renderers,
        ],
    )
    handler = logging.StreamHandler(stream)
    secrets = collect_secrets(settings)
    handler.setFormatter(Redactor(formatter, secrets))
    root = logging.getLogger()
    root.handlers = [handler, *_sentry_handlers(settings, secrets)]
    root.setLevel(settings.log_level)
    for name in _NOISY_LOGGERS:
        logging.getLogger(name).setLevel(logging.WARNING)
    structlog.configure(
        processors=[
            structlog.stdlib.filter_by_level,
            *shared_processors,
            structlog.stdlib.ProcessorFormatter.wrap_for_formatter,
        ],
        logger_factory=structlog.stdlib.LoggerFactory(),
        wrapper_class=structlog.stdlib.BoundLogger,
        cache_logger_on_first_use=False,
    )
