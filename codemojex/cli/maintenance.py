"""The `maintenance` command."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import TYPE_CHECKING, Annotated

import typer

from codemojex.cli.common import Json
from codemojex.cli.output import format_minute, show_result
from codemojex.cli.transaction import transact

if TYPE_CHECKING:
    from sqlalchemy import Connection


class MaintenanceState(StrEnum):
    """The state that `codemojex maintenance` switches to."""

    ON = "on"
    OFF = "off"


def maintenance(
    switch: Annotated[MaintenanceState | None, typer.Argument(help="Omit to show the status.")] = None,
    as_json: Json = False,
) -> None:
    """Turn maintenance mode on or off. While it is on, incoming messages are held.

    A change takes effect within seconds. Outgoing messages are still sent and accepted guesses are still scored.
    """
    from codemojex.store.deployment import end_maintenance, maintenance_at, set_maintenance

    def change(tx: Connection, now: datetime) -> tuple[datetime | None, bool]:
        old_since = maintenance_at(tx)
        new_since = {None: old_since, MaintenanceState.ON: old_since or now, MaintenanceState.OFF: None}[
            switch
        ]
        if old_since and not new_since:
            end_maintenance(tx, now)
        elif new_since != old_since:
            set_maintenance(tx, new_since)
        return new_since, new_since != old_since

    since, has_changed = transact(change)
    if since is None:
        message = "Maintenance mode is off." + (
            " The bot will process the held messages." if has_changed else ""
        )
    else:
        state = "is on" if has_changed else f"has been on since {format_minute(since)}"
        message = f"Maintenance mode {state}. Incoming messages are held until `codemojex maintenance off`."
    show_result(as_json, message, maintenance=since is not None, since=since, changed=has_changed)
