"""Options and start-up steps shared by the commands."""

from __future__ import annotations

from typing import Annotated

import structlog
import typer

from codemojex.setting_sources import current_file, find_sources
from codemojex.settings import NAMES, Settings, misspelt_names, read_settings, unread_names

log = structlog.get_logger(__name__)

Json = Annotated[bool, typer.Option("--json", help="Print the result as JSON.")]


def load_settings(**overrides: object) -> Settings:
    """Read the settings, start logging, and warn about settings that are ignored."""
    from codemojex.logs import start_logs

    settings = read_settings(**overrides)
    start_logs(settings)
    for unread in unread_names():
        if unread.meant is not None:
            log.warning("a name in .env is not read", name=unread.name, meant=unread.meant)
    for misspelt in misspelt_names():
        log.warning("a name in the environment is not read", name=misspelt.name, meant=misspelt.meant)
    if folder := settings.overlooked_home:
        log.warning(
            "found a database outside XDG_DATA_HOME; set CODEMOJEX_HOME to use it", folder=str(folder)
        )
    _warn_about_ineffective_lines(settings)
    return settings


def _warn_about_ineffective_lines(settings: Settings) -> None:
    file = current_file()
    if file is None:
        return
    for name, source in find_sources(NAMES, file).items():
        if source.line and file.entries[name].blank_reference:
            log.warning(
                "setting refers to an unset variable; using its default", name=name, at=file.locate(name)
            )
    if "PORT" in file.entries and settings.webhook_url and "webhook_listen" not in settings.model_fields_set:
        log.warning("PORT is read only from the environment; set WEBHOOK_LISTEN", at=file.locate("PORT"))
