"""Options and start-up steps shared by the commands."""

from __future__ import annotations

from typing import Annotated

import structlog
import typer

from codemojex.settings import Settings, misspelt_names, read_settings, unread_names

log = structlog.get_logger(__name__)

Json = Annotated[bool, typer.Option("--json", help="One JSON object instead of lines.")]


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
    return settings
