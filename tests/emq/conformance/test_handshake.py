"""The connection handshake: version check, credentials and server errors."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.connection.resp import ServerError
from emq.errors import HandshakeRefused, Unreachable, VersionMismatch
from emq.keys import VERSION_KEY
from tests.emq.core.makers import pairs
from tests.support.servers import ServerProcess


@pytest.mark.slow
async def test_first_connection_sets_the_version_and_later_ones_verify_it(
    own_server: ServerProcess,
) -> None:
    for _ in range(2):
        async with await emq.connect(own_server.url) as conn:
            assert await conn.command("GET", VERSION_KEY) == b"echomq:3.0.0"


@pytest.mark.slow
@pytest.mark.parametrize("other", ["echomq:2.4.2", "echomq:3.0.1", "x"])
async def test_connect_refuses_a_server_with_another_version(own_server: ServerProcess, other: str) -> None:
    own_server.command("SET", VERSION_KEY, other)

    with pytest.raises(VersionMismatch, match=other) as mismatch:
        await emq.connect(own_server.url)

    assert mismatch.value.got == other
    assert other.encode() in own_server.command("GET", VERSION_KEY)


@pytest.mark.slow
async def test_every_new_connection_checks_the_version(own_server: ServerProcess, queue: str) -> None:
    async with await emq.connect(own_server.url) as conn:
        own_server.command("SET", VERSION_KEY, "echomq:9.0.0")

        calls = [conn.command("ECHO", "x") for _ in range(4)]
        outcomes = await asyncio.gather(*calls, return_exceptions=True)

    assert any(isinstance(outcome, VersionMismatch) for outcome in outcomes)


@pytest.mark.slow
async def test_server_error_during_the_version_check_is_raised_as_not_sent(own_server: ServerProcess) -> None:
    own_server.command("LPUSH", VERSION_KEY, "x")

    with pytest.raises(emq.ServerRefused) as refused:
        await emq.connect(own_server.url)

    assert refused.value.code == "WRONGTYPE"
    assert isinstance(refused.value, emq.NotSent)


@pytest.mark.slow
@pytest.mark.parametrize("protocol", [2, 3])
async def test_wrong_credentials_are_reported_without_the_password(
    own_real_server: ServerProcess, protocol: int
) -> None:
    own_real_server.command("ACL", "SETUSER", "ada", "on", ">hunter2", "~*", "&*", "+@all")
    base = own_real_server.url + f"&protocol={protocol}"

    async with await emq.connect(base + "&username=ada&password=hunter2") as conn:
        assert await conn.command("ACL", "WHOAMI") == b"ada"
        assert "hunter2" not in repr(conn)
    with pytest.raises(HandshakeRefused) as refused:
        await emq.connect(base + "&username=ada&password=hunter3")

    assert refused.value.code == "WRONGPASS"
    assert "hunter3" not in str(refused.value)
    assert isinstance(refused.value, emq.NotSent)


@pytest.mark.slow
async def test_missing_password_raises_noauth(own_real_server: ServerProcess) -> None:
    own_real_server.command("CONFIG", "SET", "requirepass", "hunter2")

    for protocol in (2, 3):
        with pytest.raises(HandshakeRefused) as refused:
            await emq.connect(own_real_server.url + f"&protocol={protocol}")
        assert refused.value.code == "NOAUTH"


@pytest.mark.slow
async def test_user_without_permissions_is_refused_per_item_and_nothing_is_written(
    own_real_server: ServerProcess, queue: str
) -> None:
    own_real_server.command("ACL", "SETUSER", "ada", "on", ">pw", "~{emq}*", "+@all")
    async with await emq.connect(own_real_server.url + "&username=ada&password=pw") as conn:
        verdicts = await emq.Queue(conn, queue).enqueue_many(pairs(2))

        assert [str(verdict) for verdict in verdicts] == ["refused:NOPERM"] * 2
        with pytest.raises(emq.ServerRefused) as refusal:
            await conn.command("GET", "other")
        assert refusal.value.code == "NOPERM"


async def test_unreachable_error_names_the_address(short_folder: object) -> None:
    for url in ("redis://127.0.0.1:1", f"unix://{short_folder}/nobody"):
        with pytest.raises(Unreachable, match="cannot connect") as unreachable:
            await emq.connect(url)
        assert url in str(unreachable.value)


@pytest.mark.slow
@pytest.mark.parametrize("db", ["99999", "17"])
async def test_connect_refuses_an_out_of_range_database_number(
    own_real_server: ServerProcess, db: str
) -> None:
    with pytest.raises(HandshakeRefused, match="DB index"):
        await emq.connect(own_real_server.url.replace("db=0", f"db={db}"))


async def test_error_reply_is_returned_by_pipeline_and_raised_by_command(conn: emq.Connector) -> None:
    await conn.command("SET", "t:{p}", "x")

    replies = await conn.pipeline([("GET", "t:{p}"), ("LPUSH", "t:{p}", "y"), ("STRLEN", "t:{p}")])

    assert replies[0] == b"x"
    assert isinstance(replies[1], ServerError)
    assert replies[1].code == "WRONGTYPE"
    assert replies[2] == 1
    with pytest.raises(emq.ServerRefused) as refusal:
        await conn.command("LPUSH", "t:{p}", "y")
    assert refusal.value.code == "WRONGTYPE"
    with pytest.raises(emq.EmptyPipeline):
        await conn.pipeline([])
