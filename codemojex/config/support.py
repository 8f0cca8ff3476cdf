"""The supported operating systems and server versions, as listed in docs/operating/install.md."""

from __future__ import annotations

import re

SUPPORTED_SYSTEMS = {"Linux": "Linux", "Darwin": "macOS"}
"""Display names of the supported systems, by ``platform.system()``."""

MINIMUM_VERSIONS = {"Valkey": "7.2", "Redis": "7.0", "PostgreSQL": "13", "SQLite": "3.35"}


def system_problem(system: str) -> str | None:
    """Return why the game cannot run on ``system``, or None. It needs POSIX signals and file locks."""
    if system == "Windows":
        return "Windows is not supported: run the game on Linux or macOS, in WSL 2 or in a Linux container."
    return None


def version_problem(product: str, version: str) -> str | None:
    """Return why this version of a product in `MINIMUM_VERSIONS` is not supported, or None.

    A version that cannot be parsed is accepted: proxies and managed services report their own strings.
    """
    minimum = MINIMUM_VERSIONS[product]
    if is_older(version, minimum):
        return f"{product} must be version {minimum} or later, but is {version}"
    return None


def is_older(version: str, other: str) -> bool:
    """Return whether ``version`` is older than ``other``, or False if either does not start with a number."""
    return () < _version_numbers(version) < _version_numbers(other)


def _version_numbers(version: str) -> tuple[int, ...]:
    match = re.match(r"\d+(\.\d+)*", version)
    return tuple(map(int, match[0].split("."))) if match else ()
