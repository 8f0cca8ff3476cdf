"""Hide the secrets in a URL that is shown to an operator."""

from __future__ import annotations

import re

REDACTED_PLACEHOLDER = "***"

_HOST_PATTERN = r"(?:\[[0-9A-Fa-f:.]+\]|[\w.%-]*)(?::[0-9]{1,5})?"
_URL_PATTERN = re.compile(
    rf"(?P<scheme>[\w+]+://)(?:(?P<user>[^:/?#@]*:)?(?P<password>[^?]*)@)?(?P<hosts>{_HOST_PATTERN}(?:,{_HOST_PATTERN})*)"
    r"(?P<path>/[^?#@=]*)?(?:\?(?P<query>[^@]*))?"
)
_PUBLIC_OPTION = re.compile(
    r"(?:db|host|port|ssl|sslmode|ssl_cert_reqs|pgbouncer|target_session_attrs|\w*timeout)=[\w./,-]*"
)


def redact_url(url: str, *, secret_path: bool = False) -> str:
    """Return only the parts of ``url`` that are known to be public. A malformed URL is hidden entirely."""
    if url.startswith("sqlite:///") and "?" not in url:
        return url
    parts = _URL_PATTERN.fullmatch(url)
    if parts is None:
        return REDACTED_PLACEHOLDER
    login = "" if parts["password"] is None else f"{parts['user'] or ''}{REDACTED_PLACEHOLDER}@"
    path = parts["path"] or ""
    if secret_path and path.strip("/"):
        path = f"/{REDACTED_PLACEHOLDER}"
    options = parts["query"].split("&") if parts["query"] else []
    query = "&".join(
        option if _PUBLIC_OPTION.fullmatch(option) else REDACTED_PLACEHOLDER for option in options
    )
    return f"{parts['scheme']}{login}{parts['hosts']}{path}{query and '?'}{query}"
