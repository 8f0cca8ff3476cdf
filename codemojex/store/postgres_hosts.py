"""Choose among the hosts of a DATABASE_URL. Imported only when PostgreSQL is used.

libpq takes the first host that answers, which after a switchover may be a standby. Its `target_session_attrs` would
refuse a standby even if no primary is running, although a standby can still serve a backup or a report.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import psycopg
from sqlalchemy import URL

from codemojex.store import postgres

WRITABLE: dict[str, Any] = {"target_session_attrs": "read-write"}


def split_hosts(options: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the arguments for each host, or nothing if there is only one, or if libpq is told how to choose."""
    lists = {name: str(options[name]).split(",") for name in ("host", "hostaddr", "port") if name in options}
    count = max(map(len, lists.values()), default=1)
    if count == 1 or "target_session_attrs" in options or _has_default_target():
        return []
    return [
        {**options, **{name: values[index % len(values)] for name, values in lists.items()}}
        for index in range(count)
    ]


def _has_default_target() -> bool:
    """Return whether libpq takes a choice of host from its environment or its service file."""
    defaults = psycopg.pq.Conninfo.get_defaults()
    return any(each.keyword == b"target_session_attrs" and each.val != each.compiled for each in defaults)


def prefer_writable(url: URL) -> URL:
    """Return a URL that leads to the writable one of several hosts. If none is writable, any host will do."""
    _, url_options = url.get_dialect()().create_connect_args(url)
    options: dict[str, Any] = {**postgres.CONNECT_OPTIONS, **url_options}
    if not split_hosts(options):
        return url
    url = url.update_query_dict({"connect_timeout": str(options["connect_timeout"])})
    try:
        psycopg.connect(**{**options, **WRITABLE}).close()
    except psycopg.Error:
        return url
    return url.update_query_dict(WRITABLE)
