"""Remove tokens and passwords from text and log events."""

from __future__ import annotations

import json
import logging
import re
from collections.abc import Callable, Iterable
from functools import cache, partial
from urllib.parse import quote, quote_plus, unquote

from codemojex.config.settings import Settings

# A password is the text between the user name and the last @, even if not percent-encoded, or a query parameter.
_PASSWORD_PATTERNS = (
    re.compile(r"://[^:/?#]*:([^/?#@]+)@"),
    re.compile(r"://[^:/?#]*:(.+)@"),
    re.compile(r"[?&][a-z_]*password=([^&#]+)", re.IGNORECASE),
)


class Redactor(logging.Formatter):
    """Wraps a formatter and redacts known secrets from its output, including tracebacks."""

    def __init__(self, inner: logging.Formatter, secrets: Iterable[str]) -> None:
        super().__init__()
        self._inner = inner
        self._secrets = tuple(secrets)

    def format(self, record: logging.LogRecord) -> str:
        return redact_secrets(self._inner.format(record), self._secrets)


def redact_secrets(text: str, secrets: Iterable[str]) -> str:
    """Return ``text`` with the secrets redacted, including their URL-encoded, JSON-escaped and repr forms."""
    for encoded_secret in _encoded_forms(tuple(secrets)):
        text = text.replace(encoded_secret, "[secret]")
    return text


@cache
def _encoded_forms(secrets: tuple[str, ...]) -> list[str]:
    """Return every encoded form of the secrets, longest first, so that no replacement leaves part of a longer one."""
    plain_forms = {form for secret in secrets for form in (secret, unquote(secret)) if form}
    encoded_forms = {
        encode(form) for form in plain_forms for encode in (str, quote, quote_plus, partial(quote, safe=""))
    }
    for _ in range(2):  # twice, because a repr may be nested inside a JSON string
        encoded_forms |= {encode(form) for form in encoded_forms for encode in _ESCAPES}
    return sorted(encoded_forms, key=len, reverse=True)


_ESCAPES: tuple[Callable[[str], str], ...] = (
    lambda form: json.dumps(form)[1:-1],
    lambda form: json.dumps(form, ensure_ascii=False)[1:-1],
    lambda form: repr(form)[1:-1],
    lambda form: repr(f"{form}'\"")[1:-4],  # as escaped in a string that has both kinds of quotes
)


def collect_secrets(settings: Settings) -> list[str]:
    """Return the values that must never be logged: tokens, the webhook secret, Sentry's DSN and passwords in URLs.

    Passwords are extracted from invalid URLs too, because those end up in error messages.
    """
    configured_secrets = (
        settings.telegram_token,
        settings.webhook_secret,
        settings.sentry_dsn,
        settings.console_token,
    )
    secrets = [secret.get_secret_value().strip() for secret in configured_secrets if secret is not None]
    urls = [settings.database_url, settings.redis_url, settings.telegram_api_url, settings.webhook_url]
    urls += [url if "://" in url else f"http://{url}" for url in settings.proxy_urls]
    for url in urls:
        secrets += [password for pattern in _PASSWORD_PATTERNS for password in pattern.findall(url or "")]
    return secrets
