"""Configures and verifies TLS connections.

emq builds the SSL context itself, because the defaults of redis-py and of Python differ between their versions. Each
process also caches its contexts. Without that, redis-py would load the trust store again for each connection, which
blocks the event loop.
"""

from __future__ import annotations

import contextlib
import functools
import logging
import os
import ssl
from collections.abc import Awaitable, Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

from redis.asyncio.connection import ConnectionPool, SSLConnection

from ..errors import Unreachable
from ..support.authorities import needs_certifi
from .redis_py import IGNORES_LONE_CERTIFICATE
from .stream import remember_tls_buffers
from .urls import Endpoint

_FILE_OPTIONS = ("ssl_ca_certs", "ssl_certfile", "ssl_keyfile")

# These are OpenSSL's X509_V_ERR codes, for which the ssl module has no names.
_OUTSIDE_VALIDITY_PERIOD = (9, 10)
_NAME_MISMATCH = (62, 64)

log: logging.Logger = logging.getLogger("emq.connection")


class Verifier:
    """Checks one server's certificate, which may name either the server's own address or any host in the URL.

    Both are accepted because a cluster or a sentinel usually announces IP addresses, while the certificates carry the
    host name that clients use.

    Attributes:
        failure: the error of the last failed handshake. A successful handshake resets it to ``None``. The error is kept
            here because redis-py does not pass it on when a connection to a sentinel fails.
    """

    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self._accepted_names: dict[str, str] = {}
        self.failure: ssl.SSLError | None = None

    def __repr__(self) -> str:
        return f"<Verifier for {self._endpoint.display_url}>"

    def install(self, pool: ConnectionPool) -> None:
        """Take over the verification of a pool's connections, if they use TLS."""
        base: Any = pool.connection_class
        if self._endpoint.tls:
            pool.connection_class = _with_verifier(base)
            pool.connection_kwargs["verifier"] = self

    def get(self) -> ssl.SSLContext:
        """Return the SSL context.

        The verifier takes the place of redis-py's ``RedisSSLContext``, so redis-py calls this whenever it connects.
        """
        return load_context(self._endpoint)

    async def connect(self, host: str, connect_expecting: Callable[[str], Awaitable[None]]) -> None:
        """Connect with each acceptable host name in turn, until the certificate matches one.

        A handshake can check only one name. The name that matched is tried first the next time.
        """
        url_hosts = (url_host for url_host, _ in self._endpoint.hosts)
        names = list(dict.fromkeys([self._accepted_names.get(host, host), host, *url_hosts]))
        for name in names:
            try:
                await connect_expecting(name)
            except ssl.SSLError as error:
                if not _is_name_mismatch(error) or name == names[-1]:
                    self.failure = error
                    raise
            else:
                self._accepted_names[host], self.failure = name, None
                return


@functools.cache
def _with_verifier(base: Any) -> type[SSLConnection]:
    class VerifiedConnection(base):  # type: ignore[misc]  # Sentinel has its own class
        def __init__(self, *, verifier: Verifier, **options: Any) -> None:
            super().__init__(**options)
            self.ssl_context = verifier

        async def _connect(self) -> None:
            await self.ssl_context.connect(self.host, self._connect_expecting)

        async def _connect_expecting(self, name: str) -> None:
            self._expected_name = name
            await super()._connect()

        def _connection_arguments(self) -> Mapping[str, Any]:
            return {**super()._connection_arguments(), "server_hostname": self._expected_name}

    return VerifiedConnection


def load_context(endpoint: Endpoint) -> ssl.SSLContext:
    """Return this process's context for a URL's options. It is loaded again if a certificate file has changed.

    Raises:
        Unreachable: a file cannot be used. The ssl module's own error would not say which one.
    """
    options = {name: value for name, value in endpoint.options.items() if name.startswith("ssl_")}
    for option in _FILE_OPTIONS:
        if path := options.get(option):
            with _naming_file(option, path):
                Path(path).open("rb").close()
    system = ssl.get_default_verify_paths()
    files = map(os.stat, filter(None, (system.cafile, system.capath, *map(options.get, _FILE_OPTIONS))))
    return _load(tuple((file.st_ino, file.st_size, file.st_ctime_ns) for file in files), **options)


