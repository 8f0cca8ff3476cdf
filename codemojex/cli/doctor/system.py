"""The first finding of `codemojex doctor`. It is apart from the others, whose libraries take a second to load."""

from __future__ import annotations

import platform

from codemojex.config.support import SUPPORTED_SYSTEMS
from codemojex.monitoring.findings import Finding, Level


def system_finding() -> Finding:
    """Report whether the operating system is supported."""
    system = platform.system()
    detail = (
        f"{SUPPORTED_SYSTEMS.get(system, system)} {platform.machine()}, Python {platform.python_version()}"
    )
    if system in SUPPORTED_SYSTEMS:
        return Finding("system", Level.OK, detail)
    return Finding(
        "system", Level.NOTE, detail, f"only {' and '.join(SUPPORTED_SYSTEMS.values())} are supported"
    )
