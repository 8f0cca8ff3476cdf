"""The `maintenance` command."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import TYPE_CHECKING, Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.output import format_minute
from codemojex.cli.transaction import transact

if TYPE_CHECKING:
    from sqlalchemy import Connection


class MaintenanceState(StrEnum):
    """Whether something is to go on."""

    ON = "on"
    OFF = "off"


def maintenance(
    switch: Annotated[
        MaintenanceState | None,
        typer.Argument(
            help="off: all that has come since is dealt with. Without it: which of the two it is.",
            show_default=False,
        ),
    ] = None,
) -> None:
    """Have all updates wait while you work on the system: whoever writes is told once that the bot is back soon.

    It begins and ends within seconds. Messages still go out, and guesses that were admitted are scored.
    """
    from codemojex.store.deployment import maintenance_at, set_maintenance

    def change(tx: Connection, now: datetime) -> datetime | None:
        since = maintenance_at(tx)
        if switch is not None and (switch is MaintenanceState.ON) is (since is None):
            set_maintenance(tx, now if since is None else None)
        return since

    since = transact(change)
    match switch, since:
        case ((None | MaintenanceState.ON), datetime()):
            echo(f"updates have waited since {format_minute(since)}; `codemojex maintenance off` ends that")
        case MaintenanceState.ON, _:
            echo("updates wait, within seconds; `codemojex maintenance off` ends that")
        case MaintenanceState.OFF, datetime():
            echo("a bot that runs takes up what has waited, within seconds")
        case _:
            echo("there is no maintenance: updates are dealt with as they come")
