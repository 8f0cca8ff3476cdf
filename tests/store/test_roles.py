"""Other roles' connections and the limits of one's own role, as on a managed PostgreSQL server."""

from __future__ import annotations

import uuid
from contextlib import aclosing

import psycopg
import pytest
from sqlalchemy import make_url

from codemojex.store import backups, deployment
from codemojex.store.backups import access
from codemojex.store.backups.errors import InUse
from codemojex.store.engine import open_store
from codemojex.testing.servers import conninfo
from tests.store.backups.support import execute

pytestmark = pytest.mark.matrix


@pytest.fixture
def role(own_postgres_url, monkeypatch):
    """Return a function that creates a role, runs statements about it, and returns its URL."""
    monkeypatch.setattr(access, "DISCONNECT_TIMEOUT_S", 0.1)
    url, names = make_url(own_postgres_url), []

    def create(statements="SELECT"):
        names.append(name := f"r{uuid.uuid4().hex}")
        statements = statements.format(role=name, database=url.database)
        execute(own_postgres_url, f"CREATE ROLE {name} LOGIN PASSWORD 's3cret'; {statements}")
        return url.set(username=name, password="s3cret").render_as_string(hide_password=False)

    yield create
    execute(own_postgres_url, "; ".join(f"DROP OWNED BY {name}; DROP ROLE {name}" for name in names))


MONITOR = "GRANT pg_monitor TO {role}"
SUPERUSER = "ALTER ROLE {role} SUPERUSER"
WRITER = "GRANT INSERT ON players TO {role}"


@pytest.mark.parametrize("provider", [MONITOR, SUPERUSER], ids=["monitor", "superuser"])
def test_providers_connection_counts_as_a_client_only_while_it_is_in_a_transaction(role, provider):
    own_url = role(MONITOR)
    with psycopg.connect(conninfo(make_url(role(provider)))) as connection:
        backups.require_unused(own_url)

        connection.execute("SELECT 1")
        with pytest.raises(InUse):
            backups.require_unused(own_url)


@pytest.mark.sampled(5)
@pytest.mark.parametrize(
    ("own", "other", "name"),
    [
        ("SELECT", SUPERUSER, "codemojex"),
        (MONITOR, SUPERUSER, "codemojex"),
        ("SELECT", WRITER, "codemojex - 192.0.2.7:1234"),
        (MONITOR, WRITER, "renamed"),
        (SUPERUSER, None, "psql"),
    ],
)
def test_games_process_and_own_roles_connection_count_as_clients(role, own, other, name):
    own_url = role(own)
    other_url = make_url(role(other) if other else own_url)
    with psycopg.connect(conninfo(other_url), application_name=name), pytest.raises(InUse):
        backups.require_unused(own_url)


@pytest.mark.sampled(3)
@pytest.mark.parametrize(
    ("limits", "free"),
    [
        ("ALTER ROLE {role} CONNECTION LIMIT 5", 4),
        ("ALTER ROLE {role} CONNECTION LIMIT 9; ALTER DATABASE {database} CONNECTION LIMIT 5", 3),
        (
            "ALTER ROLE {role} SUPERUSER CONNECTION LIMIT 5; ALTER DATABASE {database} CONNECTION LIMIT 5",
            None,
        ),
    ],
    ids=["role", "database", "superuser"],
)
async def test_free_connections_are_those_of_the_tightest_limit(own_postgres_url, role, limits, free):
    url = role(limits)
    with psycopg.connect(conninfo(make_url(own_postgres_url))):
        async with aclosing(open_store(url)) as store:
            found = await store.read(deployment.free_connections)

    assert found == free if free else found > 9
