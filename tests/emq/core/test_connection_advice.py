"""A connection that fails because of its URL gets the advice that cures it, whichever words the server uses."""

from __future__ import annotations

import asyncio
import socket

import pytest

import emq
from emq.errors import HandshakeRefused, Unreachable
from tests.emq.core.tls_servers import deployed
from tests.support.limited_servers import limited_server
from tests.support.ports import free_ports
from tests.support.servers import REAL_KINDS

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module", params=REAL_KINDS, ids=str)
def address(request):
    """The plain TCP port of a server that needs a password."""
    (port,) = free_ports(1)
    with limited_server("--bind", "127.0.0.1", "--port", str(port), kind=request.param) as server:
        server.command("ACL", "SETUSER", "select", "on", ">right", "~*", "&*", "+@all", "-select")
        server.command("ACL", "SETUSER", "keyless", "on", ">right", "+@all")
        server.command("CONFIG", "SET", "requirepass", "right")
        yield f"127.0.0.1:{port}"


async def refusal(url: str, error: type[Exception] = Unreachable) -> str:
    with pytest.raises(error) as refused:
        await emq.connect(url)
    return str(refused.value)


@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize("database", [0, 9, 99])
@pytest.mark.parametrize(
    ("credentials", "advice"),
    [
        ("", "Put the password in the URL"),
        (":wrong@", "Check the user name and the password"),
        (":select@", "Check the user name and the password"),
        ("select:wrong@", "Check the user name and the password"),
        ("nobody:right@", "Check the user name and the password"),
    ],
)
async def test_wrong_credentials_never_get_advice_about_the_database(
    address, credentials, advice, database, protocol
):
    message = await refusal(
        f"redis://{credentials}{address}/{database}?protocol={protocol}", HandshakeRefused
    )

    assert advice in message
    assert "database" not in message


@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize(("user", "database"), [("select", 9), ("keyless", 0)])
async def test_a_missing_permission_gets_advice_about_the_acl(address, user, database, protocol):
    message = await refusal(
        f"redis://{user}:right@{address}/{database}?protocol={protocol}", HandshakeRefused
    )

    assert "ACL" in message
    assert "database" not in message


async def test_a_password_that_the_server_does_not_want_is_named(own_real_server):
    message = await refusal(f"{own_real_server.url}&password=select&protocol=2", HandshakeRefused)

    assert "remove it from the URL" in message


async def test_the_limit_of_clients_is_named(own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        await conn.command("CONFIG", "SET", "maxclients", 1)

        assert "raise maxclients" in await refusal(own_real_server.url)


@pytest.mark.parametrize("scheme", ["rediss", "rediss+cluster"])
async def test_tls_on_a_plain_port_gets_advice_to_use_none(address, scheme):
    assert "use a redis:// URL" in await refusal(f"{scheme}://:right@{address}?socket_connect_timeout=0.2")


@pytest.mark.parametrize(("scheme", "advice"), [("redis", "a rediss:// URL"), ("rediss", "a redis:// URL")])
async def test_a_port_that_closes_the_connection_gets_advice_about_the_other_scheme(scheme, advice):
    async def hang_up(reader, writer):
        await reader.read(65_536)
        writer.close()

    async with await asyncio.start_server(hang_up, "127.0.0.1", 0) as proxy:
        assert advice in await refusal(f"{scheme}://127.0.0.1:{proxy.sockets[0].getsockname()[1]}")


@pytest.mark.parametrize("protocol", [2, 3])
async def test_a_port_that_waits_in_silence_for_tls_gets_advice_to_use_it(protocol):
    """A provider's proxy does that, where a server would close the connection."""
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"redis://127.0.0.1:{silent.getsockname()[1]}?socket_timeout=0.1&protocol={protocol}"

        assert "use a rediss:// URL" in await refusal(url)


@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize("topology", ["server", "cluster", "sentinel"])
async def test_a_plain_connection_to_a_server_s_tls_port_gets_advice_to_use_tls(
    short_folder, topology, protocol
):
    with deployed(topology, short_folder) as tls:
        url = tls.url(ssl_ca_certs=None, protocol=protocol).replace("rediss", "redis", 1)

        assert "TLS" in await refusal(url)


async def test_a_sentinel_that_wants_a_password_gets_advice_that_works(short_folder):
    with deployed("sentinel", short_folder) as tls:
        async with emq.connect(tls.url()):
            tls.sentinel.command("ACL", "SETUSER", "default", ">right")

        assert "sentinel_password" in await refusal(tls.url())
        async with emq.connect(tls.url(sentinel_password="right")):
            pass


async def test_a_closed_port_and_a_frozen_unix_socket_get_no_advice_about_tls(own_real_server):
    own_real_server.pause()
    try:
        for url in (f"redis://127.0.0.1:{free_ports(1)[0]}", f"{own_real_server.url}&socket_timeout=0.1"):
            assert "Check that it is running" in await refusal(url)
    finally:
        own_real_server.resume()
