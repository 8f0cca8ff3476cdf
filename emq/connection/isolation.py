"""Keeps tests away from an application's queue server and from the rows of its real outbox.

The pytest plugin sets `current`. Outside tests it is ``None``, and nothing is redirected.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import dataclass

from ..errors import MalformedUrl
from .urls import DEFAULT_URL, parse_url, url_text

_application_urls: set[str] = set()

test_urls: set[str] = set()
"""The URLs that are known to be for tests, even if an application uses them."""


@dataclass(frozen=True, slots=True)
class Isolation:
    """Where the jobs of the running test go.

    Attributes:
        server_url: returns the URL of the test server, and starts that server if necessary.
        covers_every_url: if false, only the servers that applications use are replaced.
        session_due_ms, test_due_ms: the due times of the outbox rows that belong to the whole session, and to this
            test. They are so late that a real relay never takes those rows. With 0, rows are not set apart.
    """

    server_url: Callable[[], str]
    covers_every_url: bool
    session_due_ms: int = 0
    test_due_ms: int = 0


current: Isolation | None = None


def application_url(url: object) -> str:
    """Return the URL that an app or a Django backend uses if it is given ``url``, and note that tests must avoid it."""
    _application_urls.add(text := url_text(url or os.environ.get("REDIS_URL") or DEFAULT_URL))
    return text


def url_in_use(url: str) -> str:
    """Return the URL to connect to in place of ``url``."""
    if current is None:
        return url
    if current.covers_every_url:
        return current.server_url()
    is_for_tests = any(url == each or url.startswith(f"{each}?") for each in test_urls.copy())
    real_urls = {application_url(None), DEFAULT_URL, *_application_urls.copy()} - test_urls
    is_real = any(_addresses(url) & _addresses(each) for each in real_urls)
    return current.server_url() if is_real and not is_for_tests else url


def _addresses(url: str) -> set[object]:
    try:
        endpoint = parse_url(url)
    except MalformedUrl:
        return set()
    hosts = {("127.0.0.1" if host in ("localhost", "::1") else host, port) for host, port in endpoint.hosts}
    return {*hosts} or {endpoint.options["path"]}
