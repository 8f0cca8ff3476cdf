"""The `codemojex doctor` findings about this machine's disks, backups, open-file limit and public addresses."""

from __future__ import annotations

import contextlib
from datetime import UTC, datetime

from codemojex.cli.doctor.roles import is_bot_running
from codemojex.config.settings import Settings
from codemojex.monitoring.checks import https
from codemojex.monitoring.checks.files import backup_finding, disk_findings
from codemojex.monitoring.checks.public import PublicChecks
from codemojex.monitoring.findings import OFF, Finding, Level
from codemojex.net.open_files import FileShares, file_shares
from codemojex.process.connections import open_database, with_own_folder
from codemojex.store.errors import StoreError
from codemojex.upkeep.backups.status import read_status


async def check_files(settings: Settings) -> list[Finding]:
    """Check the disks, the backups and the open-file limit."""
    now = datetime.now(UTC)
    backups = backup_finding(read_status(settings, now), now)
    if backups.seen == OFF:
        backups = Finding("backups", Level.NOTE, OFF, "remove BACKUP_DIR=off for daily backups")
    return [*disk_findings(settings), backups, *open_file_findings(settings, file_shares())]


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


async def check_public_addresses(settings: Settings) -> list[Finding]:
    """Send a request through WEBHOOK_URL, and check the certificates."""
    if settings.webhook_url is None and settings.miniapp_url is None:
        return []
    settings = await with_own_folder(settings, webhook=True, create=False)
    async with contextlib.AsyncExitStack() as stack:
        store = None
        with contextlib.suppress(StoreError):  # the database check reports the error
            store = await stack.enter_async_context(open_database(settings))
        checks, http = PublicChecks(settings, store), await stack.enter_async_context(https.open_session())
        findings = [
            await checks.check_webhook(http, bot_is_running=await is_bot_running(settings)),
            await checks.check_certificate(),
        ]
    return [finding for finding in findings if finding.seen != OFF]
