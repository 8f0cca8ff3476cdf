"""The `settings` command."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer
from pydantic import SecretStr

from codemojex.cli import echo
from codemojex.cli.common import load_settings
from codemojex.cli.output import show_json, show_table
from codemojex.cli.redaction import REDACTED_PLACEHOLDER, redact_url
from codemojex.config.proxy import Proxy
from codemojex.config.settings import SETTING_NAMES, Settings, read_settings, settings_file
from codemojex.config.sources import current_file, find_sources


def settings(
    effective: Annotated[
        bool,
        typer.Option("--effective", help="Show the values in use and their sources, with secrets hidden."),
    ] = False,
    as_json: Annotated[bool, typer.Option("--json", help="Print the effective settings as JSON.")] = False,
) -> None:
    """Print a documented `.env` template, or the settings in use with --effective."""
    if not effective and not as_json:
        echo(env_template().rstrip())
        return
    _show_effective(read_settings(), as_json)
    load_settings()  # last, so that a failure to start logging or Sentry does not hide the values


def _show_effective(current_settings: Settings, as_json: bool) -> None:
    values = current_settings.model_dump() | {
        "codemojex_home": current_settings.home,
        "database_url": current_settings.store_url,
        "backup_dir": current_settings.backup_dir or current_settings.default_backup_folder,
    }
    entries = {
        name: {
            "value": _redact(name, values[name.lower()]),
            "source": source.kind,
            "line": source.line,
        }
        | ({"secret_file": source.secret_file} if source.secret_file else {})
        for name, source in find_sources(SETTING_NAMES, current_file()).items()
    }
    if current_settings.home != current_settings.codemojex_home.expanduser():
        entries["CODEMOJEX_HOME"] |= {"source": "XDG_DATA_HOME", "line": None}
    if as_json:
        show_json({"file": settings_file(), "settings": entries})
        return
    echo(f"Settings file: {settings_file() or 'none'}\n")
    rows = []
    for name, entry in entries.items():
        origin = f"file, line {entry['line']}" if entry["line"] else entry.get("secret_file", entry["source"])
        rows.append({"setting": name, "source": str(origin), "value": entry["value"]})
    show_table(rows)


def _redact(name: str, value: object) -> object:
    if isinstance(value, SecretStr):
        return REDACTED_PLACEHOLDER
    if name == "TELEGRAM_PROXY" and isinstance(value, str):
        return str(Proxy.parse(value))
    if isinstance(value, str) and (name.endswith("_URL") or "://" in value):
        # A webhook's path is meant to be unguessable, and a Bot API path may contain the token.
        return redact_url(value, secret_path=name not in ("DATABASE_URL", "REDIS_URL"))
    return value


def env_template() -> str:
    """Return the text of `.env.example`. In a wheel, the file is installed inside this package."""
    packaged_template = Path(__file__).with_name("env.example")
    return (
        packaged_template if packaged_template.exists() else Path(__file__).parents[2] / ".env.example"
    ).read_text("utf-8")
