"""Choose the proxy for Bot API requests, from TELEGRAM_PROXY or the standard variables."""

from __future__ import annotations

import contextlib
import ipaddress
import os
import urllib.request
from collections.abc import Mapping
from dataclasses import dataclass, field
from urllib.parse import unquote, urlsplit

from codemojex.config.comments import is_comment
from codemojex.config.env_file import EnvFile

STANDARD_PROXY_VARIABLES = ("HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY", "NO_PROXY")

_DEFAULT_PORTS = {"http": 80, "https": 443, "socks": 1080, "socks5": 1080, "socks5h": 1080}


@dataclass(frozen=True, slots=True)
class Proxy:
    """An HTTP or SOCKS5 proxy. ``str()`` returns its URL without the credentials."""

    scheme: str
    host: str
    port: int
    username: str = field(default="", repr=False)
    password: str = field(default="", repr=False)

    @classmethod
    def parse(cls, url: str) -> Proxy:
        """Parse a proxy URL. Without a scheme, it is an HTTP proxy.

        Raises:
            ValueError: the URL is invalid. The message never quotes it.
        """
        with contextlib.suppress(ValueError):  # the parser's error message may quote a password
            parts = urlsplit(url if "://" in url else f"http://{url}")
            has_only_authority = parts.path in ("", "/") and not parts.query and not parts.fragment
            if has_only_authority and parts.hostname and parts.scheme in _DEFAULT_PORTS:
                port = parts.port or _DEFAULT_PORTS[parts.scheme]
                credentials = unquote(parts.username or ""), unquote(parts.password or "")
                return cls(parts.scheme, parts.hostname, port, *credentials)
        raise ValueError(
            "must be a URL like http://host:3128 or socks5://user:password@host:1080, with special characters "
            "in the password percent-encoded; MTProto proxies cannot carry Bot API requests"
        )

    @property
    def is_socks(self) -> bool:
        """Whether the proxy uses SOCKS5 rather than HTTP."""
        return self.scheme.startswith("socks")

    def __str__(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{self.scheme}://{host}:{self.port}"


def standard_variables(file: EnvFile | None) -> dict[str, str]:
    """Return the values of the standard proxy variables by upper-case name. The environment overrides the file."""
    variables = {}
    if file:
        names = file.entries.keys() & (set(STANDARD_PROXY_VARIABLES) - {name.upper() for name in os.environ})
        variables = {name: file.entries[name].value for name in names}
    variables |= {f"{scheme.upper()}_PROXY": url for scheme, url in urllib.request.getproxies().items()}
    variables = {name: value for name, value in variables.items() if not is_comment(name, value)}
    return {name: value for name in STANDARD_PROXY_VARIABLES if (value := variables.get(name, "").strip())}


def proxy_variable_for(url: str, variables: Mapping[str, str]) -> str | None:
    """Return the name of the standard variable that applies to ``url``, or None to connect directly."""
    parts = urlsplit(url)
    name = next((name for name in (f"{parts.scheme.upper()}_PROXY", "ALL_PROXY") if name in variables), None)
    if name is None or is_loopback(parts.hostname or ""):
        return None
    address = parts.netloc.rpartition("@")[2]
    if "NO_PROXY" in variables:
        is_exempt = urllib.request.proxy_bypass_environment(address, {"no": variables["NO_PROXY"]})  # type: ignore[attr-defined]
    else:
        is_exempt = urllib.request.proxy_bypass(address)  # the system settings of macOS and Windows
    return None if is_exempt else name


def is_loopback(host: str) -> bool:
    """Return whether ``host``, a name or an address, is this machine."""
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
