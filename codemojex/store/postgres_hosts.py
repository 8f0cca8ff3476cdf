"""Open connections to the primary among the hosts of a DATABASE_URL. Imported only when PostgreSQL is used.

libpq takes the first host that answers, which after a switchover may be a standby. Its `target_session_attrs` does not
help, for two reasons. It refuses a standby even if no primary is running, although a standby can still serve a backup
or a report. And it trusts what the server reports at login, which PgBouncer keeps repeating after a switchover.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from typing import Any, Self
from weakref import WeakSet

import psycopg
from psycopg.conninfo import conninfo_attempts_async, timeout_from_conninfo
from sqlalchemy import URL, Engine, create_engine, event
from sqlalchemy.exc import DBAPIError

from codemojex.store import postgres
from codemojex.store.driver_errors import Fault, classify_error, describe_outage, most_specific
from codemojex.store.errors import StoreDown
from codemojex.store.postgres_connection import DeadlineConnection

_ADDRESS_OPTIONS = ("host", "hostaddr", "port")
_TARGET = "target_session_attrs"
# Numbers, because the driver does not decode text on a connection with the wrong encoding, which is reported later.
_SELECT_STATE = "SELECT pg_is_in_recovery()::int, current_setting('transaction_read_only')::bool::int"


@dataclass(frozen=True, slots=True)
class _Server:
    """A connection to one address of the host at ``position`` in the URL, and what its server says about itself."""

    connection: DeadlineConnection
    position: int
    address: Mapping[str, Any]
    is_standby: bool
    is_read_only: bool


class Connector:
    """Opens an engine's connections, and discards them when their server is no longer the primary."""

    def __init__(self, url: URL) -> None:
        self._url = url
        self._connections: WeakSet[DeadlineConnection] = WeakSet()
        self._failed_at: dict[int, float] = {}  # by the host's position in the URL

    async def connect(self) -> DeadlineConnection:
        """Open a connection. The driver starts no transactions of its own; `postgres.begin` does."""
        options = _connect_options(self._url)
        if _needs_choice(options):
            server = await _choose(options, self._failed_at)
            connection, position = server.connection, server.position
        else:
            connection, position = await DeadlineConnection.open(options), 0
        connection.on_timeout = partial(self._timed_out, position)
        self._connections.add(connection)
        return connection

    def discard_connections(self) -> None:
        """Break the connections that are not in a transaction. `Store` replaces each when its BEGIN fails.

        The newest ones are kept, so that a server that stays read-only is not flooded with logins.
        """
        opened_before = time.monotonic() - postgres.MIN_CONNECTION_AGE_S
        for connection in self._connections:
            if not connection.is_in_transaction and connection.opened_at <= opened_before:
                connection.shut_down()

    def _timed_out(self, position: int) -> None:
        # If the server has gone silent, each of its other connections would cost a transaction another whole timeout.
        self.discard_connections()
        self._failed_at[position] = time.monotonic()


def create_blocking_engine(url: URL, **engine_options: Any) -> Engine:
    """Return a synchronous engine for the host that a `Connector` would choose. The engine's URL names only that one.

    Raises:
        StoreDown: the URL names several hosts, and none of them can be used.
    """
    primary_error = None
    try:
        url, primary_error = _choose_blocking(url)
    except psycopg.Error as caught:
        # After any other fault, such as an invalid option, the engine's first connection fails in the same way.
        if classify_error(error := DBAPIError(None, None, caught)) is Fault.OUTAGE:
            raise StoreDown(describe_outage(error, url)) from None
    engine = create_engine(url, **engine_options)

    class ExplainingCursor(psycopg.Cursor[Any]):
        """Sets the cause of a refused write. An engine's own listener would miss a restore, which uses the driver."""

        def execute(self, *args: Any, **kwargs: Any) -> Self:
            try:
                return super().execute(*args, **kwargs)
            except psycopg.errors.ReadOnlySqlTransaction as error:
                raise error from primary_error

    if primary_error:
        event.listen(engine, "connect", lambda driver, _: setattr(driver, "cursor_factory", ExplainingCursor))
    return postgres.require_unicode(engine)


