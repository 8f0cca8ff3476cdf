"""The relay's own connection logs in as the application's connections do."""

from __future__ import annotations

import psycopg
import pytest
import sqlalchemy as sa
from django.db import connections
from psycopg.conninfo import make_conninfo

from tests.emq.django.in_process import DATABASE
from tests.emq.outbox.shops import AppShop, DjangoShop
from tests.support.servers import in_matrix

pytestmark = pytest.mark.parametrize("empty_database_url", [in_matrix("postgres")], indirect=True)


@pytest.mark.thorough
@pytest.mark.parametrize("source", ["connection_class", "conninfo", "conninfo function"])
async def test_djangos_pool_may_supply_the_login(empty_database_url, valkey_url, jobs, source):
    class WithLogin(psycopg.Connection):
        @classmethod
        def connect(cls, conninfo, **kwargs):
            return super().connect(conninfo, **kwargs | login)

    with DjangoShop(empty_database_url, valkey_url, jobs.name) as shop:
        shop.write(["order"])
        database = connections.settings[DATABASE]
        # The tests' server asks for no password, so the database's name stands in for it.
        login = {"dbname": database["NAME"]}
        database["NAME"], database["OPTIONS"]["dbname"] = "unused", None
        database["OPTIONS"]["pool"] = {
            "connection_class": {"connection_class": WithLogin},
            "conninfo": {"conninfo": make_conninfo(**login)},
            "conninfo function": {"conninfo": lambda: make_conninfo(**login)},
        }[source]

        await shop.relay_once(jobs.conn)

        assert (await jobs.counts()).pending == 1


@pytest.mark.parametrize("source", ["creator", "do_connect", "connect"])
async def test_sqlalchemys_hooks_apply(empty_database_url, valkey_url, jobs, source):
    def create():
        return psycopg.connect(*args, **kwargs)

    def find_table(connection, _):
        connection.execute("SET search_path TO hidden")
        connection.commit()

    with AppShop(empty_database_url, valkey_url, jobs.name) as shop:
        shop.write(["order"])
        args, kwargs = shop.engine.dialect.create_connect_args(shop.url)
        if source == "creator":
            shop.use_engine(shop.url.set(database="missing"), creator=create)
        elif source == "do_connect":
            engine = shop.use_engine(shop.url.set(database="missing"))
            sa.event.listen(engine, "do_connect", lambda _, __, ___, given: given.update(kwargs))
        else:
            with shop.engine.begin() as connection:
                connection.exec_driver_sql("CREATE SCHEMA hidden; ALTER TABLE emq_outbox SET SCHEMA hidden")
            sa.event.listen(shop.use_engine(shop.url), "connect", find_table)

        await shop.relay_once(jobs.conn)

        assert (await jobs.counts()).pending == 1
