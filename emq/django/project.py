"""The stamp of a Django project's jobs.

It has two digests, and a job is foreign only if both differ from the worker's. The first is the time of the database's
first migration. It survives a new ``SECRET_KEY``, other settings and another name for the database. The second comes
from the key and the database's address. It survives when the database is created again.
"""

from __future__ import annotations

import contextlib
import math
import threading
import time

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import DEFAULT_DB_ALIAS, Error, connections
from django.utils.crypto import salted_hmac

from ..queue.projects import Project
from ..support.background import current_loop
from .under_test import is_testing

READ_WAIT_S = 2.0
"""How long calls wait for an attempt. A database that does not answer must not keep jobs from being sent."""

RETRY_AFTER_S = (1.0, 60.0)
"""The shortest and the longest pause between attempts. The pause doubles, because a project may have no database."""


class _StampReader:
    """Reads the stamp on a connection of its own, and keeps it for the life of the process.

    The caller's connection may be in a transaction or a tenant's schema. The query usually runs in a thread, because a
    database may not answer, and because Django refuses queries on an event loop.
    """

    def __init__(self) -> None:
        self.stamp = ""
        self._thread: threading.Thread | None = None
        self._pause_s = RETRY_AFTER_S[0]
        self._retry_at = self._wait_until = -math.inf

    def get(self, waits: bool) -> str:
        """Return the stamp, which is empty while it cannot be read."""
        now = time.monotonic()
        if now >= self._retry_at and not (self._thread and self._thread.is_alive()):
            if waits and current_loop() is None and connections[DEFAULT_DB_ALIAS].vendor == "sqlite":
                # Under gevent, waiting for a thread would let another request run. That request would block the whole
                # process while it waited for the write lock, which the caller may hold.
                self._read()
            else:
                thread = threading.Thread(target=self._read, name="emq-project", daemon=True)
                thread.start()
                self._thread, self._wait_until = thread, now + READ_WAIT_S
            self._retry_at, self._pause_s = now + self._pause_s, min(2 * self._pause_s, RETRY_AFTER_S[1])
        if waits and self._thread:
            self._thread.join(max(0, self._wait_until - now))
        return self.stamp

    def _read(self) -> None:
        with contextlib.suppress(Error, ImproperlyConfigured):  # no database, no connection or no migrations
            self.stamp = _read_stamp()


def _read_stamp() -> str:
    with contextlib.closing(connections.create_connection(DEFAULT_DB_ALIAS)) as database:
        # The caller may hold the last connection of the pool.
        options = {name: value for name, value in database.settings_dict["OPTIONS"].items() if name != "pool"}
        if database.vendor == "sqlite":
            options["timeout"] = READ_WAIT_S
        database.settings_dict = database.settings_dict | {"OPTIONS": options}
        with database.cursor() as cursor:
            cursor.execute("SELECT MIN(applied) FROM django_migrations")
            (first_migration,) = cursor.fetchone()
    if first_migration is None:
        return ""
    # Only the seconds and their fraction count, because the rest of the text depends on the connection's time zone.
    seconds = str(first_migration)[17:].partition("+")[0].partition("-")[0]
    address = [str(database.settings_dict[name]) for name in ("NAME", "HOST", "PORT")]
    return f"django:{_digest(seconds, 'emq')}:{_digest(str(address), settings.SECRET_KEY)}"


def _digest(text: str, secret: str) -> str:
    return str(salted_hmac("emq.project", text, secret, algorithm="sha256").hexdigest()[:8])


_reader = _StampReader()


def project_stamp(*, waits: bool = True) -> str:
    """Return the project's stamp. It is empty during tests, and while the database cannot be read.

    Args:
        waits: if false, return at once while the stamp is being read.
    """
    return "" if is_testing() else _reader.stamp or _reader.get(waits)


PROJECT = Project(lambda: [stamp] if (stamp := project_stamp(waits=False)) else [])
"""The project as its workers see it."""
