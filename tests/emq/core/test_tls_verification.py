"""Each ``ssl_`` option means the same for every kind of deployment, and on every version of redis-py and Python."""

from __future__ import annotations

import os
import ssl
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from redis.asyncio import SSLConnection

import emq
from emq.errors import Unreachable
from tests.emq.core.tls_servers import TOPOLOGIES, Authority, Deployment, deployed
from tests.support.log_events import records
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

WRONG_HOST = r"mismatch.*ssl_check_hostname=false"
UNKNOWN_AUTHORITY = r"certificate verify failed.*ssl_ca_certs=.*ssl_cert_reqs=none.*password"


@pytest.fixture(scope="module", params=TOPOLOGIES)
def deployment(request: pytest.FixtureRequest) -> Iterator[Deployment]:
    with tempfile.TemporaryDirectory(prefix="emq-") as folder, deployed(request.param, Path(folder)) as tls:
        yield tls


@pytest.fixture
def tls(deployment: Deployment) -> Iterator[Deployment]:
    yield deployment
    deployment.present(deployment.certificate)
    deployment.configure("tls-auth-clients", "no")


@pytest.fixture(autouse=True)
def no_system_authorities(monkeypatch: pytest.MonkeyPatch) -> None:
    """Loading the system's authorities for each set of options would take most of these tests' time."""
    monkeypatch.setenv("SSL_CERT_FILE", os.devnull)


async def assert_enqueues(url: str) -> None:
    async with emq.connect(url) as conn:
        assert await conn.queue("mail").enqueue(emq.mint("JOB"), b"") is emq.ENQUEUED


async def assert_refused(url: str, reason: str) -> None:
    with pytest.raises(Unreachable, match=reason):
        await assert_enqueues(url)


async def test_a_certificate_for_the_url_s_host_is_accepted_at_an_announced_address(tls):
    await assert_enqueues(tls.url("localhost"))


@pytest.mark.parametrize("topology", ["cluster", "sentinel"])
async def test_a_certificate_for_the_announced_address_is_accepted_too(short_folder, topology):
    with deployed(topology, short_folder) as tls:
        async with emq.connect(tls.url("localhost")) as conn:
            tls.present(tls.authority.issue("by-address", "IP:127.0.0.1"))
            tls.primary.command("CLIENT", "KILL", "TYPE", "normal")

            assert await conn.command("GET", "{emq}:version") is not None


@pytest.mark.parametrize("cert_reqs", [None, "required", "optional"])
async def test_a_wrong_host_and_an_unknown_authority_are_refused(tls, tmp_path, cert_reqs):
    await assert_refused(tls.url("127.0.0.1", ssl_cert_reqs=cert_reqs), WRONG_HOST)
    for trusted in (None, Authority(tmp_path, "another").certificate):
        await assert_refused(tls.url(ssl_ca_certs=trusted, ssl_cert_reqs=cert_reqs), UNKNOWN_AUTHORITY)


async def test_a_primary_with_a_certificate_for_another_host_is_refused(tls):
    tls.present(tls.authority.issue("other", "DNS:other.example"))

    await assert_refused(tls.url(), WRONG_HOST)


async def test_ssl_check_hostname_false_skips_only_the_host(tls):
    await assert_enqueues(tls.url("127.0.0.1", ssl_check_hostname="false"))
    await assert_refused(tls.url(ssl_check_hostname="false", ssl_ca_certs=None), UNKNOWN_AUTHORITY)


@pytest.mark.parametrize("check_hostname", [None, "true", "false"])
async def test_ssl_cert_reqs_none_skips_the_authority_and_the_host(tls, check_hostname):
    options = {"ssl_ca_certs": None, "ssl_cert_reqs": "none", "ssl_check_hostname": check_hostname}

    await assert_enqueues(tls.url("127.0.0.1", **options))


async def test_ssl_ca_certs_may_hold_the_server_s_own_certificate(tls):
    await assert_enqueues(tls.url(ssl_ca_certs=tls.certificate.with_suffix(".crt")))


