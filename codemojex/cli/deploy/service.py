"""Find the services that `deploy` has installed."""

from __future__ import annotations

import contextlib
import re

from codemojex.cli.deploy.machine import Machine
from codemojex.cli.deploy.unit import UNIT_FOLDER, is_unit_of, runs_in, unit_path
from codemojex.config.settings import Settings
from codemojex.config.sources import settings_file


def service_names(machine: Machine) -> list[str]:
    """Return the installed services whose names `deploy` might have chosen."""
    names = (path.stem for path in machine.locate(UNIT_FOLDER).glob("codemojex*.service"))
    return sorted(name for name in names if re.fullmatch(r"codemojex(-[0-9]+)?", name))


def readable_units(machine: Machine) -> dict[str, str]:
    """Return the unit of each of `service_names` that can be read without sudo."""
    units = {}
    for name in service_names(machine):
        with contextlib.suppress(OSError):
            units[name] = machine.locate(unit_path(name)).read_text("utf-8", "replace")
    return units


def find_service(machine: Machine, settings: Settings) -> str | None:
    """Return the name of this bot's service, among `readable_units`."""
    file = settings_file()
    if file is None or settings.bot_id is None:
        return None
    for name, text in readable_units(machine).items():
        if is_unit_of(text, settings.bot_id, file) or runs_in(text, file.parent):
            return name
    return None
