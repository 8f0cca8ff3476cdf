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

# A password such as `codemojex` also occurs throughout the program's own text. Hiding it there would garble the advice
# and give the password away. A secret that is part of these names is therefore hidden only where a credential belongs.
_PUBLIC_NAMES = (
    "codemojex emq postgresql sqlite redis valkey telegram bot game database localhost password secret"
)
# So is a secret this short, because it is part of too many words and numbers.
_MAX_PUBLIC_LENGTH = 2
_CREDENTIAL_PATTERN = re.compile(
    r"""
    (?: (?::|%3A) (?=\w+(?:@|%40))                              # in a URL
      | (?:password|secret|token) [\\'"]* (?:[=:]|%3D) [ \\'"]*   # in an option or a mapping
      | \bBearer[ ]
    ) (?P<value>[a-z0-9]+)
    | \bAUTH\b (?:[\\',]+[ ]with[ ]args[ ]beginning[ ]with:)?   # in a command that the queue server quotes
      (?P<arguments> (?:[ ,\\'"]+[\w.-]+){1,2})
    """,
    re.IGNORECASE | re.VERBOSE,
)
_COMMAND_PATTERN = re.compile(r"(`codemojex(?: [a-z]+\b)+)")
_PLACEHOLDER = "[secret]"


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
    public_words = []
    for form in _encoded_forms(tuple(secrets)):
        if form not in text:
            continue
        if form.isascii() and form.isalnum() and (len(form) <= _MAX_PUBLIC_LENGTH or form in _PUBLIC_NAMES):
            public_words.append(form)
        elif form.isalpha() and form.islower():  # it may be a word of an advised command, such as `upgrade`
            parts = _COMMAND_PATTERN.split(text)
            parts[::2] = [part.replace(form, _PLACEHOLDER) for part in parts[::2]]
            text = "".join(parts)
        else:
            text = text.replace(form, _PLACEHOLDER)
    return _CREDENTIAL_PATTERN.sub(partial(_redact_words, public_words), text) if public_words else text


def _redact_words(words: list[str], credential: re.Match[str]) -> str:
    value = credential["value"] or credential["arguments"]
    redacted_value = re.sub(r"\w+", lambda word: _PLACEHOLDER if word[0] in words else word[0], value)
    return credential[0].removesuffix(value) + redacted_value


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
