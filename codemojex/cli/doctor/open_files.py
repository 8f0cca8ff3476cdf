"""The `codemojex doctor` finding about this machine's open-file limit."""

from __future__ import annotations

from codemojex.config.settings import Settings
from codemojex.monitoring.findings import Finding, Level
from codemojex.net.open_files import FileShares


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
