"""TLS: certificate verification, and job methods on both event loops."""

from __future__ import annotations

import asyncio
import shutil
import ssl
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

import emq
from emq.errors import Unreachable
from tests.emq.core.makers import exercise_job_methods
from tests.support.ports import free_ports
from tests.support.requirements import require_program
from tests.support.servers import Kind, ServerProcess
from tests.support.topologies import make_certificate

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def tls() -> Iterator[tuple[str, Path]]:
    """Run a TLS server, and yield its URL without options and the certificate to trust."""
    require_program("openssl")
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    certificate, key = make_certificate(folder)
    (port,) = free_ports(1)
    server = ServerProcess(
        Kind.REDIS7, folder, "--tls-port", str(port), "--bind", "127.0.0.1", "--tls-auth-clients", "no",
        "--tls-cert-file", str(certificate), "--tls-key-file", str(key),
    )  # fmt: skip
    server.start()
    yield f"rediss://127.0.0.1:{port}", certificate
    server.stop()
    shutil.rmtree(folder, ignore_errors=True)


@pytest.mark.parametrize("loop", ["asyncio", "uvloop"])
@pytest.mark.parametrize("protocol", [2, 3])
def test_job_methods_work_over_tls(tls: tuple[str, Path], queue: str, loop: str, protocol: int) -> None:
    url, certificate = tls
    run = pytest.importorskip(loop).run

    run(exercise_job_methods(f"{url}?ssl_ca_certs={certificate}&protocol={protocol}", queue))


async def test_large_burst_arrives_intact_over_tls(tls: tuple[str, Path], queue: str) -> None:
    url, certificate = tls
    async with await emq.connect(f"{url}?ssl_ca_certs={certificate}") as conn:
        burst = [(emq.mint("JOB"), b"x" * 1_000) for _ in range(3_000)]
        assert await emq.Queue(conn, queue).enqueue_many(burst) == [emq.ENQUEUED] * 3_000


async def test_untrusted_certificate_is_refused_unless_verification_is_off(
    tls: tuple[str, Path],
) -> None:
    url, _ = tls
    with pytest.raises(Unreachable, match=r"certificate verify failed.*ssl_ca_certs"):
        await emq.connect(url)

    async with await emq.connect(f"{url}?ssl_cert_reqs=none") as conn:
        assert await conn.command("ECHO", "x") == b"x"


@pytest.fixture
def only_certifi_trusts(tls: tuple[str, Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """Return the server's URL. The system's authorities are an empty file and folder in ``tmp_path``."""
    url, certificate = tls
    (tmp_path / "system.pem").touch()
    paths = ssl.get_default_verify_paths()._replace(cafile=str(tmp_path / "system.pem"), capath=str(tmp_path))
    monkeypatch.setattr(ssl, "get_default_verify_paths", lambda: paths)
    monkeypatch.setitem(sys.modules, "certifi", SimpleNamespace(where=lambda: str(certificate)))
    monkeypatch.delenv("SSL_CERT_FILE", raising=False)
    monkeypatch.delenv("SSL_CERT_DIR", raising=False)
    return url


async def test_certifi_is_trusted_if_python_has_no_authorities(only_certifi_trusts: str) -> None:
    async with await emq.connect(only_certifi_trusts) as conn:
        assert await conn.command("PING") == b"PONG"


@pytest.mark.parametrize("source", ["system.pem", "5ad8a5d6.0", "SSL_CERT_FILE", "SSL_CERT_DIR", "URL"])
async def test_certifi_is_not_trusted_beside_other_authorities(
    only_certifi_trusts: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, source: str
) -> None:
    url = only_certifi_trusts
    if source == "URL":
        url += f"?ssl_ca_certs={make_certificate(tmp_path)[0]}"
    elif source.startswith("SSL_"):
        monkeypatch.setenv(source, str(tmp_path / "private"))
    else:
        (tmp_path / source).write_text("an authority")

    with pytest.raises(Unreachable, match="certificate verify failed"):
        await emq.connect(url)


async def test_error_advises_certifi_if_python_has_no_authorities_and_lacks_it(
    only_certifi_trusts: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "certifi", None)

    with pytest.raises(Unreachable, match=r"certificate verify failed.*install certifi"):
        await emq.connect(only_certifi_trusts)


async def test_plain_connection_to_a_tls_port_raises_not_sent(tls: tuple[str, Path]) -> None:
    url, _ = tls
    with pytest.raises(emq.NotSent, match="rediss://"):
        await emq.connect(url.replace("rediss", "redis"))


@pytest.mark.parametrize("scheme", ["rediss", "rediss+cluster"])
@pytest.mark.parametrize("option", ["ssl_ca_certs", "ssl_certfile"])
async def test_missing_certificate_file_is_named_in_the_error(
    tls: tuple[str, Path], tmp_path: Path, scheme: str, option: str
) -> None:
    url, _ = tls
    with pytest.raises(Unreachable, match=rf"{option} file .*missing\.pem"):
        await emq.connect(f"{url.replace('rediss', scheme)}?{option}={tmp_path}/missing.pem")


@pytest.mark.thorough
@pytest.mark.parametrize("source", ["URL", "environment"])
async def test_certificates_are_loaded_once_and_again_when_their_file_changes(
    tls: tuple[str, Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, source: str
) -> None:
    (url, certificate), (trusted, _) = tls, make_certificate(tmp_path)
    other_authority = trusted.read_bytes()
    trusted.write_bytes(certificate.read_bytes())
    monkeypatch.setattr(ssl, "create_default_context", loads := Mock(wraps=ssl.create_default_context))
    if source == "URL":
        url += f"?ssl_ca_certs={trusted}"
    else:
        monkeypatch.setenv("SSL_CERT_FILE", str(trusted))

    async with emq.connect(url) as conn, emq.connect(url) as second:
        await asyncio.gather(*(second.command("PING") for _ in range(3)))
        assert loads.call_count == 1

        trusted.write_bytes(other_authority)
        await second.command("CLIENT", "KILL", "ID", await conn.command("CLIENT", "ID"))
        with pytest.raises(Unreachable, match="certificate verify failed"):
            await conn.command("PING")

        trusted.write_bytes(other_authority + certificate.read_bytes())
        assert await conn.command("PING") == b"PONG"
