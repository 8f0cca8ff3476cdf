"""Find the certificates, keys and sockets that DATABASE_URL and REDIS_URL name."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from codemojex.config.settings import Settings
from codemojex.store.urls import database_url
from emq import MalformedUrl
from emq.connection.urls import parse_url

_POSTGRES_OPTIONS = ("sslrootcert", "sslcert", "sslkey", "sslcrl", "sslcrldir", "passfile", "servicefile")
_QUEUE_OPTIONS = ("ssl_ca_certs", "ssl_certfile", "ssl_keyfile")


class UrlFile(NamedTuple):
    """A path in a URL. It need not exist, because libpq ignores some missing files.

    Attributes:
        option: the URL's option, or ``socket`` for a Unix socket or PostgreSQL's folder of sockets.
        needed_path: what the service must see. For a socket this is its folder, because a restart replaces the socket.
    """

    setting: str
    option: str
    path: Path
    needed_path: Path

    def __str__(self) -> str:
        return f"{self.setting} names {self.path} as its {self.option}"


def find_url_files(settings: Settings, working_folder: Path) -> Iterator[UrlFile]:
    """Yield the paths in the URLs. Relative paths start at ``working_folder``."""
    url = database_url(settings.store_url)
    if url.get_backend_name() != "sqlite":
        _, options = url.get_dialect()().create_connect_args(url)
        for name in _POSTGRES_OPTIONS:
            # sslrootcert=system selects the system's authorities.
            if (value := options.get(name)) and (name, value) != ("sslrootcert", "system"):
                yield UrlFile("DATABASE_URL", name, working_folder / value, working_folder / value)
        for folder in filter(Path.is_absolute, map(Path, options.get("host", "").split(","))):
            yield UrlFile("DATABASE_URL", "socket", folder, folder)
    with contextlib.suppress(MalformedUrl):  # the doctor's checks report it
        options = dict(parse_url(settings.redis_url).options) if settings.redis_url else {}
        for name in _QUEUE_OPTIONS:
            if value := options.get(name):
                yield UrlFile("REDIS_URL", name, working_folder / value, working_folder / value)
        if value := options.get("path"):
            yield UrlFile("REDIS_URL", "socket", Path(value), Path(value).parent)
