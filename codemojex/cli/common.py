"""Options and start-up steps shared by the commands."""

from __future__ import annotations

import shlex
import shutil
import sys
from functools import cache
from pathlib import Path
from typing import Annotated

import structlog
import typer

from codemojex.cli import echo
from codemojex.config.settings import (
    SETTING_NAMES,
    Settings,
    misspelt_names,
    read_settings,
    unknown_names,
)
from codemojex.config.sources import current_file, find_sources, settings_file

log = structlog.get_logger(__name__)

Json = Annotated[bool, typer.Option("--json", help="Print the result as JSON.")]


def load_settings(**overrides: object) -> Settings:
    """Read the settings, start logging, and warn about settings that are ignored or probably mistaken."""
    from codemojex.telemetry.logs import start_logs

    settings = read_settings(**overrides)
    start_logs(settings)
    for unknown_name in unknown_names():
        if unknown_name.suggestion is not None:
            log.warning(
                "unknown setting in the settings file",
                event_key="settings.unknown_in_file",
                name=unknown_name.name,
                meant=unknown_name.suggestion,
            )
    for misspelt_name in misspelt_names():
        log.warning(
            "unknown setting in the environment",
            event_key="settings.unknown_in_environment",
            name=misspelt_name.name,
            meant=misspelt_name.suggestion,
        )
    _warn_about_ignored_values(settings)
    return settings


def load_admin_settings() -> Settings:
    """Call `load_settings` for a command that uses the database, and warn if no database is configured."""
    settings = load_settings()
    _warn_about_default_database(settings)
    return settings


def read_admin_settings() -> Settings:
    """Like `load_admin_settings`, but without starting logging. A command may call it repeatedly."""
    settings = read_settings()
    _warn_about_default_database(settings)
    return settings


def command_line(*words: str | Path, program: Path | None = None) -> str:
    """Return a command for the operator to paste, which uses the same settings file as this one.

    Args:
        program: the default is this installation's, by its name if PATH leads to it.
    """
    program = program or Path(sys.executable).with_name("codemojex")
    on_path = shutil.which("codemojex")
    is_name_enough = not program.exists() or (on_path is not None and program.samefile(on_path))
    file = settings_file()
    options = () if file in (None, Path(".env").absolute()) else ("--env-file", file)
    return shlex.join(map(str, ("codemojex" if is_name_enough else program, *options, *words)))


@cache
def warn_once(message: str) -> None:
    """Print a warning on stderr, unless this process has already printed it."""
    echo(f"codemojex: warning: {message}", err=True)


def _warn_about_default_database(settings: Settings) -> None:
    """Warn if no setting selects the database, for example because cron ran the command in the wrong folder."""
    is_configured = settings.database_url or "codemojex_home" in settings.model_fields_set
    if not is_configured and settings_file() is None:
        warn_once(
            f"no settings file in {Path.cwd()}, so the default database {settings.store_url} is used. "
            "To choose another, run `codemojex --env-file FILE COMMAND`."
        )


def _warn_about_ignored_values(settings: Settings) -> None:
    file = current_file()
    for name, source in find_sources(SETTING_NAMES, file).items():
        if source.is_comment:
            log.warning(
                "setting has a # comment for a value; using its default",
                event_key="settings.comment_ignored",
                name=name,
            )
    listener = (
        "webhook_listen" if settings.webhook_url else "miniapp_listen" if settings.miniapp_url else None
    )
    if file and "PORT" in file.entries and listener and listener not in settings.model_fields_set:
        log.warning(
            "PORT is read only from the environment; set WEBHOOK_LISTEN or MINIAPP_LISTEN",
            event_key="settings.port_ignored",
            at=file.locate("PORT"),
        )