def _choose_blocking(url: URL) -> tuple[URL, psycopg.Error | None]:
    """Return the URL of the chosen host alone, and its connection's `DeadlineConnection.primary_error`."""
    options = _connect_options(url)
    if not _needs_choice(options):
        return url, None

    async def choose() -> _Server:
        server = await _choose(options, {})
        await server.connection.close()
        return server

    with ThreadPoolExecutor(1) as thread:  # the caller's thread may be running an event loop already
        server = thread.submit(asyncio.run, choose()).result()
    host, hostaddr, port = map(server.address.get, _ADDRESS_OPTIONS)
    query = {name: value for name, value in url.query.items() if name not in _ADDRESS_OPTIONS}
    query |= {"connect_timeout": str(options["connect_timeout"]), _TARGET: "any"}
    if hostaddr:
        query["hostaddr"] = hostaddr
    chosen_url = URL.create(
        url.drivername, url.username, url.password, host or None, port or None, url.database, query
    )
    return chosen_url, server.connection.primary_error


async def _choose(options: Mapping[str, Any], failed_at: dict[int, float]) -> _Server:
    """Connect to the first writable server or, if there is none and the options allow it, to the first that answers.

    Args:
        failed_at: when each host last failed or was read-only. The latest is tried last, and new times are added.

    Raises:
        psycopg.OperationalError: no server can be used.
    """
    hosts, target = _split_hosts(options), _target(options)
    errors: list[psycopg.Error] = []
    read_only_servers: list[_Server] = []
    try:
        for position in sorted(range(len(hosts)), key=lambda each: failed_at.get(each, -math.inf)):
            try:
                addresses = await conninfo_attempts_async(hosts[position])  # a name may have several
            except psycopg.OperationalError as error:
                addresses = []
                errors.append(error)
            for address in addresses:
                try:
                    server = await _examine(address, position)
                except psycopg.OperationalError as error:
                    errors.append(error)
                    continue
                if not (server.is_standby if target == "primary" else server.is_read_only):
                    return server
                read_only_servers.append(server)
            failed_at[position] = time.monotonic()
        if not read_only_servers:
            raise most_specific(errors)
        # If the primary has answered, it is read-only itself, and the other hosts' errors do not explain that.
        is_primary_missing = errors and all(each.is_standby for each in read_only_servers)
        primary_error = most_specific(errors) if is_primary_missing else None
        if target is not None:
            raise psycopg.errors.ReadOnlySqlTransaction(
                f"no host satisfies {_TARGET}={target}"
            ) from primary_error
        server = min(read_only_servers, key=lambda each: each.position)
        read_only_servers.remove(server)
        server.connection.primary_error = primary_error
        return server
    finally:
        for unused in read_only_servers:
            await unused.connection.close()


async def _examine(address: Mapping[str, Any], position: int) -> _Server:
    """Connect to one address, and ask whether its server accepts writes. Every error names the address."""
    label = f"{address.get('host') or address.get('hostaddr')}, port {address.get('port') or 'default'}"
    try:
        connection = await DeadlineConnection.open({**address, _TARGET: "any"})
    except psycopg.errors.ConnectionTimeout as error:
        raise psycopg.OperationalError(f"{label}: {error}") from None
    try:
        # A pooler accepts a login even while its server is down, so this statement counts as a part of connecting.
        with postgres.response_timeout(timeout_from_conninfo(dict(address))):
            [(is_standby, is_read_only)] = await (await connection.execute(_SELECT_STATE)).fetchall()
    except BaseException as error:
        await connection.close()
        if isinstance(error, psycopg.OperationalError):
            raise psycopg.OperationalError(f"{label}: {error}") from None
        raise
    return _Server(connection, position, address, bool(is_standby), bool(is_read_only))


def _connect_options(url: URL) -> dict[str, Any]:
    _, url_options = url.get_dialect()().create_connect_args(url)
    return {**postgres.CONNECT_OPTIONS, **url_options}


def _needs_choice(options: Mapping[str, Any]) -> bool:
    """Return whether there are several hosts, and the primary is wanted. libpq makes any other choice."""
    return len(_split_hosts(options)) > 1 and _target(options) in (None, "read-write", "primary")


def _split_hosts(options: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the arguments for each host."""
    lists = {name: str(options[name]).split(",") for name in _ADDRESS_OPTIONS if name in options}
    return [
        {**options, **{name: values[index % len(values)] for name, values in lists.items()}}
        for index in range(max(map(len, lists.values()), default=1))
    ]


def _target(options: Mapping[str, Any]) -> str | None:
    """Return the `target_session_attrs` that the URL, libpq's environment or its service file sets, if any."""
    if _TARGET in options:
        return str(options[_TARGET])
    [default] = (each for each in psycopg.pq.Conninfo.get_defaults() if each.keyword == _TARGET.encode())
    return default.val.decode() if default.val and default.val != default.compiled else None
