"""Keep one block for each service in the Caddyfile, and leave every other byte of that file as it is.

The block is in the Caddyfile itself, and not in an imported file, so that the whole new configuration can be validated
and then installed with one atomic rename.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from codemojex.cli.deploy.machine import CommandFailed, Machine
from codemojex.config.errors import CommandError

CADDYFILE = Path("/etc/caddy/Caddyfile")


@dataclass(frozen=True, slots=True)
class Caddyfile:
    """The text of a Caddyfile, divided at one service's block."""

    service: str
    before: str
    block: str = ""
    after: str = ""

    @classmethod
    def parse(cls, text: str, service: str) -> Caddyfile:
        """Find the service's block, if there is one.

        Raises:
            CommandError: only one of its two marker lines is left.
        """
        begin, end = (
            re.search(rf"^# {word} {re.escape(service)}\.service\b.*\n?", text, re.MULTILINE)
            for word in ("BEGIN", "END")
        )
        if begin is None and end is None:
            return cls(service, text)
        if begin is None or end is None or end.start() < begin.start():
            raise CommandError(
                f"{CADDYFILE} has lost the line `# BEGIN {service}.service` or `# END {service}.service`. "
                "Delete the rest of that block."
            )
        return cls(service, text[: begin.start()], text[begin.start() : end.end()], text[end.end() :])

    @property
    def domain(self) -> str | None:
        """The domain that the block serves."""
        match = re.search(r"^([a-z0-9.-]+) \{", self.block, re.MULTILINE)
        return match[1] if match else None

    @property
    def other_sites(self) -> str:
        """The text without the block."""
        return self.before + self.after

    def with_site(self, domain: str, miniapp: tuple[str, int], webhook: tuple[str, int] | None) -> str:
        """Return the text with a block that forwards the domain to these listeners."""
        # Matching on Telegram's header works for any path, including that of the Mini App's page.
        webhook_lines = webhook and [
            "\t@webhook header X-Telegram-Bot-Api-Secret-Token *",
            f"\treverse_proxy @webhook {_upstream(*webhook)}",
        ]
        lines = [
            f"# BEGIN {self.service}.service: `codemojex deploy` rewrites this block.",
            f"{domain} {{",
            *(webhook_lines or ()),
            f"\treverse_proxy {_upstream(*miniapp)}",
            "}",
            f"# END {self.service}.service\n",
        ]
        separator = "" if self.block or not self.before else "\n" if self.before.endswith("\n") else "\n\n"
        return self.before + separator + "\n".join(lines) + self.after


@dataclass(frozen=True, slots=True)
class Served:
    """The host names and ports of a configuration."""

    hosts: frozenset[str] = frozenset()
    ports: frozenset[int] = frozenset()


def validate(machine: Machine, text: str, description: str) -> Served:
    """Let Caddy parse a configuration, and return what it serves. The real Caddyfile is not touched.

    This uses `caddy adapt`. `caddy validate` would also create log files as root, which Caddy then cannot open, and
    would lack the variables of Caddy's service. The reload makes the remaining checks, and fails without effect.

    Raises:
        CommandError: Caddy rejects it. The message begins with ``description``.
    """
    if not re.search(r"^\s*[^#\s]", text, re.MULTILINE):
        return Served()
    draft = CADDYFILE.with_name(".Caddyfile.codemojex")  # in the same folder, for relative imports
    try:
        machine.write(draft, text)
        output = machine.run("caddy", "adapt", "--adapter", "caddyfile", "--config", machine.locate(draft))
    except CommandFailed as error:
        raise CommandError(f"{description}: {error.reason.replace(draft.name, CADDYFILE.name)}") from None
    finally:
        machine.write(draft, None)
    servers = json.loads(output).get("apps", {}).get("http", {}).get("servers", {}).values()
    ports = (address.rpartition(":")[2] for server in servers for address in server.get("listen", ()))
    return Served(
        frozenset(host.lower() for server in servers for host in _hosts(server)),
        frozenset(int(port) for port in ports if port.isdecimal()),
    )


def _hosts(server: Any) -> Iterator[str]:
    for route in server.get("routes", ()):
        for matcher in route.get("match", ()):
            yield from matcher.get("host", ())


def _upstream(host: str, port: int) -> str:
    if not re.fullmatch(r"[\w.:-]+", host, re.ASCII) or port == 0:
        raise CommandError(
            f"Caddy cannot forward to {host}:{port}. Correct MINIAPP_LISTEN or WEBHOOK_LISTEN; the port must not be 0."
        )
    host = {"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host)  # noqa: S104
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