@functools.lru_cache(maxsize=8)
def _load(
    _file_versions: object,
    ssl_ca_certs: str = "",
    ssl_certfile: str = "",
    ssl_keyfile: str = "",
    ssl_cert_reqs: str = "required",
    ssl_check_hostname: bool = True,
) -> ssl.SSLContext:
    context = ssl.create_default_context()
    # "optional" is treated as "required", because on the client side both verify the server's certificate.
    context.check_hostname = ssl_check_hostname and ssl_cert_reqs != "none"
    context.verify_mode = ssl.CERT_NONE if ssl_cert_reqs == "none" else ssl.CERT_REQUIRED
    # Python 3.13 turns on the two flags below by default and earlier versions do not, so both are set explicitly.
    # VERIFY_X509_STRICT is turned off, because it refuses valid chains that lack extensions such as the Authority Key
    # Identifier, as some providers' chains do. VERIFY_X509_PARTIAL_CHAIN is turned on, because it allows trusting a
    # certificate that is not a root.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if ssl_ca_certs:
        with _naming_file("ssl_ca_certs", ssl_ca_certs, ". It must hold certificates in PEM format"):
            context.load_verify_locations(ssl_ca_certs)
    elif needs_certifi():
        # certifi may not be installed, because emq does not depend on it.
        with contextlib.suppress(ImportError):
            import certifi

            context.load_verify_locations(certifi.where())
    if problem := _load_client_certificate(context, ssl_certfile, ssl_keyfile):
        log.warning(
            "connecting without a client certificate: %s",
            problem,
            extra={"event_key": "emq.server.certificate_ignored"},
        )
    remember_tls_buffers(context)
    return context


def _load_client_certificate(context: ssl.SSLContext, certfile: str, keyfile: str) -> str | None:
    """Load the certificate and its key, if there are any. Return why half of such a pair is ignored."""
    if not certfile:
        return keyfile and "the URL option ssl_keyfile needs the key's certificate in ssl_certfile"
    advice = ". It must hold the client's certificate in PEM format, with the key there or in ssl_keyfile"
    try:
        with _naming_file("ssl_certfile", certfile, advice):
            context.load_cert_chain(certfile, keyfile or None)
    except Unreachable as error:
        if keyfile or not IGNORES_LONE_CERTIFICATE:
            raise
        return str(error)
    return None


@contextlib.contextmanager
def _naming_file(option: str, path: str, advice: str = "") -> Iterator[None]:
    try:
        yield
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else error
        raise Unreachable(f"cannot read the {option} file {path!r:.300}: {reason}{advice}") from error


def _is_name_mismatch(error: ssl.SSLError) -> bool:
    return isinstance(error, ssl.SSLCertVerificationError) and error.verify_code in _NAME_MISMATCH


def tls_advice(error: ssl.SSLError) -> str:
    """Return advice on how to fix a failed handshake. If a fix weakens security, the advice says how."""
    if not isinstance(error, ssl.SSLCertVerificationError):
        return (
            "If this port does not serve TLS, use a redis:// URL. "
            "If the server requires a client certificate, set the URL options ssl_certfile and ssl_keyfile"
        )
    if _is_name_mismatch(error):
        return (
            "Put the host name from the server's certificate in the URL. Otherwise add the URL option "
            "ssl_check_hostname=false, which lets anyone with a certificate from a trusted authority pose as the server"
        )
    if error.verify_code in _OUTSIDE_VALIDITY_PERIOD:
        return "Renew the certificate, or correct this machine's clock"
    advice = (
        "Add the URL option ssl_ca_certs=FILE, with the certificate of the server or of its issuer. "
        "If your provider publishes neither, add ssl_cert_reqs=none: the connection is still encrypted, "
        "but anyone who can intercept it can pose as the server, and read the password and the jobs"
    )
    if needs_certifi():
        return f"This Python has no certificate authorities; for a public issuer, install certifi. {advice}"
    return advice
