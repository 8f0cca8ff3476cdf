"""Parse the domain that the operator typed, and check its DNS record and certificate."""

from __future__ import annotations

import contextlib
import re
import socket
from urllib.parse import urlsplit

import idna

from codemojex.config.errors import CommandError
from codemojex.net import tls

HTTP_PORT, HTTPS_PORT = 80, 443

_HANDSHAKE_TIMEOUT_S = 3.0


def parse_domain(text: str) -> str:
    """Return the ASCII host name in ``text``, which may be internationalized or a pasted URL.

    Raises:
        CommandError: it is not a public host name, or it has a path or another port than 443.
    """
    address = text.strip().strip("\"'<>“”«»")
    with contextlib.suppress(ValueError):  # includes the errors of idna
        url = urlsplit(address if "://" in address else f"https://{address}")
        host = idna.encode(url.hostname or "", uts46=True).decode().removesuffix(".")
        is_bare = url.port in (None, HTTPS_PORT) and url.path in ("", "/") and url.username is None
        # A top-level domain starts with a letter, which rules out IP addresses.
        if url.scheme in ("http", "https") and is_bare and re.search(r"\.[a-z][^.]*$", host):
            return host
    raise CommandError(
        f"--domain must be a host name like play.example.org, without a port or path, not {text[:100]!r}."
    )


def resolve(domain: str) -> list[str]:
    """Return the domain's IP addresses.

    Raises:
        CommandError: it has none.
    """
    try:
        records = socket.getaddrinfo(domain, HTTPS_PORT, type=socket.SOCK_STREAM)
    except socket.gaierror as error:
        raise CommandError(
            f"{domain} does not resolve ({error.strerror}). Check the spelling, or add a DNS record with this "
            "machine's public address and wait until it takes effect."
        ) from None
    return sorted({str(record[4][0]) for record in records})


def is_own_address(address: str) -> bool:
    """Return whether one of this machine's interfaces has this IP address."""
    try:
        with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as probe:
            probe.bind((address, 0))
    except OSError:
        return False
    return True


def has_certificate(domain: str) -> bool:
    """Return whether this machine serves a trusted certificate for the domain.

    It tries loopback first, because a machine behind NAT may be unable to reach its own public address.
    """
    context = tls.client_context()
    for host in ("127.0.0.1", *filter(is_own_address, resolve(domain))):
        with (
            contextlib.suppress(OSError),
            socket.create_connection((host, HTTPS_PORT), _HANDSHAKE_TIMEOUT_S) as connection,
            context.wrap_socket(connection, server_hostname=domain),
        ):
            return True
    return False
