"""A server that lacks a database, a protocol or a command gets an error that names the cure."""

from __future__ import annotations

import traceback

import pytest

import emq
from emq.connection.advice import handshake_advice
from emq.connection.capabilities import find_limitation
from emq.errors import HandshakeRefused
from emq.scripts import Script
from tests.support import accounts
from tests.support.limited_servers import FORBIDDING_TIME, LIKE_REDIS_6_0, limited_server, without
from tests.support.log_events import records
from tests.support.servers import REAL_KINDS
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

NO_DATABASE = r"remove the number.*cache.*deletes every job"


@pytest.mark.parametrize("kind", REAL_KINDS)
@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize(
    "options",
    [("--databases", "2"), ("--cluster-enabled", "yes"), without("SELECT")],
    ids=["two databases", "cluster node", "no SELECT"],
)
async def test_a_missing_database_is_refused_and_never_replaced_by_database_0(options, protocol, kind):
    with limited_server(*options, kind=kind) as server:
        with pytest.raises(HandshakeRefused, match=NO_DATABASE):
            await emq.connect(f"{server.url}&db=9&protocol={protocol}")

        assert server.command("DBSIZE") == b":0\r\n"


@pytest.mark.parametrize("kind", REAL_KINDS)
async def test_a_server_without_resp3_gets_advice_that_works_and_hides_the_password(kind):
    password = "s3cret" * 40  # Redis repeats only the start of it
    with limited_server(*without("HELLO"), kind=kind) as server:
        server.command("CONFIG", "SET", "requirepass", password)
        url = f"{server.url}&password={password}"
        with pytest.raises(HandshakeRefused, match="protocol=2") as refused:
            await emq.connect(url)

        assert "s3cret" not in "".join(traceback.format_exception(refused.value))
        async with emq.connect(f"{url}&protocol=2") as conn:
            assert await conn.queue("mail").enqueue(emq.mint("JOB"), b"") is emq.ENQUEUED


def test_a_refusal_of_the_protocol_s_version_gets_the_same_advice(own_real_server):
    """Redis Enterprise answers HELLO 3 with the code that other servers use for a version that does not exist."""
    assert "protocol=2" in handshake_advice(own_real_server.command("HELLO", 4).decode()[1:])


@pytest.mark.parametrize("kind", REAL_KINDS)
async def test_a_command_that_scripts_lack_gets_advice_to_upgrade(kind):
    with limited_server(*LIKE_REDIS_6_0, kind=kind) as server:
        async with emq.connect(server.url) as conn:
            assert "needs Redis 7.0" in await find_limitation(conn, "q")


async def test_a_worker_on_redis_6_0_runs_plain_jobs_and_names_the_version_twice(caplog):
    async def handle(job) -> None:
        pass

    with limited_server(*LIKE_REDIS_6_0) as server:
        async with emq.connect(server.url) as conn, running(emq.Worker(conn.queue("q"), handle)) as worker:
            (at_start,) = await until(lambda: records(caplog, "emq.server.unsupported"))
            await conn.queue("q").enqueue_many([(id, b"") for id in emq.mint_many("JOB", 3)])
            await until(lambda: worker.stats.completed == 3)

            await conn.queue("q").lanes.enqueue("USR0KHTOWnGLuA", emq.mint("JOB"), b"")
            (at_error, *_) = await until(lambda: records(caplog, "emq.server.unavailable"))
            version = (await conn.command("INFO", "server")).split(b"valkey_version:")[1].split()[0].decode()

    assert f"(Valkey {version}) does not support SMISMEMBER, ZMSCORE, HRANDFIELD in" in at_start.getMessage()
    assert all("needs Redis 7.0" in record.getMessage() for record in (at_start, at_error))


@pytest.mark.parametrize("kind", REAL_KINDS)
async def test_a_server_that_forbids_time_in_scripts_is_named_at_start_and_at_the_error(kind):
    with limited_server(*FORBIDDING_TIME, kind=kind) as server:
        async with emq.connect(server.url) as conn:
            assert "support TIME in scripts. emq cannot work" in await find_limitation(conn, "q")
            with pytest.raises(emq.ServerRefused, match="forbids TIME in scripts"):
                await conn.queue("q").claim(lease_ms=1_000)


async def test_dragonfly_s_refusal_of_an_undeclared_key_names_its_flags(conn):
    refuse = Script.of("refuse", "return redis.error_reply('ERR script tried accessing undeclared key')")

    with pytest.raises(emq.ServerRefused, match="--lock_on_hashtags"):
        await conn.run(refuse, ["key"], [])


async def test_supported_servers_have_no_limitation(server_url, queue):
    async with emq.connect(server_url) as conn:
        assert await find_limitation(conn, queue) is None


async def test_a_missing_permission_is_no_limitation_of_the_server(own_real_server):
    async with emq.connect(accounts.create(own_real_server, accounts.EMQ, "-smismember", "-time")) as conn:
        assert await find_limitation(conn, "mail") is None
