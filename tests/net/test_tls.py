"""HTTPS clients trust certifi's authorities only on a Python that has no others."""

from __future__ import annotations

import ssl

import certifi
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from telegram.error import NetworkError

from codemojex.monitoring.checks.https import open_session
from codemojex.net.bot_api import AiohttpRequest
from tests.support.topologies import make_certificate

pytestmark = pytest.mark.slow


@pytest.fixture
async def url(tmp_path, monkeypatch):
    """A server that only certifi trusts. The system's authorities are an empty file and folder in ``tmp_path``."""
    certificate, key = make_certificate(tmp_path)
    (tmp_path / "system.pem").touch()
    paths = ssl.get_default_verify_paths()._replace(cafile=str(tmp_path / "system.pem"), capath=str(tmp_path))
    monkeypatch.setattr(ssl, "get_default_verify_paths", lambda: paths)
    monkeypatch.setattr(certifi, "where", lambda: str(certificate))
    monkeypatch.delenv("SSL_CERT_FILE", raising=False)
    monkeypatch.delenv("SSL_CERT_DIR", raising=False)

    async def answer(_request):
        return web.json_response({"ok": True, "result": True})

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = RawTestServer(answer)
    await server.start_server(ssl=context)
    yield str(server.make_url("/getMe"))
    await server.close()


async def test_the_bot_uses_certifi_without_system_authorities(url):
    async with AiohttpRequest() as request:
        assert await request.post(url) is True


async def test_the_checks_of_public_addresses_use_certifi_without_system_authorities(url):
    async with open_session() as session, session.get(url) as response:
        assert response.status == 200


@pytest.mark.parametrize("source", ["system.pem", "5ad8a5d6.0", "SSL_CERT_FILE", "SSL_CERT_DIR"])
async def test_certifi_is_not_trusted_beside_other_authorities(url, source, tmp_path, monkeypatch):
    if source.startswith("SSL_"):
        monkeypatch.setenv(source, str(tmp_path / "private"))
    else:
        (tmp_path / source).write_text("an authority")

    async with AiohttpRequest() as request:
        with pytest.raises(NetworkError, match=r"CERTIFICATE_VERIFY_FAILED.*self.signed.*SSL_CERT_FILE"):
            await request.post(url)
