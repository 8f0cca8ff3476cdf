"""Access control for the local servers: require the token in the URL path, and refuse cross-origin requests.

Any user of the machine can connect to a loopback port, and any web page can send requests to it. The token stops both,
and requests from another site's page are also refused because of their Origin or Host header.
"""

from __future__ import annotations

import ipaddress
import json
import os
import re
import secrets
from dataclasses import asdict, dataclass
from pathlib import Path

import structlog
from aiohttp import web
from aiohttp.web_request import BaseRequest

log = structlog.get_logger(__name__)


class Access:
    """Accepts a request only if its path has ``token`` and it comes from a local program or this server's page."""

    def __init__(self, token: str) -> None:
        self.token = token
        self._hosts: frozenset[str] | None = frozenset()

    def open(self, port: int, *, anywhere: bool = False) -> None:
        """Start accepting requests addressed to this port. Until then, every request is refused.

        Args:
            anywhere: accept any Host header, so that other machines can connect. The token is still required.
        """
        local_hosts = frozenset({f"127.0.0.1:{port}", f"localhost:{port}", f"[::1]:{port}"})
        self._hosts = None if anywhere else local_hosts

    def check(self, request: BaseRequest, token: str) -> None:
        """Check a request's host, its origin and the ``token`` from its path.

        Raises:
            HTTPForbidden: the request names another host or comes from another site's page.
            HTTPNotFound: the token is wrong.
        """
        host, origin = request.headers.get("Host", ""), request.headers.get("Origin")
        if (self._hosts is not None and host not in self._hosts) or origin not in (None, f"http://{host}"):
            raise web.HTTPForbidden(text="This server accepts only local requests.\n")
        if request.headers.get("Sec-Fetch-Site", "none") not in ("same-origin", "none"):
            raise web.HTTPForbidden(text="Cross-origin requests are not allowed.\n")
        if not secrets.compare_digest(token.encode("utf-8", "replace"), self.token.encode()):
            raise web.HTTPNotFound(text="Open the full URL that was printed at startup.\n")


def is_loopback(host: str) -> bool:
    """Return whether ``host``, a name or an IP address, is reachable only from this machine."""
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host.strip("[]")).is_loopback
    except ValueError:
        return False


_KEY_PATTERN = re.compile(r"[A-Za-z0-9_-]{24}")


@dataclass(frozen=True, slots=True)
class Address:
    """The address of the web client.

    Attributes:
        port: a port on 127.0.0.1, or 0 for any free port.
        key: the secret first segment of the path, 144 random bits. Anyone who knows it can play.
    """

    port: int
    key: str

    @classmethod
    def generate(cls) -> Address:
        """Return an address with a new random key and any free port."""
        return cls(0, secrets.token_urlsafe(18))


def load_address(path: Path | None) -> Address:
    """Load the address saved in ``path``. Return a new one if the file is missing, invalid or accessible to others."""
    if path is None:
        return Address.generate()
    try:
        with path.open(encoding="utf-8") as file:
            if os.fstat(file.fileno()).st_mode & 0o077:
                log.warning(
                    "generated a new page address, because other users could read the old one",
                    event_key="page.key_replaced",
                    file=str(path),
                )
                return Address.generate()
            saved_address = json.load(file)
        port, key = int(saved_address["port"]), str(saved_address["key"])
    except (OSError, ValueError, KeyError, TypeError):
        return Address.generate()
    return Address(port, key) if 0 < port < 65_536 and _KEY_PATTERN.fullmatch(key) else Address.generate()


def save_address(path: Path | None, address: Address) -> None:
    """Save the address in a file that only its owner can read. If that fails, the next run gets a new address."""
    if path is None:
        return
    temporary_path = path.with_suffix(".new")
    try:
        temporary_path.unlink(missing_ok=True)
        with os.fdopen(
            os.open(temporary_path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8"
        ) as file:
            json.dump(asdict(address), file)
        temporary_path.replace(path)
    except OSError as error:
        log.warning(
            "cannot save the page address",
            event_key="page.key_not_saved",
            file=str(path),
            error=error.strerror,
        )
