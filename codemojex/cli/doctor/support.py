"""Checks of `codemojex doctor`: are this installation, its limits and the servers' versions supported?"""

from __future__ import annotations

import emq
from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config.installation import REINSTALL_HINT, installed_version
from codemojex.config.settings import Settings
from codemojex.config.support import version_problem
from codemojex.net.open_files import FileShares, file_shares
from codemojex.process.connections import open_database
from codemojex.store.errors import StoreError


async def check_support(settings: Settings) -> list[Finding]:
    """Check the installed distributions, the database version and the open-file limit."""
    limits = open_file_findings(settings, file_shares())
    return [*_standalone_emq_findings(), *await _check_database_version(settings), *limits]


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


def open_file_findings(settings: Settings, shares: FileShares) -> list[Finding]:
    """Return a note if the open-file limit restricts a component that is in use."""
    maximum, effects = FileShares(), []
    if shares.telegram < maximum.telegram:
        effects.append(f"{shares.telegram:,} connections to Telegram")
    if settings.miniapp_url and shares.miniapp < maximum.miniapp:
        effects.append(f"{shares.miniapp:,} connections to the Mini App")
    if not effects:
        return []
    detail = f"this session's limit allows only {' and '.join(effects)}"
    fix = "give the bot a higher limit: `ulimit -n 65536`, or LimitNOFILE=65536 under systemd"
    return [Finding("open files", Level.NOTE, detail, fix)]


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
