"""Checks of `codemojex doctor`: are this installation and the servers' versions supported?"""

from __future__ import annotations

import emq
from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config.installation import REINSTALL_HINT, installed_version
from codemojex.config.settings import Settings
from codemojex.config.support import version_problem
from codemojex.process.connections import open_database
from codemojex.store.errors import StoreError


async def check_support(settings: Settings) -> list[Finding]:
    """Check the installed distributions and the database version."""
    return [*_standalone_emq_findings(), *await _check_database_version(settings)]


async def check_queue_version(conn: emq.Connector, *, embedded: bool) -> Finding:
    """Check the version of the queue server, if it reports one."""
    prefix = "embedded, " if embedded else ""
    try:
        info = await conn.command("INFO", "server")
    except emq.ServerRefused:
        return Finding("queue", Level.OK, f"{prefix}reachable; version not checked because INFO was refused")
    text = info.decode() if isinstance(info, bytes) else str(info)
    fields = dict(line.split(":", 1) for line in text.splitlines() if ":" in line)
    # Valkey also reports a redis_version, which is always 7.2.4, so look for valkey_version first.
    product = "Valkey" if "valkey_version" in fields else "Redis"
    return _version_finding(
        "queue", product, fields.get(f"{product.lower()}_version", "(version unknown)"), prefix
    )


def _standalone_emq_findings() -> list[Finding]:
    version = installed_version("emq")
    if version is None:
        return []
    detail = f"standalone emq {version} is also installed and shares its files with the game"
    return [Finding("installation", Level.NOTE, detail, f"if you change or uninstall it, {REINSTALL_HINT}")]


async def _check_database_version(settings: Settings) -> list[Finding]:
    try:
        async with open_database(settings, any_revision=True) as store:
            if store.file is not None and not store.file.exists():
                return []  # connecting would create the file
            numbers = await store.read(lambda tx: tx.dialect.server_version_info or ())
    except StoreError:
        return []  # the database check reports the error
    return [_version_finding("database version", store.kind, ".".join(map(str, numbers)))]


def _version_finding(check_name: str, product: str, version: str, prefix: str = "") -> Finding:
    if problem := version_problem(product, version):
        return Finding(check_name, Level.FAILED, problem, f"upgrade {product}")
    return Finding(check_name, Level.OK, f"{prefix}{product} {version}")
