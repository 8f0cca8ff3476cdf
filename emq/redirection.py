"""The point at which `emq.testing` diverts connections and outbox rows. Outside tests, nothing is diverted."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from .connection.urls import DEFAULT_URL, url_text
from .integration import integrations

if TYPE_CHECKING:
    from .testing._redirection import Redirection

installed: Redirection | None = None
"""Only `emq.testing` sets this."""

wants_real_server: bool = False
"""Whether the running test has the marker ``emq_real_server``. Only `emq.testing` sets this."""

application_urls: set[str] = set()
"""The servers that tests must avoid. They are always noted, because an application is imported before its tests."""


def application_url(url: object) -> str:
    """Return the URL that an app or a backend uses if it is given ``url``, and note that tests must avoid it."""
    application_urls.add(text := url_text(url or os.environ.get("REDIS_URL") or DEFAULT_URL))
    return text


def current(*, for_application: bool = False) -> Redirection | None:
    """Return where the jobs of the running test go, or ``None`` if they are not diverted.

    Args:
        for_application: whether an app or a Django backend sends them. Django's test environment diverts those even in
            a test that wants the real server.
    """
    if (redirection := installed) is None and wants_real_server and not for_application:
        return None
    for integration in integrations():
        redirection = integration.redirect(redirection)
    return redirection


def url_in_use(url: str, *, for_application: bool = False) -> str:
    """Return the URL to connect to in place of ``url``."""
    redirection = current(for_application=for_application)
    return url if redirection is None else redirection.url_for(url)
