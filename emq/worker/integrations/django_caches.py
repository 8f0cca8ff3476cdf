"""Warns if a Django cache is in the queue's database, which ``cache.clear()`` empties. It never loads Django."""

from __future__ import annotations

import contextlib
import logging
import re
import sys
from urllib.parse import parse_qsl

from ...connection.urls import parse_url
from ...errors import MalformedUrl

log: logging.Logger = logging.getLogger("emq.worker")

_LOOPBACK = re.compile(r"^(127\.0\.0\.1|::1|0\.0\.0\.0)$")


def warn_of_shared_caches(url: str) -> None:
    """Log a warning for each cache whose settings name the database at ``url``."""
    settings = getattr(sys.modules.get("django.conf"), "settings", None)
    for alias, cache in settings.CACHES.items() if settings is not None and settings.configured else ():
        location, options = cache.get("LOCATION"), cache.get("OPTIONS") or {}
        # django-redis takes the database number from CONNECTION_POOL_KWARGS, and Django's own backend from OPTIONS.
        db = (options.get("CONNECTION_POOL_KWARGS") or options).get("db", 0)
        locations = location if isinstance(location, list | tuple) else re.split("[;,]", str(location))
        if any(_databases(str(each), db) & _databases(url) for each in locations):
            log.warning(
                "CACHES[%r] uses the queue's database at %s, so cache.clear() deletes every job; "
                "give the cache or the queue another database number in its URL, "
                "or another server if this one has only database 0",
                alias,
                parse_url(url).display_url,
                extra={"event_key": "emq.django.shared_cache"},
            )


def _databases(url: str, default_db: object = 0) -> set[tuple[str, int, str]]:
    """Return the host, port and database number of each server in a URL. Return none for another kind of location."""
    address, _, query = url.strip().partition("?")  # a cache's URL may have options that emq does not know
    with contextlib.suppress(MalformedUrl):
        endpoint = parse_url(address)
        db = dict(parse_qsl(query)).get("db", endpoint.options.get("db", default_db))
        # django-redis writes a Sentinel service in place of a host.
        hosts = [(endpoint.service, 6379)] if endpoint.service else endpoint.hosts
        hosts = hosts or [(endpoint.options["path"], 0)]
        return {(_LOOPBACK.sub("localhost", host.lower()), port, str(db)) for host, port in hosts}
    return set()
