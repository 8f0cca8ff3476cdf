"""A certificate authority, and a server, a cluster or a Sentinel service that presents its certificates."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlencode

from tests.support.ports import free_ports
from tests.support.requirements import require_program
from tests.support.servers import Kind, ServerProcess
from tests.support.topologies import kill_servers
from tests.support.waiting import eventually

TOPOLOGIES = ("server", "cluster", "sentinel")

_AUTHORITY = ("basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign")


class Authority:
    """Issues certificates into ``folder``. Each file holds a certificate and its key, which are also stored apart."""

    def __init__(self, folder: Path, name: str = "authority") -> None:
        self.folder = folder
        self.certificate = self._create(name, _AUTHORITY).with_suffix(".crt")

    def issue(self, name: str, host: str, *extensions: str) -> Path:
        issuer = ("-CA", str(self.certificate), "-CAkey", str(self.certificate.with_suffix(".key")))
        extensions += ("basicConstraints=CA:FALSE", f"subjectAltName={host}")
        return self._create(name, extensions, *issuer)

    def _create(self, name: str, extensions: tuple[str, ...], *options: str) -> Path:
        both, certificate, key = (self.folder / f"{name}.{suffix}" for suffix in ("pem", "crt", "key"))
        subprocess.run(
            [
                require_program("openssl"), "req", "-x509", "-config", "/dev/null", "-days", "1", "-nodes",
                "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-subj", f"/CN={name}",
                "-keyout", key, "-out", certificate, *options, *(f"-addext={each}" for each in extensions),
            ],
            check=True, capture_output=True,
        )  # fmt: skip
        both.write_text(certificate.read_text() + key.read_text())
        return both


@dataclass
class Deployment:
    """Servers whose certificate names only ``localhost``. A cluster or a sentinel announces 127.0.0.1 instead."""

    topology: str
    authority: Authority
    certificate: Path
    primary: ServerProcess
    port: int
    sentinel: ServerProcess

    def url(self, host: str = "localhost", **options: object) -> str:
        """Return a URL that trusts the authority. An option of ``None`` is left out."""
        options = {"ssl_ca_certs": self.authority.certificate, **options}
        query = urlencode({name: value for name, value in options.items() if value is not None})
        scheme = "rediss" if self.topology == "server" else f"rediss+{self.topology}"
        return f"{scheme}://{host}:{self.port}{'/main' if self.topology == 'sentinel' else ''}?{query}"

    def present(self, certificate: Path) -> None:
        """Make the primary present another certificate to new connections."""
        self.configure("tls-cert-file", str(certificate), "tls-key-file", str(certificate))

    def configure(self, *settings: str) -> None:
        assert self.primary.command("CONFIG", "SET", *settings) == b"+OK\r\n"


@contextlib.contextmanager
def deployed(topology: str, folder: Path) -> Iterator[Deployment]:
    authority, (port, other_port) = Authority(folder), free_ports(2)
    certificate = authority.issue("server", "DNS:localhost")
    tls = (
        "--bind", "127.0.0.1", "--tls-auth-clients", "no", "--tls-ca-cert-file", str(authority.certificate),
        "--tls-cert-file", str(certificate), "--tls-key-file", str(certificate),
    )  # fmt: skip
    cluster = (
        "--cluster-enabled", "yes", "--tls-cluster", "yes", "--cluster-port", str(other_port),
        "--cluster-announce-ip", "127.0.0.1",
    ) if topology == "cluster" else ()  # fmt: skip
    primary = ServerProcess(Kind.REDIS7, folder / "primary", "--tls-port", str(port), *tls, *cluster)
    sentinel = _Sentinel(Kind.REDIS7, folder / "sentinel", "--tls-port", str(other_port), *tls)
    try:
        primary.start()
        if topology == "cluster":
            primary.command("CLUSTER", "ADDSLOTSRANGE", 0, 16_383)
            eventually(lambda: b"cluster_state:ok" in primary.command("CLUSTER", "INFO"))
        elif topology == "sentinel":
            sentinel.start().command("SENTINEL", "MONITOR", "main", "127.0.0.1", port, 1)
            sentinel.command("SENTINEL", "SET", "main", "down-after-milliseconds", 3_600_000)
            port = other_port
        yield Deployment(topology, authority, certificate, primary, port, sentinel)
    finally:
        kill_servers(sentinel, primary)


class _Sentinel(ServerProcess):
    def _program(self) -> list[str]:
        binary, *options = super()._program()
        (settings := self.folder / "sentinel.conf").touch()
        return [binary, str(settings), *options, "--tls-replication", "yes", "--sentinel"]
