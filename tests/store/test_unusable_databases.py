"""A PostgreSQL database on which the game cannot work is refused with advice that works."""

from __future__ import annotations

import re
import uuid
from contextlib import aclosing

import psycopg
import pytest

from codemojex.store import backups, revision, schema
from codemojex.store.engine import StoreDown, open_store
from codemojex.testing.servers import conninfo
from tests.docs.manual import ROOT
from tests.support.intake import ADA, NEAR, IntakeHarness
from tests.support.postgres import postgres_server
from tests.support.statements import rows

pytestmark = pytest.mark.matrix


class Server:
    """An administrator's connection, and the names of a new user and of a database that does not exist yet."""

    def __init__(self, connection: psycopg.Connection) -> None:
        self.execute = connection.execute
        self.user, self.database = f"u{uuid.uuid4().hex}", f"Game-{uuid.uuid4().hex}"
        url = postgres_server().set(username=self.user, password="s3cret", database=self.database)
        self.url = url.render_as_string(hide_password=False)

    def create(self, options: str) -> None:
        self.execute(f'CREATE DATABASE "{self.database}" {options} TEMPLATE template0')

    def drop(self) -> None:
        self.execute(f'DROP DATABASE IF EXISTS "{self.database}" WITH (FORCE)')

    def follow(self, advice: object) -> None:
        self.drop()
        self.execute(re.search("`(CREATE DATABASE .*?)`", str(advice))[1])


@pytest.fixture
def server():
    with psycopg.connect(conninfo(postgres_server()), autocommit=True) as connection:
        server = Server(connection)
        server.execute(f"CREATE ROLE {server.user} LOGIN PASSWORD 's3cret'")
        yield server
        server.drop()
        server.execute(f"DROP ROLE {server.user}")


async def play(url):
    revision.upgrade(url)
    async with aclosing(open_store(url)) as store:
        harness = IntakeHarness(store)
        await harness.private(ADA, "/new", NEAR)
        assert await harness.guesses() == [NEAR]


@pytest.mark.parametrize(("encoding", "options"), [("SQL_ASCII", ""), ("LATIN1", "?client_encoding=utf8")])
async def test_encoding_without_emojis_is_refused_by_every_kind_of_connection(
    server, sqlite_url, tmp_path, encoding, options
):
    server.create(f"OWNER {server.user} ENCODING '{encoding}' LOCALE 'C'")
    url = server.url + options
    backups.back_up(sqlite_url, tmp_path / "backup")

    with pytest.raises(StoreDown, match=encoding):
        revision.upgrade(url)
    with pytest.raises(StoreDown, match=encoding):
        backups.restore(url, tmp_path / "backup")
    async with aclosing(open_store(url)) as store:
        with pytest.raises(StoreDown, match=encoding) as refusal:
            await rows(store, schema.players)

    server.follow(refusal.value)
    await play(url)


@pytest.mark.parametrize(("encoding", "options"), [("SQL_ASCII", ""), ("UTF8", "?client_encoding=latin1")])
async def test_database_that_needs_only_a_connection_in_utf8_says_so_and_then_works(
    server, encoding, options
):
    server.create(f"OWNER {server.user} ENCODING '{encoding}' LOCALE 'C'")

    with pytest.raises(StoreDown, match="client_encoding=utf8"):
        revision.upgrade(server.url + options)

    await play(f"{server.url}?client_encoding=utf8")


async def test_user_who_may_not_create_tables_is_told_to_own_the_database(server, sqlite_url, tmp_path):
    server.create("")
    server.execute(f'GRANT ALL PRIVILEGES ON DATABASE "{server.database}" TO {server.user}')
    with psycopg.connect(conninfo(postgres_server().set(database=server.database))) as administrator:
        administrator.execute("REVOKE CREATE ON SCHEMA public FROM PUBLIC")  # the default since PostgreSQL 15
    backups.back_up(sqlite_url, tmp_path / "backup")

    with pytest.raises(StoreDown, match="CREATE DATABASE"):
        backups.restore(server.url, tmp_path / "backup")
    with pytest.raises(StoreDown, match="CREATE DATABASE") as refusal:
        revision.upgrade(server.url)

    server.follow(refusal.value)
    await play(server.url)


async def test_manuals_statement_creates_a_working_database(server):
    statement = re.search("CREATE DATABASE .*", (ROOT / "docs/operating/deploy.md").read_text("utf-8"))[0]

    server.execute(
        statement.replace("codemojex", f'"{server.database}"', 1).replace("codemojex", server.user)
    )

    await play(server.url)