async def test_ssl_ca_certs_adds_to_the_system_s_authorities(tls, tmp_path, monkeypatch):
    monkeypatch.setenv("SSL_CERT_FILE", str(tls.authority.certificate))

    await assert_enqueues(tls.url(ssl_ca_certs=Authority(tmp_path, "another").certificate))


async def test_a_certificate_needs_no_key_identifiers_but_is_still_verified(tls, tmp_path, monkeypatch):
    def create_strict_context(create=ssl.create_default_context) -> ssl.SSLContext:
        """Return the default context of Python 3.13 and later."""
        context = create()
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    monkeypatch.setattr(ssl, "create_default_context", create_strict_context)
    (trusted := tmp_path / "not-loaded-yet.crt").write_bytes(tls.authority.certificate.read_bytes())
    no_identifiers = ("authorityKeyIdentifier=none", "subjectKeyIdentifier=none")

    tls.present(tls.authority.issue("plain", "DNS:localhost", *no_identifiers))
    await assert_enqueues(tls.url(ssl_ca_certs=trusted))

    tls.present(tls.authority.issue("plain", "DNS:other.example", *no_identifiers))
    await assert_refused(tls.url(ssl_ca_certs=trusted), WRONG_HOST)


async def test_a_client_certificate_is_presented_from_two_files_or_one(tls):
    both = tls.authority.issue("client", "DNS:client.example")
    tls.configure("tls-auth-clients", "yes")

    await assert_refused(tls.url(), "ssl_certfile")
    await assert_enqueues(
        tls.url(ssl_certfile=both.with_suffix(".crt"), ssl_keyfile=both.with_suffix(".key"))
    )
    await assert_enqueues(tls.url(ssl_certfile=both))


async def test_an_unusable_file_is_named_in_the_error(tls):
    certificate, key = tls.certificate.with_suffix(".crt"), tls.certificate.with_suffix(".key")

    await assert_refused(tls.url(ssl_ca_certs=key), r"ssl_ca_certs file .*server\.key")
    await assert_refused(
        tls.url(ssl_certfile=key, ssl_keyfile=certificate), r"ssl_certfile file .*server\.key"
    )


async def test_a_key_without_its_certificate_is_ignored_with_a_warning(tls, caplog):
    await assert_enqueues(tls.url(ssl_keyfile=tls.certificate.with_suffix(".key")))

    (warning,) = records(caplog, "emq.server.certificate_ignored")
    assert "ssl_certfile" in warning.getMessage()


async def test_a_certificate_without_its_key_is_ignored_only_if_redis_py_ignores_it(tls, caplog):
    certificate = tls.certificate.with_suffix(".crt")
    try:
        SSLConnection(ssl_certfile=certificate).ssl_context.get()
    except ssl.SSLError:
        await assert_refused(
            tls.url(ssl_certfile=certificate), r"ssl_certfile file .*server\.crt.*ssl_keyfile"
        )
    else:
        await assert_enqueues(tls.url(ssl_certfile=certificate))
        assert records(caplog, "emq.server.certificate_ignored")


def test_a_blocking_producer_verifies_the_host(tls, queue):
    with emq.sync.Producer(tls.url()) as producer:
        for _ in range(3):  # the later calls use a connection in this thread
            producer.queue(queue).enqueue(emq.mint("JOB"), b"")
        tls.present(tls.authority.issue("other", "DNS:other.example"))
        tls.primary.command("CLIENT", "KILL", "TYPE", "normal")

        with pytest.raises(Unreachable, match=WRONG_HOST):
            producer.queue(queue).enqueue(emq.mint("JOB"), b"")


async def test_the_lease_connection_verifies_the_host(tls, queue, caplog):
    async def handle(job) -> None:
        pass

    async with emq.connect(tls.url()) as conn:
        jobs = conn.queue(queue)
        await jobs.enqueue(emq.mint("JOB"), b"")
        tls.present(tls.authority.issue("other", "DNS:other.example"))
        async with running(emq.Worker(jobs, handle)) as worker:
            (record, *_) = await until(lambda: records(caplog, "emq.server.unavailable"))
            assert "mismatch" in record.getMessage()
            assert (await jobs.counts()).waiting == 1

            tls.present(tls.certificate)
            await until(lambda: worker.stats.completed)
