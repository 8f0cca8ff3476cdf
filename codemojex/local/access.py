"""Access control for the local servers: require the token from their address, and refuse other sites' pages.

Any user of the machine can connect to loopback, and any web page can send requests there. Neither knows the token, and
a foreign page's requests carry a different Origin or Host.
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
    """Lets in requests to an address with ``token`` in it, which programs on this machine or the page itself sent."""

    def __init__(self, token: str) -> None:
        self.token = token
        self._hosts: frozenset[str] | None = frozenset()

    def open(self, port: int, *, anywhere: bool = False) -> None:
        """Say which port is listened on; before that nobody comes in.

        Args:
            anywhere: other machines come in too, under whatever name they know this one; the token is asked as ever.
        """
        here = frozenset({f"127.0.0.1:{port}", f"localhost:{port}", f"[::1]:{port}"})
        self._hosts = None if anywhere else here

    def check(self, request: BaseRequest, given: str) -> None:
        """Refuse a request that may not come in; ``given`` is the token in its path.

        Raises:
            HTTPForbidden: a page of others sent it.
            HTTPNotFound: it does not know the token.
        """
        host, origin = request.headers.get("Host", ""), request.headers.get("Origin")
        if (self._hosts is not None and host not in self._hosts) or origin not in (None, f"http://{host}"):
            raise web.HTTPForbidden(text="This server accepts only local requests.\n")
        if request.headers.get("Sec-Fetch-Site", "none") not in ("same-origin", "none"):
            raise web.HTTPForbidden(text="Cross-origin requests are not allowed.\n")
        if not secrets.compare_digest(given.encode("utf-8", "replace"), self.token.encode()):
            raise web.HTTPNotFound(text="Open the full URL that was printed at startup.\n")


def is_loopback(host: str) -> bool:
    """Whether only this machine reaches ``host``, a name or an address."""
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host.strip("[]")).is_loopback
    except ValueError:
        return False


_KEY = re.compile(r"[A-Za-z0-9_-]{24}")


@dataclass(frozen=True, slots=True)
class Address:
    """Where the page is.

    Attributes:
        port: on 127.0.0.1; 0: any that is free.
        key: what the path begins with, 144 bits of chance; who knows it may play.
    """

    port: int
    key: str

    @classmethod
    def fresh(cls) -> Address:
        """A key that nobody knows, on any port."""
        return cls(0, secrets.token_urlsafe(18))


def recall(path: Path | None) -> Address:
    """The address that was kept in ``path``; a fresh one where there is none, or where others could have read it."""
    if path is None:
        return Address.fresh()
    try:
        with path.open(encoding="utf-8") as file:
            if os.fstat(file.fileno()).st_mode & 0o077:
                log.warning(
                    "generated a new page address, because other users could read the old one",
                    event_key="page.key_replaced",
                    file=str(path),
                )
                return Address.fresh()
            kept = json.load(file)
        port, key = int(kept["port"]), str(kept["key"])
    except (OSError, ValueError, KeyError, TypeError):
        return Address.fresh()
    return Address(port, key) if 0 < port < 65_536 and _KEY.fullmatch(key) else Address.fresh()


def keep(path: Path | None, address: Address) -> None:
    """Write the address down for its owner alone; where that is not possible, the next game has another one."""
    if path is None:
        return
    fresh = path.with_suffix(".new")
    try:
        fresh.unlink(missing_ok=True)
        with os.fdopen(
            os.open(fresh, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8"
        ) as file:
            json.dump(asdict(address), file)
        fresh.replace(path)
    except OSError as error:
        log.warning(
            "cannot save the page address",
            event_key="page.key_not_saved",
            file=str(path),
            error=error.strerror,
        )
