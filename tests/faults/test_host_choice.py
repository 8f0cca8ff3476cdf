"""Which of several hosts the store and the commands choose, and what they report if none accepts writes."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from contextlib import aclosing

import pytest
from sqlalchemy import text

from codemojex.store import backups, deployment, postgres, revision
from codemojex.store.engine import MalformedDatabaseUrl, StoreDown, open_store
from tests.store.backups.support import add_player
from tests.support.intake import ADA, BOT_ID
from tests.support.ports import held
from tests.support.switchover import Fate, Route, query, replicated
from tests.support.waiting import until

GAME_SESSIONS = "SELECT pid FROM pg_stat_activity WHERE application_name = 'codemojex'"


@pytest.fixture
async def pair(short_folder):
    async with replicated(Route.TWO_HOSTS, short_folder) as pair:
        yield pair


@pytest.fixture
async def pooled_pair(short_folder):
    async with replicated(Route.TWO_POOLERS, short_folder) as pair:
        yield pair


def url_of(*ports, user="postgres"):
    return f"postgresql://{user}@{','.join(f'127.0.0.1:{port}' for port in ports)}/postgres"


def server_port(tx):
    return tx.scalar(text("SELECT inet_server_port()"))


def write(tx):
    deployment.claim_owner(tx, BOT_ID)
    return server_port(tx)


async def port_of(url, *, writes=False):
    async with aclosing(open_store(url)) as store:
        return await (store.transact(write) if writes else store.read(server_port))


async def add_game_role(pair):
    """Add the role ``game``, which owns the database and has no other privilege."""
    query(pair.old, "CREATE ROLE game LOGIN; ALTER DATABASE postgres OWNER TO game")
    await until(lambda: query(pair.new, "SELECT 1 FROM pg_roles WHERE rolname = 'game'"))


def fill_primary(pair):
    """Leave no connection for ``game`` on the primary. The standby does not learn of the limit."""
    query(pair.new, "SELECT pg_wal_replay_pause()")
    query(pair.old, "ALTER ROLE game CONNECTION LIMIT 0")


async def test_every_kind_of_connection_follows_a_switchover_behind_two_poolers(
    pooled_pair, tmp_path, monkeypatch
):
    pair, new_port = pooled_pair, pooled_pair.new.url.port
    monkeypatch.setattr(postgres, "MIN_CONNECTION_AGE_S", 0)
    revision.upgrade(pair.url)
    async with aclosing(open_store(pair.url)) as store:
        assert await store.transact(write) == pair.old.url.port

        await pair.switch_over(Fate.READ_ONLY, gap_s=0)

        with contextlib.suppress(StoreDown):
            await store.transact(write)
        assert await store.transact(write) == new_port
    for target in ("read-write", "primary"):
        assert await port_of(f"{pair.url}&target_session_attrs={target}") == new_port
    query(pair.old, "SELECT pg_wal_replay_pause()")
    add_player(str(pair.new.url.set(drivername="postgresql+psycopg")), ADA)
    assert backups.back_up(pair.url, tmp_path / "backup").players == 1
    query(pair.new, "DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    revision.upgrade(pair.url)
    assert query(pair.new, "SELECT count(*) FROM players") == [(0,)]


async def test_pooler_of_a_silent_server_is_given_up_after_the_connect_timeout(pooled_pair, monkeypatch):
    """A pooler accepts a login without its server, so only the first statement can reveal the silence."""
    monkeypatch.setattr(postgres, "RESPONSE_TIMEOUT_S", 3_600)
    url = f"{pooled_pair.url}&connect_timeout=2"
    await pooled_pair.switch_over(Fate.SILENT, gap_s=0)

    async with asyncio.timeout(60):
        await asyncio.to_thread(revision.upgrade, url)
        assert await port_of(url, writes=True) == pooled_pair.new.url.port


async def test_refused_write_reports_why_the_primary_is_unavailable(pair, tmp_path):
    await add_game_role(pair)
    primary, standby = pair.old.url.port, pair.new.url.port
    revision.upgrade(url_of(primary, standby, user="game"))
    await until(lambda: query(pair.new, "SELECT to_regclass('players')") != [(None,)])
    fill_primary(pair)

    with held() as dead:
        for ports in ((primary, standby), (standby, primary), (dead, standby, primary), (primary, dead)):
            with pytest.raises(StoreDown, match=f"has no free connections.*{primary}"):
                await port_of(url_of(*ports, user="game"), writes=True)
    url = url_of(standby, primary, user="game")
    assert await port_of(url) == standby
    assert backups.back_up(url, tmp_path / "backup").format == "pg_dump"
    with pytest.raises(StoreDown, match="has no free connections"):
        revision.downgrade(url, to="0040")
    with pytest.raises(StoreDown, match="has no free connections"):
        backups.restore(url, tmp_path / "backup", replace=True)

    pair.old.stop()
    with pytest.raises(StoreDown, match=f"promote a standby.*{primary}"):
        await port_of(url, writes=True)


async def test_read_only_primary_is_not_blamed_on_a_stopped_standby(pair):
    revision.upgrade(pair.url)
    query(pair.old, "ALTER DATABASE postgres SET default_transaction_read_only = on")
    pair.new.stop()

    with pytest.raises(StoreDown, match="default_transaction_read_only"):
        await port_of(pair.url, writes=True)
    assert await port_of(f"{pair.url}&target_session_attrs=primary") == pair.old.url.port
    with pytest.raises(StoreDown, match="default_transaction_read_only"):
        await port_of(f"{pair.url}&target_session_attrs=read-write")


async def test_url_that_requires_a_primary_never_gets_a_standby(pair, monkeypatch):
    pair.old.stop()

    for target in ("read-write", "primary"):
        with pytest.raises(StoreDown, match="promote a standby"):
            await port_of(f"{pair.url}&target_session_attrs={target}")
    monkeypatch.setenv("PGTARGETSESSIONATTRS", "read-write")
    with pytest.raises(StoreDown, match="promote a standby"):
        await port_of(pair.url)


async def test_every_address_of_a_name_is_tried_and_unused_connections_are_closed(pair, monkeypatch):
    primary, standby = pair.old.url.port, pair.new.url.port

    def resolve(host, port, *_, **__):
        assert host == "db.example"
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", (f"127.0.0.{last}", port)) for last in (2, 1)]

    async def copy(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            while data := await reader.read(65_536):
                writer.write(data)

    async def forward_to_standby(reader, writer):
        standby_reader, standby_writer = await asyncio.open_connection("127.0.0.1", standby)
        await asyncio.gather(copy(reader, standby_writer), copy(standby_reader, writer))

    url = f"postgresql://postgres@127.0.0.1:{standby},db.example:{primary}/postgres"
    async with await asyncio.start_server(forward_to_standby, "127.0.0.2", primary):
        with monkeypatch.context() as patch:
            patch.setattr(socket, "getaddrinfo", resolve)
            await asyncio.to_thread(revision.upgrade, url)
            assert await port_of(url, writes=True) == primary

        await until(lambda: not query(pair.new, GAME_SESSIONS) and not query(pair.old, GAME_SESSIONS))


@pytest.mark.parametrize("option", ["sslmode=sometimes", "no_such_option=1", "connect_timeout=soon"])
async def test_invalid_option_is_not_reported_as_an_outage(option):
    with held() as first, held() as second:
        url = f"{url_of(first, second)}?{option}"

        with pytest.raises(MalformedDatabaseUrl):
            await port_of(url)
        with pytest.raises(MalformedDatabaseUrl):
            revision.upgrade(url)
